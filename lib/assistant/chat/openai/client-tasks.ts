/**
 * Requests that chat programs send for themselves, such as for a title. The known ones are answered
 * without a model, in the form that Open WebUI 0.12 parses (backend/open_webui/config.py has the
 * prompts, utils/middleware.py the parsers).
 */
import { type ChatRequest, hasDocuments, lastUserText, systemTexts } from './request.ts'

/** `answer`: undefined if only a model can give it. */
export type ClientTask = { answer: string | undefined }

const TITLE_REQUEST = /^\s*(Generate|Provide|Write) a concise,? .{0,20}title/i
const OTHER_REQUEST = /^\s*(#{1,3} *Task:|Analyze this conversation and provide|Query: History:)/i
const EMOJI_REQUEST = /^Your task is to reflect the speaker's likely facial expression/
/** Where the instructions end and the quoted conversation begins. */
const QUOTATION = /<chat_history>|^(?:user|assistant):|^### Previous Summary:/im

/** Undefined if a person asks. With documents, a person's question also begins with "### Task:". */
export const clientTaskOf = (request: ChatRequest): ClientTask | undefined => {
  const text = lastUserText(request)
  const hasSystem = (...marks: RegExp[]) =>
    systemTexts(request).some((system) => marks.every((mark) => mark.test(system)))
  // The client asks which of its tools fit, or what it should remember. Jarvis has its own of both.
  if (hasSystem(/available tools/i, /json/i)) return { answer: '{"tool_calls": []}' }
  if (hasSystem(/memory reviewer/i, /json/i)) return { answer: '{"operations": []}' }
  if (EMOJI_REQUEST.test(text)) return { answer: '🙂' }
  const beginsAsTask = !hasDocuments(text) && (TITLE_REQUEST.test(text) || OTHER_REQUEST.test(text))
  if (!beginsAsTask && !/<chat_history>/i.test(text)) return undefined
  if (!QUOTATION.test(text)) return { answer: undefined }
  return { answer: jsonAnswerTo(text) ?? (TITLE_REQUEST.test(text) ? titleOf(text) : undefined) }
}

/** Admins can reword the prompts, but the parsers need these keys. */
const VALUES = new Map<string, (text: string) => unknown>([
  ['title', (text) => titleOf(text)],
  ['tags', () => []],
  ['follow_ups', () => []],
  // Autocompletion.
  ['text', () => ''],
  // With an empty list there would be no web search.
  ['queries', (text) => [lastMessageOf(text)]],
  // For an image.
  ['prompt', (text) => lastMessageOf(text)],
])

const jsonAnswerTo = (text: string): string | undefined => {
  const [instructions = ''] = text.split(QUOTATION, 1)
  const [, key = ''] = /\{\s*"(\w+)"\s*:/.exec(instructions) ?? []
  const valueFor = VALUES.get(key)
  return valueFor && JSON.stringify({ [key]: valueFor(text) })
}

const MAX_TITLE = 40
const MAX_QUERY = 400

/** The first words of the quoted conversation. */
export const titleOf = (text: string): string =>
  firstWords(userMessagesIn(text)[0] ?? '', MAX_TITLE) || 'Jarvis'

/** Without braces: the parser takes the last `{` for the start of the JSON. */
const lastMessageOf = (text: string): string =>
  firstWords(userMessagesIn(text).at(-1) ?? '', MAX_QUERY).replace(/[{}]/g, '')

const userMessagesIn = (text: string): string[] =>
  text
    .split(/^(?=(?:user|assistant|ai):|<\/chat_history>)/im)
    .filter((message) => /^user:/i.test(message))
    .map((message) => message.slice('user:'.length))

const firstWords = (text: string, most: number): string => {
  const line = text.trim().replace(/\s+/g, ' ')
  if (line.length <= most) return line
  const end = line.lastIndexOf(' ', most)
  return end > 0 ? line.slice(0, end) : [...line].slice(0, most).join('')
}
