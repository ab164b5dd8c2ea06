/** Tells MiniSearch how to read entries and queries, and how much each field counts. */
import MiniSearch, { type SearchOptions, type SearchResult } from 'minisearch'
import type { SearchEntry } from '../../views/help/search-entries.ts'

/** The words that make a sentence of a query, and say nothing about its subject. */
const FUNCTION_WORDS = new Set(
  `a an the i me my we our you your it its this that is are am was were be do does did can could should
  would will have has how what where when why which to of in on at for from with and or please want`.split(
    /\s+/,
  ),
)

/** How much a word counts in each field. */
const BOOST = { title: 6, verbs: 6, keywords: 3, detail: 2, inName: 1, text: 0.6 }
/** People look for their own things first, then for a page, and then for the manual. */
const WEIGHT: Partial<Record<SearchEntry['kind'], number>> = {
  manual: 0.45,
  page: 1,
  check: 0.8,
  container: 0.8,
}
const WEIGHT_OF_OBJECTS = 1.2
const WEIGHT_OF_BACKGROUND = 0.2
/** A result with less than this share of the best score only happens to hold a word. */
const LEAST_SHARE = 0.05
const MAX_SECTIONS = 8

/** An address such as 10.0.0.103 stays one word. */
const tokenize = (text: string): string[] =>
  text.toLowerCase().match(/\d+(?:\.\d+)+|[\p{L}\p{N}]+/gu) ?? []

/** Gives "restore", "restores" and "restoring" one form, and likewise "stop" and "stopping". */
const stem = (word: string): string =>
  word
    .replace(/(?<=.{2})ies$/, 'y')
    .replace(/(?<=.{2}[^su])s$/, '')
    .replace(/(?<=.{3})(?:ing|ed|e)$/, '')
    .replace(/(?<=.{2})([a-z])\1$/, '$1')

/** Names are often written as one word: "assistant" is in "homeassistant". */
const endingsOf = (word: string): string[] =>
  /^\d/.test(word) ? [] : Array.from(word.slice(1, -2), (_, i) => stem(word.slice(i + 1)))

const termsOf = (query: string): string[] => {
  const words = [...new Set(tokenize(query))]
  const telling = words.filter((word) => !FUNCTION_WORDS.has(word))
  return (telling.length > 0 ? telling : words).map(stem)
}

const MATCHING: SearchOptions = {
  tokenize: termsOf,
  processTerm: (term) => term,
  boost: BOOST,
  // The last word may be unfinished.
  prefix: (term, i, terms) => term.length > 3 || i === terms.length - 1,
  fuzzy: (term) => (/\d/.test(term) || term.length < 5 ? 0 : term.length < 7 ? 1 : 2),
  // A word among a hundred labels counts much less than by default.
  bm25: { k: 1.2, b: 0.85, d: 0.1 },
  weights: { prefix: 0.5, fuzzy: 0.3 },
}

type Document = { id: string } & Record<keyof typeof BOOST, string>

const isObject = ({ kind, verbs }: SearchEntry): boolean =>
  verbs !== undefined || (kind !== 'page' && kind !== 'manual')

const documents = new WeakMap<SearchEntry, Document>()

/** The id holds every indexed word, so an entry that has changed is another document. */
const documentOf = (entry: SearchEntry): Document => {
  const known = documents.get(entry)
  if (known) return known
  const { kind, href, title, alias = '', verbs = '', keywords = '', text = '' } = entry
  // The detail names where the target runs, and "restart 303" means the guest, not its applications.
  const detail = verbs ? '' : entry.detail
  const id = [kind, href, title, detail, alias, verbs, keywords, text].join('\n')
  const inName = isObject(entry) ? title : ''
  const document = { id, title: `${title} ${alias}`.trim(), detail, verbs, keywords, text, inName }
  documents.set(entry, document)
  return document
}

const createEngine = (): MiniSearch<Document> =>
  new MiniSearch<Document>({
    fields: Object.keys(BOOST),
    tokenize,
    processTerm: (word, field) => (field === 'inName' ? endingsOf(word) : stem(word)),
    searchOptions: MATCHING,
  })

const weightOf = (entry: SearchEntry): number => {
  if (entry.isBackground) return WEIGHT_OF_BACKGROUND
  return isObject(entry) && entry.kind === 'page'
    ? WEIGHT_OF_OBJECTS
    : (WEIGHT[entry.kind] ?? WEIGHT_OF_OBJECTS)
}

/** An action is never a guess: "start" offers no "Restart", and each word must belong to it. */
const isMeant = ({ verbs }: SearchEntry, { queryTerms }: SearchResult, terms: string[]): boolean =>
  verbs === undefined ||
  (terms.every((term) => queryTerms.includes(term)) &&
    termsOf(verbs).some((verb) => terms.some((term) => verb.startsWith(term))))

export type SearchIndex = {
  /** The best first. Between two searches, only the entries that differ are indexed anew. */
  find(query: string, entries: readonly SearchEntry[]): SearchEntry[]
}

export const createIndex = (): SearchIndex => {
  const engine = createEngine()
  let indexed = new Map<string, SearchEntry>()

  const update = (entries: readonly SearchEntry[]): void => {
    const wanted = new Map(entries.map((entry) => [documentOf(entry).id, entry]))
    for (const [id, entry] of indexed) if (!wanted.has(id)) engine.remove(documentOf(entry))
    for (const [id, entry] of wanted) if (!indexed.has(id)) engine.add(documentOf(entry))
    indexed = wanted
  }

  return {
    find(query, entries) {
      update(entries)
      const terms = termsOf(query)
      const results = engine
        .search(query, {
          boostDocument: (id) => weightOf(indexed.get(id)!),
          filter: (result) => isMeant(indexed.get(result.id)!, result, terms),
        })
        // Two words among the labels say more than one word in a title.
        .map(({ id, score, queryTerms }) => ({ id, score: score * queryTerms.length }))
        .sort((a, b) => b.score - a.score)
      const found = results
        .filter(({ score }) => score >= results[0]!.score * LEAST_SHARE)
        .map(({ id }) => indexed.get(id)!)
      const surplus = new Set(found.filter(({ kind }) => kind === 'manual').slice(MAX_SECTIONS))
      return found.filter((entry) => !surplus.has(entry))
    },
  }
}

/** Whether a search could list one of these entries, whatever else it finds. */
export const matchesAny = (query: string, entries: readonly SearchEntry[]): boolean =>
  createIndex().find(query, entries).length > 0
