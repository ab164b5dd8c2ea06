/** The five levels side by side: the choice, what each allows, and what it would have done last week. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { AutomationLevel, LevelRules } from '../../lib/safety/levels.ts'
import { block } from '../account/block.ts'
import { pairs } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import { type Icon, icon } from '../components/icons.ts'
import { fold } from '../components/panel.ts'
import type { Html } from '../layout.ts'
import type { MachinesPage } from './automation.ts'

export type Ability = 'does it' | 'by day' | 'in runbooks' | 'asks' | 'never'
/** `byLevel`: from level 1 to 5. */
export type AbilityRow = { what: string; byLevel: Ability[] }
/** How many changes would have run without a question, and how many would have asked. */
export type LevelWeek = { level: AutomationLevel; alone: number; asked: number }

export const entries = ({ levels }: Pick<MachinesPage, 'levels'>) =>
  Object.entries(levels).map(([n, line]) => [Number(n) as AutomationLevel, line] as const)

const levelCard = (m: MachinesPage, level: AutomationLevel, { title, meaning }: LevelRules) =>
  html`<label for="level-${level}"${level === m.level ? html` class="current"` : ''}><strong><input type="radio" id="level-${level}" name="level" value="${level}"${level === (m.wanted ?? m.level) ? html` checked` : ''}>${level} ${title}</strong>
<span>${meaning}</span>${level === m.level ? html`<small>now</small>` : ''}</label>`

const LAST_USUAL = 3

const levelCards = (m: MachinesPage, isUsual: boolean): Html =>
  html`<fieldset${m.may ? '' : html` disabled`}><legend class="unseen">Level</legend>${entries(m)
    .filter(([level]) => level <= LAST_USUAL === isUsual)
    .map(([level, rules]) => levelCard(m, level, rules))}</fieldset>`

export const levelBlock = (m: MachinesPage): Html =>
  block(
    'level',
    'What may Jarvis do by itself?',
    html`<p
  class="note">This applies to repairs, the chat, MCP and scripts, not to your own clicks. Whatever can lose data always needs your approval.</p>
<form class="levels" method="post" action="${paths.machinesAction('level')}">
${levelCards(m, true)}${fold('more-levels', 'More than repairs', levelCards(m, false), Math.max(m.level, m.wanted ?? 0) > LAST_USUAL)}
${
  m.may
    ? html`<div class="steps">${button({ text: 'Set the level' })}<span
  class="reason">A lower level applies at once. A higher one asks for confirmation.</span></div>`
    : ''
}
</form>`,
  )

const LABELS: Record<Ability, string> = {
  'does it': 'automatic',
  'by day': 'daytime',
  'in runbooks': 'repairs only',
  asks: 'approval',
  never: 'never',
}

const ICONS: Record<Ability, Icon> = {
  'does it': 'check',
  'by day': 'clock',
  'in runbooks': 'check',
  asks: 'hand',
  never: 'cross',
}

/** A phone shows only the present level and the one that was chosen. */
export const abilitiesBlock = (m: MachinesPage): Html => {
  const classOf = (level: number) =>
    level === m.level ? 'current' : level === m.wanted ? 'chosen' : 'other'
  const row = ({ what, byLevel }: AbilityRow) =>
    html`<tr><th scope="row">${what}</th>${byLevel.map((ability, i) => html`<td class="${classOf(i + 1)}" data-ability="${ability}">${icon(ICONS[ability])}${LABELS[ability]}</td>`)}</tr>`
  return block(
    'abilities',
    'In detail',
    html`<table class="plain"><thead><tr><th scope="col">What</th>${entries(m).map(([level, { title }]) => html`<th scope="col" class="${classOf(level)}">${title}</th>`)}</tr></thead>
<tbody>${m.abilities.map(row)}</tbody></table>`,
  )
}

export const weekText = ({ alone, asked }: LevelWeek): string =>
  alone + asked === 0 ? 'no changes' : `${alone} automatic, ${asked} with approval`

export const weekBlock = ({ lastWeek, levels }: Pick<MachinesPage, 'lastWeek' | 'levels'>): Html =>
  block(
    'last-week',
    'Last week, at each level',
    html`<p class="note">The changes that Jarvis would have made in the last seven days.</p>
${pairs(lastWeek.map((week) => [`${week.level} ${levels[week.level].title}`, weekText(week)]))}`,
  )
