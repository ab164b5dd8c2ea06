/** The actions of a guest as forms; a disabled one shows its reason. */

import { html } from 'hono/html'
import { tierLabels, withoutPlan } from '../../lib/base/display-names.ts'
import { dateTime } from '../../lib/base/format.ts'
import { type GuestAction, paths } from '../../lib/base/urls.ts'
import { type TierName, tierBadge } from '../components/badge.ts'
import { button } from '../components/button.ts'
import { guestForm } from '../components/confirm-power.ts'
import { glyph, type Icon, icon } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { PAGE_LIMIT_MS } from './loaded.ts'

/** The actions that the tools offer for a guest. */
export type GuestActionsView = {
  /** With its site: `berlin:303`. */
  vmid: string
  name: string
  offers: { verb: GuestAction; tier: TierName; whyNot?: string | undefined }[]
  /** `being restarted by alice since 3 s`. */
  busy?: string | undefined
  /** Targets of a migration. */
  nodes?: readonly string[] | undefined
  /** Snapshots for a rollback, newest first; undefined = not known. */
  snapshots?: readonly string[] | undefined
}

type Labels = {
  text: string
  icon: Icon
  /** The power buttons need no explanation. */
  words?: string
  /** The form field that a script has to send. */
  field?: string
  danger?: boolean
}

const labels: Record<GuestAction, Labels> = {
  reboot: { text: 'Reboot', icon: 'restart' },
  shutdown: { text: 'Shut down', icon: 'power' },
  start: { text: 'Start', icon: 'play' },
  snapshot: {
    text: 'Snapshot',
    icon: 'camera',
    words: 'Saves the state of its disks under this name.',
    field: 'name=NAME',
  },
  backup: {
    text: 'Back up',
    icon: 'box',
    words: 'To a storage on another disk if there is one, preferably that of its backup job.',
  },
  migrate: { text: 'Migrate', icon: 'arrows', words: 'To another node.', field: 'target=NODE' },
  rollback: {
    text: 'Roll back',
    icon: 'clock',
    words: 'What was written since then stays only in a backup.',
    field: 'snapshot=NAME',
    danger: true,
  },
  stop: {
    text: 'Force stop',
    icon: 'stop',
    words: 'Powers it off without a clean shutdown.',
    danger: true,
  },
  delete: {
    text: 'Delete',
    icon: 'bin',
    words: 'Deletes the guest and its disks. Cannot be undone.',
    danger: true,
  },
}
const order: GuestAction[] = [
  'reboot',
  'shutdown',
  'start',
  'snapshot',
  'backup',
  'migrate',
  'rollback',
  'stop',
  'delete',
]

type Moment = { now: number; timeZone: string }

type Offer = GuestActionsView['offers'][number]

const POWER: GuestAction[] = ['reboot', 'shutdown', 'start']
const OTHERS = order.filter((verb) => !POWER.includes(verb))

const offersOf = (d: GuestActionsView, verbs: GuestAction[]): Offer[] =>
  verbs.flatMap((verb) => d.offers.filter((offer) => offer.verb === verb))

/** For the head of the page. */
export const powerButtons = (d: GuestActionsView): Html[] =>
  offersOf(d, POWER).map(({ verb, tier, whyNot }) =>
    whyNot === undefined
      ? guestForm(
          {
            place: 'page',
            vmid: d.vmid,
            name: shown(d.name, ''),
            verb,
            opensCard: tier === 'RED',
            next: paths.guest(d.vmid),
          },
          (opens) =>
            button({
              text: labels[verb].text,
              icon: labels[verb].icon,
              id: `action-${verb}`,
              opens,
              asks: tier === 'RED' && !opens,
            }),
        )
      : html`${disabledButton(verb)}<span hidden id="action-${verb}-why">${shown(whyNot)}</span>`,
  )

/** The running action, or why none of the power buttons works. */
export const powerNote = (d: GuestActionsView): Html | '' => {
  if (d.busy) return underWay(d.busy)
  const offers = offersOf(d, POWER)
  if (offers.length === 0 || offers.some(({ whyNot }) => whyNot === undefined)) return ''
  const reasons = new Set(offers.map(({ whyNot }) => shown(whyNot)))
  return html`<p class="note">${[...reasons].join(' ')}</p>`
}

