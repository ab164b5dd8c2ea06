/** Answers one question, loose order or search for a page. None of it acts. */
import { isOutage } from '../../../base/sentences/problem.ts'
import type { Lookup } from '../lookups/lookup.ts'
import type { IntentContext } from '../lookups/saying.ts'
import { answered, type IntentAnswer, withCaveat } from './answer.ts'
import { findIncidents } from './incidents.ts'
import { en, tags } from './languages/en.ts'
import { COMPLAINT, HOW_TO, WHERE_IS, WORRY, YES } from './languages/en-messages.ts'
import { replyToPleasantry } from './languages/en-pleasantries.ts'
import { type LooseOrder, looseOrder, plainOf, verbIn } from './loose-orders.ts'
import { explainOrder, type OrderReply, replyTo } from './order-replies.ts'
import { type FindablePage, pageNamedIn, pageNotedIn } from './pages.ts'
import { assumeOutage, type IntentQuestion, questionBefore, questionsIn } from './question.ts'
import {
  hasTag,
  isQuestion,
  joined,
  NAME,
  type ParsedText,
  UNKNOWN,
  withoutLead,
} from './reading.ts'
import { answerOf, strangerIn } from './topics.ts'
import { covered } from './vocabulary.ts'

type Options = {
  lookups: readonly Lookup[]
  pages: readonly FindablePage[]
  read(message: string, world: IntentContext): ParsedText[]
  /** The answer of the topic that explains all words of the question. */
  answerTo(
    message: string,
    question: IntentQuestion,
    world: IntentContext,
  ): IntentAnswer | undefined
}

const replying = (intent: string, reply: OrderReply): IntentAnswer => ({
  intent,
  tainted: false,
  ...reply,
})

/** An order may be in vain while its target is down, so the incident comes first. */
const replyToOrder = (order: LooseOrder, world: IntentContext): IntentAnswer => ({
  ...replying('offer', replyTo(order)),
  incidents: findIncidents(order.subjects, world).filter(isOutage),
})

const hasQuestion = ({ clauses }: ParsedText): boolean =>
  clauses.some((one) => isQuestion(one) || one.hasQuestionMark)

