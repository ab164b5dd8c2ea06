/** `/claude`: what waits for an answer, a form for a new task, and all runs in all environments. */
import { html } from 'hono/html'
import { agentOf, type WithAgent } from '../../lib/base/agents.ts'
import { count, duration } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { LoginStatus } from '../../lib/workspaces/agents/login.ts'
import type { AskedQuestion } from '../../lib/workspaces/agents/steps.ts'
import type { ClaudeRun, ClaudeTarget } from '../../lib/workspaces/agents/types.ts'
import { filterForm, formLinks } from '../cluster/filters.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton } from '../components/button.ts'
import { check, field } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { panel, says } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import { loginLine } from './login-line.ts'
import { questionCard, questionLine } from './question.ts'
import {
  costOf,
  MODES,
  questionJson,
  runJson,
  type ShownTarget,
  signOf,
  signs,
  stored,
  titleOf,
  usd,
} from './state.ts'

export type RunsPage = {
  now: number
  timeZone: string
  runs: readonly ClaudeRun[]
  questions: readonly AskedQuestion[]
  hasOlder: boolean
  targets: readonly Listed[]
  /** The filters; `environment` and `saved` also fill the form. */
  chosen: {
    environment?: string | undefined
    saved?: string | undefined
    state?: string | undefined
    days?: number | undefined
    before?: number | undefined
  }
  isDemo: boolean
  mayAct: boolean
}

type Listed = ShownTarget & { login: LoginStatus | undefined }

export const runsPage = (m: RunsPage): PageBody => ({
  reloadS: m.runs.some((run) => run.endedAt === undefined) ? USUAL_RELOAD_S : 0,
  title: 'Claude Code',
  assets: ['question.css'],
  body: html`${head([{ text: 'Claude Code' }], { title: 'Claude Code', facts: [factsOf(m)] })}
<div class="columns aside" id="claude"><div>${m.questions.map((q) => questionCard(q, { ...m, where: whereOf(q, m) }))}${m.mayAct ? newPanel(m) : ''}${runsPanel(m)}</div>
<div>${environmentsPanel(m)}</div></div>
${formLinks([
  { text: 'text', href: paths.claude({ as: 'text' }) },
  { text: 'JSON', href: paths.claude({ as: 'json' }) },
])}`,
})

/** The heading names Claude Code, so only other agents are added. */
const placeOf = (environment: string, settings: WithAgent): string => {
  const { id, name } = agentOf(settings)
  return id === 'claude' ? shown(environment) : `${shown(environment)} (${name})`
}

const whereOf = (q: AskedQuestion, { runs }: RunsPage) =>
  shown(runs.find((run) => run.id === q.run)?.environment ?? `run ${q.run}`)

const factsOf = ({ runs, questions }: RunsPage): string => {
  const open = runs.filter((run) => run.endedAt === undefined).length
  if (questions.length > 0) return 'It needs an answer from you.'
  return open === 0 ? 'Nothing runs now.' : `${open} at work now.`
}

const newPanel = (m: RunsPage): Html =>
  panel({
    ...stored,
    id: 'new',
    title: 'New task',
    now: m.now,
    state: m.targets.length === 0 ? 'empty' : 'fresh',
    body: m.targets.length === 0 ? firstSteps(m) : newForm(m),
  })

const firstSteps = ({ isDemo }: RunsPage): Html =>
  says({
    first: 'Claude Code works in an environment, and none has it yet.',
    rest: isDemo
      ? 'In demo mode, a simulated Claude Code plays a task. It needs no key and costs nothing.'
      : 'Create claude-dev, or add "claude" to the file of another environment.',
    step: isDemo
      ? html`<form method="post" action="${paths.environmentAction('claude-dev', 'build')}">${button({ text: 'Create claude-dev', kind: 'primary' })}</form>`
      : linkButton({
          text: 'Open claude-dev',
          kind: 'primary',
          href: paths.environment('claude-dev'),
        }),
  })

const newForm = (m: RunsPage): Html => {
  const { targets, chosen } = m
  const name = chosen.environment
  const target = targets.find((t) => t.name === name) ?? targets[0]!
  const agents = new Set(targets.map(({ settings }) => agentOf(settings).shortName))
  const hasOtherAgent = targets.some(({ settings }) => agentOf(settings).id !== 'claude')
  const saved = new Map(Object.entries(target.settings.prompts))
  const prompt = saved.get(chosen.saved ?? '') ?? ''
  return html`<form method="post" action="${paths.claude()}" class="claude-new">
<div class="field"><label for="environment">Environment</label><select id="environment" name="environment">${targets.map(
    (t) =>
      html`<option value="${t.name}"${t === target ? html` selected` : ''}>${placeOf(t.name, t.settings)}</option>`,
  )}</select></div>
<div class="field"><label for="prompt">What should ${agents.size > 1 ? 'the agent' : [...agents]} do?</label><textarea id="prompt" name="prompt" class="input" rows="3" required>${prompt}</textarea></div>
${savedLinks(target)}${m.isDemo && hasOtherAgent ? html`<p class="note">Demo mode simulates only Claude Code. A task for another agent fails here.</p>` : ''}
<details><summary>Limits, model and mode</summary><p class="note">What you leave empty comes from the file of the environment.</p><div class="claude-limits">
${field({ id: 'budget', name: 'budgetUsd', label: 'Budget (USD)', mono: true })}
${field({ id: 'turns', name: 'maxTurns', label: 'Max. turns', mono: true })}
${field({ id: 'model', name: 'model', label: 'Model', mono: true })}
<div class="field"><label for="claude-mode">Mode</label><select id="claude-mode" name="mode"><option value="">As in the file</option>${Object.entries(
    MODES,
  ).map(([mode, text]) => html`<option value="${mode}">${text}</option>`)}</select></div></div>
${check({ id: 'copy', name: 'ownCopy', value: 'yes', label: 'Work in a copy of the repository, on a branch' })}</details>
${button({ text: 'Start', kind: 'primary' })}</form>`
}

