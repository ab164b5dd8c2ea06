/** Signs and words for the state of a run, and its JSON. */
import { html } from 'hono/html'
import { agentOf } from '../../lib/base/agents.ts'
import { DASH } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClaudeQuestion, ClaudeRun, ClaudeTarget } from '../../lib/workspaces/agents/types.ts'
import { type Button, button } from '../components/button.ts'
import type { StateSign } from '../components/icons.ts'
import { iso, isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** An environment with what it has spent today, in US dollars. */
export type ShownTarget = ClaudeTarget & { today: { spent: number; limit: number; forRun: number } }

/** For panels of what Jarvis stores itself, which has no age. */
export const stored = { limit: Number.POSITIVE_INFINITY, state: 'fresh' } as const

export const actionForm = (
  run: ClaudeRun,
  action: 'stop' | 'remove' | 'terminal',
  label: Button,
): Html =>
  html`<form method="post" action="${paths.claudeAction(run.id, action)}">${button(label)}</form>`

export const MODES: Record<ClaudeRun['options']['mode'], string> = {
  manual: 'Asks first',
  acceptEdits: 'Edits files without asking',
  plan: 'Makes a plan first',
  dontAsk: 'Denies instead of asking',
}

export const signs: Record<ClaudeRun['state'], [StateSign, string]> = {
  starting: ['working', 'starts'],
  working: ['working', 'works'],
  waiting: ['attention', 'needs you'],
  stuck: ['attention', 'is stuck'],
  done: ['proven', 'done'],
  failed: ['failed', 'failed'],
  login: ['failed', 'needs a login'],
  budget: ['attention', 'budget reached'],
  turns: ['attention', 'turn limit reached'],
  interrupted: ['off', 'stopped'],
  lost: ['failed', 'lost'],
}
export const signOf = ({ state }: Pick<ClaudeRun, 'state'>) => signs[state]

export const usd = (amount: number): string => `$${amount.toFixed(2)}`

/** Without the relay, only the last event of a run tells what it cost. */
export const isCostKnown = (run: ClaudeRun): boolean =>
  run.options.isRelayed === true || run.usd > 0
export const costOf = (run: ClaudeRun): string => (isCostKnown(run) ? usd(run.usd) : DASH)

/** What a resume may spend unless a person says otherwise: the rest, or the budget again if none is left. */
export const nextBudgetOf = ({ options, usd, state }: ClaudeRun) => {
  const rest = options.budgetUsd - usd
  const isRaised = state === 'budget' || rest < 0.01
  return { isRaised, value: (isRaised ? options.budgetUsd : rest).toFixed(2) }
}

/** The first line of the task. */
export const titleOf = ({ options }: Pick<ClaudeRun, 'options'>): string => {
  const [line = ''] = options.prompt.split('\n')
  return shown(line.length > 90 ? `${line.slice(0, 89)}…` : line)
}

export const questionJson = (q: ClaudeQuestion) => ({
  run: q.run,
  id: q.request,
  tool: shown(q.tool),
  input: q.input,
  why: shown(q.why),
  asked: iso(q.askedAt),
  answer: q.answer
    ? { allowed: q.answer.allowed, text: shown(q.answer.text), by: shown(q.answer.by) }
    : null,
})

export const runJson = (run: ClaudeRun) => ({
  id: run.id,
  environment: shown(run.environment),
  agent: agentOf(run.options).id,
  state: run.state,
  text: run.text ? shown(run.text) : null,
  warning: run.warning ? shown(run.warning) : null,
  prompt: run.options.prompt,
  folder: shown(run.options.folder),
  session: run.session,
  usd: run.usd,
  budgetUsd: run.options.budgetUsd,
  turns: run.turns,
  by: shown(run.startedBy),
  started: iso(run.startedAt),
  ended: isoOr(run.endedAt),
  url: paths.claudeRun(run.id),
})
