/**
 * Splits the difference of two versions of a file into passages, each of which can be taken back alone. A new block is
 * one passage, because a site without its mistyped password rule would be open to everybody. Pure.
 */
import { isUtf8 } from 'node:buffer'
import { diffChars } from 'diff'
import { type Hunk, listHunks } from '../../../base/line-diff.ts'
import { countOpenBrackets, isSetting } from './syntax.ts'

/** Passages with the same `hunk` adjoin. */
export type Passage = Hunk & { hunk: number }

export type Edition = {
  former: string[]
  present: string[]
  encoding: 'utf8' | 'latin1'
  passages: Passage[]
}

/** Pairing takes the product of the removed and added lines of a hunk. */
const MOST_PAIRS = 2500
const MOST_MISTYPED = 6
export const CLOSES = /^\s*(?:[}\])]|<\/|end\b)/
export const SECTION = /^\s*\[+[^\]]+\]*\s*$/

export const measureIndent = (line: string): number => line.length - line.trimStart().length
const readKey = (line: string): string | undefined => /[\w.-]{2,}/.exec(line)?.[0]
const toBare = (lines: readonly string[]): string => lines.join('').replace(/\s/g, '')

const isMistyped = (a = '', b = ''): boolean => {
  const maxEditLength = Math.min(MOST_MISTYPED, Math.floor(a.length * 0.4))
  return a === b || diffChars(a, b, { maxEditLength }) !== undefined
}
export const isAlike = (a: string, b: string): boolean =>
  isMistyped(readKey(a), readKey(b)) || isMistyped(a.trim(), b.trim())

/** A block that begins like its neighbour has a hunk that begins in its middle. `least` is the end of the hunk before. */
const slideToBlock = (hunk: Hunk, present: string[], least: number): Hunk => {
  if (hunk.removed.length > 0) return hunk
  const { length } = hunk.added
  let best = hunk.at
  for (let at = best - 1; at >= least && present[at] === present[at + length]; at--) {
    const opens = isSetting(present[at]!) && !CLOSES.test(present[at]!)
    const isOuter = measureIndent(present[at]!) < measureIndent(present[best]!)
    if (opens && (isOuter || SECTION.test(present[at]!))) best = at
  }
  const formerAt = hunk.formerAt - (hunk.at - best)
  return { at: best, formerAt, removed: [], added: present.slice(best, best + length) }
}

/** Each row is a new line, a line with its former form, or lines that have replaced unlike lines. */
const listRows = (hunk: Hunk): Hunk[] => {
  const { removed, added } = hunk
  if (removed.length * added.length > MOST_PAIRS) return [hunk]
  const rows: Hunk[] = []
  let [at, formerAt] = [0, 0]
  const take = (gone: number, come: number): void => {
    rows.push({
      at: hunk.at + at,
      formerAt: hunk.formerAt + formerAt,
      removed: removed.slice(formerAt, formerAt + gone),
      added: added.slice(at, at + come),
    })
    formerAt += gone
    at += come
  }
  for (const unlike of listHunks(removed, added, isAlike)) {
    while (at < unlike.at) take(1, 1)
    if (unlike.removed.some(isSetting)) take(unlike.removed.length, unlike.added.length)
    else if (unlike.removed.length > 0) take(unlike.removed.length, 0)
    while (at < unlike.at + unlike.added.length) take(0, 1)
  }
  while (at < added.length) take(1, 1)
  return rows
}

const isOnlyIndented = ({ removed, added }: Hunk): boolean => toBare(removed) === toBare(added)

const continues = (passage: Hunk, row: Hunk, nextSetting: string | undefined): boolean => {
  const head = passage.added.find(isSetting)
  if (head === undefined) return !passage.removed.some(isSetting)
  if (nextSetting === undefined) return !row.removed.some(isSetting)
  if (measureIndent(nextSetting) > measureIndent(head) || CLOSES.test(nextSetting)) return true
  if (SECTION.test(head)) return !SECTION.test(nextSetting)
  if (/^\s*[^\s-].*:\s*$/.test(head) && /^\s*- /.test(nextSetting)) return true
  if (/\\\s*$/.test(passage.added.at(-1)!)) return true
  // In JSON, the former last entry gets a comma with the new entry.
  if (`${toBare(passage.removed)},` === toBare(passage.added)) return true
  const isFlat = passage.added.every((line) => measureIndent(line) <= measureIndent(head))
  if (isFlat && /[{[(]\s*$/.test(head) && countOpenBrackets(passage.added) > 0) return true
  return isOnlyIndented(passage) && isOnlyIndented(row)
}

/** A longer hunk, such as a list of blocked hosts, was not typed by hand. */
const MOST_SPLIT = 1000

const splitHunk = (hunk: Hunk): Hunk[] => {
  if (hunk.added.length > MOST_SPLIT) return [hunk]
  const passages: Hunk[] = []
  for (const row of listRows(hunk)) {
    const last = passages.at(-1)
    if (last && continues(last, row, hunk.added.slice(row.at - hunk.at).find(isSetting))) {
      last.removed.push(...row.removed)
      last.added.push(...row.added)
    } else passages.push(row)
  }
  return passages
}

/** Passages that change only comments and empty lines are left out, and so are never taken back. */
export const compareVersions = (before: Buffer, after: Buffer): Edition => {
  const encoding = isUtf8(before) && isUtf8(after) ? 'utf8' : 'latin1'
  const former = before.toString(encoding).split('\n')
  const present = after.toString(encoding).split('\n')
  const passages: Passage[] = []
  let end = 0
  for (const [index, found] of listHunks(former, present).entries()) {
    const hunk = slideToBlock(found, present, end)
    end = hunk.at + hunk.added.length
    for (const one of splitHunk(hunk))
      if (one.added.some(isSetting) || one.removed.some(isSetting))
        passages.push({ ...one, hunk: index })
  }
  return { former, present, encoding, passages }
}

/** Lines count from 1. A passage that only removes lies at the line that follows the gap. */
export const liesAt = ({ at, added }: Hunk, line: number): boolean =>
  line > at && line <= at + Math.max(added.length, 1)

/** Returns the present lines without these passages. */
export const takeBack = ({ present, passages }: Edition, chosen: readonly Passage[]): string[] =>
  passages
    .filter((one) => chosen.includes(one))
    .reduceRight(
      (lines, { at, added, removed }) =>
        lines.slice(0, at).concat(removed, lines.slice(at + added.length)),
      present,
    )
