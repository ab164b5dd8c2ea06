/** A runbook that the owner has written: its mistakes, or what its steps would do now. */
import { html } from 'hono/html'
import type { OwnRunbook } from '../../lib/assistant/runbooks/own-runbooks.ts'
import type { Decision } from '../../lib/safety/policy.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type StepTry = {
  tool: string
  label: string
  /** The requests and commands that it would send. */
  calls: readonly string[]
  /** Why it would not run now. */
  whyNot?: string | undefined
  verdict?: Pick<Decision, 'verdict' | 'tier' | 'reason'> | undefined
}

export type RunbookDryRun = { own: OwnRunbook; tries: readonly StepTry[] }

const says = { run: 'would run', ask: 'would ask first', refuse: 'would be refused' }

const endOf = ({ whyNot, verdict }: StepTry): string =>
  verdict && !whyNot
    ? `${says[verdict.verdict]}: ${shown(verdict.reason)}`
    : `not now: ${shown(whyNot)}`

export const stepList = (tries: readonly StepTry[]): Html =>
  html`<ol class="job-steps">${tries.map(
    (
      step,
    ) => html`<li>${step.whyNot ? glyph('attention', 'not now') : glyph('proven', 'possible')}<div><strong>${step.tool} ${shown(step.label, '')}</strong><p>${endOf(step)}</p>${step.calls.map((call) => html`<p><code>${shown(call)}</code></p>`)}</div></li>
`,
  )}</ol>`

export const mistakeList = ({ mistakes: all }: OwnRunbook): Html =>
  html`<ul class="plain">${all.map(
    (
      m,
    ) => html`<li>${m.line ? `Line ${m.line}: ` : ''}<code>${shown(m.path)}</code> ${shown(m.text)}${m.good ? html` <span class="note">for example: ${m.good}</span>` : ''}</li>
`,
  )}</ul>`

export const ownRunbookText = ({ own, tries }: RunbookDryRun): string =>
  [
    own.runbook ? `${own.runbook.title} (${own.runbook.when})` : `${own.name} has errors:`,
    ...own.mistakes.map((m) => `  ${m.line ? `line ${m.line}: ` : ''}${m.path}: ${m.text}`),
    ...tries.map((step) => `  ${step.tool} ${shown(step.label, '')}: ${endOf(step)}`),
    '',
  ].join('\n')

export const ownRunbookJson = ({ own, tries }: RunbookDryRun) => ({
  name: own.name,
  title: own.runbook?.title ?? null,
  mistakes: own.mistakes.map(({ line, path, text }) => ({ line: line ?? null, path, text })),
  steps: tries.map((step) => ({ tool: step.tool, result: endOf(step), calls: step.calls })),
})
