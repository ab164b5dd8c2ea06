/** The forms that add or edit a memory entry. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { MemoryEntry } from '../../lib/tools/memory/entries.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { panel } from '../components/panel.ts'
import type { Html } from '../layout.ts'

const MOST_TEXT = 2000

export const tellForm = (): Html =>
  panel({
    id: 'tell',
    title: 'Add an entry',
    state: 'fresh',
    now: 0,
    limit: Number.POSITIVE_INFINITY,
    body: html`<form class="fields" method="post" action="${paths.memory()}"><div class="field"><label for="tell-tier">Kind</label><select id="tell-tier" name="tier"><option value="preference">preference</option>
<option value="fact">fact</option></select></div>
${textArea('tell', '')}
${subjectFields('tell', {})}
<div class="steps">${button({ text: 'Remember', kind: 'primary' })}</div>
</form>`,
  })

export const editForm = (e: MemoryEntry, hasSubject: boolean): Html =>
  html`<form class="fields" method="post" action="${paths.memoryEntry(e.id)}">${textArea('edit', e.text)}
${hasSubject ? subjectFields('edit', { about: e.about, key: e.key }) : ''}
<div class="steps">${button({ text: 'Save', kind: 'primary' })}</div>
</form>`

const textArea = (form: string, value: string | undefined): Html =>
  html`<div class="field"><label for="${form}-text">Text</label>
<textarea id="${form}-text" name="text" rows="4" maxlength="${MOST_TEXT}" required>${value ?? ''}</textarea></div>`

const subjectFields = (
  form: string,
  { about, key }: { about?: string | undefined; key?: string | undefined },
): Html =>
  html`${field({
    id: `${form}-about`,
    name: 'about',
    label: 'About (optional)',
    value: about,
    mono: true,
    hint: 'guest/303, node/pve',
    autocomplete: 'off',
  })}
${field({
  id: `${form}-key`,
  name: 'key',
  label: 'Property (optional)',
  value: key,
  mono: true,
  hint: 'ip, owner: a newer entry on the same property replaces the older one',
  autocomplete: 'off',
})}`