export const actionsPanel = (d: GuestActionsView, m: Moment): Html =>
  panel({
    id: 'actions',
    title: 'Actions',
    state: 'fresh',
    at: m.now,
    now: m.now,
    limit: PAGE_LIMIT_MS,
    body: html`<ul class="actions">${offersOf(d, OTHERS).map((offer) => action(d, offer, m))}</ul>`,
  })

const underWay = (busy: string) =>
  html`<p class="under-way" role="status">${glyph('working')} It is ${shown(busy)}.</p>`

const formOf = ({ vmid }: GuestActionsView, verb: GuestAction): Html => {
  const { text, icon: name, danger } = labels[verb]
  return html`<form id="action-${verb}" method="post" action="${paths.guestAction(vmid, verb)}"><input type="hidden" name="next"
  value="${paths.guest(vmid)}">${button({ text, icon: name, kind: danger ? 'danger' : 'plain', asks: true })}</form>`
}

const disabledButton = (verb: GuestAction): Html =>
  html`<button class="btn" id="action-${verb}" disabled aria-describedby="action-${verb}-why">${icon(labels[verb].icon)}${labels[verb].text}</button>`

const action = (d: GuestActionsView, { verb, tier, whyNot }: Offer, m: Moment): Html => {
  const against = whyNot ?? nowhere(d, verb)
  return against === undefined
    ? html`<li>${formOf(d, verb)}<span>${fieldOf(d, verb, m)}${tier === 'YELLOW' ? '' : tierBadge(withoutPlan(tier))}${labels[verb].words}</span></li>`
    : html`<li>${disabledButton(verb)}<span id="action-${verb}-why">${shown(against)}</span></li>`
}

/** Why there is nothing to choose from. */
const nowhere = (
  { nodes = [], snapshots }: GuestActionsView,
  verb: GuestAction,
): string | undefined => {
  if (verb === 'migrate' && nodes.length === 0) return 'No other node is online.'
  if (verb === 'rollback' && !snapshots) return 'Its snapshots cannot be read now.'
  if (verb === 'rollback' && snapshots?.length === 0) return 'It has no snapshots.'
  return undefined
}

/** The form's field, beside the button. */
const fieldOf = (d: GuestActionsView, verb: GuestAction, m: Moment): Html | '' => {
  const form = `action-${verb}`
  if (verb === 'snapshot')
    return html`<input class="input mono" form="${form}" name="name" value="${nameFor(m)}" aria-label="Name of the snapshot"
  maxlength="40" required autocomplete="off" spellcheck="false"> `
  if (verb === 'migrate') return choice(form, 'target', 'Target node', d.nodes ?? [], NO_NODE)
  if (verb === 'rollback') return choice(form, 'snapshot', 'Snapshot', d.snapshots ?? [])
  return ''
}

/** Only the tool finds out which nodes can take the guest, so the page suggests none. */
const NO_NODE = html`<option value="">Choose a node</option>`

const choice = (
  form: string,
  name: string,
  label: string,
  values: readonly string[],
  first?: Html,
): Html =>
  html`<select class="input" form="${form}" name="${name}" aria-label="${label}" required>${first}${values.map(
    (v) => html`<option value="${v}">${shown(v)}</option>`,
  )}</select> `

/** `at-20261126-1305`: a name that Proxmox takes. */
const nameFor = ({ now, timeZone }: Moment): string =>
  `at-${dateTime(now, timeZone).slice(0, 16).replace(/[-:]/g, '').replace(' ', '-')}`

export const actionLines = (d: GuestActionsView): string[] => [
  ...(d.busy ? [`  It is ${shown(d.busy)}.`] : []),
  ...order.flatMap((verb) => {
    const offer = d.offers.find((o) => o.verb === verb)
    if (!offer) return []
    const { text, field } = labels[verb]
    const against = offer.whyNot ?? nowhere(d, verb)
    const how = against
      ? `not now: ${shown(against)}`
      : `POST ${paths.guestAction(d.vmid, verb)}${field ? ` ${field}` : ''}`
    return [`  ${text.padEnd(9)}  ${tierLabels[withoutPlan(offer.tier)].padEnd(14)}  ${how}`]
  }),
]
