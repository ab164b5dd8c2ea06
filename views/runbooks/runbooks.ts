/** `/runbooks`: the table of repairs, the last ones, and what each level would have done last week. */

import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Job } from '../../lib/jobs/types.ts'
import type { OwnRunbook } from '../../lib/runbooks/own-runbooks.ts'
import type { Runbook } from '../../lib/runbooks/types.ts'
import type { Level, LevelRules } from '../../lib/safety/levels.ts'
import type { Tier } from '../../lib/safety/tiers.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import { signOf } from '../jobs/steps.ts'
import type { Html } from '../layout.ts'
import { type LevelWeek, weekBlock, weekText } from '../safety/levels.ts'

export type RunbookRow = Pick<Runbook, 'name' | 'title' | 'when' | 'tools'> & {
  /** The highest tier of its steps. */
  tier: Tier
  /** Incidents of the last seven days that it fits. */
  lastWeek: number
}

export type RunbooksPage = {
  now: number
  timeZone: string
  level: Level
  levels: Readonly<Record<Level, LevelRules>>
  runbooks: readonly RunbookRow[]
  /** Written by the owner. */
  own: readonly OwnRunbook[]
  /** The newest first. */
  runs: readonly Job[]
  lastWeek: LevelWeek[]
}

const own = { limit: Number.POSITIVE_INFINITY } as const

export const runbooksPage = (m: RunbooksPage): PageBody => ({
  title: 'Repairs',
  body: html`${head([{ text: 'Repairs' }], {
    title: 'Repairs',
    facts: [
      html`Level ${m.level}: ${m.levels[m.level].meaning} <a href="${paths.machines()}">Change the level</a>`,
      html`<a href="${paths.drills()}">Drill results</a>`,
    ],
  })}
<div class="columns aside"><div>${panel({
    ...own,
    id: 'runbooks',
    title: 'Built-in repairs',
    now: m.now,
    state: 'fresh',
    body: table.html(m.runbooks),
  })}${ownPanel(m)}</div><div>${runsPanel(m)}${weekBlock(m)}</div></div>`,
})

const table = createTable<RunbookRow>({
  class: 'plain long',
  columns: [
    { key: 'title', head: 'Repair', isRowHead: true, text: (r) => r.title, most: 40 },
    { key: 'when', head: 'When', class: 'what', text: (r) => r.when, most: 110 },
    {
      key: 'asks',
      head: 'Approval',
      text: ({ tier }) => (tier === 'RED' ? 'always required' : 'depends on level and target'),
    },
    {
      key: 'week',
      head: 'Last week',
      align: 'right',
      text: (r) => (r.lastWeek > 0 ? count(r.lastWeek, 'incident') : ''),
    },
  ],
})

const ownPanel = ({ own: files, now }: RunbooksPage): Html =>
  panel({
    ...own,
    id: 'own',
    title: 'Custom repairs',
    now,
    state: files.length === 0 ? 'empty' : 'fresh',
    body:
      files.length === 0
        ? nothing('None yet. Put YAML files into the folder runbooks of the data folder.')
        : html`<ul class="plain">${files.map(
            ({
              name,
              runbook,
              mistakes,
            }) => html`<li>${runbook ? glyph('proven', 'valid') : glyph('failed', 'has errors')} <a href="${paths.runbook(name)}">${runbook?.title ?? name}</a> <span class="note">${runbook?.when ?? count(mistakes.length, 'error')}</span></li>
`,
          )}</ul>`,
  })

const runsPanel = ({ runs, ...m }: RunbooksPage): Html =>
  panel({
    ...own,
    id: 'runs',
    title: 'Recent repairs',
    now: m.now,
    state: runs.length === 0 ? 'empty' : 'fresh',
    body:
      runs.length === 0
        ? nothing('No repairs yet.')
        : html`<ol class="feed">${runs.map(
            (
              job,
            ) => html`<li><time>${whenOf(job.startedAt, m)}</time>${glyph(...signOf(job))}<p><a href="${paths.job(job.id)}">${shown(job.title)}</a></p></li>
`,
          )}</ol>`,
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

export const runbooksJson = (m: RunbooksPage) => ({
  runbooks: m.runbooks.map(({ name, title, when, tools, tier, lastWeek }) => ({
    name,
    title,
    when,
    tools,
    tier,
    lastWeek,
  })),
  lastWeek: m.lastWeek,
})
