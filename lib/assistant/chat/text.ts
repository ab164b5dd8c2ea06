/** Checks questions, makes titles, and exports conversations as text. */
import { AppError } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import { withoutSecrets } from '../../base/mask/mask.ts'
import type { TurnEvidence } from './evidence.ts'
import { excerptOf } from './excerpt.ts'
import type { ChatStep, Conversation, Turn } from './store.ts'

/** Characters that are accepted, and that are kept without cutting. */
const MAX_QUESTION = 6_000_000
const MAX_UNCUT = 64_000

/** Trims a question, and cuts a long one. Throws `invalid` if it is empty or too long. */
export const checkQuestion = (text: string): string => {
  const question = text.replaceAll('\0', '').trim()
  if (!question) throw new AppError('invalid', 'The question is empty.')
  if (question.length > MAX_QUESTION)
    throw new AppError('invalid', `The question is longer than ${MAX_QUESTION} characters.`, {
      next: 'Send only the relevant part.',
    })
  return cutQuestion(question)
}

/** The question in the length in which it is stored. */
export const cutQuestion = (question: string): string =>
  question.length > MAX_UNCUT ? excerptOf(question) : question

/** What the person has typed, after the documents that Open WebUI puts before it. */
export const withoutDocuments = (question: string): string =>
  question.includes('</context>')
    ? question
        .split('</context>')
        .at(-1)!
        .replace(/<\/?user_query>/g, '')
        .trim()
    : question

/** A page of Jarvis. Only rules set it, never a model. */
export type PageLink = { text: string; href: string }

/** What stands under a text: messages that the person can send with a click, and the page of its topic. */
export type Extras = {
  offers?: readonly string[] | undefined
  page?: PageLink | undefined
  /** Buttons that lead to a page. */
  links?: readonly PageLink[] | undefined
  mayAskModel?: true | undefined
  /** The text is an incident above the words of a model. `steps` are the arguments of `incident_repair`, and `account` is the whole incident. */
  incident?: { steps: readonly string[]; hasFailedRepair: boolean; account?: string } | undefined
}

/** A message that begins like this goes to the model, although the rules could answer it. */
export const ASK_MODEL = 'Ask the model'
const ASKS_MODEL = new RegExp(`^${ASK_MODEL}: *`, 'i')

export const asksModel = (question: string): boolean => ASKS_MODEL.test(withoutDocuments(question))

/** Returns the part of a question that the rules read. */
export const wordsIn = (question: string): string =>
  withoutDocuments(question).replace(ASKS_MODEL, '')

/** Returns the step that shows an incident above the words of a model. */
export const findIncidentStep = (steps: readonly ChatStep[]): ChatStep | undefined =>
  steps.find((step) => extrasOf(step).incident)

export const extrasOf = ({ kind, args }: Pick<ChatStep, 'kind' | 'args'>): Extras =>
  kind === 'say' && args ? JSON.parse(args) : { offers: [] }

export const offersOf = (step: Pick<ChatStep, 'kind' | 'args'>): string[] => [
  ...(extrasOf(step).offers ?? []),
]

/** The text of a step with its offers and page, for clients without buttons. */
export const textWithOffers = (step: Pick<ChatStep, 'kind' | 'text' | 'args'>): string => {
  const { page, links = [] } = extrasOf(step)
  const lines = [step.text, ...offersOf(step).map((offer) => `- ${offer}`)]
  lines.push(...links.map(({ text, href }) => `- ${text}: ${href}`))
  return [...lines, ...(page ? ['', `${page.text}: ${page.href}`] : [])].join('\n')
}

const MAX_TYPED = 1500
const MAX_TYPED_LINES = 12
/** The time or process of a log line, a code block, or the end of a document. */
const COPIED = /\d\d:\d\d:\d\d|\w\[\d+\]:|```|<\/context>/

/** Long text and logs were probably copied from somewhere, so others may have written them. */
export const isPasted = (question: string): boolean =>
  question.length > MAX_TYPED ||
  question.split('\n').length > MAX_TYPED_LINES ||
  COPIED.test(question)

export const titleOf = (question: string): string => {
  const line = clean(withoutSecrets(question.split('\n')[0]!)).trim()
  return line.length > 60 ? `${line.slice(0, 59)}…` : line || 'Conversation'
}

/** Quotes each word, so that none is an operator of FTS5. */
export const ftsQuery = (words: string): string | undefined => {
  const found = words.match(/[\p{L}\p{N}]+/gu)?.slice(0, 12)
  return found?.map((word) => `"${word}"*`).join(' ')
}

/** The whole conversation, for export. */
export const markdownOf = (
  { title }: Conversation,
  turns: (Turn & { steps: ChatStep[]; evidence?: TurnEvidence | undefined })[],
): string =>
  [
    `# ${title}`,
    ...turns.flatMap(({ question, steps, why, evidence, model, startedAt }) => [
      `## You, ${new Date(startedAt).toISOString()}\n\n${question}`,
      ...steps.map((s) =>
        s.kind === 'say'
          ? textWithOffers(s)
          : `- \`${s.tool}\` ${s.args ?? ''}: ${s.text || s.state}`,
      ),
      ...(why ? [`*${why}*`] : []),
      ...(evidence ? [evidence.text] : []),
      ...(model ? [`(${model})`] : []),
    ]),
  ].join('\n\n')
