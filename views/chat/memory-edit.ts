/** The forms that add or edit a memory entry. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { MemoryEntry } from '../../lib/tools/memory/entries.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** The errors of a form by field, with what was typed; `message` is about the whole form. */
export type MemoryFormErrors = {
  message: string
  details: Record<string, string>
  typed: Record<string, string>
}

const MOST_TEXT = 2000

export const tellForm = (fault?: MemoryFormErrors): Html =>
  panel({
    id: 'tell',
    title: 'Add an entry',
    state: 'fresh',
    now: 0,
    limit: Number.POSITIVE_INFINITY,
    body: html`<form class="fields" method="post" action="${paths.memory()}">${faultLine(fault)}
<div class="field"><label for="tell-tier">Kind</label><select id="tell-tier" name="tier"><option value="preference">preference</option>
<option value="fact"${fault?.typed.tier === 'fact' ? html` selected` : ''}>fact</option></select></div>
${textArea('tell', fault?.typed.text, fault)}
${subjectFields('tell', { about: fault?.typed.about, key: fault?.typed.key }, fault)}
<div class="steps">${button({ text: 'Remember', kind: 'primary' })}</div>
</form>`,
  })

export const editForm = (e: MemoryEntry, hasSubject: boolean, fault?: MemoryFormErrors): Html =>
  html`<form class="fields" method="post" action="${paths.memoryEntry(e.id)}">${faultLine(fault)}
${textArea('edit', fault?.typed.text ?? e.text, fault)}
${hasSubject ? subjectFields('edit', { about: fault?.typed.about ?? e.about, key: fault?.typed.key ?? e.key }, fault) : ''}
<div class="steps">${button({ text: 'Save', kind: 'primary' })}</div>
</form>`

const faultLine = (fault: MemoryFormErrors | undefined): Html | '' =>
  fault
    ? html`<p class="mistake" role="alert">${glyph('attention')}${shown(fault.message)}</p>`
    : ''

const textArea = (
  form: string,
  value: string | undefined,
  fault: MemoryFormErrors | undefined,
): Html =>
  html`<div class="field"><label for="${form}-text">Text</label>
<textarea id="${form}-text" name="text" rows="4" maxlength="${MOST_TEXT}" required>${value ?? ''}</textarea>${
    fault?.details.text
      ? html`<p class="mistake">${glyph('attention')}${shown(fault.details.text)}</p>`
      : ''
  }</div>`

const subjectFields = (
  form: string,
  { about, key }: { about?: string | undefined; key?: string | undefined },
  fault: MemoryFormErrors | undefined,
): Html =>
  html`${field({
    id: `${form}-about`,
    name: 'about',
    label: 'About (optional)',
    value: about,
    mono: true,
    hint: 'guest/303, node/pve',
    error: fault?.details.about,
    autocomplete: 'off',
  })}
${field({
  id: `${form}-key`,
  name: 'key',
  label: 'Property (optional)',
  value: key,
  mono: true,
  hint: 'ip, owner: a newer entry on the same property replaces the older one',
  error: fault?.details.key,
  autocomplete: 'off',
})}`
