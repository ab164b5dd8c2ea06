/** The button and the menu in the row of a guest. */

import { html } from 'hono/html'
import { keyOf } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import { guestForm } from '../components/confirm-power.ts'
import { type Icon, icon } from '../components/icons.ts'
import { markup } from '../components/markup.ts'
import type { Html } from '../layout.ts'
import type { GuestRow } from './guest-row.ts'
import type { Drawn, RowVerb } from './types.ts'

type Cell = Drawn<GuestRow>

const drawnIcons = { play: icon('play'), restart: icon('restart'), power: icon('power') }

export const verbLabels: Record<RowVerb, { text: string; icon: Icon }> = {
  start: { text: 'Start', icon: 'play' },
  reboot: { text: 'Reboot', icon: 'restart' },
  shutdown: { text: 'Shut down', icon: 'power' },
  backup: { text: 'Back up', icon: 'box' },
  stop: { text: 'Force stop', icon: 'stop' },
}

/** The first action is a button, the others are in the row's menu; many guests have them on their pages. */
export const rowActions = (r: Cell): Html | string => {
  const [first, ...others] = r.verbs
  return first ? html`<div class="row-acts">${actionButton(r, first)}${menu(r, others)}</div>` : ''
}

type Verb = GuestRow['verbs'][number]

const rowForm = (
  { vmid, name, guarded }: Cell,
  verb: RowVerb,
  draw: Parameters<typeof guestForm>[1],
): Html => guestForm({ place: 'row', vmid, name, verb, opensCard: guarded !== undefined }, draw)

/** One action as a button. */
export const actionButton = (r: Cell, { verb, whyNot }: Verb): Html => {
  const { text, icon: name } = verbLabels[verb]
  const title = whyNot ? `${text} ${r.name}: ${whyNot}` : `${text} ${r.name}`
  const sign = drawnIcons[name as keyof typeof drawnIcons] ?? icon(name)
  const disabled = whyNot ? ' disabled' : ''
  return rowForm(
    r,
    verb,
    (opens) =>
      markup`<button class="tool" title="${title}" aria-label="${title}"${opens}${disabled}>${sign}</button>`,
  )
}

const menu = (r: Cell, verbs: Verb[]): Html => {
  const label = `More for ${r.name}`
  const isContainer = r.kind === 'ct'
  const items = [
    ...verbs.map((v) => menuItem(r, v)),
    isContainer ? menuLink(paths.terminals(keyOf('guest', r.vmid)), 'terminal', 'Terminal') : '',
    menuLink(paths.console(r.vmid), 'terminal', 'Console'),
    menuLink(paths.guest(r.vmid), 'eye', 'Details'),
    menuLink(`${paths.guest(r.vmid)}#actions`, 'more', 'Snapshot, move, delete'),
  ]
  return html`<details class="menu"><summary class="tool" aria-label="${label}" title="${label}">${icon('more')}</summary><ul>${items}</ul></details>`
}

const menuItem = (r: Cell, { verb, whyNot }: Verb): Html => {
  const { text, icon: name } = verbLabels[verb]
  const disabled = whyNot ? html` disabled` : ''
  const reason = whyNot ? html`<span class="reason">${whyNot}</span>` : ''
  return html`<li>${rowForm(r, verb, (opens) => html`<button class="item"${opens}${disabled}>${icon(name)}${text}</button>${reason}`)}</li>`
}

const menuLink = (href: string, name: Icon, text: string): Html =>
  html`<li><a class="item" href="${href}">${icon(name)}${text}</a></li>`
