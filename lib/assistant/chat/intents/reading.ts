/** Splits a message into clauses, and finds the objects and sites that it names. */
import { DEFAULT_SITE } from '../../../base/sites.ts'
import type { TopicWords } from '../../../base/topic-words.ts'
import type { SiteState } from '../../../cluster/state/types.ts'
import type { IntentContext } from '../lookups/saying.ts'
import { isPasted } from '../text.ts'
import { tags, type WordTag } from './languages/en.ts'
import type { Language } from './languages/language.ts'
import { type NameIndex, namesOf, type QuestionSubject } from './names.ts'
import { SPAN } from './spans.ts'
import { ARTICLE, covered, createVocabulary, foldCase, type Word } from './vocabulary.ts'

/** In `Clause.words`. */
export const NAME = '@'
export const UNKNOWN = '?'
const TIME = '~'

export type Clause = {
  /** English words without articles. */
  words: string[]
  subjects: QuestionSubject[]
  /** As typed. */
  unknown: string[]
  /** The words for a time, such as `last night`. */
  span?: string | undefined
  hasQuestionMark?: boolean
}

export type ParsedText = {
  language: Language
  clauses: Clause[]
  site: SiteState | undefined
}

export const hasTag = (words: readonly string[], ...wanted: WordTag[]): boolean =>
  wanted.some((tag) => covered(words, tags[tag]).length > 0)

/** Words before the first one that tells a question from an order. */
const LEAD = /^(and|kindly|um|ok|then|now|just|yes|please|also|hey|hi|hello|jarvis|yo|btw)$/

export const withoutLead = (words: readonly string[]): string[] =>
  words.filter((_, at) => !words.slice(0, at + 1).every((word) => LEAD.test(word)))

export const isQuestion = ({ words }: Clause): boolean => {
  const rest = withoutLead(words)
  return (
    hasTag(rest.slice(0, 1), 'opener') && !/^(do|did) not (?!you\b|i\b|it\b)/.test(rest.join(' '))
  )
}

export const joined = (clauses: readonly Clause[]): Clause => ({
  words: clauses.flatMap(({ words }, i) => (i > 0 ? ['and', ...words] : words)),
  subjects: [...new Map(clauses.flatMap((c) => c.subjects).map((s) => [s.key, s])).values()],
  unknown: clauses.flatMap(({ unknown }) => unknown),
  span: clauses.find(({ span }) => span)?.span,
})

/** Longer messages need a model. */
export const MAX_LENGTH = 320
const MAX_NAME_WORDS = 5
const LOG_LINE = /\b(error|err|info|warn|warning|kernel|log|fatal|systemd):\s|\[\w+ ?\]|\n/i
/** Before a word that is also a name, they make it a word: "the backup". */
const DETERMINER = /^(the|an?|my|our|not|last|latest|any|which|next|all)$/
const AMOUNT = /^\d{1,2}(\.\d+)?$|^[\d.]+([kmgt]i?b?|%)$|^%$/
const UNIT = /^(%|percent|[kmgt]i?b|gigs?)$/

/**
 * Returns the readings of a message, the likelier first: a word such as `backup` can be a name too. None for a
 * long or pasted text.
 */
