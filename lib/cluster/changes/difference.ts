/** The lines in which two versions of a file differ, masked. A mask can miss a password, so only admins see them. */
import { count } from '../../base/format.ts'
import { drawHunks, linesOf, listHunks } from '../../base/line-diff.ts'
import { maskLines } from '../../base/mask/file.ts'
import type { FileCopies } from './copies.ts'
import { compareVersions, liesAt } from './passages/passages.ts'
import type { FaultyFile, FileChange } from './types.ts'

const MOST_LINES = 60
const MOST_FORMER_LINES = 3
const LONGEST_LINE = 300

/** The mask needs each whole text, and a changed password must still show as a changed line. */
export const drawMasked = (path: string, before: string, after: string): string[] => {
  const mask = (text: string): string[] => maskLines(path, text).slice(0, linesOf(text).length)
  return drawHunks(listHunks(linesOf(before), linesOf(after)), mask(before), mask(after))
}

export const maskedDifference = (path: string, before: string, after: string): string[] => {
  const lines = drawMasked(path, before, after)
  const shown = lines.slice(0, MOST_LINES).map((line) => line.slice(0, LONGEST_LINE))
  const more = lines.slice(MOST_LINES).filter((line) => /^[+-]/.test(line)).length
  return more > 0 ? [...shown, `… and ${count(more, 'more changed line')}`] : shown
}

/** Returns undefined without copies of both versions. */
export const readDifference = (
  { path, how, before, after }: FileChange,
  copies: Pick<FileCopies, 'read'>,
): string[] | undefined => {
  if (how === 'permissions' || how === 'unproved') return undefined
  const [was, is] = [before, after].map((one) => (one ? copies.read(one.id)?.toString() : ''))
  return was === undefined || is === undefined ? undefined : maskedDifference(path, was, is)
}

/** Returns the faulty line, with what the version `formerId` has in its place. */
export const readFaultyPassage = (
  { path, version, line }: FaultyFile,
  formerId: string | undefined,
  copies: Pick<FileCopies, 'read'>,
): { title: string; lines: string[] } | undefined => {
  const [was, is] = [formerId ? copies.read(formerId) : Buffer.alloc(0), copies.read(version)]
  const passage =
    was && is && line && compareVersions(was, is).passages.find((one) => liesAt(one, line))
  if (!passage) return undefined
  const { formerAt, removed, added } = passage
  const former = maskLines(path, String(was)).slice(
    formerAt,
    formerAt + Math.min(removed.length, MOST_FORMER_LINES),
  )
  const lines = former.map((one) => `- ${one}`)
  if (added.length > 0) lines.push(`+ ${maskLines(path, String(is))[line - 1]}`)
  return {
    title: `The suspected line ${line} of ${path}`,
    lines: lines.map((one) => one.slice(0, LONGEST_LINE)),
  }
}