const savedLinks = ({ name, settings }: ClaudeTarget): Html | '' => {
  const saved = Object.keys(settings.prompts)
  return saved.length === 0
    ? ''
    : html`<p class="note">Saved prompts of ${shown(name)}: ${saved.map(
        (one) => html`<a href="${paths.claude({ environment: name, saved: one })}">${one}</a> `,
      )}</p>`
}

const runsPanel = (m: RunsPage): Html =>
  panel({
    ...stored,
    id: 'runs',
    title: 'Runs',
    now: m.now,
    state: m.runs.length === 0 ? 'empty' : 'fresh',
    body: runsBody(m),
  })

const runsBody = (m: RunsPage): Html => {
  const { environment, state, days: span, before } = m.chosen
  const isFiltered = Boolean(environment || state || span || before)
  if (m.runs.length === 0 && !isFiltered) return nothing('Claude Code has not run yet.')
  const filters = [
    {
      name: 'environment',
      label: 'Environment',
      choices: m.targets.map((t) => t.name),
      chosen: environment,
    },
    {
      name: 'state',
      label: 'State',
      choices: Object.keys(signs),
      chosen: state,
      words: (one: string) => signs[one as ClaudeRun['state']][1],
    },
    {
      name: 'days',
      label: 'Period',
      choices: ['1', '7', '30'],
      chosen: span?.toString(),
      words: (n: string) => count(Number(n), 'day'),
    },
  ]
  return html`<div>${filterForm(paths.claude(), filters, isFiltered)}</div>
${m.runs.length === 0 ? nothing('No run matches.') : table(m).html(m.runs)}
${m.hasOlder ? html`<p><a href="${paths.claude({ ...m.chosen, before: m.runs.at(-1)?.id })}">Older runs</a></p>` : ''}`
}

const environmentsPanel = ({ targets, now }: RunsPage): Html =>
  panel({
    ...stored,
    id: 'logins',
    title: 'Environments',
    now,
    body:
      targets.length === 0
        ? nothing('No environment has Claude Code.')
        : html`${targets.map((target) => environmentItem(target, now))}`,
  })

const environmentItem = (target: Listed, now: number): Html => {
  const { name, today, settings } = target
  const agent = agentOf(settings)
  const { text, href, isFine } = loginLine(target, now)
  const dollars = `${usd(today.spent)} of ${usd(today.limit)} today; ${usd(today.forRun)} and ${settings.max_turns} turns a run${today.forRun < settings.budget_usd ? `, because no more is left of today's budgets` : ''}`
  return html`<div class="claude-environment"><a href="${paths.claude({ environment: name })}">${shown(name)}</a>
<p class="claude-line">${glyph(isFine ? 'proven' : 'attention')}${settings.auth === 'login' ? html`<a href="${href}">${text}</a>` : text}</p>
${agent.isInteractive ? '' : html`<p class="note">${agent.name} works here. It cannot ask: what its file and mode do not allow is refused.</p>`}
<p class="note">${settings.auth === 'login' ? `${settings.max_turns} turns a run, on your subscription` : dollars}</p></div>`
}

const table = (m: Pick<RunsPage, 'now' | 'timeZone'>) =>
  createTable<ClaudeRun>({
    class: 'plain',
    columns: [
      { key: 'sign', head: 'State', text: (r) => signOf(r)[1], html: (r) => glyph(...signOf(r)) },
      {
        key: 'task',
        head: 'Task',
        isRowHead: true,
        text: titleOf,
        html: (r) => html`<a href="${paths.claudeRun(r.id)}">${titleOf(r)}</a>`,
        most: 60,
      },
      {
        key: 'environment',
        head: 'Environment',
        text: (r) => placeOf(r.environment, r.options),
        most: 40,
      },
      { key: 'cost', head: 'Cost', align: 'right', text: (r) => costOf(r) },
      {
        key: 'took',
        head: 'Duration',
        align: 'right',
        text: (r) => duration(((r.endedAt ?? m.now) - r.startedAt) / 1000),
      },
      { key: 'when', head: 'Started', align: 'right', text: (r) => whenOf(r.startedAt, m) },
    ],
  })

export const runsText = (m: RunsPage): string =>
  [
    ...m.questions.map(questionLine),
    ...(m.runs.length === 0 ? ['Claude Code has not run yet.'] : table(m).text(m.runs)),
  ].join('\n')

export const runsJson = (m: RunsPage) => ({
  runs: m.runs.map(runJson),
  questions: m.questions.map(questionJson),
})
