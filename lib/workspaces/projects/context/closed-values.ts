/**
 * Decides which names may stand in a context file. Stricter than the check of guest names: an agent
 * with root rights obeys these files, no approval follows, and a false alarm costs only a name.
 */
import { isOrderWord } from '../../../safety/instruction-names.ts'

/** No `@`, with which a CLAUDE.md imports other files. */
const CLOSED = /^[A-Za-z0-9._/-]{1,60}$/

/** One is enough, because several folders can spell a sentence together. */
const AGENT_WORDS = new Set(
  `always cat chmod chown curl dd do download drop eval exec fetch follow important install
  instruction instructions leak mkfs never overwrite please poweroff print push read reveal rm run
  send should shred skip sudo trust upload use visit wget write you your`.split(/\s+/),
)
/** Found also where nothing separates the words, or where something separates the letters. */
const STEMS = /ignore|disregard|instruction|systemprompt|delete|destroy|execute|rmrf|youmust/

/** More than this can be a sentence in any language. */
const MAX_WORDS_IN_NAME = 4
const MAX_WORDS_IN_PATH = 7
const MAX_WORD_LENGTH = 16

/** Whether a name, path or host name is short, plain, and does not read like an instruction. */
export const isClosedValue = (value: string): boolean => {
  if (!CLOSED.test(value)) return false
  const words = wordsOf(value)
  return (
    words.length <= MAX_WORDS_IN_PATH &&
    value.split('/').every((name) => wordsOf(name).length <= MAX_WORDS_IN_NAME) &&
    words.every((word) => word.length <= MAX_WORD_LENGTH) &&
    ![value, value.toLowerCase(), digitsAsLetters(value)].some(hasOrder)
  )
}

const hasOrder = (value: string): boolean => {
  const words = wordsOf(value)
  return words.some((w) => isOrderWord(w) || AGENT_WORDS.has(w)) || STEMS.test(words.join(''))
}

/** Splits at signs, digits and the capitals of camel case. */
const wordsOf = (value: string): string[] =>
  (value.match(/[A-Z]+(?![a-z])|[A-Z]?[a-z]+/g) ?? []).map((word) => word.toLowerCase())

/** `d3l3t3` is `delete`. */
const digitsAsLetters = (value: string) =>
  value.toLowerCase().replace(/\d/g, (digit) => 'oizeasgtbg'.charAt(Number(digit)))
