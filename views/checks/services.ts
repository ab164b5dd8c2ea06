/** `/services`: all checks, and those that Jarvis proposes. */
import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Proposal } from '../../lib/checks/proposals.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { check } from '../components/field.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { shownPanels } from '../panels/index.ts'
import type { PanelData } from '../panels/types.ts'

/** `proposals` is undefined for those who may not add checks. */
export const servicesPage = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
  proposals: readonly Proposal[] | undefined,
): PageBody => ({
  title: 'Services',
  assets: ['checks.css'],
  live: ['checks'],
  body: html`${head([{ text: 'Services' }], {
    title: 'Services',
    right:
      proposals &&
      linkButton({ text: 'Add or import checks', icon: 'plus', href: paths.newCheck() }),
  })}
${shownPanels.checks.html(snapshot, extra)}${proposals?.length ? proposalsPanel(proposals, extra.now) : ''}
${formLinks([
  { text: 'text', href: paths.panel('checks', 'txt') },
  { text: 'JSON', href: paths.panel('checks', 'json') },
  { text: 'wall', href: `${paths.wall()}/checks` },
])}`,
})

const proposalsPanel = (proposals: readonly Proposal[], now: number): Html =>
  panel({
    id: 'proposals',
    title: 'Proposed checks',
    count: count(proposals.length, 'listening port'),
    state: 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    body: html`<form method="post" action="${paths.checkProposals()}"><p class="note">Jarvis tries each port, and chooses an HTTP, DNS or TCP check.</p>
<ul>${proposals.map(
      ({ id, name, guest, address, port, owner }, i) =>
        html`<li>${check({
          ...{ id: `proposal-${i}`, name: 'id', value: id, checked: true },
          label: shown(
            `${name}: ${address}, port ${port}, ${owner ? `${owner} in` : 'guest'} ${guest}`,
          ),
        })}</li>`,
    )}</ul><div class="steps">${button({ text: 'Add selected checks', kind: 'primary' })}</div></form>`,
  })
