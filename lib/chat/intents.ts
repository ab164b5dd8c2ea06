/**
 * Answers without a model. Questions are matched loosely, by topic and object, and only read. An order runs
 * only if the whole message is that order.
 */
import { readEnvironmentOrder } from './intents/environment-orders.ts'
import { en } from './intents/languages/en.ts'
import type { Language } from './intents/languages/language.ts'
import { asksForNoChange, looseOrders } from './intents/loose-orders.ts'
import { readMemoryOrder } from './intents/memory-orders.ts'
import { thingAskedIn } from './intents/named-things.ts'
import { type OrderCall, type OrderReading, readOrder } from './intents/orders.ts'
import { isOnly, type Question, questionBefore, questionsIn } from './intents/question.ts'
import { createReader, hasTag, joined, type Reading } from './intents/reading.ts'
import { describeAbilities, type Page, pageNamedIn, topicOf } from './intents/suggestions.ts'
import { answerOf, choose, fitsOf, strangerIn } from './intents/topics.ts'
import { translate } from './intents/translate.ts'
import { foldCase } from './intents/vocabulary.ts'
import { snapshotLookups } from './lookups/index.ts'
import { type Lookup, type NamedThing, type Said, together } from './lookups/lookup.ts'
import { type IntentContext, plainText } from './lookups/saying.ts'
import type { PageLink } from './text.ts'

export type IntentAnswer = {
  /** The topic, such as `cpu`, or the kind of answer, such as `order`. */
  intent: string
  /** Markdown without links or HTML. Empty if there is a `call` or `read`. */
  text: string
  /** Contains text written by others, such as task errors or events. */
  tainted: boolean
  /** The message is this order. It has not run yet. */
  call?: OrderCall | undefined
  /** Reads the answer from the cluster. */
  read?: (() => Promise<string>) | undefined
  /** Orders and questions that would work, for buttons. */
  offers?: readonly string[] | undefined
  /** The topic that was understood, and the page that shows it. */
  page?: PageLink | undefined
}

export type Intents = {
  /** The tool call that an order asks for, or similar orders. Undefined if it is no order. */
  order(message: string, world: IntentContext): IntentAnswer | undefined
  /** Undefined if the question needs a model. Has no side effects. */
  answer(question: string, world: IntentContext): IntentAnswer | undefined
  /** Whether it negates an order or asks about one, and gives none. */
  asksForNoChange(message: string, world: IntentContext): boolean
  /** For a message that nothing understands: what would work. */
  suggest(question: string, world: IntentContext): IntentAnswer
}

const MOST_BUTTONS = 3

/** `more`: look-ups that need more than the snapshot. `pages`: for suggestions. */
export const createIntents = (
  more: readonly Lookup[] = [],
  pages: readonly Page[] = [],
): Intents => {
  const lookups = [...snapshotLookups, ...more]
  const status = lookups.find(({ title }) => title === 'Status')!
  const read = createReader(lookups)

  const answerTo = (
    message: string,
    question: Question,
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
      return said ? answered([{ lookup, said }], question) : undefined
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
    if (!chosen.either) return answered(chosen.fits, question)
    const topics = chosen.fits
      .slice(0, MOST_BUTTONS)
      .map(({ lookup }) => topicOf(lookup, question).text)
    return offering('topics', 'Which do you mean?', topics, language)
  }

  const intents: Intents = {
    order(message, world) {
      const { snapshot, environments, earlier } = world
      const call =
        readMemoryOrder(message) ?? (environments && readEnvironmentOrder(message, environments))
      if (call) return { intent: 'order', text: '', tainted: false, call }
      const order = readOrder(message, snapshot)
      if (order) return answerOrder(order)
      if (YES.test(message) && earlier?.length) {
        const [last, then] = [earlier.at(-1)!.question, { ...world, earlier: earlier.slice(0, -1) }]
        const offer = intents.order(last, then) ?? intents.answer(last, then)
        if (offer?.intent === 'offer') return { ...offer, text: CONFIRM }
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
      const readings = read(message, world)
      const before = readings.length > 0 ? questionBefore(world, read) : undefined
      const things = readings.length > 0 ? lookups.flatMap((one) => one.things?.(world) ?? []) : []
      const thing = thingAskedIn(message, things, (rest) => read(rest, world))
      for (const question of readings.flatMap((reading) => questionsIn(reading, before))) {
        const answer = answerTo(message.trim(), question, world)
        if (answer && !thing) return answer
        // Its name is also that of a guest, node or topic: both may be meant.
        const isShared = thing && question.unknown.length === 0 && !thing.name.includes(' ')
        if (answer && isShared && !answer.offers) return withThing(answer, thing)
      }
      if (thing) return { intent: 'status', text: thing.say(), tainted: false, page: thing.page }
      return world.isAlone && readings[0] ? offerOrders(readings[0], before, world) : undefined
    },
    asksForNoChange: (message, world) => read(message, world).slice(0, 1).some(asksForNoChange),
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
      const stranger = near.length > 0 && strangerIn(question)
      const text = stranger
        ? `I see no guest, node or storage called "${plainText(stranger)}".`
        : `${isAboutChange ? `${translate('Nothing was changed.', language)} ` : ''}${answer.text}`
      const page = near[0] ? { ...near[0], text: 'Open the page' } : pageNamedIn(message, pages)
      return { ...answer, text, page }
    },
  }
  return intents
}

const BESIDE_A_NAME = `what how is are about show me tell check look at looking doing going it and with on in of
  please jarvis hey now right today info detail guest vm container node host server box machine site`
const UNCHANGED = 'Nothing was changed. Do you mean this?'
const YES = /^(y|yes|yeah|yep|ok|sure|do it|ja|s[ií]|oui)\W*( please)?\W*$/i
const CONFIRM = 'Nothing was changed yet. To confirm, press the button or send its words:'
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

const withThing = (answer: IntentAnswer, { say }: NamedThing): IntentAnswer => {
  const { text, read } = answer
  return read
    ? { ...answer, read: async () => `${await read()}\n\n${say()}` }
    : { ...answer, text: `${text}\n\n${say()}` }
}

const answerOrder = ({ call, offers, why, language }: OrderReading): IntentAnswer => {
  if (call) return { intent: 'order', text: '', tainted: false, call }
  const later = 'I cannot plan that. Name an exact time, such as 23:30, or do it now:'
  return offering('offer', why === 'later' ? later : UNCHANGED, offers, language)
}

const offerOrders = (
  reading: Reading,
  before: Question | undefined,
  world: IntentContext,
): IntentAnswer | undefined => {
  const offers = looseOrders(reading, before, world)
  return offers.length > 0 ? offering('offer', UNCHANGED, offers, reading.language) : undefined
}

const answered = (
  fits: readonly { lookup: Lookup; said: Said }[],
  question: Question,
): IntentAnswer => {
  const { lookup } = fits[0]!
  const tainted = fits.some((fit) => fit.lookup.tainted)
  const title = fits.map((fit) => fit.lookup.title).join(', ')
  const said = together(fits.map((fit) => fit.said))!
  const answer = {
    intent: title.toLowerCase(),
    tainted,
    page: topicOf({ ...lookup, title }, question),
  }
  if (typeof said !== 'string') return { ...answer, text: '', read: said }
  // Text written by others stays English, and so do aligned tables.
  return {
    ...answer,
    text: tainted || said.includes('```') ? said : translate(said, question.language),
  }
}
