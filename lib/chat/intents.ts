/**
 * Answers simple questions about the cluster without a model. Every word must be understood;
 * otherwise the question goes to a model, because a wrong answer is worse than a slow one.
 */
import { onlySite } from '../base/site-rows.ts'
import { readEnvironmentOrder } from './intents/environment-orders.ts'
import type { Tag } from './intents/languages/en.ts'
import type { Language } from './intents/languages/language.ts'
import { readMemoryOrder } from './intents/memory-orders.ts'
import type { Subject } from './intents/names.ts'
import { type OrderCall, type OrderReading, readOrder } from './intents/orders.ts'
import { MAX_LENGTH, type Reading, readingsOf } from './intents/reading.ts'
import type { IntentContext } from './intents/saying.ts'
import { describeAbilities, suggestExamples } from './intents/suggestions.ts'
import { type IntentRule, rules } from './intents/table.ts'
import { translate } from './intents/translate.ts'
import { vocabularies } from './intents/vocabulary.ts'

export type IntentAnswer = {
  /** Name of the matching rule, such as `node-cpu`. */
  intent: string
  /** Markdown without links or HTML. Lists of events have one line per event. */
  text: string
  /** Contains text written by others, such as task errors or events. */
  tainted: boolean
  /** The message is this order. It has not run yet. */
  call?: OrderCall | undefined
  /** Orders and questions that would work, for buttons. */
  offers?: readonly string[] | undefined
}

export type Intents = {
  /** The tool call that an order asks for, or similar orders. Undefined if it is no order. */
  order(message: string, world: IntentContext): IntentAnswer | undefined
  /** Undefined if the question needs a model. Has no side effects. */
  answer(question: string, world: IntentContext): IntentAnswer | undefined
  /** For a message that nothing understands: what would work. */
  suggest(question: string, world: IntentContext): IntentAnswer
}

export const createIntents = (): Intents => ({
  order(message, { snapshot, environments }) {
    const call =
      readMemoryOrder(message) ?? (environments && readEnvironmentOrder(message, environments))
    if (call) return { intent: 'order', text: '', tainted: false, call }
    const order = readOrder(message, snapshot)
    return order && answerOrder(order)
  },
  answer(question, world) {
    const abilities = question.length <= MAX_LENGTH ? describeAbilities(question) : undefined
    if (abilities) return abilities
    // A question without a typing mistake in another language comes before a mistyped English one.
    for (const mistakes of [false, true])
      for (const vocabulary of vocabularies) {
        const readings = readingsOf(question, world.snapshot, { vocabulary, mistakes })
        const found = rulesFor(readings)
        if (found.length > 1)
          return mistakes ? undefined : answerEach(found, world, vocabulary.language)
        if (found[0]) return answerBy(found[0], world, vocabulary.language)
      }
    return undefined
  },
  suggest: suggestExamples,
})

const answerOrder = ({ call, offers, why, language }: OrderReading): IntentAnswer => {
  if (call) return { intent: 'order', text: '', tainted: false, call }
  const text =
    why === 'later'
      ? 'I cannot plan that. Name an exact time, such as 23:30, or do it now:'
      : 'Nothing was changed. Do you mean this?'
  return { intent: 'offer', text: translate(text, language), tainted: false, offers }
}

type Match = { row: IntentRule; subjects: Subject[]; tags: Set<Tag> }

/** The rules that match, one for each possible meaning of the question. */
const rulesFor = (readings: Reading[]): Match[] => {
  const meant = new Map<string, Match>()
  for (const reading of readings) {
    const subjects = sortSubjects(reading.subjects)
    const row = rules.find((one) => matches(one, reading, subjects))
    const key = [row?.intent, ...subjects.map((s) => s.key), kindOf(reading.tags)].join(' ')
    if (row) meant.set(key, { row, subjects, tags: reading.tags })
  }
  return [...meant.values()]
}

const answerBy = (
  { row, subjects, tags }: Match,
  world: IntentContext,
  language: Language,
): IntentAnswer | undefined => {
  const text = row.answer(aroundSubject(world, subjects[0]), subjects, kindOf(tags))
  if (text === undefined) return undefined
  const { intent, tainted = false } = row
  // Text written by others stays English, and so do aligned tables.
  const isVerbatim = tainted || text.startsWith('```')
  return { intent, text: isVerbatim ? text : translate(text, language), tainted }
}

/** The age of an answer is that of the site which it is about. */
const aroundSubject = (world: IntentContext, subject: Subject | undefined): IntentContext => {
  if (!subject || subject.kind === 'store') return world
  const { site } = subject.kind === 'node' ? subject.node : subject.guest
  return { ...world, snapshot: onlySite(world.snapshot, site) }
}

/** Guests can share a name, and so can nodes of different sites. Undefined if the question is ambiguous in any other way. */
const answerEach = (
  found: Match[],
  world: IntentContext,
  language: Language,
): IntentAnswer | undefined => {
  if (!found.every(({ row }) => row === found[0]!.row && (row.of === 'guest' || row.of === 'node')))
    return undefined
  const answers = found.map((match) => answerBy(match, world, language))
  if (!answers.every((answer) => answer !== undefined)) return undefined
  return { ...answers[0]!, text: answers.map(({ text }) => `- ${text}`).join('\n') }
}

/** Sorts nodes before storages, as the rules expect. */
const sortSubjects = (subjects: Subject[]) =>
  [...subjects].sort((a, b) => (a.kind < b.kind ? -1 : 1))

const matches = (row: IntentRule, { tags }: Reading, subjects: Subject[]): boolean =>
  row.of === subjects.map((s) => s.kind).join(' ') &&
  row.required.every((group) => group.some((tag) => tags.has(tag))) &&
  [...tags].every((tag) => row.optional.has(tag))

const kindOf = (tags: Set<Tag>) =>
  tags.has('guest') || tags.has('vm') === tags.has('ct')
    ? undefined
    : tags.has('vm')
      ? 'qemu'
      : 'lxc'
