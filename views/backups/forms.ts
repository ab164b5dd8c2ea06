/** The parts that the forms of both pages are made of. */
import { html } from 'hono/html'
import { type AppError, errorText } from '../../lib/base/errors.ts'
import { type BackupAction, paths } from '../../lib/base/urls.ts'
import { type Button, button } from '../components/button.ts'
import type { Choice } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** What was typed into the form that was refused, and why. */
export type Refused = {
  form: string
  fault: string
  typed: Readonly<Record<string, string | undefined>>
}

export const LABELS = {
  everyDays: 'Every (days)',
  hour: 'From (hour)',
  vmids: 'Guests',
  skip: 'Checks to leave out',
  last: 'Keep last',
  daily: 'Keep daily',
  weekly: 'Keep weekly',
  monthly: 'Keep monthly',
}

export const SKIP_HINT = 'Names, with commas: those that a test without network cannot pass'

/** An error about fields names them as the page does. */
export const faultText = (error: AppError, labels: Record<string, string> = LABELS): string => {
  const mistakes = Object.entries(labels).flatMap(([name, label]) =>
    error.details?.[name] ? `${label}: ${error.details[name]}.` : [],
  )
  return mistakes.join(' ') || errorText(error)
}

export const faultOf = (refused: Refused | undefined, ...forms: string[]): Html | '' =>
  refused && forms.includes(refused.form)
    ? html`<p class="mistake" role="alert">${glyph('attention')}${refused.fault}</p>`
    : ''

export const select = (
  id: string,
  name: string,
  label: string,
  choices: readonly Choice[],
  chosen?: string,
): Html =>
  html`<div class="field"><label for="${id}">${label}</label><select id="${id}" name="${name}">${choices.map(
    ({ value, text }) =>
      html`<option value="${value}"${value === chosen ? html` selected` : ''}>${shown(text)}</option>`,
  )}</select></div>`

export const named = (value: string): Choice => ({ value, text: value })

export const actionForm = (ref: string, action: BackupAction, b: Button): Html =>
  html`<form method="post" action="${paths.backupAction(ref, action)}">${button(b)}</form>`

export const backingUp = (): Html =>
  html`<span role="status">${glyph('working')} Backing up…</span>`

export const backUpForm = (ref: string, name: string, next: string): Html =>
  html`<form method="post" action="${paths.guestAction(ref, 'backup')}"><input type="hidden" name="next" value="${next}">${button({ text: 'Back up now', label: `Back up now: ${name}` })}</form>`
