/**
 * Says an English answer of the rules in the language of the question. Each language lists the
 * phrases of the answers; names and figures stand between them and stay.
 */
import type { Language } from './languages/language.ts'

const escaped = (text: string) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')

/** `3\u2009s ago` */
const AGO = /(\d+\s\p{L}+) ago/gu

const patterns = new WeakMap<Language, RegExp>()

/** Matches the longest phrase first, and only whole words. */
const patternOf = (language: Language): RegExp => {
  const known = patterns.get(language)
  if (known) return known
  const phrases = Object.keys(language.texts).sort((a, b) => b.length - a.length)
  const pattern = new RegExp(
    `(?<![\\p{L}\\p{N}_-])(?:${phrases.map(escaped).join('|')})(?![\\p{L}\\p{N}_-])`,
    'gu',
  )
  patterns.set(language, pattern)
  return pattern
}

/** Phrases without a translation stay English. */
export const translate = (text: string, language: Language): string =>
  Object.keys(language.texts).length === 0
    ? text
    : text
        .replace(AGO, (_, time: string) => language.ago?.replace('{0}', time) ?? `${time} ago`)
        .replace(patternOf(language), (phrase) => language.texts[phrase] ?? phrase)
