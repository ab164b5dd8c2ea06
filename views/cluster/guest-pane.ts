/** One guest beside the list: problems, actions, load and events. Nothing here asks Proxmox. */

import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { problemSentence } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { linkButton } from '../components/button.ts'
import { guestForm } from '../components/confirm-power.ts'
import { glyph, icon } from '../components/icons.ts'
import { use } from '../components/labels.ts'
import type { Moment } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { verbLabels } from '../panels/guest-menu.ts'
import { type GuestRow, tagsOf } from '../panels/guest-row.ts'
import type { EventLine } from '../panels/types.ts'
import { feedOf } from './event-list.ts'
import { type GuestFigures, guestFigures } from './guest-figures.ts'
import type { HeaderFact } from './page-header.ts'

export type GuestPane = GuestFigures &
  Moment & {
    /** Its most urgent one. */
    problem: Incident | undefined
    events: EventLine[]
    mayAct: boolean
    mayOpenConsole: boolean
  }

export const guestPane = (m: GuestPane): Html => {
  const { row } = m
  return html`<section class="panel" data-vmid="${row.vmid}" aria-labelledby="pane-title"><div class="body">
<h2 id="pane-title">${glyph(...row.sign)} <span class="fig">${row.vmid}</span> <a href="${paths.guest(row.vmid)}">${row.name}</a></h2>
<p class="note">${row.kind === 'ct' ? 'Container' : 'Virtual machine'} on ${row.node}</p>
${m.problem ? problemLine(m.problem) : ''}${m.mayAct ? actions(m) : ''}
${guestFigures(m, factsOf(row))}
${m.events.length > 0 ? html`<h3>Latest events</h3>${feedOf(m.events, m)}` : ''}</div></section>`
}

/** Keeps the place of a guest that is gone, so that no button of another one moves under the pointer. */
export const missingPane = (vmid: string | undefined): Html | '' =>
  vmid
    ? html`<section class="panel" data-vmid="${shown(vmid)}"><div class="body"><p class="note">This guest no longer exists. Choose another row.</p></div></section>`
    : ''

const problemLine = (incident: Incident) =>
  html`<p class="pane-problem" data-severity="${incident.severity}"><a href="${paths.incident(incident.id)}">${shown(problemSentence(incident))}</a> ${shown(incident.nextStep, '')}</p>`

const actions = ({ row, mayOpenConsole }: GuestPane) =>
  html`<div class="pane-actions">${row.verbs.filter(({ verb }) => verb !== 'stop').map((offer) => actionForm(row, offer))}${
    mayOpenConsole
      ? linkButton({ text: 'Console', icon: 'terminal', href: paths.console(row.vmid) })
      : ''
  }${linkButton({ text: 'More', icon: 'more', href: `${paths.guest(row.vmid)}#actions` })}</div>`

const actionForm = (
  { vmid, name, guarded }: GuestRow,
  { verb, whyNot }: GuestRow['verbs'][number],
) =>
  guestForm(
    { place: 'pane', vmid, name, verb, opensCard: guarded !== undefined },
    (opens) =>
      html`<button class="btn"${opens}${
        whyNot ? html` disabled title="${whyNot}"` : ''
      }>${icon(verbLabels[verb].icon)}${verbLabels[verb].text}</button>`,
  )

const factsOf = ({ source, backup, updates, guarded }: GuestRow): HeaderFact[] => {
  const facts: HeaderFact[] = [
    ['Disk', source.disk?.used ? use(source.disk) : ''],
    ['Backup age', backup],
    ['Updates', updates === undefined ? 'not known' : count(updates, 'package')],
    ['Protected', shown(guarded, '')],
    ['Tags', tagsOf(source)],
  ]
  return facts.filter(([, value]) => value !== '')
}
