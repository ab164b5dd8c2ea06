/** What the memory keeps of a conversation: a summary, and a cause together with its cure. */
import type { Memory } from '../memory/memory.ts'
import { usefulWords } from '../memory/recall.ts'
import { hasEvidence } from './evidence.ts'
import type { ChatStep, Conversation, Turn } from './store.ts'

export type MemoryOfChat = Pick<Memory, 'keepConversation' | 'keepOutcome' | 'forgottenUntil'>
type FullTurn = Turn & { steps: ChatStep[] }

const MAX_QUESTION = 300
const MAX_ANSWER = 600
const MAX_SUMMARY = 1600

/** `turns`: the newest ones, oldest first. Throws if the memory cannot be written. */
export const keepInMemory = (
  memory: MemoryOfChat,
  { id: conversation, title, tainted }: Conversation & { tainted: boolean },
  turns: FullTurn[],
): void => {
  // Everybody shares the memory, while the text of a file is only for admins.
  if (turns.some(({ steps }) => steps.some(({ tool }) => tool === 'guest_file_read'))) return
  const cutoff = memory.forgottenUntil(conversation)
  // "Your credit balance is too low" is no knowledge.
  const kept = turns.filter((turn) => turn.state === 'done' && turn.startedAt > cutoff)
  // Answers from rules only repeat current data.
  const text = summaryOf(kept.filter((turn) => turn.model !== 'rules'))
  // The title is the first question, which may be what was forgotten.
  if (text) memory.keepConversation({ conversation, title: cutoff ? '' : title, text, tainted })
  const outcome = outcomeOf(kept)
  if (outcome) memory.keepOutcome({ conversation, tainted, ...outcome })
}

const MEASUREMENT = /\b\d[\d.,]{0,12}\s?(%|°C|[KMGT]i?B\b)/g

/** Without measurements, which a model would later repeat as current. */
const lastAnswer = (steps: ChatStep[]): string =>
  (steps.findLast((step) => step.kind === 'say')?.text ?? '')
    .slice(0, MAX_ANSWER)
    .replace(MEASUREMENT, '… $1')

/** Thanks and greetings have fewer useful words than this. */
const LEAST_WORDS = 3

const hasContent = ({ question, steps }: FullTurn): boolean =>
  hasEvidence(steps) || usefulWords(question).length >= LEAST_WORDS

/** An answer without evidence may be invented, so only its question is kept. */
const summaryOf = (turns: FullTurn[]): string =>
  turns
    .filter(hasContent)
    .flatMap(({ question, steps }) => [
      `Asked: ${question.slice(0, MAX_QUESTION)}`,
      ...(hasEvidence(steps) ? [`Answered: ${lastAnswer(steps)}`] : []),
    ])
    .join('\n')
    .slice(-MAX_SUMMARY)

const ASKS_FOR_CAUSE =
  /\b(why|wrong|cause|reason|diagnos|investigat|troubleshoot|fix|warum|wieso|ursache|por qu|pourquoi)/i
/** A later action is probably about something else. */
const MAX_TURNS_TO_CURE = 3

const isCure = ({ action, state, tool }: ChatStep) =>
  action !== undefined && state === 'done' && tool !== 'remember' && tool !== 'forget'

/** A question for a cause, what the model found, and the verified action of the last turn. */
const outcomeOf = (turns: FullTurn[]) => {
  const cure = turns.at(-1)?.steps.findLast(isCure)
  const asked = turns
    .slice(-MAX_TURNS_TO_CURE)
    .find((turn) => turn.model !== 'rules' && ASKS_FOR_CAUSE.test(turn.question))
  if (!cure || !asked) return undefined
  const before = asked.steps.filter(({ id }) => id < cure.id)
  // The cure is no evidence of the cause.
  const found = hasEvidence(before)
    ? ` Found: ${lastAnswer(before) || lastAnswer(asked.steps)}`
    : ''
  // The output of a command follows the first line, and is only for its requester.
  const action = cure.text
    .split('\n')[0]!
    .replace(/^\[\w+\] /, '')
    .slice(0, MAX_QUESTION)
  return {
    key: `action-${cure.action}`,
    text: `Asked: ${asked.question.slice(0, MAX_QUESTION)}${found} Then: ${action}`,
  }
}
