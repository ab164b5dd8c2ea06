/** `/runbooks` as text and JSON: the repairs, and what each level would have done last week. */

import type { Runbook } from '../../lib/assistant/runbooks/types.ts'
import { count } from '../../lib/base/format.ts'
import type { RepairChoice } from '../../lib/base/requester.ts'
import type { AutomationLevel, LevelRules } from '../../lib/safety/levels.ts'
import type { Tier } from '../../lib/safety/tiers.ts'
import { createTable } from '../components/table.ts'
import { type LevelWeek, weekText } from '../safety/levels.ts'
import { choiceWords } from './repairs.ts'

export type RunbookRow = Pick<Runbook, 'name' | 'title' | 'when' | 'tools'> & {
  /** The highest tier of its steps. */
  tier: Tier
  does: RepairChoice
  /** Incidents of the last seven days that it fits. */
  lastWeek: number
}

export type RunbooksPage = {
  level: AutomationLevel
  levels: Readonly<Record<AutomationLevel, LevelRules>>
  runbooks: readonly RunbookRow[]
  lastWeek: LevelWeek[]
}

const table = createTable<RunbookRow>({
  columns: [
    { key: 'title', head: 'Repair', isRowHead: true, text: (r) => r.title, most: 40 },
    { key: 'when', head: 'When', class: 'what', text: (r) => r.when, most: 110 },
    {
      key: 'asks',
      head: 'Approval',
      text: ({ does }) => choiceWords[does].toLowerCase(),
    },
    {
      key: 'week',
      head: 'Last week',
      align: 'right',
      text: (r) => (r.lastWeek > 0 ? count(r.lastWeek, 'incident') : ''),
    },
  ],
})

export const runbooksText = (m: RunbooksPage): string =>
  [
    `REPAIRS  ${count(m.runbooks.length, 'runbook')}, level ${m.level}`,
    ...table.text(m.runbooks),
    '',
    'LAST WEEK',
    ...m.lastWeek.map((week) => `  ${week.level} ${m.levels[week.level].name}: ${weekText(week)}`),
    '',
  ].join('\n')
