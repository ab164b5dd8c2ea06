/** One run of Claude Code: what it does, what it asks, what it costs, and what comes next. */
import { html } from 'hono/html'
import { agentOf } from '../../lib/base/agents.ts'
import { bytes, count, duration, timeOfDay } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { RepositoryChanges } from '../../lib/workspaces/agents/review.ts'
import type { AskedQuestion, ClaudeStep } from '../../lib/workspaces/agents/steps.ts'
import type { ClaudeRun, Spending } from '../../lib/workspaces/agents/types.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { markdown } from '../components/markdown.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown, shownLines } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import { changesPanel } from './changes.ts'
import { questionCard, questionLine } from './question.ts'
import { factPanels } from './run-facts.ts'
import {
  actionForm,
  costOf,
  nextBudgetOf,
  questionJson,
  runJson,
  type ShownTarget,
  signOf,
  stored,
  titleOf,
  usd,
} from './state.ts'

export type RunPage = {
  now: number
  timeZone: string
  run: ClaudeRun
  steps: readonly ClaudeStep[]
  charges: readonly Spending[]
  questions: readonly AskedQuestion[]
  /** Undefined if it was deleted. */
  environment: ShownTarget | undefined
  /** The run that has continued its session. */
  next?: number | undefined
  mayAct: boolean
  mayTakeOver: boolean
}

/** Steps on the page; all are in the text. */
const SHOWN_STEPS = 200

/** `changes`: a text says why they cannot be shown. */
export const runPage = (m: RunPage, changes: RepositoryChanges | string): PageBody => {
  const { run } = m
  const [state, label] = signOf(run)
  const took = duration(((run.endedAt ?? m.now) - run.startedAt) / 1000)
  const path = [
    { text: agentOf(run.options).name, href: paths.claude() },
    { text: shown(run.environment) },
  ]
  return {
    title: titleOf(run),
    reloadS: run.endedAt === undefined ? USUAL_RELOAD_S : 0,
    assets: ['claude-run.css', 'question.css'],
    body: html`${head(path, {
      sign: { state, label },
      title: titleOf(run),
      facts: [`${label}, ${took}, ${describeCost(run)}`],
      right: mainAction(m),
    })}
<div class="columns claude-run" id="run"><div>${recap(m)}${openOf(m).map((q) => questionCard(q, m))}${stepsPanel(m)}</div><div>${changesPanel(run, changes, m.now)}</div><div>${factPanels(m)}</div></div>`,
  }
}

const describeCost = (run: ClaudeRun): string =>
  run.options.isSubscription
    ? 'on your subscription'
    : `${costOf(run)} of ${usd(run.options.budgetUsd)}`

const openOf = ({ questions }: RunPage) => questions.filter((q) => q.answer === undefined)

const mainAction = ({ run, mayAct, mayTakeOver, environment }: RunPage): Html | undefined => {
  if (run.endedAt === undefined)
    return mayAct
      ? actionForm(run, 'stop', { text: `Stop ${agentOf(run.options).shortName}`, kind: 'danger' })
      : undefined
  return mayTakeOver && environment && agentOf(run.options).isInteractive
    ? actionForm(run, 'terminal', { text: 'Take over in a terminal' })
    : undefined
}

/** The result repeats Claude's last paragraph, which is shown once. */
const outcomeOf = (run: ClaudeRun, last: ClaudeStep | undefined): Html | '' => {
  if (run.options.inTerminal && !run.endedAt)
    return html`<p>The session is open in <a href="${paths.terminals()}">a terminal</a>.</p>`
  if (!run.text) return last || run.endedAt ? '' : nothing('No output yet.')
  const isRepeated = last?.kind === 'said' && last.text.startsWith(run.text)
  return html`<p class="claude-line" role="status">${glyph(...signOf(run))}<span>${isRepeated ? signOf(run)[1] : shown(run.text)}</span></p>`
}

const stepsPanel = (m: RunPage): Html => {
  const { steps, run, now, mayAct } = m
  const left = Math.max(0, steps.length - SHOWN_STEPS)
  return panel({
    ...stored,
    id: 'steps',
    title: 'Activity',
    now,
    count: steps.length > 0 ? count(steps.length, 'step') : undefined,
    body: html`<div class="claude-follow" tabindex="0" role="group" aria-label="Steps"><ol class="claude-steps"><li class="claude-said claude-you">${timeOf(run.startedAt, m)}<span class="note">${shown(run.startedBy)}</span><p>${shownLines(run.options.prompt).slice(0, 4000)}</p></li>
${left > 0 ? html`<li class="note">${left} earlier steps are in <a href="${paths.claudeRun(run.id, 'text')}">the text</a>.</li>` : ''}${steps.slice(left).map((step) => stepItem(step, m))}</ol></div>
${outcomeOf(run, steps.at(-1))}${m.next ? html`<p role="status">The work continues in <a href="${paths.claudeRun(m.next)}">run ${m.next}</a>.</p>` : ''}${mayAct ? (run.endedAt === undefined ? messageForm(run) : nextForm(run)) : ''}`,
  })
}

const stepSigns: Record<'running' | 'done' | 'failed', [StateSign, string]> = {
  running: ['working', 'running'],
  done: ['proven', 'done'],
  failed: ['failed', 'failed'],
}

const timeOf = (at: number | undefined, { timeZone }: RunPage): Html | '' =>
  at === undefined
    ? ''
    : html`<time class="fig" datetime="${iso(at)}">${timeOfDay(at, timeZone)}</time>`

