/** Parses requests of OpenAI clients. Accepts unknown fields, because every client adds its own. */
import * as z from 'zod'
import { MAX_HISTORY } from '../store.ts'
import { cutQuestion, withoutDocuments } from '../text.ts'

const part = z.looseObject({ type: z.string(), text: z.string().optional() })
const message = z.looseObject({
  role: z.enum(['system', 'developer', 'user', 'assistant', 'tool', 'function']),
  content: z.union([z.string(), z.array(part)]).nullish(),
})
export const chatRequest = z.looseObject({
  model: z.string().max(200).optional(),
  messages: z.array(message).min(1).max(2000),
  response_format: z.looseObject({ type: z.string() }).nullish(),
  stream: z.boolean().nullish(),
  stream_options: z.looseObject({ include_usage: z.boolean().optional() }).nullish(),
})
export type ChatRequest = z.infer<typeof chatRequest>

export type OpenAiExchange = { question: string; answer: string }

export type ParsedQuestion = {
  question: string
  /** Earlier messages, as the client sends them. */
  history: OpenAiExchange[]
  /** The question contains documents or search results, which others wrote. */
  tainted?: string | undefined
  /** Nobody may have typed it, or not just now: it must change nothing. */
  isReadOnly: boolean
  /** It came with images, sound or files, which are left out. */
  hasMedia: boolean
}

/** Open WebUI puts documents and search results around the question. */
export const hasDocuments = (text: string) => text.includes('</context>')

/** Stands for the button "Continue", which sends no new question. */
const GO_ON = 'Go on with your last answer where it ended, or say that it is complete.'

/** Undefined if there is no question. Ignores system prompts, unless they hold documents. */
export const parseQuestion = (request: ChatRequest): ParsedQuestion | undefined => {
  const { messages } = request
  const conversation = messages
    .filter((m) => m.role === 'user' || m.role === 'assistant')
    .map((m) => ({ role: m.role, text: textOf(m.content) }))
  const goesOn = conversation.length > 1 && conversation.at(-1)?.role === 'assistant'
  if (goesOn) conversation.push({ role: 'user', text: GO_ON })
  const last = conversation.at(-1)
  if (last?.role !== 'user' || !last.text.trim()) return undefined
  const history: OpenAiExchange[] = []
  for (const { role, text } of conversation.slice(0, -1)) {
    if (role === 'user') history.push({ question: text, answer: '' })
    else if (history.length > 0) history.at(-1)!.answer += text
  }
  const question = [...systemTexts(request).filter(hasDocuments), last.text].join('\n\n')
  const content = messages.at(-1)?.content
  return {
    question,
    history: history
      .slice(-MAX_HISTORY)
      .map((one) => ({ ...one, question: cutQuestion(one.question) })),
    ...(hasDocuments(question) && { tainted: 'a document' }),
    isReadOnly: goesOn || asksForJson(request) || QUOTED_MESSAGE.test(withoutDocuments(question)),
    hasMedia: Array.isArray(content) && content.some(({ type }) => type !== 'text'),
  }
}

/** Whatever its wording, the request of a program quotes the conversation or wants JSON. */
const QUOTED_MESSAGE = /^(user|human|assistant|ai|query|conversation|responses from models):/im
const asksForJson = (request: ChatRequest): boolean =>
  request.response_format?.type.startsWith('json') ||
  systemTexts(request).some((text) => /\bjson\b/i.test(text))

export const systemTexts = ({ messages }: ChatRequest): string[] =>
  messages
    .filter(({ role }) => role === 'system' || role === 'developer')
    .map(({ content }) => textOf(content))

const textOf = (content: ChatRequest['messages'][number]['content']): string =>
  typeof content === 'string'
    ? content
    : (content ?? []).map((p) => (p.type === 'text' ? (p.text ?? '') : '')).join('\n')

export const lastUserText = ({ messages }: ChatRequest): string =>
  textOf(messages.findLast(({ role }) => role === 'user')?.content)
