import { inTense } from '../action-names.ts'
import { duration, someOf, withStop } from '../format.ts'
import type { EndCause, IncidentEnd } from './facts.ts'

type Told = { kind: string; name: string; says: string; end?: IncidentEnd | undefined }

/** The field `endedBy`, which is released in JSON and so keeps its form. */
export const endedByOf = (cause: EndCause): string => {
  if (cause.is === 'action') return `${cause.who}: ${cause.actions.at(-1)}`
  if (cause.is === 'merged') return `merged into incident #${cause.into}`
  return cause.is === 'moot' ? cause.why : 'by itself'
}

const inPast = (actions: readonly string[]): string =>
  someOf(actions.map((action) => inTense(action, 'past') ?? `ran "${action}"`))

/** `resolved by itself`, `resolved after alice started 303 web` */
export const endText = (cause: EndCause = { is: 'itself' }): string => {
  if (cause.is === 'action') return `resolved after ${cause.who} ${inPast(cause.actions)}`
  if (cause.is === 'moot') return `resolved because ${cause.why}`
  return cause.is === 'merged' ? endedByOf(cause) : 'resolved by itself'
}

const causeOf = (name: string, cause: EndCause): string => {
  const ofIt = (action: string): string =>
    action.slice(action.indexOf(' ') + 1) === name ? `${action.slice(0, -name.length)}it` : action
  if (cause.is === 'action') return `${cause.who} ${inPast(cause.actions.map(ofIt))}.`
  if (cause.is === 'merged') return `It continues in incident #${cause.into}.`
  if (cause.is === 'moot') return `Jarvis closed the incident because ${cause.why}.`
  // Earlier releases did not store what was tried.
  if (!cause.tried) return ''
  if (cause.tried.length === 0) return 'Jarvis made no repair.'
  const tried = cause.tried.map((action) => inTense(ofIt(action), 'plain') ?? `run "${action}"`)
  return `Earlier, Jarvis had tried to ${someOf(tried)}, which did not help at the time.`
}

/** Polls see a node or a guest fail at once. Other problems may be minutes old when they are noticed. */
const resultOf = (
  { kind, name }: Told,
  { isBack, lastedMs = 0 }: IncidentEnd,
  problem: string,
): string => {
  const time = lastedMs >= 1000 && duration(lastedMs / 1000)
  if (!isBack) return `${problem} ${time ? `ended ${time} after it was noticed` : 'has ended'}`
  if (kind === 'check.down')
    return `${name} came back${time ? ` ${time} after the outage was noticed` : ''}`
  return `${name} ${kind === 'quorum.lost' ? 'has its quorum again' : 'is back'}${time ? ` after ${time}` : ''}`
}

/** `pve is back after 55 s. Jarvis woke it.` `problem`: what to call it, if nothing was down. */
export const recoverySentence = (
  incident: Told,
  end: IncidentEnd,
  problem = 'The problem',
): string => {
  const result = resultOf(incident, end, problem)
  return `${result}. ${causeOf(incident.name, end.cause)}`.trim()
}

/** The problem while it lasts, and then how it ended. */
export const incidentSentence = (incident: Told): string => {
  const { name, says, end } = incident
  const problem = `${name} ${says}`
  if (!end) return withStop(problem)
  if (end.cause.is === 'merged' || end.cause.is === 'moot')
    return `${withStop(problem)} ${causeOf(name, end.cause)}`
  if (end.isOneOff) return withStop(problem)
  return recoverySentence(incident, end, `The problem “${problem}”`)
}
