/**
 * Answers without a model. Questions are matched loosely, by topic and object, and only read. An order runs
 * only if the whole message is that order.
 */

import { isOutage } from '../../base/sentences/problem.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import { answered, combined, type IntentAnswer } from './intents/answer.ts'
import { readBulkOrder } from './intents/bulk-orders.ts'
import { readEnvironmentOrder } from './intents/environment-orders.ts'
import {
  findIncidents,
  findNumbered,
  listButtons,
  listCritical,
  listNewOutages,
  offerRepair,
  readStepOrder,
} from './intents/incidents.ts'
import { en } from './intents/languages/en.ts'
import {
  COMPLAINT,
  CONSIDERED,
  FIX,
  MORE,
  NO_FIX,
  OUTAGE,
  questionsOf,
  REMARK,
  YES,
} from './intents/languages/en-messages.ts'
import type { Language } from './intents/languages/language.ts'
import { asksForNoChange, plainOf } from './intents/loose-orders.ts'
import { readMemoryOrder } from './intents/memory-orders.ts'
import type { QuestionSubject } from './intents/names.ts'
import { createAnswerer } from './intents/one-message.ts'
import {
  ALREADY_RUNNING,
  NO_ORDER,
  NOT_PLANNED,
  ONLY_WHOLE_GUEST,
  UNCHANGED,
  WHICH_NAMESAKE,
} from './intents/order-replies.ts'
import { type OrderReading, readOrder } from './intents/orders.ts'
import { refuseWrongDisk } from './intents/other-disk.ts'
import { type FindablePage, pageNamedIn } from './intents/pages.ts'
import {
  type IntentQuestion,
  isOnly,
  questionBefore,
  questionsIn,
  subjectsOf,
} from './intents/question.ts'
import {
  type Clause,
  createReader,
  hasTag,
  isQuestion,
  joined,
  MAX_LENGTH,
  UNKNOWN,
  withoutLead,
} from './intents/reading.ts'
import { describeAbilities, topicOf } from './intents/suggestions.ts'
import { answerOf, choose, fitsOf, strangerIn } from './intents/topics.ts'
import { translate } from './intents/translate.ts'
import { foldCase } from './intents/vocabulary.ts'
import {
  endWithLeftAlone,
  endWithOutage,
  leadWithIncident,
  offerTopic,
} from './intents/with-incident.ts'
import { snapshotLookups } from './lookups/index.ts'
import type { Lookup } from './lookups/lookup.ts'
import { type IntentContext, plainText } from './lookups/saying.ts'

export type Intents = {
  /** The tool call that an order asks for, or similar orders. Undefined if it is no order. */
  order(message: string, world: IntentContext): IntentAnswer | undefined
  /** Undefined if the rules have no answer. Has no side effects. */
  answer(question: string, world: IntentContext): IntentAnswer | undefined
  /** Whether it negates an order or asks about one, and gives none. */
  asksForNoChange(message: string, world: IntentContext): boolean
  /** Whether it asks for a change, in whatever words. */
  asksForChange(message: string, world: IntentContext): boolean
  /** For a message that nothing understands: what would work. */
  suggest(question: string, world: IntentContext): IntentAnswer
}

const MOST_BUTTONS = 3

