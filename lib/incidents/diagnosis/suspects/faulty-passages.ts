/** Finds the changed passages of a file that an error points to. Pure. */
import { basename } from 'node:path'
import {
  type Edition,
  liesAt,
  type Passage,
  takeBack,
} from '../../../cluster/changes/passages/passages.ts'
import { isSetting, isWellFormed } from '../../../cluster/changes/passages/syntax.ts'
import { type Clues, DISTINCTIVE, toLetters } from './naming.ts'

/** `line` is the faulty line, from 1. With `isProof`, the file is at fault although the error may not name it. */
export type Faulty = { passages: Passage[]; line: number; weight: number; isProof: boolean }

const WEIGHTS = { word: 1, nearLine: 2, line: 4, term: 5, syntax: 20 }
/** From this weight on, the error points to a passage, and not only to its file. */
export const NAMED_WEIGHT = WEIGHTS.line
/** A parser reports a missing semicolon or comma only at the next setting. */
const NEAR_LINES = 4
/** Each try parses the whole file. */
const MOST_TRIES = 25

/** A port also closes when its service listens only on these addresses. */
const LOOPBACK = ['127.0.0.1', 'localhost']
const LINE = /(?:\bline[ :#=]{1,2}|\.[a-z]{2,7}:|file:)(\d{1,6})\b/gi
const QUOTED = /(?<=['"`‘])[^\s'"`’]{2,80}(?=['"`’])/g

/** A path or an address counts as a whole, and by its parts. */
const listTerms = (text: string): Set<string> => {
  const words = text.toLowerCase().match(/[\p{L}\d_][\p{L}\d_./-]*[\p{L}\d_]/gu) ?? []
  const addresses = text.toLowerCase().match(/\b[a-z]{2,12}:\/\/[\w.:/-]*\w/g) ?? []
  return new Set(
    words.flatMap((word) => [word, ...word.split('/'), ...word.split('.')]).concat(addresses),
  )
}
const listTermsOf = (lines: readonly string[]): Set<string> =>
  listTerms(lines.filter(isSetting).join('\n'))

/** The lines of another file, such as those of a stack trace, say nothing about this file. */
const listNamedLines = (path: string, { error, around = '', flaw }: Clues): number[] => {
  const [text, name] = [`${error} ${around}`, basename(path)]
  const own = text
    .split(`${name}:`)
    .slice(1)
    .map((rest) => Number(/^\d+/.exec(rest)?.[0]))
  if (own.some(Boolean)) return own.filter(Boolean)
  if (!text.includes(name) && (flaw?.kind !== 'bad-config' || flaw.subject)) return []
  return [...text.matchAll(LINE)]
    .filter(([all]) => /^line/i.test(all))
    .map(([, line]) => Number(line))
}

/** A service that has moved to a mistyped port logs no error. */
const listLostPorts = ({ flaw, closedPorts = [] }: Clues): string[] =>
  flaw ? [] : closedPorts.map(String)

const weighTerms = (path: string, clues: Clues): Map<string, number> => {
  const text = clues.error.replace(LINE, ' ').replaceAll(path, ' ')
  const quoted = listTerms((`${text} ${clues.around}`.match(QUOTED) ?? []).join(' '))
  const weights = new Map<string, number>()
  for (const term of [...listTerms(text), ...quoted]) {
    if (term.length < 4 && !quoted.has(term)) continue
    weights.set(term, quoted.has(term) || DISTINCTIVE.test(term) ? WEIGHTS.term : WEIGHTS.word)
  }
  for (const port of listLostPorts(clues)) weights.set(port, WEIGHTS.term)
  for (const address of listLostPorts(clues).length > 0 ? LOOPBACK : [])
    weights.set(address, WEIGHTS.word)
  return weights
}

/** An error says "Unix socket" for the setting `unixsocket`. */
const listWordPairs = (error: string): string[] => {
  const words = error.split(/\s+/).map(toLetters).filter(Boolean)
  return words.slice(1).map((word, index) => words[index] + word)
}

const weighPassages = (path: string, edition: Edition, clues: Clues): Faulty[] => {
  const [named, weights] = [listNamedLines(path, clues), weighTerms(path, clues)]
  const [former, present] = [listTermsOf(edition.former), listTermsOf(edition.present)]
  const pairs = listWordPairs(clues.error)
  const changed = edition.passages.map(({ removed, added }) => {
    const [was, is] = [listTermsOf(removed), listTermsOf(added)]
    return [...weights.keys()].filter((term) => was.has(term) !== is.has(term))
  })
  return edition.passages.map((passage, index) => {
    const { at, added } = passage
    const terms = changed[index]!
    // A word that the file has elsewhere too, such as the name of a usual setting, proves little.
    const telling = terms.filter((term) => former.has(term) !== present.has(term))
    let weight = (terms.length - telling.length) * WEIGHTS.word
    for (const term of telling) weight += weights.get(term)!
    // An error may name a setting of which only the value has changed.
    const [key = ''] = listTermsOf(added)
    if (!terms.includes(key) && weights.get(key) === WEIGHTS.term) weight += WEIGHTS.nearLine
    if (pairs.includes(toLetters(key))) weight += WEIGHTS.nearLine
    const repeated = added.findIndex(
      (one) => /\S{4}[ =:]+\S/.test(one) && clues.around?.includes(one.trim()),
    )
    if (repeated >= 0) weight += WEIGHTS.nearLine
    const hit = named.find((line) => liesAt(passage, line))
    const isNear = named.some((line) => line >= at && line <= at + added.length + NEAR_LINES)
    if (hit || isNear) weight += hit ? WEIGHTS.line : WEIGHTS.nearLine
    // A heading such as [Service] shares a plain word with many errors, so the weightiest line counts.
    const lineWeights = added.map((one) => {
      const own = listTerms(one)
      return telling.reduce((sum, term) => sum + (own.has(term) ? weights.get(term)! : 0), 0)
    })
    const withTerm = lineWeights.indexOf(lineWeights.reduce((a, b) => Math.max(a, b), 1))
    const offset = [withTerm, repeated, added.findIndex(isSetting), 0].find((one) => one >= 0)!
    const isProof = listLostPorts(clues).some((port) => telling.includes(port) && former.has(port))
    return { passages: [passage], line: hit ?? at + 1 + offset, weight, isProof }
  })
}

/** Tells that a file which was well formed no longer is. */
const hasBrokenSyntax = (path: string, { former, present }: Edition): boolean =>
  !isWellFormed(path, present) && isWellFormed(path, former)

/** Returns the fewest passages without which the file is well formed. `ranked` has the likeliest first. */
const findMalformed = (path: string, edition: Edition, ranked: readonly Passage[]): Passage[] => {
  const fixes = (chosen: Passage[]): boolean => isWellFormed(path, takeBack(edition, chosen))
  const single = ranked.slice(0, MOST_TRIES).find((one) => fixes([one]))
  if (single) return [single]
  let chosen = [...ranked]
  for (const passage of edition.passages.slice(0, MOST_TRIES)) {
    const fewer = chosen.filter((one) => one !== passage)
    if (fixes(fewer)) chosen = fewer
  }
  return chosen
}

/** Returns the first line of these passages without which the file is well formed. */
const findMalformedLine = (
  path: string,
  { present }: Edition,
  passages: readonly Passage[],
): number | undefined =>
  passages
    .flatMap(({ at, added }) => added.map((_, index) => at + index + 1))
    .slice(0, MOST_TRIES)
    .find((line) => isWellFormed(path, present.toSpliced(line - 1, 1)))

/** Adds the passages without which the rest of the file would not be well formed. */
const addDependent = (path: string, edition: Edition, named: Passage[]): Passage[] => {
  const { passages, present } = edition
  if (!isWellFormed(path, present)) return named
  const adjoining = passages.filter(({ hunk }) => named.some((one) => one.hunk === hunk))
  const pairs = passages.slice(0, MOST_TRIES).map((one) => [...new Set([...named, one])])
  return (
    [named, ...pairs, adjoining].find((chosen) => isWellFormed(path, takeBack(edition, chosen))) ??
    passages
  )
}

/** A parser often names the wrong line, so broken syntax outranks the words of the error. */
export const findFaulty = (path: string, edition: Edition, clues: Clues): Faulty | undefined => {
  const ranked = weighPassages(path, edition, clues).sort((a, b) => b.weight - a.weight)
  const [best] = ranked
  if (best && hasBrokenSyntax(path, edition)) {
    const passages = findMalformed(
      path,
      edition,
      ranked.flatMap((one) => one.passages),
    )
    const line =
      findMalformedLine(path, edition, passages) ??
      ranked.find((one) => passages.includes(one.passages[0]!))!.line
    const isProof = clues.flaw?.kind === 'bad-config' || clues.flaw?.kind === 'other'
    return { passages, line, weight: WEIGHTS.syntax, isProof }
  }
  if (!best?.weight) return undefined
  // What is wrong in the first setting of a new file, such as a missing heading, is wrong for the others too.
  if (
    !edition.former.some(isSetting) &&
    best.passages[0] === edition.passages[0] &&
    best.weight <= WEIGHTS.line
  )
    return { ...best, passages: edition.passages }
  const named = ranked.filter(({ weight }) => weight === best.weight).flatMap((one) => one.passages)
  return { ...best, passages: addDependent(path, edition, named) }
}
