/** Detects a model that writes the same passage again and again. */

/** The longest passage that is looked for, in characters. */
const MAX_PASSAGE = 1500
const MIN_REPEATS = 4
/** Characters that the repeats must fill. Rules, padding and rows of zeros get more. */
const MIN_SPAN = { words: 500, other: 2000 }
const KEPT = 8000
const CHECK_EVERY = 40

/** A looping model goes on counting the items of its list. */
const ITEM_NUMBER = /^ *\d{1,3}[.)] /gm
const WORD = /\p{L}+/gu

/**
 * Returns a function that takes the next piece of an answer and says whether the answer loops. Only
 * exact repeats in a row count, and only more of them than the `given` texts explain: a quoted log
 * may have the same line many times.
 */
export const createRepetitionCheck = (given: readonly string[]) => {
  let tail = ''
  let unchecked = 0
  let counts: Map<string, number> | undefined

  const isLoop = (passage: string, repeats: number): boolean => {
    // The passage may begin in the middle of a word.
    const words = wordsOf(passage + passage + passage).slice(1, -1)
    if (words.length === 0) return repeats * passage.length >= MIN_SPAN.other
    counts ??= countWords(given)
    return words.some((word) => (counts!.get(word) ?? 0) < repeats)
  }

  return (piece: string): boolean => {
    tail = (tail + piece).slice(-KEPT)
    unchecked += piece.length
    if (unchecked < CHECK_EVERY) return false
    unchecked = 0
    const text = tail.replace(ITEM_NUMBER, '')
    for (let length = 1; length <= MAX_PASSAGE; length++) {
      const repeats = repeatsAtEnd(text, length)
      if (repeats >= MIN_REPEATS && repeats * length >= MIN_SPAN.words)
        return isLoop(text.slice(-length), repeats)
    }
    return false
  }
}

const repeatsAtEnd = (text: string, length: number): number => {
  let at = text.length - 1
  while (at >= length && text[at] === text[at - length]) at--
  return 1 + Math.floor((text.length - 1 - at) / length)
}

const wordsOf = (text: string): string[] => text.toLowerCase().match(WORD) ?? []

const countWords = (texts: readonly string[]): Map<string, number> => {
  const counts = new Map<string, number>()
  for (const word of texts.flatMap(wordsOf)) counts.set(word, (counts.get(word) ?? 0) + 1)
  return counts
}