/** `more`: look-ups that need more than the snapshot. `pages`: for suggestions. */
export const createIntents = (
  more: readonly Lookup[] = [],
  pages: readonly FindablePage[] = [],
): Intents => {
  const lookups = [...snapshotLookups, ...more]
  const status = lookups.find(({ title }) => title === 'Status')!
  const read = createReader(lookups)

  const answerTo = (
    message: string,
    question: IntentQuestion,
    world: IntentContext,
  ): IntentAnswer | undefined => {
    const { words, subjects, site, language } = question
    if (words.includes('askabilities'))
      return {
        ...offering('abilities', '', language.examples.questions),
        text: describeAbilities(language),
      }
    const by = (lookup: Lookup | undefined) => {
      const said = lookup && answerOf(lookup, { ...question, words: [...words, 'status'] }, world)
      return said ? answered([{ lookup, said }], question, world) : undefined
    }
    // A button sends the name of its topic.
    const named = by(
      lookups.find((one) => foldCase(topicOf(one, question).text) === foldCase(message)),
    )
    if (named) return named
    const chosen = choose(question, lookups, world)
    // A name alone asks for the status.
    const isBare = (subjects.length > 0 || site) && isOnly(words, BESIDE_A_NAME)
    if (!chosen) return isBare ? by(status) : undefined
    if (!chosen.either) return answered(chosen.fits, question, world)
    const topics = chosen.fits
      .slice(0, MOST_BUTTONS)
      .map(({ lookup }) => topicOf(lookup, question).text)
    return offering('topics', 'Which do you mean?', topics, language)
  }

  const answerOne = createAnswerer({ lookups, pages, read, answerTo })

  /** "fix it" is about what it names, else about the last question, else about everything that is wrong. */
  const answerFix = (message: string, world: IntentContext): IntentAnswer | undefined => {
    const text = plainOf(message)
    const numbered = findNumbered(text, world)
    const [reading] = read(message, world)
    const isFix = FIX.test(text) && !NO_FIX.test(text)
    if (!reading || (numbered.length === 0 && !isFix)) return undefined
    if (numbered.length > 0) {
      const offer = offerRepair(numbered, world, true)!
      const isUnsure = text.split(' ').length > 3 || (isFix && isDiagnosed(offer, world))
      return { ...offer, isUnsure }
    }
    const before = questionBefore(world, read)
    const question = { ...questionsIn(reading, undefined)[0], ...joined(reading.clauses) }
    if (strangerIn(question)) return undefined
    const isOfBefore = question.subjects.length === 0 && !hasTag(question.words, 'all')
    const subjects = subjectsOf(isOfBefore && before ? before : question)
    const urgent = (world.problems ?? []).filter(({ severity }) => severity !== 'info')
    const problems = subjects.length > 0 ? findIncidents(subjects, world) : urgent
    const offer = offerRepair(problems, world, subjects.length > 0)
    // A model may know more where the rules have no button, or where the message says how to repair.
    const isUnsure =
      question.unknown.length > 0 ||
      reading.clauses.length > 1 ||
      listButtons(problems, world).length === 0
    if (offer) return { ...offer, isUnsure: isUnsure || isDiagnosed(offer, world) }
    const state = answerTo('', { ...question, subjects, words: ['status'], unknown: [] }, world)
    return state && { ...state, text: `${NOTHING_TO_FIX}\n\n${state.text}`, isUnsure }
  }

  const answerMore = (message: string, world: IntentContext): IntentAnswer | undefined => {
    if (!MORE.test(plainOf(message))) return undefined
    const it = questionBefore(world, read)?.it ?? []
    return offerRepair(
      it.length > 0 ? findIncidents(it, world) : listCritical([], world),
      world,
      true,
    )
  }

  /** A remark that is only partly understood gets no facts, unless it says that something is wrong. */
  const acknowledge = (message: string, world: IntentContext): IntentAnswer | undefined => {
    const text = plainOf(message)
    if (!REMARK.test(text) || OUTAGE.test(text)) return undefined
    const [reading] = read(message, world)
    const isWhole =
      !reading || (joined(reading.clauses).unknown.length === 0 && !/^(do not|never)\b/.test(text))
    const isMore = reading?.clauses.some(isQuestion) || /\b(still|but|and now)\b/.test(text)
    return isWhole || isMore
      ? undefined
      : { intent: 'remark', text: NO_ORDER, tainted: false, isUnsure: true }
  }

  const answerAll = (message: string, world: IntentContext): IntentAnswer | undefined => {
    const parts = message.length <= MAX_LENGTH ? questionsOf(message) : []
    const earlier = [...(world.earlier ?? [])]
    const answers = (parts.length > 1 && read(message, world).length > 0 ? parts : []).map(
      (question) => {
        const answer = answerOne(question, { ...world, earlier: [...earlier] })
        earlier.push({ question, answer: answer?.text ?? '' })
        return answer
      },
    )
    const known = answers.filter((one): one is IntentAnswer => one !== undefined)
    const whole = known.length > 1 ? undefined : answerOne(message, world)
    if (whole || known.length === 0) return whole
    return combined(
      known,
      parts.filter((_, at) => !answers[at]),
    )
  }

  const namedIn = (message: string, world: IntentContext): QuestionSubject[] => {
    const [reading] = read(message, world)
    return reading ? subjectsOf({ ...reading, ...joined(reading.clauses) }) : []
  }

  /** Finds the outages of what the message names, or else of what the conversation is about. */
  const findMeant = (message: string, world: IntentContext): PresentProblem[] => {
    if (!world.problems?.some(isOutage)) return []
    const named = namedIn(message, world)
    const subjects = named.length > 0 ? named : (questionBefore(world, read)?.it ?? [])
    return findIncidents(subjects, world).filter(isOutage)
  }

  const withIncident = (
    found: IntentAnswer,
    message: string,
    world: IntentContext,
  ): IntentAnswer => {
    if (found.intent === 'greeting') return found
    const isAside =
      found.isGuess && !found.incidents?.length && namedIn(message, world).length === 0
    const answer = isAside && listNewOutages(world).length > 0 ? offerTopic(found) : found
    const meant = answer.incidents?.length ? answer.incidents : findMeant(message, world)
    // During an outage, "since when" is not about the uptime of the guest.
    if (answer.intent === 'uptime' && meant.some(isOutage) && namedIn(message, world).length === 0)
      return leadWithIncident({ ...answer, text: '' }, meant, world, message)
    if (meant.length > 0) return leadWithIncident(answer, meant, world, message)
    const outages = listNewOutages(world)
    if (!outages[0]) return answer
    const isVague = (answer.isUnsure || answer.tellsState) && namedIn(message, world).length === 0
    return isVague
      ? leadWithIncident(answer, outages, world, message)
      : endWithOutage(answer, outages[0], world)
  }

  const intents: Intents = {
    order(message, world) {
      const { snapshot, environments, earlier } = world
      const pressed = readStepOrder(message, world)
      if (pressed) return pressed.incidents ? withIncident(pressed, message, world) : pressed
      const call =
        readMemoryOrder(message) ??
        readBulkOrder(message, snapshot) ??
        (environments && readEnvironmentOrder(message, environments))
      if (call) return { intent: 'order', text: '', tainted: false, call }
      const order = readOrder(message, snapshot, world.services)
      if (order) {
        const answer = (order.call && refuseWrongDisk(order.call, world)) ?? answerOrder(order)
        return answer.call ? answer : withIncident(answer, message, world)
      }
      if (YES.test(message) && earlier?.length) {
        const [last, then] = [earlier.at(-1)!.question, { ...world, earlier: earlier.slice(0, -1) }]
        const offer = intents.order(last, then) ?? intents.answer(last, then)
        const considered =
          /\b(do|go)\b/i.test(message) &&
          last.length <= MAX_LENGTH &&
          readOrder(CONSIDERED.exec(last)?.[1] ?? '', snapshot, world.services)
        if (considered && considered.offers.length > 0)
          return offering('offer', CONFIRM, considered.offers)
        if (offer?.offers?.length && !ASKED_BACK.includes(offer.intent))
          return { ...offering('offer', CONFIRM, offer.offers), shown: offer.shown }
      }
      // The site that an order was asked back for.
      const [reading] = snapshot.sites ? read(message, world) : []
      const last =
        reading?.site &&
        isOnly(joined(reading.clauses).words, 'in at one please') &&
        earlier?.at(-1)
      const offers =
        last &&
        readOrder(last.question, snapshot)?.offers.filter((offer) =>
          offer.includes(` ${reading.site!.id ?? 'default'}:`),
        )
      return offers && offers.length > 0 ? offering('offer', UNCHANGED, offers) : undefined
    },
    answer(message, world) {
      const answer =
        answerFix(message, world) ??
        answerMore(message, world) ??
        acknowledge(message, world) ??
        answerAll(message, world)
      if (answer) {
        const told = withIncident(answer, message, world)
        const isAboutState = answer.tellsState || OUTAGE.test(plainOf(message))
        return isAboutState ? endWithLeftAlone(told, world) : told
      }
      if (findMeant(message, world).length + listNewOutages(world).length === 0) return undefined
      const suggestion = intents.suggest(message, world)
      const isUnknown = suggestion.intent === 'unknown name'
      const [outage] = listNewOutages(world)
      // A complaint about an unknown name may mean the outage, but an order does not.
      if (isUnknown && outage && intents.asksForChange(message, world))
        return endWithOutage({ ...suggestion, isUnsure: true }, outage, world)
      const text = isUnknown ? suggestion.text : ONLY_INCIDENT
      const nearest = { ...suggestion, intent: 'incident', text, page: undefined, isUnsure: true }
      return withIncident(nearest, message, world)
    },
    asksForChange(message, world) {
      const start = message.slice(0, MAX_LENGTH).replaceAll('\n', ' ')
      if (ordersRepair(start)) return true
      const [reading] = read(start, world)
      if (!reading || asksForNoChange(reading)) return false
      if (FIX.test(plainOf(start)) && !NO_FIX.test(plainOf(start))) return true
      return reading.clauses.some(isRequest)
    },
    asksForNoChange: (message, world) =>
      !ordersRepair(message) && read(message, world).slice(0, 1).some(asksForNoChange),
    suggest(message, world) {
      const [reading] = read(message, world)
      if (!reading) return offering('suggestion', NOT_UNDERSTOOD, en.examples.questions.slice(0, 1))
      const question = { ...questionsIn(reading, questionBefore(world, read))[0], span: undefined }
      const isAboutChange = hasTag(question.words, 'change')
      const near = fitsOf(question, lookups, world)
        .filter(({ own }) => own >= 1 || !isAboutChange)
        .map(({ lookup }) => topicOf(lookup, question))
      if (question.subjects.length > 0) near.push(topicOf(status, question))
      const topics = [...new Set(near.map(({ text }) => text))].slice(0, 2)
      const { language } = reading
      const answer = offering(
        'suggestion',
        NOT_UNDERSTOOD,
        topics.length > 0 ? topics : language.examples.questions.slice(0, 1),
        language,
      )
      const stranger =
        (near.length > 0 || isAboutChange || COMPLAINT.test(plainOf(message))) &&
        strangerIn(question)
      const text = stranger
        ? `I see no guest, node, check, Docker container or storage called "${plainText(stranger)}".`
        : `${isAboutChange ? `${translate('Nothing was changed.', language)} ` : ''}${answer.text}`
      const page = near[0]
        ? { ...near[0], text: 'Open the page' }
        : pageNamedIn(message, pages)?.page
      return { ...answer, intent: stranger ? 'unknown name' : answer.intent, text, page }
    },
  }
  return intents
}

