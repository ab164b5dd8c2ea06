/** `/services`: all checks, and those that Jarvis proposes. */
import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Proposal } from '../../lib/checks/proposals.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { linkButton } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import type { Html } from '../layout.ts'
import { shownPanels } from '../panels/index.ts'
import type { PanelData } from '../panels/types.ts'
import { proposalsForm } from './proposals.ts'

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
    right: html`${linkButton({ text: 'Status page', href: paths.statusPage() })}${
      proposals
        ? linkButton({ text: 'Add or import checks', icon: 'plus', href: paths.newCheck() })
        : ''
    }`,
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
    body: proposalsForm(proposals, paths.services()),
  })
