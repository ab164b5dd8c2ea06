/** Finds the question in a message, and completes it from the messages before: "it", "and pve?". */

import { isOutage } from '../../../base/sentences/problem.ts'
import { guestRef, type SiteId } from '../../../base/sites.ts'
import type { PresentProblem } from '../../../incidents/incidents.ts'
import type { IntentContext } from '../lookups/saying.ts'
import { findIncidents, findNumbered, isOf, listNewOutages } from './incidents.ts'
import { tags } from './languages/en.ts'
import type { QuestionSubject } from './names.ts'
import {
  type Clause,
  hasTag,
  isQuestion,
  joined,
  MAX_LENGTH,
  NAME,
  type ParsedText,
  withoutLead,
} from './reading.ts'
import { covered } from './vocabulary.ts'

export type IntentQuestion = Omit<ParsedText, 'clauses'> & Clause & { isAsked: boolean }
/** `it`: what that word means in the next message, which may be older than this question. `isOutage`: that has an outage. */
export type LastQuestion = IntentQuestion & { it: QuestionSubject[]; isOutage?: boolean }

type Read = (message: string, world: IntentContext) => ParsedText[]

export const isOnly = (words: readonly string[], list: string): boolean =>
  new Set(covered(words, `${list} ${NAME}`)).size === words.length

/**
 * What a message may ask, the likelier first. The clauses around a question are context: they lend it their
 * objects, and their words only if it needs them. `before`: the last question.
 */
export const questionsIn = (
  reading: ParsedText,
  before: LastQuestion | undefined,
): [IntentQuestion, ...IntentQuestion[]] => {
  const hasOrder = reading.clauses.some(
    (clause) =>
      !isQuestion(clause) &&
      clause.subjects.length > 0 &&
      (hasTag(clause.words, 'change') ||
        hasTag(withoutLead(clause.words).slice(0, 1), 'weakChange')),
  )
  const asking = reading.clauses.filter(
    (clause) => !hasOrder && (isQuestion(clause) || clause.hasQuestionMark),
  )
  const [whole, own] = [joined(reading.clauses), joined(asking)]
  const meanings = (): Clause[] => {
    if (asking.length === 0 || asking.length === reading.clauses.length) return [whole]
    if (own.subjects.length > 0) return [own]
    if (whole.subjects.length === 0) return own.unknown.length > 0 ? [own] : [own, whole]
    if (hasTag(own.words, 'it')) return [{ ...own, subjects: whole.subjects }, whole]
    // "ram on pve, how much is free?"
    return [isQuestion(own) ? { ...whole, unknown: own.unknown } : whole]
  }
  const questions = meanings().map((clause) => ({
    ...reading,
    ...clause,
    isAsked: asking.length > 0,
  }))
  return questions.flatMap((one) => (before ? followingUp(one, before) : [one])) as [IntentQuestion]
}

const followingUp = (question: IntentQuestion, before: LastQuestion): IntentQuestion[] => {
  const { words, subjects, site, span, isAsked } = question
  const isAgain = hasTag(words.slice(0, 2), 'again') || words.at(-1) === 'also'
  const kinds = words.filter((word) => hasTag([word], 'node', 'guest', 'vm', 'ct'))
  const same = `${tags.again} ${tags.fill} if you node host guest vm container`
  // "when was its last one" continues the topic too.
  const isSameTopic = ['one', 'newest', 'latest'].some((word) => words.includes(word))
    ? isOnly(words, `${same} when how was it`)
    : isOnly(words, isAgain ? same : 'please')
  const isOneWord = isAsked && words.length === 1
  const isInOutage = before.isOutage && kinds.length === 0 && !words.includes('other')
  const isSameObject =
    subjects.length === 0 &&
    !(isSameTopic && kinds.length > 0) &&
    (!site || isSameTopic) &&
    !hasTag(words, 'all') &&
    (hasTag(words, 'it') || !hasTag(words, 'most', 'least')) &&
    (hasTag(words, 'it') ||
      isAgain ||
      isOneWord ||
      isInOutage ||
      isOnly(words, 'since when how long where why'))
  const completed = {
    ...question,
    words: isSameTopic
      ? [
          ...before.words.filter(
            (word) =>
              word !== 'it' && !(kinds.length > 0 && hasTag([word], 'node', 'guest', 'vm', 'ct')),
          ),
          ...kinds,
        ]
      : words,
    subjects: isSameObject ? (isAgain ? before.subjects : before.it) : subjects,
    site: site ?? (isSameObject ? before.site : undefined),
    span: span ?? (isSameTopic ? before.span : undefined),
  }
  return isOneWord || (isInOutage && !hasTag(words, 'it')) ? [completed, question] : [completed]
}

const MOST_EARLIER = 6

