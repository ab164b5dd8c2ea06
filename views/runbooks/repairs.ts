/** The repairs on the page Automation, in groups: what each does now, and its three choices. */
import { html } from 'hono/html'
import type { OwnRunbook } from '../../lib/assistant/runbooks/own-runbooks.ts'
import { count } from '../../lib/base/format.ts'
import type { RepairChoice } from '../../lib/base/requester.ts'
import { paths } from '../../lib/base/urls.ts'
import { block } from '../account/block.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { mistakeList, type RunbookDryRun, stepList } from './own-runbook.ts'

/** Why a repair cannot be set to run by itself. */
export const barWords = {
  forbidden: 'An override on this page forbids it.',
  unanswered: 'It asks first, and runs if you do not answer. Press Ask to make it always wait.',
  risky: 'It can lose data or interrupt other guests, so it always asks.',
  'loses-unsaved':
    'It loses what the guest has not saved, so it runs by itself only for a check that allows reboots.',
  reboots:
    'It interrupts the whole guest, so it runs by itself only for a check that allows reboots.',
  'persons-choice': 'Only you can tell whether it is right, so it always asks.',
  override: 'An override on this page makes it ask.',
  file: 'The section repairs of jarvis.yaml keeps it from starting by itself.',
}
export type RepairObstacle = keyof typeof barWords

export type RepairRow = {
  name: string
  title: string
  when: string
  /** The first kind of problem that it is for; undefined if the owner has written it. */
  kind: string | undefined
  /** Undefined while it follows the level. */
  chosen: RepairChoice | undefined
  /** What happens at present, by day. */
  does: RepairChoice
  asksAtNight: boolean
  bar: RepairObstacle | undefined
}

export type Repairs = {
  may: boolean
  repairs: readonly RepairRow[]
  /** Files of the owner that have mistakes. */
  faultyRunbooks: readonly OwnRunbook[]
  /** The name of the repair whose group is open. */
  openRepair?: string | undefined
  dryRun?: RunbookDryRun | undefined
}

export const choiceWords: Record<RepairChoice, string> = {
  'by-itself': 'By itself',
  ask: 'Ask',
  never: 'Never',
}

const repairChoices = Object.keys(choiceWords) as RepairChoice[]

const OWN = 'Your own'

/** The first pattern that matches the kind of a problem names its group. */
const GROUPS: [title: string, kinds: RegExp][] = [
  ['Applications', /^(check|container|service)\.|\.(docker|unit|file-|folder)/],
  ['Backups', /^(backup|pbs|replication)\./],
  ['Storage', /^(disk|pool|storage|mount|share)\.|\.(disk|filesystem|mount-missing|log)$/],
  ['Guests', /^guest\./],
  ['Nodes and network', /./],
]

const groupOf = ({ kind }: RepairRow): string =>
  kind === undefined ? OWN : GROUPS.find(([, kinds]) => kinds.test(kind))![0]

const describeLimit = ({ bar, asksAtNight, chosen, does }: RepairRow): string => {
  if (bar) return barWords[bar]
  if (chosen === 'by-itself' && does !== chosen)
    return 'You have set it to run by itself, but at level 1 Jarvis changes nothing.'
  return asksAtNight ? 'At night it asks first.' : ''
}

const choiceButton = (row: RepairRow, choice: RepairChoice, may: boolean): Html => {
  const isBarred = choice === 'by-itself' && row.bar !== undefined
  return html`<button name="choice" value="${choice}" aria-pressed="${String(choice === row.does)}"${isBarred || !may ? html` disabled` : ''}>${choiceWords[choice]}</button>`
}

const dryRunOf = ({ name, kind }: RepairRow, { dryRun }: Repairs): Html | '' => {
  if (kind !== undefined) return ''
  return dryRun?.own.name === name
    ? stepList(dryRun.tries)
    : html`<a href="${paths.repair(name)}">Show what it would do now</a>`
}

const repairRow = (row: RepairRow, m: Repairs): Html =>
  html`<li id="repair-${row.name}"><div><b>${shown(row.title)}</b><p>${row.when}</p><p class="note">${describeLimit(row)}</p>${dryRunOf(row, m)}</div>
<form method="post" action="${paths.machinesAction('repairs')}"><input type="hidden" name="repair" value="${row.name}">${
    row.chosen && m.may
      ? html`<button class="btn quiet" name="choice" value="level">Follow the level</button>`
      : ''
  }<div class="segments" role="group" aria-label="${shown(row.title)}">${repairChoices.map((choice) => choiceButton(row, choice, m.may))}</div></form></li>
`

const summarise = (rows: readonly RepairRow[]): string =>
  repairChoices
    .map((choice) => ({ choice, n: rows.filter(({ does }) => does === choice).length }))
    .filter(({ n }) => n > 0)
    .map(({ choice, n }) => `${choiceWords[choice]}: ${n}`)
    .join(' · ')

const group = (title: string, m: Repairs): Html | '' => {
  const rows = m.repairs.filter((row) => groupOf(row) === title)
  if (rows.length === 0) return ''
  // Those that can run by themselves are the ones that an owner comes to change.
  const sorted = rows.toSorted((a, b) => Number(Boolean(a.bar)) - Number(Boolean(b.bar)))
  const isOpen = rows.some(({ name }) => name === m.openRepair)
  return html`<details class="fold"${isOpen ? html` open` : ''}><summary>${title} <small>${summarise(rows)}</small></summary><ul>${sorted.map((row) => repairRow(row, m))}</ul></details>`
}

const faulty = (own: OwnRunbook): Html =>
  html`<div id="repair-${own.name}"><p>${glyph('failed')} Your runbook <b>${shown(own.name)}</b> has ${count(own.mistakes.length, 'error')}, so it never runs.</p>${mistakeList(own)}</div>`

export const repairsBlock = (m: Repairs): Html =>
  block(
    'repairs',
    'Repairs',
    html`<p class="note">Each repair follows the level until you choose for it. "Ask" waits for your approval or your click, and "Never" is not even offered. STOP, protected guests and the exceptions below hold whatever you choose.</p>
${[...GROUPS.map(([title]) => title), OWN].map((title) => group(title, m))}${m.faultyRunbooks.map(faulty)}
<p class="note"><a href="${paths.activity({ show: 'jobs' })}">Activity</a> lists the repairs that have run. You can also <a href="${paths.manual('reference-repairs')}">write your own</a>.</p>`,
  )
