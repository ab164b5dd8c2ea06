/** The page that switches faults of the simulated cluster on and off. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { head } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { domId } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type Switch = {
  name: string
  title: string
  on: boolean
  target?: string | undefined
  targets: string[]
}

export const labPage = (switches: Switch[]): Html => html`${head([{ text: 'Demo mode' }], {
  title: 'Demo mode',
  facts: ['Faults of the simulated cluster. Switch one on and watch what happens.'],
})}
<ul class="scenarios">
${switches.map(one)}</ul>`

const one = (s: Switch) => {
  const id = domId('target', s.name)
  return html`<li data-is="${s.on ? 'on' : 'off'}"><form method="post" action="${paths.labScenario(s.name)}">
<h2>${glyph(s.on ? 'attention' : 'off')} ${s.title}</h2>
<p>The fault <code>${s.name}</code> is ${s.on ? 'active' : 'not active'}${s.on && s.target ? ` for ${s.target}` : ''}.</p>
<div class="steps">${
    s.on || s.targets.length === 0
      ? ''
      : html`<div class="field"><label for="${id}">Where</label><select id="${id}" name="target">${s.targets.map(
          (t) => html`<option value="${t}">${t}</option>`,
        )}</select></div>`
  }${button({ text: s.on ? 'Switch off' : 'Switch on', name: 'on', value: s.on ? '0' : '1', label: `Switch ${s.on ? 'off' : 'on'}: ${s.title}` })}</div>
</form></li>
`
}
