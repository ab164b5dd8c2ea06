/**
 * Answers a question of Claude Code. A person decides with a click; a machine can refuse, but what it
 * allows needs an approval, or one model could consent to what another one asks.
 */
import * as z from 'zod'
import { AppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { disarmed, harmless } from '../../base/sanitize.ts'
import type { PermissionAnswer } from '../../workspaces/agents/protocol.ts'
import { allow, choose, refuse } from '../../workspaces/agents/questions.ts'
import type { ClaudeQuestion } from '../../workspaces/agents/types.ts'
import { defineActionTool } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { claudeAction, requireClaude, runNumber } from './action.ts'

export const claudeAnswer = defineActionTool({
  name: 'claude_answer',
  title: 'Answer Claude Code',
  description:
    'Answers a question of a run from claude_status: allow, refuse with a reason, or choose.',
  topic: 'jarvis',
  proof: 'the run has received the answer',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if only a person can consent',
      reason: 'Claude Code works in its own container, and can be stopped',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    hiddenFromViewers: 'command',
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Answer Claude Code: {label}',
    variant: { argument: 'answer', is: 'allow', action: 'Allow Claude Code: {label}' },
    button: 'Allow',
    event: 'answer to',
    noun: 'Answer',
    doing: 'being sent',
    afterFailure: 'See /claude.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      run: runNumber,
      question: z.string().min(1).max(100).meta({ description: 'Its id from claude_status.' }),
      answer: z
        .enum(['allow', 'allow-run', 'refuse', 'choose'])
        .meta({ description: 'allow-run: also the same again in this run.' }),
      text: z
        .string()
        .max(4000)
        .optional()
        .meta({ description: 'Why not, or what to do instead.' }),
      choices: z
        .array(z.string().max(1000))
        .max(10)
        .optional()
        .meta({ description: 'One label or text for each question.' }),
    }),
  key: ({ run, question }) => keyOf('claude', run, question),
  prepare: async (context, { run: id, question: request, ...given }, { by }) => {
    const claude = requireClaude(context)
    const run = claude.run(id)
    const question = claude.questions(id).find((q) => q.request === request)
    if (!question) throw new AppError('not-found', `Run ${id} has not asked this.`)
    const answer = answerOf(question, given, by.name)
    const asks = askedFor(question)
    const needsPerson = by.kind === 'machine' && given.answer !== 'refuse'
    return claudeAction({
      about: `${id}/${request}`,
      label: `${nameRequest(question)}, in ${harmless(run.environment, 60)}`,
      fingerprint: `${request} ${question.answer?.at ?? 'open'}`,
      minimum: needsPerson
        ? { tier: 'RED', reason: 'only a person can consent to what Claude Code asks' }
        : undefined,
      whyNot:
        needsPerson && given.answer === 'allow-run'
          ? 'only a person allows something for a whole run'
          : whyNot(question, needsPerson),
      plan: {
        before: `Claude Code waits for an answer.`,
        calls: [`${given.answer}: ${asks}`],
        expected: 'Claude Code goes on.',
        showsCalls: true,
        undo: 'stop the run, and discard its changes',
      },
      async run() {
        if (given.answer === 'allow-run') claude.allowForRun(question)
        await claude.answer(question, answer, by.name)
        return { text: `Claude Code in ${harmless(run.environment, 60)} goes on.` }
      },
    })
  },
})

/** Nobody should approve a command of which the card shows only the beginning. */
const whyNot = ({ answer, tool, input, run }: ClaudeQuestion, needsApproval: boolean) => {
  if (answer) return `${answer.by} has answered this already`
  const subject = subjectOf({ tool, input })
  const fitsCard = subject.length <= LONGEST_SUBJECT && !subject.includes('\n')
  return needsApproval && !fitsCard
    ? `it is too long for an approval; see /claude/${run}`
    : undefined
}

const LONGEST_SUBJECT = 900

/** All arguments, unless one says everything: a harmless one could distract from the others. */
const subjectOf = ({ tool, input }: Pick<ClaudeQuestion, 'tool' | 'input'>): string => {
  const [first, ...others] = tool === 'Bash' ? [input.command] : Object.values(input)
  const isEnough = typeof first === 'string' && others.length === 0 && disarmed(first) === first
  return isEnough ? first : JSON.stringify(input)
}

type Given = {
  answer: 'allow' | 'allow-run' | 'refuse' | 'choose'
  text?: string | undefined
  choices?: string[] | undefined
}

const answerOf = (
  question: ClaudeQuestion,
  { answer, text, choices }: Given,
  by: string,
): PermissionAnswer => {
  if (answer === 'refuse') return refuse(by, text)
  const isChoice = question.tool === 'AskUserQuestion'
  if (isChoice) return choose(question, choices ?? (text ? [text] : []))
  if (answer !== 'choose') return allow(question)
  throw new AppError('invalid', 'There is nothing to choose: allow it or refuse it.')
}

/** What a question is about, in one line: `Bash npm install sharp`. */
export const askedFor = ({ tool, input }: Pick<ClaudeQuestion, 'tool' | 'input'>): string =>
  harmless(`${tool} ${subjectOf({ tool, input })}`, 1000)

/** The card shows the whole edit, and lists need only its file. */
const nameRequest = (question: ClaudeQuestion): string => {
  const { tool, input } = question
  const isEdit = ['Edit', 'Write'].includes(tool) && typeof input.file_path === 'string'
  return isEdit ? harmless(`${tool} ${input.file_path}`, 300) : askedFor(question)
}
