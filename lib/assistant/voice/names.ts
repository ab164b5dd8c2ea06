/** Helps speech recognition with the names of nodes and guests, which are in no dictionary. */

/** Whisper reads 224 tokens of a prompt, and such names take a token for two or three characters. */
const MAX_PROMPT = 500
const MAX_WORDS_OF_NAME = 4
const DIGITS = 'zero one two three four five six seven eight nine'.split(' ')
/** "back up" is an order, also if a guest is called `backup`. */
const PARTICLE = /\s(up|down|on|off)$/i

/** As many of the first names as fit. Whisper takes a prompt for earlier speech, and keeps its spelling. */
export const promptWith = (names: readonly string[]): string => {
  const list = `${[...new Set(names)].join(', ')},`
  return `${list.slice(0, Math.max(0, list.lastIndexOf(',', MAX_PROMPT)))}.`
}

/**
 * Writes several words as the name that they spell exactly: "agent 1" and "Agent One" as `agent1`.
 * Leaves words that fit two names.
 */
export const withNamesJoined = (transcript: string, names: readonly string[]): string => {
  const byLetters = new Map<string, string | undefined>()
  for (const name of new Set(names))
    byLetters.set(lettersOf(name), byLetters.has(lettersOf(name)) ? undefined : name)
  // Words at the even places, and what is between them at the odd ones.
  const parts = transcript.split(/([^\p{L}\p{N}]+)/u)
  for (let at = 0; at < parts.length; at += 2)
    for (let words = MAX_WORDS_OF_NAME; words > 1; words--) {
      const span = parts.slice(at, at + 2 * words - 1)
      const spoken = span.join('')
      const isPhrase = /^[\p{L}\p{N}]+([ -][\p{L}\p{N}]+)+$/u.test(spoken) && !PARTICLE.test(spoken)
      const name = isPhrase && byLetters.get(lettersOf(spoken))
      if (!name) continue
      parts.splice(at, span.length, name)
      break
    }
  return parts.join('')
}

const lettersOf = (text: string): string =>
  text
    .toLowerCase()
    .split(/[^\p{L}\p{N}]+/u)
    .map((word) => (DIGITS.includes(word) ? DIGITS.indexOf(word) : word))
    .join('')