export const createReader = (topics: readonly TopicWords[]) => {
  const vocabulary = createVocabulary(topics)
  const ownPhrases = topics.map(({ words }) => words).join(' ')

  const read = (given: Word[], names: NameIndex, world: IntentContext, prefersNames: boolean) => {
    const english = given.map((word) => word.english ?? UNKNOWN)
    const inPhrase = new Set(covered(english, ownPhrases, 2))
    const isWord = (at: number): boolean =>
      inPhrase.has(at) ||
      (given[at]!.hasMeaning &&
        (!prefersNames ||
          (DETERMINER.test(english[at - 1] ?? '') &&
            !hasTag([english[at + 1] ?? ''], 'vm', 'ct', 'machine'))))
    const unknownFrom = (at: number): boolean[] =>
      given
        .slice(at, at + MAX_NAME_WORDS)
        .map(({ typed, hasMeaning }) => !hasMeaning && !ARTICLE.test(typed))
    const found = { clauses: [emptyClause()], site: undefined as SiteState | undefined }
    for (let at = 0, taken = 1; at < given.length; at += taken) {
      const { typed, english: word } = given[at]!
      const next = given.slice(at, at + MAX_NAME_WORDS).map((one) => one.typed.replace(/'s$/, ''))
      const isNumber = /^[\d.]+$/.test(typed) && UNIT.test(next[1] ?? '')
      const [length, subjects] = isNumber ? [] : nameAt(next, names, isWord(at), unknownFrom(at))
      const site = siteAt(next, world)
      taken = length ?? site?.length ?? 1
      const meant =
        word ?? (isNumber || AMOUNT.test(typed) ? 'amount' : vocabulary.corrected(typed))
      if (meant === TIME) found.clauses.at(-1)!.span = typed
      else if (subjects) add(found.clauses, NAME).subjects.push(...subjects)
      else if (site) found.site = site.site
      else if (meant === undefined) add(found.clauses, UNKNOWN).unknown.push(typed)
      else if (meant === ',') {
        found.clauses.at(-1)!.hasQuestionMark = typed === '?'
        found.clauses.push(emptyClause())
      } else if (!ARTICLE.test(meant)) add(found.clauses, meant, english[at + 1])
    }
    return {
      ...found,
      clauses: found.clauses.filter(({ words, span }) => words.length > 0 || span),
    }
  }

  return (message: string, world: IntentContext): ParsedText[] => {
    if (message.length > MAX_LENGTH || isPasted(message) || LOG_LINE.test(message.trim())) return []
    const { language, words } = vocabulary.wordsOf(message)
    const said = words.map((word) => (language.code === 'en' ? word.typed : (word.english ?? '')))
    const { 0: span, index = 0 } = SPAN.exec(said.join(' ')) ?? {}
    const before = said.join(' ').slice(0, index).split(' ').length - 1
    if (span)
      words.splice(before, span.split(' ').length, { typed: span, english: TIME, hasMeaning: true })
    const names = namesOf(world)
    const [asNames, asWords] = [true, false].map((prefersNames) => ({
      ...read(words, names, world, prefersNames),
      language,
    })) as [ParsedText, ParsedText]
    const isWordLikelier = words.length === 1 || joined(asWords.clauses).subjects.length > 0
    return isWordLikelier ? [asWords, asNames] : [asNames, asWords]
  }
}

const emptyClause = (): Clause => ({ words: [], subjects: [], unknown: [] })

/** A question can begin without a comma: "lights are off is homeassistant down". */
const add = (clauses: Clause[], word: string, next = ''): Clause => {
  const last = clauses.at(-1)!
  const isStart =
    /^(what|which|who|how|where|why)$/.test(word) ||
    (/^(is|are|does|did)$/.test(word) &&
      last.words.length > 2 &&
      /^(\?|the|my|it|there|all|any\w*)$/.test(next))
  const goesOn = isQuestion(last) || last.words.at(-1) === 'and' || last.words.includes('explain')
  if (isStart && last.words.length > 0 && !goesOn) clauses.push(emptyClause())
  clauses.at(-1)!.words.push(word)
  return clauses.at(-1)!
}

/** The longest name at the start of `words`, with its number of words. Only one that ends in an unknown word may be misspelt. */
const nameAt = (
  words: string[],
  names: NameIndex,
  isWord: boolean,
  unknown: boolean[],
): [number, QuestionSubject[]] | [] => {
  for (let length = words.length; length > 0; length--) {
    const some = words.slice(0, length)
    if (some.includes(',') || some.includes('?') || (length === 1 && isWord)) continue
    const exact = names.exact(some)
    const subjects = exact.length > 0 || !unknown[length - 1] ? exact : names.similar(some)
    // Units have names such as `cron` and `docker`.
    const isUnit = (s: QuestionSubject) => s.kind === 'service' && s.service.checks.length === 0
    if (length === 1 && !unknown[0] && subjects.every(isUnit)) continue
    if (subjects.length > 0) return [length, subjects]
  }
  return []
}

const siteAt = (words: string[], { snapshot: { sites = [] } }: IntentContext) =>
  sites
    .flatMap((site) =>
      [site.id ?? DEFAULT_SITE, foldCase(site.name)].map((name) => ({ site, name })),
    )
    .map(({ site, name }) => ({ site, name, length: name.split(' ').length }))
    .find(({ name, length }) => words.slice(0, length).join(' ') === name)