/** The last question of the conversation. */
export const questionBefore = (world: IntentContext, read: Read): LastQuestion | undefined =>
  (world.earlier ?? [])
    .slice(-MOST_EARLIER)
    .reduce<LastQuestion | undefined>((before, exchange) => {
      const [reading] = read(exchange.question, world)
      if (!reading) return undefined
      const [question] = questionsIn(reading, before)
      const isRanking = hasTag(question.words, 'most', 'least')
      const isDown = (some: QuestionSubject[]): boolean => findIncidents(some, world).some(isOutage)
      const about = (subjects: QuestionSubject[], it = subjects) => ({
        ...question,
        subjects,
        it,
        isOutage: isDown(it),
      })
      if (question.subjects.length > 0 && !isRanking)
        return about(question.subjects, subjectsOf(question))
      const named = namedIn(exchange.answer, world, read)
      if (isRanking) return about(named.slice(0, 1))
      const outage = findNumbered(exchange.answer, world).find(isOutage)
      if (outage && !before?.isOutage) return about([], subjectOf(outage, world, read))
      const guests = named.filter(({ kind }) => kind === 'guest')
      const subjects = guests.length === 1 ? guests : []
      const urgent = findUrgentSubject(named, world)
      // An outage stays the subject until the owner names something else.
      const stays = named.length === 0 || (before?.isOutage && !isDown(urgent ?? []))
      return about(subjects, (stays ? before?.it : urgent) ?? subjects)
    }, undefined)

/** If one Docker container or unit has failed, "stop it" does not mean its whole guest. */
const subjectOf = (outage: PresentProblem, world: IntentContext, read: Read): QuestionSubject[] => {
  const services = namedIn(outage.detail ?? '', world, read).filter(
    (one) => one.kind === 'service' && isOf(outage, one, world),
  )
  return services.length > 0 ? services : namedIn(outage.name, world, read)
}

/** In a first message, "it" means what has just gone down. */
export const assumeOutage = (
  reading: ParsedText,
  world: IntentContext,
  read: Read,
): LastQuestion | undefined => {
  const [outage] = listNewOutages(world)
  if (!outage || !hasTag(joined(reading.clauses).words, 'it')) return undefined
  const [question] = questionsIn(reading, undefined)
  return { ...question, words: [], it: subjectOf(outage, world, read), isOutage: true }
}

/** Of several things in an answer, "it" means the one that has the most urgent incident. */
const findUrgentSubject = (
  named: QuestionSubject[],
  world: IntentContext,
): QuestionSubject[] | undefined => {
  const [first, second] = (world.problems ?? []).filter((problem) =>
    named.some((one) => isOf(problem, one, world)),
  )
  if (!first || second?.severity === first.severity) return undefined
  return named.filter((one) => isOf(first, one, world)).slice(0, 1)
}

/** The reader takes no longer text. */
const SENTENCE = MAX_LENGTH

const namedIn = (answer: string, world: IntentContext, read: Read): QuestionSubject[] =>
  joined(read(answer.slice(0, SENTENCE).replaceAll('\n', ' '), world)[0]?.clauses ?? []).subjects

export const siteOf = (subject: QuestionSubject): { id: SiteId } | undefined => {
  if (subject.kind === 'store') return undefined
  if (subject.kind === 'service') return subject.service.guest && { id: subject.service.guest.site }
  return { id: (subject.kind === 'node' ? subject.node : subject.guest).site }
}

/** Of a node and its guest or storage, the node only says where: "local on pve". So does the guest of a service. */
export const subjectsOf = ({
  subjects,
  site,
}: Pick<IntentQuestion, 'subjects' | 'site'>): QuestionSubject[] => {
  const hosts = subjects.flatMap((s) => (s.kind === 'guest' ? [guestRef(s.guest)] : []))
  const hostOf = (s: QuestionSubject) =>
    s.kind === 'service' && s.service.guest ? guestRef(s.service.guest) : ''
  const hosted = subjects.filter((s) => hosts.includes(hostOf(s)))
  const inSite = (hosted.length > 0 ? hosted : subjects).filter(
    (s) => !site || (siteOf(s) ?? site).id === site.id,
  )
  const nodes = inSite.flatMap((s) => (s.kind === 'node' ? [s.node.name] : []))
  // In "cannot ssh into pve", the units of that name on other nodes are not meant.
  const isElsewhere = (s: QuestionSubject): boolean =>
    s.kind === 'service' && nodes.length > 0 && !nodes.includes(s.service.guest?.node ?? nodes[0]!)
  const others = inSite.filter((s) => s.kind !== 'node' && !isElsewhere(s))
  return (others.length > 0 ? others : inSite.filter((s) => !isElsewhere(s))).flatMap(
    (s): QuestionSubject[] => {
      if (s.kind !== 'store') return [s]
      const stores = s.stores.filter(
        (one) =>
          (!site || one.site === site.id) &&
          (nodes.length === 0 || one.nodes.some((n) => nodes.includes(n))),
      )
      return stores.length > 0 ? [{ ...s, stores }] : []
    },
  )
}
