/** The parts that the forms of backups and of schedules are made of. */
import { html } from 'hono/html'
import { type BackupAction, paths } from '../../lib/base/urls.ts'
import { type Button, button } from '../components/button.ts'
import { check, type FieldChoice } from '../components/field.ts'
import { glyph, icon } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export const LABELS = {
  everyDays: 'How often',
  hour: 'From',
  vmids: 'Guests',
  skip: 'Checks to leave out',
  last: 'Keep last',
  daily: 'Keep daily',
  weekly: 'Keep weekly',
  monthly: 'Keep monthly',
}

export const select = (
  id: string,
  name: string,
  label: string,
  choices: readonly FieldChoice[],
  chosen?: string,
): Html =>
  html`<div class="field"><label for="${id}">${label}</label><select id="${id}" name="${name}">${choices.map(
    ({ value, text }) =>
      html`<option value="${value}"${value === chosen ? html` selected` : ''}>${shown(text)}</option>`,
  )}</select></div>`

export const named = (value: string): FieldChoice => ({ value, text: value })

export const HOURS: FieldChoice[] = Array.from({ length: 24 }, (_, hour) => ({
  value: String(hour),
  text: `${String(hour).padStart(2, '0')}:00`,
}))

export const clusterField = (site: string | undefined): Html | '' =>
  site ? html`<input type="hidden" name="cluster" value="${site}">` : ''

export const ticks = (
  id: string,
  name: string,
  legend: string,
  choices: readonly FieldChoice[],
  ticked: readonly string[],
): Html | '' => {
  if (choices.length === 0) return ''
  const boxes = choices.map(({ value, text }, i) =>
    check({
      id: `${id}-${name}-${i}`,
      name,
      value,
      label: shown(text),
      checked: ticked.includes(value),
    }),
  )
  return html`<fieldset><legend class="label">${legend}</legend><div class="boxes">${boxes}</div></fieldset>`
}

export const skipTicks = (id: string, checks: readonly string[], ticked: string[]): Html | '' => {
  const legend = `${LABELS.skip}, because they need the network`
  return ticks(id, 'skipCheck', legend, [...new Set(checks)].map(named), ticked)
}

type ScheduleLine = { sentence: string; form: Html | undefined; below: Html | '' }

export const scheduleLine = ({ sentence, form, below }: ScheduleLine): Html => {
  const words = html`${icon('clock')}<span>${shown(sentence)}</span>`
  return html`<div class="panel schedule-line">${form ? html`<details><summary class="when-what">${words}<span class="btn">Change</span></summary><div>${form}</div></details>` : html`<p class="when-what">${words}</p>`}${below}</div>`
}

export const actionForm = (ref: string, action: BackupAction, b: Button): Html =>
  html`<form method="post" action="${paths.backupAction(ref, action)}">${button(b)}</form>`

export const backingUp = (): Html =>
  html`<span role="status">${glyph('working')} Backing up…</span>`

export const backUpForm = (ref: string, name: string, next: string): Html =>
  html`<form method="post" action="${paths.guestAction(ref, 'backup')}"><input type="hidden" name="next" value="${next}">${button({ text: 'Back up now', label: `Back up now: ${name}` })}</form>`
