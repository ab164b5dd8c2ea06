/** What the rules answer, and how the texts of look-ups become one answer. */

import type { Requester } from '../../../base/requester.ts'
import type { PresentProblem } from '../../../incidents/incidents.ts'
import { type Lookup, type Said, together } from '../lookups/lookup.ts'
import { type IntentContext, plainText } from '../lookups/saying.ts'
import type { Extras, PageLink } from '../text.ts'
import { findIncidents, listButtons, listCritical } from './incidents.ts'
import type { OrderCall } from './order-calls.ts'
import { type IntentQuestion, subjectsOf } from './question.ts'
import { hasTag } from './reading.ts'
import { topicOf } from './suggestions.ts'
import { offersOf } from './topics.ts'
import { translate } from './translate.ts'

export type ShownIncident = Extras & { text: string }

export type IntentAnswer = {
  /** The topic, such as `cpu`, or the kind of answer, such as `order`. */
  intent: string
  /** Markdown without links or HTML. Empty if there is a `call` or `read`. */
  text: string
  /** The open incidents of what was asked about. */
  incidents?: readonly PresentProblem[] | undefined
  /** The message asks how something is, or why. */
  tellsState?: boolean | undefined
  /** The incident that the text begins with. It also stands above the words of a model. */
  shown?: ShownIncident | undefined
  /** The rules did not know every word, so a connected model answers instead. */
  isUnsure?: boolean | undefined
  /** Its topic may be only a neighbour of what was asked. */
  isGuess?: boolean | undefined
  links?: Extras['links']
  /** Contains text written by others, such as task errors or events. */
  tainted: boolean
  /** The message is this order. It has not run yet. */
  call?: OrderCall | undefined
  /** Carries out a `call` that is no tool, and says what it has done. */
  perform?: ((by: Requester) => string | ShownIncident) | undefined
  /** Reads the answer from the cluster. */
  read?: (() => Promise<string>) | undefined
  /** Orders and questions that would work, for buttons. */
  offers?: readonly string[] | undefined
  /** The topic that was understood, and the page that shows it. */
  page?: PageLink | undefined
}

const MOST_BUTTONS = 5

export const answered = (
  fits: readonly { lookup: Lookup; said: Said }[],
  question: IntentQuestion,
  world: IntentContext,
): IntentAnswer => {
  const { lookup } = fits[0]!
  const subjects = subjectsOf(question)
  const incidents =
    subjects.length > 0
      ? findIncidents(subjects, world)
      : listCritical([], world).filter(({ kind }) => lookup.leadsWith?.includes(kind))
  const tainted = fits.some((fit) => fit.lookup.tainted)
  const title = fits.map((fit) => fit.lookup.title).join(', ')
  const said = together(fits.map((fit) => fit.said))!
  const offers = [
    ...fits.flatMap((fit) => offersOf(fit.lookup, question, world)),
    ...listButtons(lookup.offers ? incidents : [], world),
  ]
  const answer = {
    intent: title.toLowerCase(),
    incidents,
    tellsState: lookup.tellsState === true || hasTag(question.words, 'why'),
    tainted,
    offers: offers.length > 0 ? [...new Set(offers)].slice(0, MOST_BUTTONS) : undefined,
    page: topicOf({ ...lookup, title }, question),
  }
  if (typeof said !== 'string') return { ...answer, text: '', read: said }
  // Text written by others stays English, and so do aligned tables.
  return {
    ...answer,
    text: tainted || said.includes('```') ? said : translate(said, question.language),
  }
}

/** Says that the topic may not be what was asked, so that a neighbouring topic does not pass for the answer. */
export const withCaveat = (answer: IntentAnswer): IntentAnswer => {
  const caveat = `This is what I know under "${answer.page?.text}", which may not be all that you asked.`
  const said = together([answer.read ?? answer.text], ([text]) =>
    text ? `${text}\n\n${caveat}` : '',
  )!
  return typeof said === 'string' ? { ...answer, text: said } : { ...answer, read: said }
}

/** The answers to several questions of one message. `left`: those without an answer. */
export const combined = (
  answers: readonly IntentAnswer[],
  left: readonly string[],
): IntentAnswer => {
  const notes = left.map((question) => `I did not understand "${plainText(question)}".`)
  const said = together([...answers.map(({ read, text }) => read ?? text), ...notes], (texts) =>
    [...new Set(texts)].join('\n\n'),
  )!
  const links = answers.flatMap(({ page }) => page ?? [])
  return {
    intent: answers.map(({ intent }) => intent).join(', '),
    incidents: [...new Set(answers.flatMap(({ incidents }) => incidents ?? []))],
    tellsState: answers.some(({ tellsState }) => tellsState),
    isUnsure: left.length > 0 || answers.some(({ isUnsure }) => isUnsure),
    tainted: answers.some(({ tainted }) => tainted),
    text: typeof said === 'string' ? said : '',
    read: typeof said === 'string' ? undefined : said,
    offers: [...new Set(answers.flatMap(({ offers }) => offers ?? []))],
    page: links[0] && {
      href: links[0].href,
      text: [...new Set(links.map(({ text }) => text))].join(', '),
    },
  }
}
