/** Answers from the facts and preferences that the owner has had Jarvis remember. */

import type { IntentAnswer } from '../../../lib/assistant/chat/intents/answer.ts'
import { asLines, plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import type { Memory } from '../../../lib/assistant/memory/memory.ts'
import { usefulWords } from '../../../lib/assistant/memory/recall.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { Reader } from '../../../lib/tools/types.ts'

const ASKS =
  /\b(?:what (?:do|did) (?:you|u) (?:know|remember)|do (?:you|u) (?:know|remember) anything|what (?:did|have) i (?:tell|told|say|said)(?: you)?|what was (?:it|that)|remind me what i said) (?:about|of|on) (.+)/i
const QUESTION = /^(?:what|when|where|which|who|why|how|does|do)\b/i
const MOST = 8
/** Words that differ after so many letters are forms of one word. */
const STEM = 4

const stemsOf = (text: string): string[] => usefulWords(text).map((word) => word.slice(0, STEM))

/** Answers a question for what is known, and one all of whose words stand in an entry. */
export const recall = (
  memory: Pick<Memory, 'search'>,
  message: string,
  { caller }: Reader,
): IntentAnswer | undefined => {
  const about = ASKS.exec(message)?.[1]
  const asked = stemsOf(about ?? message)
  // One word, as in "how is the NAS", asks for the present state.
  const isAsked = about !== undefined || (QUESTION.test(message) && asked.length > 1)
  if (!isAsked || caller.scope === 'view') return undefined
  const entries = memory.search(about ?? message, 4 * MOST).filter(({ tier, text }) => {
    const known = stemsOf(text)
    return (tier === 'fact' || tier === 'preference') && asked.every((one) => known.includes(one))
  })
  if (entries.length === 0) return undefined
  const lines = entries.map(({ text }) => plainText(text))
  return {
    intent: 'memory',
    text: asLines('I remember', lines, MOST),
    tainted: entries.some(({ tainted }) => tainted),
    page: { text: 'Assistant memory', href: paths.memory() },
  }
}
