/** Rates how exactly an error points to the change of a file. */
import { basename, dirname, resolve } from 'node:path'
import { isBelow } from '../../../base/sanitize.ts'
import type { FileCopies } from '../../../cluster/changes/copies.ts'
import { hasSamePermissions } from '../../../cluster/changes/services/compare.ts'
import type { Survey } from '../../../cluster/changes/services/types.ts'
import type { FileChange } from '../../../cluster/changes/types.ts'
import type { Flaw } from '../errors/flaws.ts'

/** `error` is the decisive text of the log, and `around` has the lines next to it. */
export type Clues = {
  survey: Survey
  copies: Pick<FileCopies, 'read' | 'has'>
  error: string
  around?: string | undefined
  flaw: Flaw | undefined
  /** The service listened on these ports while it worked. */
  closedPorts?: readonly number[] | undefined
}

const listWords = (text: string): Set<string> => new Set(text.match(/[\p{L}\w./-]{3,}[\p{L}\w]/gu))

/** The lines of both versions without comments. Undefined without a copy. */
export const readVersions = (
  { before, after, how }: FileChange,
  { copies }: Clues,
): string[] | undefined => {
  const texts = [before, after].map((one) => (one ? copies.read(one.id)?.toString() : ''))
  if (how === 'permissions' || texts.includes(undefined)) return undefined
  return texts.map((text = '') => text.replace(/^[ \t]*(?:(?:#(?!!)|;|\/\/).*)?(?:\n|$)/gm, ''))
}

/** A container sees a file under another path, so its name is enough, unless the word is another known file. */
const isNameOf = (word: string, path: string, { survey, copies }: Clues): boolean => {
  const known = survey.files[word]
  const target = known?.type === 'link' ? copies.read(known.id)?.toString() : undefined
  if (word === path || (target && resolve(dirname(word), target) === path)) return true
  return known?.type !== 'file' && word.includes('.') && basename(word) === basename(path)
}

/** Plain short words, such as "file" or "error", are in every log. */
export const DISTINCTIVE = /[\d_/-]|\w{10}|[a-z][A-Z]/
const QUOTED = /(?<=['"`])[\w.-]{2,40}(?=['"`])/g

const PATH_SETTING = /^[ \t]*([a-z]{3}[\w-]{3,40})[ \t=:"']+\/\S+/gim

/** An error says "log file" for the setting `logfile` or `log_file`. */
export const toLetters = (text: string): string => text.toLowerCase().replace(/[^a-z]/g, '')

/** A parser may quote only the first letter of a flag. */
const hasTerm = (text: string, term: string): boolean =>
  text
    .split(/[^\w.-]+/)
    .some((word) => (term.startsWith('-') ? word.startsWith(term) : word === term))

/** True if the log repeats a new line, or the error quotes a new word or port, or is about a new path. */
const echoesEdit = (was: string, is: string, { error, around = '', flaw }: Clues): boolean => {
  const { kind, subject = '' } = flaw ?? {}
  const lines = is.split('\n').map((line) => line.trim())
  if (
    lines.some((line) => /\S{4}[ =:]+\S/.test(line) && around.includes(line) && !was.includes(line))
  )
    return true
  const terms = kind === 'port-taken' && subject ? [subject] : (error.match(QUOTED) ?? [])
  if (terms.some((term) => hasTerm(is, term) && !hasTerm(was, term))) return true
  if (kind !== 'denied' && kind !== 'missing-file') return false
  if (!subject)
    return [...is.matchAll(PATH_SETTING)].some(
      ([line, key = '']) => !was.includes(line) && toLetters(error).includes(toLetters(key)),
    )
  return [...listWords(is)].some((word) => isBelow(word, subject) && !was.includes(word))
}

/** True if the edit has brought the path that the service cannot open, or a folder above it. */
const bringsFailingPath = (was: string, is: string, { flaw }: Clues): boolean =>
  (flaw?.kind === 'denied' || flaw?.kind === 'missing-file') &&
  [...listWords(is)].some((word) => isBelow(flaw.subject ?? '', word) && !was.includes(word))

export const isDeniedTo = (path: string, flaw: Flaw | undefined): boolean =>
  flaw?.kind === 'denied' && flaw.subject === path

/** Returns 0 if nothing points to the change, and 3 if the error names both its file and its content, or its new path. */
export const rateNaming = (item: FileChange, clues: Clues): number => {
  const { error, flaw } = clues
  const subject = flaw?.subject?.replace(/:\d+$|^\/var(?=\/run\/)/g, '')
  const words = [...listWords(error)]
  const isMentioned =
    isNameOf(subject ?? '', item.path, clues) ||
    // The decisive line may name only the main file, and the line before it the included file.
    `${error} ${clues.around}`.includes(`${item.path}:`) ||
    words.some((word) => isNameOf(word, item.path, clues))
  const isAbove = flaw?.kind !== 'bad-config' && isBelow(subject ?? '', item.path)
  if (item.before && item.after && !hasSamePermissions(item.before, item.after)) {
    if (isMentioned || isAbove) return 2
    if (flaw?.kind === 'denied') return 1
  }
  // What a file holds cannot be the reason why it may not be read.
  if (item.how === 'edited' && item.after?.type === 'file' && isDeniedTo(item.path, flaw)) return 0
  if (item.how === 'deleted' && isAbove) return 2
  const [was = '', is = ''] = (item.how !== 'unproved' && readVersions(item, clues)) || []
  if (bringsFailingPath(was, is, clues)) return 3
  const [former, present] = [listWords(was), listWords(is)]
  if (words.some((word) => former.has(word) !== present.has(word) && DISTINCTIVE.test(word)))
    return isMentioned ? 3 : 2
  if (isMentioned) return echoesEdit(was, is, clues) ? 3 : 2
  const isInOtherFile = flaw?.kind === 'bad-config' && subject !== undefined
  return !isInOtherFile && echoesEdit(was, is, clues) ? 1 : 0
}

/** True if this change has brought the name of another file into its own file. */
export const beginsToReferTo = (item: FileChange, path: string, clues: Clues): boolean => {
  const [was, is] = (readVersions(item, clues) ?? []).map((text) =>
    [...listWords(text)].some((word) => resolve(dirname(item.path), word) === path),
  )
  return item.path !== path && is === true && !was
}