/** Without the wait for a person; empty under a second. */
const tookOf = ({ at, endedAt, decision }: Extract<ClaudeStep, { kind: 'tool' }>): string => {
  if (at === undefined || endedAt === undefined) return ''
  const seconds = (endedAt - Math.max(at, decision?.at ?? at)) / 1000
  return seconds < 1 ? '' : duration(seconds)
}

const STEPS_BEFORE_QUESTION = 3

/** On a phone the steps are out of sight below a question, so the last ones stand above it. */
const recap = (m: RunPage): Html | '' => {
  const ended = m.steps
    .filter((step) => step.kind === 'tool')
    .filter(({ state }) => state !== 'running')
  // An edit or a plan needs the room.
  if (!openOf(m).some(({ tool }) => tool === 'Bash') || ended.length === 0) return ''
  return html`<ul class="claude-recap" aria-label="Last steps">${ended
    .slice(-STEPS_BEFORE_QUESTION)
    .map(
      ({ state, verb, target }) =>
        html`<li class="claude-line">${glyph(...stepSigns[state])}<span>${shown(verb)} <code>${shown(target).slice(0, 80)}</code></span></li>`,
    )}</ul>`
}

/** Output is open only for what failed. */
const stepItem = (step: ClaudeStep, m: RunPage): Html => {
  if (step.kind === 'said')
    return html`<li class="claude-said">${timeOf(step.at, m)}<div class="prose">${markdown(step.text)}</div></li>\n`
  if (step.kind === 'left-out')
    return html`<li class="note">An output of ${bytes(step.bytes)} is too long to be shown.</li>\n`
  const { verb, target, state, result, decision } = step
  const sign: [StateSign, string] =
    m.run.endedAt && state === 'running' ? ['off', 'not finished'] : stepSigns[state]
  const output = shownLines(result).slice(0, 8000)
  const isShort = output.length <= 40 && !output.includes('\n')
  return html`<li class="claude-tool" data-state="${state}">${timeOf(step.at, m)}${glyph(...sign)}<strong>${shown(verb)}</strong> <code>${shown(target).slice(0, 300)}</code> <span class="note">${[isShort && output, tookOf(step)].filter(Boolean).join(', ')}</span>${
    decision
      ? html`<p class="claude-decided">${decision.allowed ? 'allowed' : 'refused'} by ${shown(decision.by)}</p>`
      : ''
  }${!isShort ? html`<details${state === 'failed' ? html` open` : ''}><summary>Output</summary><pre tabindex="0">${output}</pre></details>` : ''}</li>
`
}

const messageForm = ({ id, queued, options }: ClaudeRun): Html | '' =>
  options.inTerminal
    ? ''
    : html`${queued ? html`<p class="note" role="status">This waits for the end of the run: ${shown(queued.text)}</p>` : ''}<form method="post" action="${paths.claudeAction(id, 'resume')}" class="claude-new" id="message-${id}">
<div class="field"><label for="message">Tell ${agentOf(options).shortName} what to do afterwards</label><textarea id="message" name="prompt" class="input" rows="2" required></textarea></div>${button({ text: 'Queue the message' })}</form>`

const nextForm = (run: ClaudeRun): Html => {
  const { isRaised, value } = nextBudgetOf(run)
  return html`<form method="post" action="${paths.claudeAction(run.id, 'resume')}" class="claude-new">
<div class="field"><label for="next-prompt">Tell ${agentOf(run.options).shortName} what to do next</label><textarea id="next-prompt" name="prompt" class="input" rows="2">${run.queued?.text}</textarea></div>
<div class="claude-limits">${run.options.isSubscription ? '' : field({ id: 'budget', name: 'budgetUsd', label: 'Extra budget (USD)', value, mono: true })}${field({ id: 'turns', name: 'maxTurns', label: 'Extra turns', value: String(run.options.maxTurns), mono: true })}</div>
<div class="steps">${button({ text: isRaised || run.state === 'turns' ? 'Raise and resume' : 'Continue', kind: 'primary' })}${run.options.inTerminal ? '' : button({ text: 'Start over', name: 'again', value: 'yes' })}</div></form>`
}

export const runText = (m: RunPage): string => {
  const { run, steps } = m
  const [, label] = signOf(run)
  return [
    `#${run.id} ${shown(run.environment)}: ${label}, ${describeCost(run)}. ${shown(run.text, '')}`.trimEnd(),
    ...openOf(m).map(questionLine),
    '',
    `> ${shownLines(run.options.prompt)}`,
    ...steps.map(stepText),
    '',
  ].join('\n')
}

const stepText = (step: ClaudeStep): string => {
  if (step.kind === 'said') return shownLines(step.text)
  if (step.kind === 'left-out') return `(${bytes(step.bytes)} of output left out)`
  return `${stepSigns[step.state][1].padEnd(8)} ${shown(step.verb)} ${shown(step.target)}`
}

export const runDetailJson = (m: RunPage) => ({
  ...runJson(m.run),
  questions: m.questions.map(questionJson),
  steps: m.steps.map((step) =>
    step.kind === 'tool'
      ? { kind: step.kind, text: shown(`${step.verb} ${step.target}`), state: step.state }
      : {
          kind: step.kind,
          text: step.kind === 'said' ? step.text : `${step.bytes} bytes`,
          state: null,
        },
  ),
})
