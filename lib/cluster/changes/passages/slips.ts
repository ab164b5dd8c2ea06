/** Tells whether the change of one line can be a single slip, or holds a decision as well. Pure. */
import { diffChars } from 'diff'
import { type BlockLine, toEssence } from './blocks.ts'
import type { Passage } from './passages.ts'
import { countOpenBrackets, isSetting } from './syntax.ts'

const CONTINUED = /[,\\]\s*$/
const STRAY_COMMA = /[,[{]\s*,|,\s*[\]}]/
/** A version or an address is one word. A wildcard and the start of a comment change the meaning as a word does. */
const WORD = /[\p{L}\d]+(?:\.\d+)*|[*#]/gu
const NUMBER = /^v?\d+(?:\.\d+){0,2}$/
const ADDRESS =
  /(?:\d{1,9}(?:\.\d+){3}|[\da-f:]{0,39}::[\da-f:]*|(?:[\da-f]{1,4}:){7}\w*)(?:\/[\d.]+)?/gi
/** With one change more, `internal` would be a misspelling of `external`. */
const MOST_MISSPELT = 3

/** Each of `others` cancels one item with the same key. */
export const subtract = <T>(
  items: readonly T[],
  others: readonly T[],
  toKey: (item: T) => string,
): T[] => {
  const left = new Map<string, number>()
  for (const key of others.map(toKey)) left.set(key, (left.get(key) ?? 0) + 1)
  return items.filter((item) => {
    const key = toKey(item)
    const times = left.get(key) ?? 0
    left.set(key, times - 1)
    return times <= 0
  })
}

/** Lines with the same answer leave the same brackets, quotes and commas for a parser to stumble over. */
const describeLooseEnds = (text: string): string =>
  [countOpenBrackets([text]), text.split(/["']/).length % 2, STRAY_COMMA.test(text)].join()

const listWords = (text: string): string[] => text.match(WORD) ?? []
const toPunctuation = (text: string): string => text.trimEnd().replace(WORD, 'w')
const toLetters = (text: string): string => listWords(text).join('')

/** A replaced or swapped character counts twice, because one goes and one comes. */
const isWithin = (maxEditLength: number, former: string, present: string): boolean =>
  diffChars(former, present, { maxEditLength }) !== undefined

/** One other letter leaves too little of a short word to tell what was meant: `of` may be `on` or `off`. */
const isMisspelt = (was: string, is: string): boolean =>
  isWithin(Math.min(Math.ceil(was.length / 2), MOST_MISSPELT), was, is)

/** The failure proves such a value wrong, as with the tag of an image that crashes. Only a version may become a word, and a single digit may be a switch. */
const isOtherNumber = (was: string, is: string): boolean =>
  NUMBER.test(was) && (was.includes('.') || (was.length > 1 ? /^v?\d\w*$/ : /^\d+$/).test(is))

/**
 * A slip is one key too many or too few, other punctuation around the same letters, or one misspelt word in the same
 * punctuation. Nobody adds a word or chooses another by accident.
 */
export const isOneSlip = (former: string, present: string): boolean => {
  // An address limits who gets in, so another one is a decision even if it is mistyped.
  if (`${former.match(ADDRESS)}` !== `${present.match(ADDRESS)}`) return false
  if (toPunctuation(former) !== toPunctuation(present))
    return (
      toLetters(former) === toLetters(present) || isWithin(1, former.trimEnd(), present.trimEnd())
    )
  const words = listWords(present)
  const changed = listWords(former).flatMap((was, index) =>
    was === words[index] ? [] : { was, is: words[index]! },
  )
  return (
    changed.length <= 1 &&
    changed.every(({ was, is }) => isMisspelt(was, is) || isOtherNumber(was, is))
  )
}

/**
 * A failure proves that a removed line was needed only if the rest of the file is whole without it. Otherwise the
 * program stumbles over what was left behind, such as a comma or an empty list. Nobody comments a line out by accident.
 */
export const isMissed = (
  former: readonly BlockLine[],
  line: BlockLine,
  passage: Passage,
): boolean => {
  const { text, number, opener } = line
  const before = former.slice(0, number - 1).findLast((one) => isSetting(one.text))?.text ?? ''
  const after = former.slice(number).find((one) => isSetting(one.text))?.text ?? ''
  const isCommentedOut = passage.added.some((one) => toEssence(one).includes(toEssence(text)))
  const isOnlyChange =
    !passage.added.some(isSetting) && passage.removed.filter(isSetting).length < 2
  const leavesSeparator =
    (CONTINUED.test(before) && !CONTINUED.test(text)) ||
    (/^\s*,/.test(after) && !/^\s*,/.test(text))
  const emptiesBlock =
    opener !== undefined && !former.some((one) => one !== line && one.opener === opener)
  const holdsOthers =
    describeLooseEnds(text) !== describeLooseEnds('') || former.some((one) => one.opener === line)
  return isOnlyChange && !(isCommentedOut || leavesSeparator || emptiesBlock || holdsOthers)
}
