/**
 * Finds the memory entries for a question: full-text search combined with age, tier and pins,
 * limited to a token budget. The question is untrusted, so none of its characters can act as an
 * FTS5 operator.
 */
import { days } from '../../base/clock.ts'
import type { MemoryEntry } from '../../tools/memory/entries.ts'
import { bytesAdded, bytesIn, renderEntries, tokensOf } from './markdown.ts'
import type { MemoryStore } from './store.ts'
import { tiers } from './tiers.ts'

export type Recall = {
  /** Maximum length in tokens. */
  budgetTokens: number
  /** Tokens on top of that for preferences and pinned entries, so that nothing displaces them. */
  standingTokens?: number | undefined
  /** False leaves out tainted entries. Default: true. */
  tainted?: boolean | undefined
  /** Returns true for entries that the caller may not see. */
  without?: ((entry: MemoryEntry) => boolean) | undefined
}

export type Recalled = {
  /** Best match first. */
  entries: MemoryEntry[]
  /** An entry contains text written by others, so the reading context becomes tainted. */
  tainted: boolean
  /** The source of that text, for `taint`. */
  taintedBy?: string | undefined
  /** For the prompt. Empty if nothing was found. */
  markdown: string
  tokens: number
}

const MAX_WORDS = 24
const MAX_QUESTION = 2000
const MAX_CANDIDATES = 100
const HALF_LIFE_MS = days(14)

/** Common words, which would match almost every entry. */
const STOP_WORDS = new Set(
  `a about an and any are as at be been but by can could did do does for from had has have how i if in
  is it its me my not of on or our should so some that the their them then there they this to was we
  were what when where which who why will with would you your please pls explain tell
  aber auf aus bei bitte das dem den der des die du ein eine einen er es für hat hatte ich im in ist kann
  man mein mir mit nach nicht noch oder sich sie sind und von war warum was wenn wer wie wird wo zu
  zum zur`.split(/\s+/),
)

const WORD = /[\p{L}\p{N}\p{M}]+(?:[./:_-][\p{L}\p{N}\p{M}]+)*/gu

/** `10.0.0.33` stays whole; `guest/303` is also searched by its parts. */
const piecesOf = (word: string): string[] =>
  /^[\p{N}./:_-]+$/u.test(word) ? [word] : [...new Set([word, ...word.split(/[./:_-]/)])]

/** The words that tell texts apart, in lower case and in their order. */
export const usefulWords = (text: string): string[] =>
  (text.slice(0, MAX_QUESTION).toLowerCase().match(WORD) ?? [])
    .flatMap(piecesOf)
    .filter((w) => !STOP_WORDS.has(w) && (w.length > 1 || /\p{N}/u.test(w)))

/**
 * The question as an FTS5 query: quoted words, any of which may match. Empty if there are no useful
 * words.
 */
export const ftsQuery = (question: string): string =>
  [...new Set(usefulWords(question))]
    .slice(0, MAX_WORDS)
    .map((w) => `"${w.slice(0, 40)}"${w.length > 3 && /^[\p{L}\p{M}]+$/u.test(w) ? '*' : ''}`)
    .join(' OR ')

type Match = { entry: MemoryEntry; score: number }

/** Entries that match the question, best first. */
export const search = (
  store: MemoryStore,
  question: string,
  now: number,
  limit: number,
): MemoryEntry[] => {
  const match = ftsQuery(question)
  if (!match) return []
  return store
    .search(match, MAX_CANDIDATES)
    .map(({ entry, rank }) => ({ entry, score: scoreOf(entry, rank, now) }))
    .sort(byScore)
    .slice(0, limit)
    .map((f) => f.entry)
}

/** Matching entries, plus those that are always recalled, best first. */
export const candidates = (store: MemoryStore, question: string, now: number): MemoryEntry[] => {
  const match = ftsQuery(question)
  const found = new Map<number, Match>()
  for (const entry of store.listAlwaysRecalled(MAX_CANDIDATES))
    found.set(entry.id, { entry, score: scoreOf(entry, undefined, now) })
  for (const { entry, rank } of match ? store.search(match, MAX_CANDIDATES) : [])
    found.set(entry.id, { entry, score: scoreOf(entry, rank, now) })
  return [...found.values()].sort(byScore).map((f) => f.entry)
}

const MAX_PASSAGE = 800

/** A whole summary is larger than the budget of a prompt, so it gives the part that matches. */
export const withPassage = (entry: MemoryEntry, question: string): MemoryEntry => {
  const { text, tier, pinned } = entry
  const isSummary = tier === 'conversation' || tier === 'summary'
  if (!isSummary || pinned || text.length <= MAX_PASSAGE) return entry
  const words = [...new Set(usefulWords(question))].slice(0, MAX_WORDS)
  const matches = (part: string) => words.filter((word) => part.toLowerCase().includes(word)).length
  const step = MAX_PASSAGE / 2
  const passages = Array.from({ length: Math.floor(text.length / step) }, (_, i) =>
    text.slice(i * step, i * step + MAX_PASSAGE),
  )
  return { ...entry, text: `… ${passages.sort((a, b) => matches(b) - matches(a))[0]} …` }
}

const byScore = (a: Match, b: Match) => b.score - a.score || b.entry.id - a.entry.id

/**
 * bm25 has no upper limit, and is almost zero for words that occur in half of all entries. So it is
 * scaled to 0 to 1, and any match adds a fixed amount. Recency counts second, then the tier.
 */
const scoreOf = (e: MemoryEntry, rank: number | undefined, now: number): number => {
  const bm25 = rank === undefined ? 0 : Math.max(0, -rank)
  const relevance = rank === undefined ? 0 : 0.25 + bm25 / (bm25 + 2)
  const age = Math.max(0, now - Math.max(e.madeAt, e.edited?.at ?? 0, e.checkedAt))
  const recency = 0.5 ** (age / HALF_LIFE_MS)
  const doubt = e.verified ? 1 : 0.5
  return (
    relevance +
    0.2 * recency +
    0.25 * tiers[e.tier].weight * e.confidence * doubt +
    (e.pinned ? 0.5 : 0)
  )
}

/**
 * As many entries as fit into the budget, best first. A smaller one may follow one that is too
 * large.
 */
export const fitBudget = (
  entries: readonly MemoryEntry[],
  budgetTokens: number,
  timeZone: string,
) => {
  const sections = new Set<string>()
  let left = bytesIn(budgetTokens)
  const kept = entries.filter((entry) => {
    const newSections = new Set(sections)
    const bytes = bytesAdded(entry, newSections, timeZone)
    if (bytes > left) return false
    left -= bytes
    for (const block of newSections) sections.add(block)
    return true
  })
  const markdown = kept.length === 0 ? '' : renderEntries(kept, timeZone)
  return { entries: kept, markdown, tokens: tokensOf(markdown) }
}
