/** Exceptions: what Jarvis may do with single guests. */

import { html } from 'hono/html'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Allowance, GuestException } from '../../lib/safety/exceptions.ts'
import { block, ending } from '../account/block.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import type { MachinesPage } from './automation.ts'
import { hourField, nightWords } from './hours.ts'

const allowanceWords: Record<Allowance, string> = {
  ask: 'asks before every change',
  nothing: 'changes nothing',
  start: 'may start it, asks for the rest',
  reversible: 'makes reversible changes',
}

/** `changes nothing, 19:00 to 23:00` */
export const exceptionText = ({ allows, hours }: GuestException): string =>
  `${allowanceWords[allows]}${hours ? `, ${nightWords(hours)}` : ''}`

export const exceptionsBlock = (m: MachinesPage): Html =>
  block(
    'exceptions',
    'Exceptions',
    html`<p class="note">From level 2 on, exceptions override the level. A protected guest still needs your approval for everything but a start.</p>
${m.exceptions.length === 0 ? html`<p class="empty">None. The level applies to every guest.</p>` : table(m)}
${m.may && m.guests.length > 0 ? form(m) : ''}`,
  )

const table = (m: MachinesPage) => html`<table class="plain long">
<thead><tr><th scope="col">Guest</th><th scope="col">Jarvis</th><th scope="col">Reason</th><th scope="col" class="right">Remove</th></tr></thead>
<tbody>${m.exceptions.map((e) => {
  const guest = `${guestRef(e)} ${shown(m.guests.find((g) => guestRef(g) === guestRef(e))?.name, '(unknown)')}`
  return html`<tr><th scope="row">${guest}</th><td>${exceptionText(e)}</td><td class="what">${shown(e.why)}</td>
<td class="right">${m.may ? ending(paths.exception(e.id), 'Remove', `the exception for ${guest}`) : ''}</td></tr>`
})}</tbody></table>`

const form = (m: MachinesPage) => {
  const select = (name: string, label: string, choices: [value: string, text: string][]) =>
    html`<div class="field"><label for="exception-${name}">${label}</label><select id="exception-${name}" name="${name}">${choices.map(
      ([value, text]) => html`<option value="${value}">${text}</option>`,
    )}</select></div>`
  const guests = m.guests.map((g): [string, string] => [
    guestRef(g),
    `${guestRef(g)} ${shown(g.name)}`,
  ])
  return html`<form class="new-exception" method="post" action="${paths.machinesAction('exceptions')}">
${select('vmid', 'For', guests)}${select('allows', 'Jarvis', Object.entries(allowanceWords))}
${hourField('exception-from', 'from', 'From', undefined)}${hourField('exception-until', 'until', 'Until', undefined)}
${field({ id: 'exception-why', name: 'why', label: 'Reason', required: true })}
${button({ text: 'Add exception' })}</form>`
}