/** A model that has found the cause knows more than the button of the rules. */
const isDiagnosed = ({ incidents = [] }: IntentAnswer, { cardOf }: IntentContext): boolean =>
  incidents.some((one) => cardOf?.(one)?.hasDiagnosis)

/** In "it does not start, so repair its file", the negation belongs to the complaint. */
const ordersRepair = (message: string): boolean =>
  /(^|[,.;!?] )((so|just|please|can you) )*(fix|repair) /.test(
    plainOf(message.slice(0, MAX_LENGTH)),
  )

/** A clause that begins with an unknown word and names something is taken for an order with a rare verb. */
const isRequest = ({ words, subjects }: Clause): boolean => {
  const start = withoutLead(words).slice(0, 3)
  if (start[0] === UNKNOWN && subjects.length > 0) return true
  return hasTag(words, 'change') || hasTag(start, 'weakChange', 'nounChange')
}

const BESIDE_A_NAME = `what how is are about show me tell check look at looking doing going it and with on in of
  please jarvis hey now right today info detail guest vm container node host server box machine site`
const CONFIRM = 'Nothing was changed yet. To confirm, press the button or send its words:'
/** The buttons of these answers are questions. */
const ASKED_BACK = ['topics', 'abilities']
const NOTHING_TO_FIX = 'I see no open incident to repair, so nothing was changed.'
const ONLY_INCIDENT = 'I have done nothing. The incident is the closest answer that I have.'
const NOT_UNDERSTOOD = 'I did not understand that. These would work:'

const offering = (
  intent: string,
  text: string,
  offers: readonly string[],
  language: Language = en,
): IntentAnswer => ({
  intent,
  text: translate(text, language),
  tainted: false,
  offers,
})

const answerOrder = ({ call, offers, why, language }: OrderReading): IntentAnswer => {
  if (call) return { intent: 'order', text: '', tainted: false, call }
  if (why === 'running') return offering('offer', ALREADY_RUNNING, offers, language)
  if (why === 'namesake') return offering('offer', WHICH_NAMESAKE, offers, language)
  if (why === 'wholeGuest') return offering('offer', ONLY_WHOLE_GUEST, offers, language)
  return offering(
    'offer',
    why === 'later' && offers.length === 0 ? NOT_PLANNED : UNCHANGED,
    offers,
    language,
  )
}
