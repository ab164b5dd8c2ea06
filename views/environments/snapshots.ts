/** The states to which an environment can return. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Environment } from '../../lib/workspaces/environments/build/store.ts'
import { type Got, gotPanel, nothing } from '../cluster/loaded.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button } from '../components/button.ts'
import { icon } from '../components/icons.ts'
import type { Moment } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** `at` in ms. `isClean`: taken at the end of the build. */
export type EnvironmentSnapshotRow = { name: string; at: number | undefined; isClean: boolean }

type Viewer = Moment & { mayAct: boolean }

export const snapshotsPanel = (
  got: Got<EnvironmentSnapshotRow[]>,
  environment: Environment,
  m: Viewer,
): Html =>
  gotPanel(got, {
    id: 'snapshots',
    title: 'Snapshots',
    now: m.now,
    body: (rows) =>
      rows.length === 0
        ? nothing('No snapshots.')
        : html`<ul class="environment-files">${rows.map((row) => snapshotItem(row, environment, m))}</ul>
<p class="note">Restores files and packages, not what was sent out. Later changes are lost.</p>`,
  })

const snapshotItem = (row: EnvironmentSnapshotRow, environment: Environment, m: Viewer): Html => {
  const title = row.isClean ? 'clean, as built' : shown(row.name)
  const goBack = button({ text: 'Roll back', asks: true, label: `Roll back to ${title}` })
  const form = row.isClean
    ? html`<form method="post" action="${paths.environmentAction(environment.name, 'reset')}">${goBack}</form>`
    : html`<form method="post" action="${paths.guestAction(environment.vmid!, 'rollback')}"><input type="hidden" name="snapshot" value="${row.name}"><input
  type="hidden" name="next" value="${paths.environment(environment.name)}">${goBack}</form>`
  return html`<li>${icon('clock')}<div><strong>${title}</strong> ${row.at === undefined ? '' : whenOf(row.at, m)}</div>${m.mayAct ? form : ''}</li>`
}
