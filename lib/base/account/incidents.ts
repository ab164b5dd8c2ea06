import { conjugate, inTense } from '../action-names.ts'
import { duration, someOf, withStop } from '../format.ts'
import type { EndCause, IncidentEnd } from './facts.ts'
import {
  describeProblem,
  fillName,
  findEvidence,
  headlineOf,
  nameSubject,
  problemSentence,
  type Told,
} from './problem.ts'

type Ended = Told & { end?: IncidentEnd | undefined }

/** The field `endedBy`, which is released in JSON and so keeps its form. */
export const endedByOf = (cause: EndCause): string => {
  if (cause.is === 'action') return `${cause.who}: ${cause.actions.at(-1)}`
  if (cause.is === 'merged') return `merged into incident #${cause.into}`
  return cause.is === 'moot' ? cause.why : 'by itself'
}

type Repaired = Extract<EndCause, { is: 'action' }>

/** A repair has its phrase. Any other action has the name that its tool gives it. */
const inPast = ({ actions, phrase }: Repaired, itself: readonly string[] = []): string =>
  phrase
    ? conjugate(phrase, 'past', itself)
    : someOf(actions.map((action) => inTense(action, 'past', itself) ?? `ran "${action}"`))

/** `resolved by itself`, `resolved after alice started 303 web` */
export const endText = (cause: EndCause = { is: 'itself' }): string => {
  if (cause.is === 'action') return `resolved after ${cause.who} ${inPast(cause)}`
  if (cause.is === 'moot') return `resolved because ${cause.why}`
  return cause.is === 'merged' ? endedByOf(cause) : 'resolved by itself'
}

/** Returns what had happened, as a clause, or undefined if "it was down" says all that is known. */
const describePast = (told: Told): string | undefined => {
  if (told.kind === 'guest.crashed') return 'It crashed'
  if (told.kind !== 'check.down' || isPlural(told)) return undefined
  return told.words?.past
}

/** A cause without a clause of its own is quoted, because its sentence is in the present tense. */
const quoteCause = (told: Told): string | undefined => {
  const code = findEvidence(told, 'cause')?.code
  const [cause] = describeProblem(told).why
  if (!code || code === 'unknown' || !cause || describePast(told)) return undefined
  return `The cause was reported as “${cause.replace(/\.$/, '')}”.`
}

const isPlural = ({ words }: Told): boolean => words?.isPlural === true

/** An action on the subject itself, or on the unit or container that runs it, says "it". */
const listOwnNames = (told: Told): string[] =>
  isPlural(told) ? [] : [told.name, told.words?.service ?? told.name]

/** Returns a clause if somebody has ended the problem. */
const describeRepair = (told: Told, cause: EndCause): string | undefined =>
  cause.is === 'action' ? `${cause.who} ${inPast(cause, listOwnNames(told))}` : undefined

const describeNoRepair = (told: Told, cause: EndCause): string | undefined => {
  if (cause.is === 'merged') return `It continues in incident #${cause.into}.`
  if (cause.is === 'moot') return `Jarvis closed the incident because ${cause.why}.`
  // Earlier releases did not store what was tried.
  if (cause.is === 'action' || !cause.tried) return undefined
  // A cluster that was silent may have lost its power, so its guests may still need a repair.
  if (cause.tried.length === 0 && told.kind === 'cluster.unreachable') return undefined
  if (cause.tried.length === 0) return 'Jarvis did not have to act.'
  const tried = cause.tried.map(
    (action) => inTense(action, 'plain', listOwnNames(told)) ?? `run "${action}"`,
  )
  return `Jarvis had tried to ${someOf(tried)}, which did not help at the time.`
}

/** A poll sees a node or a guest fail at once. Other problems may be a minute old when they are noticed. */
const describeLength = (told: Told, { isBack, lastedMs = 0 }: IncidentEnd): string | undefined => {
  const isExact = isBack && told.kind !== 'check.down'
  if (lastedMs < (isExact ? 1000 : 60_000)) return undefined
  const time = `${isExact ? '' : 'about '}${duration(lastedMs / 1000)}`
  if (!isBack || told.kind === 'quorum.lost') return `The problem lasted ${time}.`
  return `${isPlural(told) ? 'They were' : 'It was'} down for ${time}.`
}

const writeRecoveryHeadline = (told: Told, { isBack, cause }: IncidentEnd): string => {
  const name = nameSubject(told)
  if (isBack && told.kind === 'quorum.lost') return `${name} has its quorum again`
  if (isBack) return `${name} ${isPlural(told) ? 'are' : 'is'} back`
  const words = cause.is === 'moot' ? undefined : told.recovery
  if (!words) return `The problem “${headlineOf(told)}” has ended`
  return fillName(words, told)
}

/** `pve is back`, and `Jarvis woke it. It was down for 55 s.` */
export const describeRecovery = (
  told: Told,
  end: IncidentEnd,
): { headline: string; how: string } => {
  const story = [end.isBack && describePast(told), describeRepair(told, end.cause)].filter(Boolean)
  const sentences = [
    story.length > 0 && `${story.join(', and ')}.`,
    quoteCause(told),
    describeLength(told, end),
    (told.times ?? 1) > 1 && `It has happened ${told.times} times in this incident.`,
    describeNoRepair(told, end.cause),
  ]
  return { headline: writeRecoveryHeadline(told, end), how: sentences.filter(Boolean).join(' ') }
}

/** The problem while it lasts, and then how it ended. */
export const incidentSentence = (incident: Ended): string => {
  const { end } = incident
  if (end?.cause.is === 'merged' || end?.cause.is === 'moot')
    return `${withStop(headlineOf(incident))} ${describeNoRepair(incident, end.cause)}`
  if (!end || end.isOneOff) return problemSentence(incident)
  const { headline, how } = describeRecovery(incident, end)
  return `${headline}. ${how}`.trim()
}

/** The title of an incident in lists and on its page. Good news does not state the problem. */
export const titleOf = (incident: Ended & { endedAt?: number | undefined }): string => {
  const { end, endedAt } = incident
  const isRecovery = end && endedAt !== undefined && !end.isOneOff && end.cause.is !== 'merged'
  return isRecovery ? writeRecoveryHeadline(incident, end) : headlineOf(incident)
}
