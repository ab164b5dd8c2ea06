/** What Jarvis may do: level, circuit breaker, read-only mode, night hours, limits, stricter rules. */

import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import type { SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { GuestException } from '../../lib/safety/exceptions.ts'
import type { AutomationLevel, LevelRules } from '../../lib/safety/levels.ts'
import type { SafetyLimits } from '../../lib/safety/limits.ts'
import { block, moment } from '../account/block.ts'
import { type SettingsPart, settingsPart } from '../account/parts.ts'
import { button, linkButton } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { meter } from '../components/meter.ts'
import { fold } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { type Repairs, repairsBlock } from '../runbooks/repairs.ts'
import { awayBlock } from './away.ts'
import { exceptionsBlock } from './exceptions.ts'
import { hourField, nightWords } from './hours.ts'
import {
  type AbilityRow,
  abilitiesBlock,
  type LevelWeek,
  levelBlock,
  weekBlock,
  weekText,
} from './levels.ts'
import { type OverrideRow, overridesBlock } from './stricter-rules.ts'

export type MachinesForm =
  | 'level'
  | 'away'
  | 'reading'
  | 'night'
  | 'limits'
  | 'raises'
  | 'exceptions'
  | 'repairs'
  | 'mend'

export type MachinesPage = Repairs & {
  now: number
  timeZone: string
  /** The viewer may change it: people may, tokens may not. */
  may: boolean
  /** The configured level; while the breaker is tripped, level 1 applies. */
  level: AutomationLevel
  levels: Readonly<Record<AutomationLevel, LevelRules>>
  breaker?: { at: number; reason: string } | undefined
  readOnly: boolean
  fixesWhenAway: boolean
  hasSsh: boolean
  keepsCopies: boolean
  night?: readonly [from: number, until: number] | undefined
  limits: SafetyLimits
  /** The highest count of the last hour for each limit. */
  usage: SafetyLimits
  /** Default values. */
  usual: SafetyLimits
  overrides: OverrideRow[]
  exceptions: (GuestException & { id: string })[]
  /** Guests that an exception can name. */
  guests: readonly { vmid: number; site?: SiteId; name?: string | undefined }[]
  abilities: AbilityRow[]
  /** From level 1 to 5. */
  lastWeek: LevelWeek[]
  /** Tools that a rule can name. */
  tools: readonly string[]
  /** A higher level that was chosen and has to be confirmed. */
  wanted?: AutomationLevel | undefined
}

export const limitWords: Record<keyof SafetyLimits, string> = {
  yellowPerNode: 'Low-risk changes, per node',
  redPerNode: 'Changes that need approval, per node',
  perTarget: 'Changes per target',
  nodeActions: 'Actions on nodes, whole cluster',
  perTool: 'Calls per tool and caller',
  sameActions: 'The same action on the same target',
}
export const limitNames = Object.keys(limitWords) as (keyof SafetyLimits)[]

export const machinesPage = (m: MachinesPage): SettingsPart =>
  settingsPart(
    'machines',
    {},
    html`${m.may ? '' : html`<p class="note">Log in to change this. Tokens can only read it.</p>`}
${m.breaker ? breakerBlock(m) : ''}${m.wanted === undefined ? '' : agreement(m, m.wanted)}
${m.readOnly ? readingBlock(m) : ''}${levelBlock(m)}${awayBlock(m)}${repairsBlock(m)}
${fold('refinements', 'Exceptions, limits and details', refinementsOf(m))}`,
  )

const refinementsOf = (m: MachinesPage): Html =>
  html`<div class="columns aside">
<div>${abilitiesBlock(m)}${exceptionsBlock(m)}${limitsBlock(m)}${overridesBlock(m)}</div>
<div>${m.breaker ? '' : breakerBlock(m)}${usageBlock(m)}${weekBlock(m)}${m.readOnly ? '' : readingBlock(m)}${nightBlock(m)}</div>
</div>`

/** What a higher level allows in addition to the current one. */
export const allowsWords = (
  { levels, level, limits, night }: MachinesPage,
  to: AutomationLevel,
): string => {
  const [before, after] = [levels[level], levels[to]]
  const gains = [
    after.YELLOW === 'run' && before.YELLOW !== 'run'
      ? `Jarvis makes reversible changes without asking (start, shut down, restart, snapshot, back up, migrate), up to ${count(limits.yellowPerNode, 'change')} per hour and node`
      : undefined,
    after.YELLOW === 'ask' && before.YELLOW === 'refuse'
      ? 'Jarvis may ask for your approval of reversible changes'
      : undefined,
    after.RED === 'ask' && before.RED === 'refuse'
      ? 'Jarvis may ask for your approval of riskier changes'
      : undefined,
    to === 3 ? 'repairs start and restart what has failed without asking' : undefined,
    to === 5 ? `this applies at night too${night ? ` (${nightWords(night)})` : ''}` : undefined,
  ].filter(Boolean)
  return `From level ${level} to ${to}: ${gains.join('; ')}. Riskier changes still need your approval.`
}

const agreement = (
  m: MachinesPage,
  to: AutomationLevel,
) => html`<section class="panel wanted" aria-labelledby="wanted-title"><header><h2 id="wanted-title">Level ${to}, ${m.levels[to].title}?</h2>
</header><div class="body">
<p>${glyph('attention')} ${allowsWords(m, to)}</p>
<p class="note">What level ${to} would have done last week: ${weekText(m.lastWeek[to - 1]!)}. Level ${m.level}: ${weekText(m.lastWeek[m.level - 1]!)}.</p>
<form method="post" action="${paths.machinesAction('level')}"><input type="hidden" name="level" value="${to}"><input type="hidden"
  name="agreed" value="${to}"><div
  class="steps">${button({ text: `Raise to level ${to}` })}${linkButton({ text: `Stay at ${m.level}`, href: paths.machines() })}</div></form>
</div></section>`

const breakerBlock = (m: MachinesPage) =>
  block(
    'breaker',
    'Circuit breaker',
    m.breaker
      ? html`<p class="down">${glyph('failed')} Tripped ${moment(m.breaker.at, m)}: ${shown(m.breaker.reason)}. Level 1 applies until you reset it.</p>
${
  m.may
    ? html`<form method="post" action="${paths.machinesAction('mend')}"><div class="steps">${button({ text: 'Reset' })}<span
  class="reason">Then level ${m.level} applies again.</span></div></form>`
    : ''
}`
      : html`<p>Not tripped. It trips when automatic actions on three objects fail within ten minutes for no known reason, or when a forbidden action is requested twice.
Then Jarvis can only read until you reset it.</p>`,
  )

const readingBlock = (m: MachinesPage) =>
  block(
    'reading',
    'Read-only mode',
    html`<p>${
      m.readOnly
        ? html`${glyph('attention')} On: nobody can change anything,
including you.`
        : 'Off. While it is on, nobody can change anything, including you.'
    }</p>
${
  m.may
    ? html`<form method="post" action="${paths.machinesAction('reading')}"><input type="hidden" name="readOnly"
  value="${m.readOnly ? 'off' : 'on'}"><div class="steps">${button({ text: m.readOnly ? 'Turn read-only mode off' : 'Turn read-only mode on' })}</div>
</form>`
    : ''
}`,
  )

const nightBlock = (m: MachinesPage) =>
  block(
    'night',
    'Night hours',
    html`<p>${
      m.night
        ? `${nightWords(m.night)}: at level 4, Jarvis makes only the repairs of level 3 without asking.`
        : 'None: at level 4, Jarvis acts at any hour.'
    }</p>
${
  m.may
    ? html`<form class="fields hours" method="post" action="${paths.machinesAction('night')}">
${hourField('night-from', 'from', 'From', m.night?.[0] ?? 22)}
${hourField('night-until', 'until', 'Until', m.night?.[1] ?? 7)}
<div class="steps">${button({ text: 'Save' })}${m.night ? button({ text: 'No night hours', name: 'off', value: '1' }) : ''}<span
  class="reason">Time zone: ${shown(m.timeZone)}.</span></div>
</form>`
    : ''
}`,
  )

const usageBlock = ({ usage, limits }: MachinesPage) =>
  block(
    'limit-use',
    'Used in the last hour',
    html`<ul>${limitNames.map(
      (name) =>
        html`<li><p>${limitWords[name]} <span class="fig">${usage[name]} of ${limits[name]}</span></p>${meter({ value: limits[name] === 0 ? 1 : usage[name] / limits[name], limit: 1 })}</li>`,
    )}</ul>
<div class="steps">${linkButton({ text: 'Change the limits', href: '#limits-title' })}<span class="reason">Shows the busiest node or target.</span></div>`,
  )

const limitsBlock = (m: MachinesPage) =>
  block(
    'limits',
    'Limits per hour',
    html`<form class="limits" method="post"
  action="${paths.machinesAction('limits')}"><fieldset${m.may ? '' : html` disabled`}><legend class="unseen">Limits</legend>
${limitNames.map((name) =>
  field({
    id: `limit-${name}`,
    name,
    label: limitWords[name],
    type: 'number',
    mono: true,
    required: true,
    value: String(m.limits[name]),
    hint: m.limits[name] === m.usual[name] ? undefined : `${m.usual[name]} is the default.`,
  }),
)}</fieldset>
${m.may ? html`<div class="steps">${button({ text: 'Save' })}<span class="reason">0 allows none. Your own actions do not count.</span></div>` : ''}
</form>`,
  )
