/** Finds the name that was probably meant, by the number of typing errors. */

/** The closest of `names`; undefined if none is close enough. */
export const nearest = (word: string, names: Iterable<string>): string | undefined => {
  const asked = word.toLowerCase()
  let best: { name: string; distance: number } | undefined
  for (const name of names) {
    const distance = name.startsWith(asked) && asked ? 0.5 : edits(asked, name.toLowerCase())
    if (!best || distance < best.distance) best = { name, distance }
  }
  return best && best.distance <= Math.max(1, Math.floor(asked.length / 3)) ? best.name : undefined
}

/** `; did you mean NAME?` for the end of a message; empty if no name is close enough. */
export const didYouMean = (word: string, names: Iterable<string>): string => {
  const meant = nearest(word, names)
  return meant ? `; did you mean ${meant}?` : ''
}

/** Characters. Longer words are cut, because the effort grows with the square of the length. */
const MAX_LENGTH = 40

/** Levenshtein distance that counts two swapped neighbours as one error. */
export const edits = (one: string, other: string): number => {
  const a = one.slice(0, MAX_LENGTH)
  const b = other.slice(0, MAX_LENGTH)
  const rows: number[][] = [Array.from({ length: b.length + 1 }, (_, j) => j)]
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const same = a[i - 1] === b[j - 1]
      const swapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      row[j] = Math.min(
        rows[i - 1]![j]! + 1,
        row[j - 1]! + 1,
        rows[i - 1]![j - 1]! + (same ? 0 : 1),
        swapped ? rows[i - 2]![j - 2]! + 1 : Number.POSITIVE_INFINITY,
      )
    }
    rows.push(row)
  }
  return rows[a.length]![b.length]!
}
