/** Turns a message in any of the languages into English words that topics and tags know. */
import { withoutInvisible } from '../../../base/invisible.ts'
import { edits } from '../../../base/suggest.ts'
import type { TopicWords } from '../../../base/topic-words.ts'
import { de } from './languages/de.ts'
import { en, tags } from './languages/en.ts'
import { es } from './languages/es.ts'
import { fr } from './languages/fr.ts'
import type { Language } from './languages/language.ts'

export const languages: readonly Language[] = [en, de, es, fr]

export const foldCase = (text: string): string =>
  text
    .toLowerCase()
    .replace(/ä/g, 'ae')
    .replace(/ö/g, 'oe')
    .replace(/ü/g, 'ue')
    .replace(/ß/g, 'ss')
    .replace(/[\u2018\u2019`´]/g, "'")
    .normalize('NFD')
    .replace(/\p{M}+/gu, '')

const listOf = (text: string): string[] => text.split(/\s+/).filter(Boolean)

/** The English word for each word. In other languages, the verbs of orders mean `change`. */
const dictionaries = new Map(
  languages.map((language) => {
    const verbs =
      language === en
        ? []
        : Object.values(language.orders.forms)
            .join(' ')
            .match(/[a-z]{5,}/g)
    const words = Object.entries(language.words).flatMap(([english, list]) =>
      listOf(list).map((word) => [word, english] as const),
    )
    const ownVerbs =
      verbs?.filter(
        (verb) => !/^(backup|snapshot|arbeitsspeicher|kerne|stumm|sourdine)$/.test(verb),
      ) ?? []
    return [language, new Map([...ownVerbs.map((verb) => [verb, 'change'] as const), ...words])]
  }),
)
const synonyms = dictionaries.get(en)!

const parsed = new Map<string, string[][]>()
/** The phrases of a list such as `TopicWords.words`. */
export const phrasesOf = (list = ''): string[][] => {
  if (!parsed.has(list))
    parsed.set(
      list,
      listOf(list).map((phrase) => phrase.split('_').map((word) => synonyms.get(word) ?? word)),
    )
  return parsed.get(list)!
}

/** The positions in `words` that phrases of a list cover. */
export const covered = (words: readonly string[], list?: string, leastWords = 1): number[] =>
  phrasesOf(list)
    .filter((phrase) => phrase.length >= leastWords && words.includes(phrase[0]!))
    .flatMap((phrase) =>
      words.flatMap((_, at) =>
        phrase.every((word, i) => words[at + i] === word) ? phrase.map((_, i) => at + i) : [],
      ),
    )

/** Real words that look like a typing mistake of a word with a meaning. */
const OTHER_WORDS = new Set(
  listOf(`notes noted modes codes guess guessed guesses happens stage three theme pleased after other
    hosted tasked faults voted rune ruined temple tempo files lights speed locks books spare shops`),
)
export const isOtherWord = (word: string): boolean => OTHER_WORDS.has(word)

/** Shorter words are too similar to each other. */
const MIN_LENGTH = 5

/** One typing mistake, but never in the first letter or in a digit. */
export const isTypingMistake = (typed: string, meant: string): boolean =>
  typed[0] === meant[0] &&
  Math.abs(typed.length - meant.length) <= 1 &&
  typed.replace(/\D/g, '') === meant.replace(/\D/g, '') &&
  edits(typed, meant) <= 1

/**
 * `typed` may be part of a name. `english` is undefined for an unknown word. `hasMeaning`: also outside a
 * phrase; `home` has none, although "at home" has.
 */
export type Word = { typed: string; english: string | undefined; hasMeaning: boolean }

export type Vocabulary = {
  /** The marks at the ends of clauses are words too, and mean `,`. */
  wordsOf(message: string): { language: Language; words: Word[] }
  /** The word that was meant, if it has one typing mistake. */
  corrected(word: string): string | undefined
}

export const ARTICLE = /^(the|an?|my|our)$/

const inPhrases = (text: string, { phrases }: Language): string =>
  phrases.reduce((rest, [phrase, words]) => rest.replace(phrase, words), text)

const split = (text: string): string[] =>
  text
    .replace(/\?+/g, ' ? ')
    .replace(/[!,;]+|\.+(?=\s|$)| - /g, ' , ')
    .split(/[\s¿¡"()]+|:(?=\s)/)
    .filter(Boolean)

export const createVocabulary = (topics: readonly TopicWords[]): Vocabulary => {
  const lists = topics.flatMap(({ words, weak, beside }) => [words, weak, beside])
  const phrases = [...lists, ...Object.values(tags), ', askabilities'].flatMap((list) =>
    phrasesOf(list),
  )
  const known = new Set(phrases.flat())
  const alone = new Set(phrases.filter(({ length }) => length === 1).flat())
  // A real word that is unknown often resembles a weak word: "leave", "lease".
  const correctable = phrasesOf(
    [...topics.map(({ words }) => words), ...Object.values(tags), 'status usage space'].join(' '),
  )
  const candidates = [...correctable.flat(), ...synonyms.keys()].filter(
    (one) => one.length >= MIN_LENGTH,
  )
  const inEnglish = (word: string): string | undefined =>
    [word, word.replace(/'?s$/, ''), word.replace(/es$/, '')]
      .filter((form) => form === word || form.length > 1)
      .map((form) => synonyms.get(form) ?? form)
      .find((form) => known.has(form) || ARTICLE.test(form))
  /** Its own words and phrases, less the small words of English. */
  const scoreOf = (text: string, language: Language): number =>
    split(inPhrases(text, language)).reduce(
      (score, word) => {
        if (dictionaries.get(language)!.has(word)) return score + Number(!inEnglish(word))
        return (
          score - Number(covered([word], `${tags.opener} ${tags.fill} the my you it`).length > 0)
        )
      },
      Number(inPhrases(text, language) !== text),
    )
  return {
    wordsOf(message) {
      const text = foldCase(withoutInvisible(message)).replace(/\s+/g, ' ').trim()
      const scores = languages.map((language) => (language === en ? 0.5 : scoreOf(text, language)))
      const language = languages[scores.indexOf(Math.max(...scores))]!
      const words = split(inPhrases(text, language)).flatMap((typed, at) => {
        // "arrete" means both "stop" and "stopped".
        const isOrder =
          at === 0 && !text.includes('?') && language.orders.forms.shutdown.startsWith(`${typed} X`)
        const own =
          language === en ? undefined : isOrder ? 'change' : dictionaries.get(language)!.get(typed)
        return (own?.split('_') ?? [typed])
          .map(inEnglish)
          .map((english) => ({ typed, english, hasMeaning: alone.has(english ?? '') }))
      })
      return { language, words }
    },
    corrected(word) {
      if (word.length < MIN_LENGTH || isOtherWord(word)) return undefined
      const near = (typed: string) => candidates.find((one) => isTypingMistake(typed, one))
      const meant = near(word) ?? near(word.replace(/s$/, ''))
      return meant && inEnglish(meant)
    },
  }
}
