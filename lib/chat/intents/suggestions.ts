/** What would work, for a message that the rules do not understand. */
import type { IntentAnswer } from '../intents.ts'
import type { Language } from './languages/language.ts'
import { namesOf } from './names.ts'
import type { IntentContext } from './saying.ts'
import { translate } from './translate.ts'
import { foldCase, vocabularies } from './vocabulary.ts'

const MAX_WORDS = 40
const MAX_NAMES = 2

export const suggestExamples = (message: string, { snapshot }: IntentContext): IntentAnswer => {
  const words =
    foldCase(message)
      .match(/[\p{L}\p{N}'.-]+/gu)
      ?.slice(0, MAX_WORDS) ?? []
  const language = languageOf(words)
  const { examples } = language
  const names = namesOf(snapshot)
  const named = [...new Set(words)].filter((word) =>
    names.exact([word]).some((subject) => subject.kind !== 'store'),
  )
  const about = named.slice(0, MAX_NAMES).map((name) => examples.status.replace('{0}', name))
  const text = 'I did not understand that. These would work:'
  return {
    intent: 'suggestion',
    text: translate(text, language),
    tainted: false,
    offers: [...about, ...examples.questions],
  }
}

/** "what can you do?": the orders of the language, and questions as buttons. */
export const describeAbilities = (question: string): IntentAnswer | undefined => {
  const asked = vocabularies.find(
    ({ wordsOf, meanings }) =>
      wordsOf(question)
        .filter((word) => !meanings(word, false).includes('fill'))
        .join() === 'askabilities',
  )
  if (!asked) return undefined
  const { language } = asked
  const forms = Object.values(language.orders.forms).map(
    (list) => `- ${list.split(' | ')[0]!.replace('X', '302').replace('Y', 'pve')}`,
  )
  const text = 'You can ask how things are, or give an order in one sentence:'
  return {
    intent: 'abilities',
    text: [translate(text, language), ...forms].join('\n'),
    tainted: false,
    offers: language.examples.questions,
  }
}

/** The language that knows most of the words. */
const languageOf = (words: string[]): Language => {
  const known = ({ meanings }: (typeof vocabularies)[number]) =>
    words.filter((word) => meanings(word, false).length > 0).length
  return vocabularies.toSorted((a, b) => known(b) - known(a))[0]!.language
}
