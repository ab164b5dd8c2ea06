/** The update that waits for an application, and the version that Jarvis holds back. */
import { html } from 'hono/html'
import type { SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { describeEntry, type UpdateEntry } from '../updates/entries.ts'
import { type HoldRow, holdLines, holdsPanel } from '../updates/holds.ts'
import { listHtml } from '../updates/list.ts'

export type AppUpdates = {
  site: SiteId
  entries: readonly UpdateEntry[]
  holds: readonly HoldRow[]
  /** Home Assistant's Supervisor offers this version. */
  offered: string | undefined
  /** These sentences say why Jarvis does not check or update its images. */
  unchecked: readonly string[]
  /** Nothing keeps an update from starting now. */
  canStart: boolean
}

export const hasUpdate = ({ entries, offered }: AppUpdates): boolean =>
  offered !== undefined || entries.some(({ state }) => state === 'waits' || state === 'manual')

const describeOffer = ({ offered, unchecked }: AppUpdates): string => {
  if (offered) return `Version ${shown(offered)} is available. Install it in Home Assistant.`
  if (unchecked.length === 0) return 'Jarvis knows of no update that waits.'
  return `Jarvis cannot tell whether there is an update. ${unchecked.map((one) => shown(one)).join(' ')}`
}

export const updateLines = (m: AppUpdates, now: number): string[] => [
  ...(m.entries.length > 0
    ? m.entries.map((one) => describeEntry(one, m.site, now))
    : [describeOffer(m)]),
  ...holdLines(m.holds, now),
]

export const updatePanels = (m: AppUpdates, mayAct: boolean, now: number): Html => {
  const options = { site: m.site, now, canStart: mayAct && m.canStart, from: 0 }
  const waiting = panel({
    id: 'update',
    title: 'Update',
    state: 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    action: html`<a href="${paths.updates()}">All updates</a>`,
    body:
      m.entries.length > 0
        ? listHtml(m.entries, options)
        : html`<p class="note">${describeOffer(m)}</p>`,
  })
  return html`${waiting}${holdsPanel(m.holds, now, mayAct)}`
}
