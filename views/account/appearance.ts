/** Theme, density and shortcuts of this device, and how Jarvis addresses the user. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import type { FieldChoice } from '../components/field.ts'
import { type DisplayMode, modes } from '../components/navigation.ts'
import type { Html } from '../layout.ts'
import { block } from './block.ts'

export type Appearance = {
  mode: DisplayMode
  dense: boolean
  /** Single keys as shortcuts. */
  keys: boolean
  /** Undefined for an API token. */
  address?: string | undefined
}

const words: Record<DisplayMode, string> = {
  hud: 'Dark',
  calm: 'Light',
  contrast: 'High contrast',
}

const addressChoices: FieldChoice[] = [
  { value: 'sir', text: 'sir' },
  { value: "ma'am", text: 'ma’am' },
  { value: 'name', text: 'by my name' },
  { value: 'nothing', text: 'not at all' },
]

export const appearanceTab = (a: Appearance): Html => html`<div class="columns">
<div>${block(
  'device',
  'This device',
  html`<form class="fields" method="post" action="${paths.appearance()}">
${choices(
  'mode',
  'Theme',
  modes.map((m) => ({ value: m, text: words[m] })),
  a.mode,
)}
${choices(
  'density',
  'Density',
  [
    { value: 'comfortable', text: 'Comfortable' },
    { value: 'dense', text: 'Compact' },
  ],
  a.dense ? 'dense' : 'comfortable',
)}
${choices(
  'keys',
  'Keyboard shortcuts',
  [
    { value: 'on', text: 'On (press ? for the list)' },
    { value: 'off', text: 'Off' },
  ],
  a.keys ? 'on' : 'off',
)}
<div class="steps">${button({ text: 'Save' })}</div>
</form>`,
)}</div>
<div>${
  a.address === undefined
    ? ''
    : block(
        'address',
        'Chat',
        html`<form class="fields" method="post" action="${paths.appearance()}">
${choices('address', 'Address me as', addressChoices, a.address)}
<div class="steps">${button({ text: 'Save' })}</div>
</form>`,
      )
}</div>
</div>`

const choices = (name: string, label: string, all: readonly FieldChoice[], chosen: string) =>
  html`<fieldset><legend>${label}</legend>${all.map(
    ({ value, text }) =>
      html`<label class="check" for="${name}-${value.replace(/\W/g, '')}"><input type="radio" id="${name}-${value.replace(/\W/g, '')}"
  name="${name}" value="${value}"${value === chosen ? ' checked' : ''}>${text}</label>`,
  )}</fieldset>`
