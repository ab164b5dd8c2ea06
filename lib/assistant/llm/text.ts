/**
 * Prepares messages for both providers. Current data goes before the last user message, not into
 * the system prompt, so that everything before it stays cached. Tool names and ids are made valid
 * for both, because a conversation can switch models.
 */
import type { ModelMessage, ModelToolCall, Prompt } from './types.ts'

/** The messages, with `fresh` before the last user message. */
export const withCurrentData = ({ system, messages }: Prompt): ModelMessage[] => {
  const { fresh } = system
  const last = messages.findLastIndex(({ role }) => role === 'user')
  if (!fresh.trim()) return messages
  if (last < 0) return [{ role: 'user', text: currentData(fresh) }, ...messages]
  return messages.map((message, i) =>
    i === last && message.role === 'user'
      ? { ...message, text: `${currentData(fresh)}\n\n${message.text}` }
      : message,
  )
}

const currentData = (fresh: string) => `<moment>\n${fresh.trim()}\n</moment>`

/** Replaces unpaired surrogates, which make both APIs reject the request. */
export const replaceSurrogates = (text: string): string => text.replace(/\p{Cs}/gu, '\ufffd')

/** Both APIs reject empty text. */
export const notEmpty = (text: string): string =>
  replaceSurrogates(text).trim() ? replaceSurrogates(text) : '(nothing)'

/** Models invent tool names in any script, and these stay in the conversation. */
export const validName = (name: string): string =>
  name.replace(/[^a-zA-Z0-9_-]/g, '_').slice(0, 64) || 'unknown'

export const validId = (id: string): string =>
  id.replace(/[^a-zA-Z0-9_-]/g, '_').slice(0, 64) || '_'

/** The arguments as an object, also if they were invalid. */
export const argumentsOf = ({ args }: ModelToolCall): Record<string, unknown> => args ?? {}
