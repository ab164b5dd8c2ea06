/** Tells whether the change of one line can be a single slip, or holds a decision as well. Pure. */
import { diffChars } from 'diff'
import { type Line, toEssence } from './blocks.ts'
import { measureIndent, type Passage } from './passages.ts'
import { countOpenBrackets, isSetting } from './syntax.ts'

const CONTINUED = /[,\\]\s*$/
const STRAY_COMMA = /[,[{]\s*,|,\s*[\]}]/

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

const listWords = (text: string): string[] =>
  text.split(/[\s,;:={}[\]()"']+/).filter((word) => /[\p{L}\d*/]/u.test(word))

/** Lines with the same answer leave the same brackets, quotes and commas for a parser to stumble over. */
const describeLooseEnds = (text: string): string =>
  [countOpenBrackets([text]), text.split(/["']/).length % 2, STRAY_COMMA.test(text)].join()

const describeFrame = (text: string): string =>
  [describeLooseEnds(text), measureIndent(text), /[,;\\]?$/.exec(text.trimEnd())].join()

/** One wrong key may split a word or join two. Two changed characters are one key only if one has replaced the other. */
const isOneKey = (former: string, present: string): boolean => {
  const parts = diffChars(former.trimEnd(), present.trimEnd(), { maxEditLength: 2 })
  const changed = parts?.flatMap((part, index) => (part.added || part.removed ? index : []))
  if (!parts || !changed) return false
  const [first = 0, second = first] = changed
  return second - first <= 1 && changed.every((index) => parts[index]!.count === 1)
}

/** A slip spoils one word or the punctuation. Words that were only added count as one, like a new line. */
export const isOneSlip = (former: string, present: string): boolean => {
  if (isOneKey(former, present)) return true
  const [was, is] = [listWords(former), listWords(present)]
  const [gone, come] = [subtract(was, is, String), subtract(is, was, String)]
  const isBroken = describeFrame(former) !== describeFrame(present)
  return gone.length === 0 || Math.max(gone.length, come.length) + Number(isBroken) === 1
}

/**
 * A failure proves that a removed line was needed only if the rest of the file is whole without it. Otherwise the
 * program stumbles over what was left behind, such as a comma or an empty list. Nobody comments a line out by accident.
 */
export const isMissed = (former: readonly Line[], line: Line, passage: Passage): boolean => {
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
