/** `/services`: checks and containers, the checks that Jarvis proposes, and those of the status page. */

import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { CheckProposal } from '../../lib/cluster/checks/proposals.ts'
import type { CheckState, StatusTexts } from '../../lib/cluster/checks/types.ts'
import { guestByRef } from '../../lib/cluster/sites/rows.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { check, field } from '../components/field.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { QUICK_FIGURES_S } from '../live/following.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import { searchForm } from '../panels/guests-search.ts'
import { storedPanel } from './form.ts'
import { type ServiceList, serviceList } from './list.ts'
import { proposalsForm } from './proposals.ts'

/** What only an admin gets. `keyName` is free for a new link to the status page. */
export type ServicesAdmin = {
  proposals: readonly CheckProposal[]
  keyName: string
  texts: StatusTexts
}

export const servicesPage = (list: ServiceList, admin: ServicesAdmin | undefined): PageBody => ({
  title: 'Checks',
  assets: ['checks.css'],
  reloadS: USUAL_RELOAD_S,
  figuresS: QUICK_FIGURES_S,
  body: html`${head([{ text: 'Checks' }], {
    title: 'Checks',
    right: html`${searchForm(list.query, 'services', 'Name, guest, address')}${linkButton({ text: 'Status page', href: admin ? '#status-page' : paths.statusPage() })}${
      admin
        ? linkButton({ text: 'Add or import checks', icon: 'plus', href: paths.newCheck() })
        : ''
    }`,
  })}
${serviceList(list)}
${admin?.proposals.length ? proposalsPanel(admin.proposals, list) : ''}
${admin ? storedPanel('status-page', 'Status page', statusPageForm(list.extra.checks?.() ?? [], admin)) : ''}
${formLinks([
  { text: 'text', href: paths.panel('checks', 'txt') },
  { text: 'JSON', href: paths.panel('checks', 'json') },
  { text: 'wall', href: `${paths.wall()}/checks` },
])}`,
})

/** The value is encoded, because pages lose the invisible parts of emoji. */
const listedBox = (
  { check: { name, origin, statusPage }, isListed }: CheckState,
  i: number,
): Html =>
  origin === 'file' && statusPage !== undefined
    ? html`<label class="check"><input type="checkbox" disabled${isListed ? ' checked' : ''}>${shown(name)} (set in jarvis.yaml)</label>`
    : check({
        id: `listed-${i}`,
        name: 'name',
        value: encodeURIComponent(name),
        label: shown(name),
        checked: isListed === true,
      })

const statusPageForm = (all: readonly CheckState[], { keyName, texts }: ServicesAdmin): Html => {
  if (all.length === 0)
    return html`<p class="note">Add a check first. Then you can show its state to your household.</p>`
  const sharing = html`${linkButton({ text: 'View page', href: paths.statusPage() })}<button class="btn" form="status-link">Create a link to share</button>`
  return html`<form method="post" action="${paths.statusPageChecks()}"><p class="note">Tick the services that your household may see. A shared link needs no login, and shows their names, their states and their uptime of 90 days.</p>
<div class="listed">${all.map(listedBox)}</div>
${field({ id: 'status-title', name: 'title', label: 'Title', value: texts.title })}
<div class="field"><label for="status-note">Note, such as planned maintenance</label><textarea id="status-note" name="note" rows="2" maxlength="1000">${texts.note}</textarea></div>
<div class="steps">${button({ text: 'Save', kind: 'primary' })}${all.some(({ isListed }) => isListed) ? sharing : ''}</div></form>
<form id="status-link" method="post" action="${paths.wallKeys()}"><input type="hidden" name="name" value="${keyName}"><input type="hidden" name="expires" value="never"><input type="hidden" name="statusOnly" value="true"></form>`
}

const proposalsPanel = (
  proposals: readonly CheckProposal[],
  { snapshot, extra: { now } }: ServiceList,
): Html =>
  panel({
    id: 'proposals',
    title: 'Proposed checks',
    count: count(proposals.length, 'proposal'),
    state: 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    body: proposalsForm(
      proposals.map((one) => ({
        ...one,
        guest: guestByRef(snapshot, one.guest ?? '')?.name ?? one.guest,
      })),
      paths.services(),
    ),
  })
