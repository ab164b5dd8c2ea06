/** Runs as the role view sees them: what was worked on and how it went, but no command and no output. */
import { HIDDEN_LABEL } from '../../base/hidden-commands.ts'
import { withoutSecrets } from '../../base/mask/mask.ts'
import { type ClaudeStep, targetOf } from './steps.ts'
import type { ClaudeQuestion, ClaudeRun } from './types.ts'

/** They name a file. Every other tool may take a command, also those of MCP servers. */
const FILE_TOOLS = /^(?:Read|Write|Edit|MultiEdit|NotebookEdit)$/i

/** Markdown quotes commands as code: a block, or a span of several words. */
const CODE = /```[\s\S]*?(?:```|$)|`[^`\n]*`/g

const prose = (text: string): string =>
  withoutSecrets(text.replace(CODE, (code) => (/\s/.test(code) ? `(${HIDDEN_LABEL})` : code)))

export const runForViewers = (run: ClaudeRun): ClaudeRun => ({
  ...run,
  options: { ...run.options, prompt: prose(run.options.prompt) },
  text: run.text && prose(run.text),
  warning: run.warning && prose(run.warning),
})

export const questionForViewers = (question: ClaudeQuestion): ClaudeQuestion => ({
  ...question,
  input: FILE_TOOLS.test(question.tool)
    ? { file_path: targetOf(question.input) }
    : { description: question.tool === 'AskUserQuestion' ? 'a hidden question' : HIDDEN_LABEL },
  why: '',
  answer: question.answer && { ...question.answer, text: '' },
})

export const stepForViewers = (step: ClaudeStep): ClaudeStep => {
  if (step.kind === 'said') return { ...step, text: prose(step.text) }
  if (step.kind === 'left-out') return step
  return { ...step, target: FILE_TOOLS.test(step.verb) ? step.target : HIDDEN_LABEL, result: '' }
}