/** In other languages than English, only `answerTo` answers. */
export const createAnswerer = ({ lookups, pages, read, answerTo }: Options) => {
  /** A look-up whose pattern the message has, however it is worded otherwise. */
  const claimed = (text: string, whole: IntentQuestion, world: IntentContext) => {
    // "will dns go down if i restart pve" is about pve.
    const { subjects } = joined(read(/\bif .*/.exec(text)?.[0] ?? '', world)[0]?.clauses ?? [])
    const question = subjects.length > 0 ? { ...whole, subjects } : whole
    if (strangerIn(question)) return undefined
    for (const lookup of lookups.filter(({ claims }) => claims?.test(text))) {
      const said = answerOf(
        lookup,
        lookup.knowsPast ? question : { ...question, span: undefined },
        world,
      )
      if (said) return answered([{ lookup, said }], question, world)
    }
    return undefined
  }

  const answerOne = (message: string, world: IntentContext): IntentAnswer | undefined => {
    const readings = read(message, world)
    const [reading] = readings
    if (!reading) return undefined
    const before = questionBefore(world, read) ?? assumeOutage(reading, world, read)
    const questions = readings.flatMap((one) => questionsIn(one, before))
    const strict = questions.reduce<IntentAnswer | undefined>(
      (found, one) => found ?? answerTo(message.trim(), one, world),
      undefined,
    )
    const isButton = lookups.some(({ title }) => message.startsWith(title))
    const all = joined(reading.clauses)
    const isPlain = all.unknown.length === 0 && !hasTag(all.words, 'why', 'doubt')
    if (reading.language !== en) return strict && { ...strict, isUnsure: !isPlain }

    const text = plainOf(message)
    const isAboutIt = all.subjects.length === 0 && hasTag(all.words, 'it')
    const whole = {
      ...questions[0]!,
      ...all,
      subjects: isAboutIt ? (before?.it ?? []) : all.subjects,
    }
    const isOfOutage =
      before?.isOutage &&
      !all.words.includes('other') &&
      all.subjects.length === 0 &&
      !hasTag(all.words, 'all', 'node')
    const ofOutage = isOfOutage ? { ...whole, subjects: before.it } : undefined
    const order = looseOrder(message, reading, before, world, (clause) => read(clause, world)[0])
    const noted = pageNotedIn(text, pages)
    const howTo = HOW_TO.exec(text)?.[1]
    const verb = howTo && verbIn(howTo)
    const mayI = verbIn(/^can (?:i|we) (.*)/.exec(text)?.[1] ?? '')
    const isOrder =
      order && order.mood !== 'unmeant' && order.subjects.length + order.offers.length > 0
    const chat = replyToPleasantry(text, world)
    const pressed = isButton ? strict : undefined
    if (pressed && pressed.page?.text === message.trim()) return pressed
    if (chat && !pressed) return replying('greeting', { text: chat })
    const answer =
      pressed ??
      (noted && !(isOrder && order.offers.length > 0) && order?.mood !== 'unmeant'
        ? replying('page', noted)
        : undefined) ??
      (verb ? replying('how to', explainOrder(verb, whole.subjects)) : undefined) ??
      (isOrder ? replyToOrder(order, world) : undefined) ??
      (ofOutage && claimed(text, ofOutage, world)) ??
      claimed(text, whole, world) ??
      (/\b(they|them|those|these)\b/.test(text) ? sameTopic(whole, before, world) : undefined) ??
      strict ??
      (order && (order.mood !== 'unmeant' || !hasQuestion(reading)) && !strangerIn(whole)
        ? replyToOrder(order, world)
        : undefined) ??
      (ofOutage && !howTo ? leniently(ofOutage, text, world) : undefined) ??
      (howTo ? undefined : leniently(whole, text, world)) ??
      (WHERE_IS.test(text) || howTo || (all.words.length <= 2 && !isAboutIt)
        ? pageFor(message)
        : undefined) ??
      (order?.mood === 'unmeant' ? replyToOrder(order, world) : undefined) ??
      (mayI ? replying('how to', explainOrder(mayI, whole.subjects)) : undefined) ??
      (/^(why|how come|is (that|this|it) (bad|normal|high|too|a lot))\b/.test(text)
        ? sameTopic(whole, before, world)
        : undefined) ??
      (howTo ? undefined : statusInstead(whole, text, world))
    if (!answer || (isPlain && answer.intent === strict?.intent)) return answer
    const isOfTopic = lookups.some(({ title }) => answer.intent.startsWith(title.toLowerCase()))
    const mayMiss = isOfTopic && !isPlain && !(answer.tellsState && answer.incidents?.length)
    return { ...(mayMiss ? withCaveat(answer) : answer), isUnsure: true, isGuess: mayMiss }
  }

  /** "how big are they" after a question about backups is about the backups. */
  const sameTopic = (
    question: IntentQuestion,
    before: IntentQuestion | undefined,
    world: IntentContext,
  ) => {
    const main = lookups.map(({ words }) => words).join(' ')
    const { words } = question
    if (!before || covered(before.words, main).length === 0) return undefined
    if (
      covered(words, `${main} ${NAME}`).length > 0 ||
      hasTag(words, 'change', 'on', 'off', 'failed')
    )
      return undefined
    const isAboutSameThing =
      covered(words, `${tags.why} ${tags.doubt} big large old size is_that is_this is_it`).length >
      0
    return isAboutSameThing && isQuestion(question) ? answerTo('', before, world) : undefined
  }

  /** A worry without a topic asks for the status. */
  const statusInstead = (question: IntentQuestion, text: string, world: IntentContext) => {
    const { words } = question
    if (
      hasTag(words, 'elsewhere', 'change') ||
      lookups.some((lookup) => covered(words, lookup.words).length > 0) ||
      !WORRY.test(text)
    )
      return undefined
    return answerTo('', { ...question, words: ['status'], unknown: [], span: undefined }, world)
  }

  const pageFor = (message: string) => {
    const found = pageNamedIn(message, pages)
    return found && replying('page', found)
  }

  /** Wordy messages and complaints: only the known words count, and a name alone gets its status. */
  const leniently = (question: IntentQuestion, text: string, world: IntentContext) => {
    const isUnknownOrder = /^\? (@|it) (to|amount)\b/.test(withoutLead(question.words).join(' '))
    if (isUnknownOrder || strangerIn(question) || hasTag(question.words, 'elsewhere'))
      return undefined
    const main = lookups.map(({ words }) => words).join(' ')
    const inTopic = covered(question.words, main)
    const dropped = covered(question.words, `${tags.doubt} ${tags.change} ${tags.why} ${UNKNOWN}`)
    const words = question.words.filter((_, at) => inTopic.includes(at) || !dropped.includes(at))
    const known = { ...question, words: ['show', ...words], unknown: [], isAsked: true }
    const isComplaint =
      COMPLAINT.test(text) &&
      !YES.test(text) &&
      !hasTag(withoutLead(question.words).slice(0, 1), 'change', 'weakChange')
    if (inTopic.length === 0 && question.subjects.length > 0 && isComplaint)
      return answerTo(
        '',
        { ...known, words: ['status', ...words.filter((word) => word === NAME)], span: undefined },
        world,
      )
    const isWeak =
      inTopic.length === 0 &&
      (question.unknown.length > 2 || hasTag(question.words, 'change', 'doubt'))
    return isWeak ? undefined : answerTo('', known, world)
  }

  return answerOne
}
