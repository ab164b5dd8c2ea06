/** Stricter rules: raise the tier of a tool, for a target or at certain hours. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Override } from '../../lib/safety/tiers.ts'
import { block, ending } from '../account/block.ts'
import { type TierName, tierBadge, tierLabels } from '../components/badge.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import type { MachinesPage } from './automation.ts'
import { hourField, nightWords } from './hours.ts'

/** `words`: `guest_shutdown on guest/303, 22:00 to 06:00`. */
export type OverrideRow = Override & { id: string; words: string }

export const overrideText = ({ tool, target, hours }: Override): string =>
  `${tool === undefined ? 'every change' : shown(tool)}${target ? ` on ${shown(target)}` : ''}${hours ? `, ${nightWords(hours)}` : ''}`

const tiers = {
  YELLOW: 'per automation level',
  RED: 'needs your approval',
  BLACK: 'never runs',
} as const

export const overridesBlock = (m: MachinesPage): Html =>
  block(
    'raises',
    'Stricter rules',
    html`<p class="note">They apply to you as well: a high-risk action needs your confirmation, and a forbidden one is possible only in a terminal.</p>
${m.overrides.length === 0 ? html`<p class="empty">None. The default tiers apply.</p>` : table(m)}
${m.may ? form(m) : ''}`,
  )

const table = (m: MachinesPage) => html`<table class="plain long">
<thead><tr><th scope="col">What</th><th scope="col">Tier</th><th scope="col">Reason</th><th scope="col" class="right">Remove</th></tr></thead>
<tbody>
${m.overrides.map(
  (r) =>
    html`<tr id="override-${r.id}"><th scope="row">${r.words}</th><td>${tierBadge(r.tier)}</td><td class="what">${shown(r.why)}</td>
<td class="right">${m.may ? ending(paths.override(r.id), 'Remove', `the rule for ${r.words}`) : ''}</td></tr>
`,
)}</tbody>
</table>`

const form = (m: MachinesPage) => {
  return html`<details class="add"><summary>Add a rule</summary><form class="fields"
  method="post" action="${paths.machinesAction('raises')}">
<div class="field"><label for="override-tool">Tool</label><select id="override-tool" name="tool"><option
  value="">every change</option>${m.tools.map((name) => html`<option>${name}</option>`)}</select></div>
${field({
  id: 'override-target',
  name: 'target',
  label: 'Target',
  mono: true,
  hint: 'guest/303, node/pve, storage/tank; empty = all',
})}
<div class="hours">${hourField('override-from', 'from', 'From', undefined)}${hourField('override-until', 'until', 'Until', undefined)}</div>
<div class="field"><label for="override-tier">Tier</label><select id="override-tier" name="tier">${Object.entries(
    tiers,
  ).map(
    ([tier, words]) => html`<option
  value="${tier}"${tier === 'RED' ? html` selected` : ''}>${tierLabels[tier as TierName]}: ${words}</option>`,
  )}</select></div>
${field({ id: 'override-why', name: 'why', label: 'Reason', required: true })}
<div class="steps">${button({ text: 'Add rule' })}</div>
</form></details>`
}
