import { conjugate } from '../action-names.ts'
import { duration, someOf, withStop } from '../format.ts'
import type { EndCause, IncidentEnd } from './facts.ts'
import { fillName, headlineOf, headlineTemplate, problemSentence, type Told } from './problem.ts'

type Ended = Told & { end?: IncidentEnd | undefined }

/** The field `endedBy`, which is released in JSON and so keeps its form. */
export const endedByOf = (cause: EndCause): string => {
  if (cause.is === 'action') return `${cause.who}: ${cause.actions.at(-1)}`
  if (cause.is === 'merged') return `merged into incident #${cause.into}`
  return cause.is === 'moot' ? cause.why : 'by itself'
}

type Repaired = Extract<EndCause, { is: 'action' }>

/** A repair has its phrase. Calls of tools have one each. */
const inPast = ({ phrase, phrases }: Repaired, itself: readonly string[] = []): string =>
  phrase
    ? conjugate(phrase, 'past', itself)
    : someOf(phrases.map((one) => conjugate(one, 'past', itself)))

/** `resolved by itself`, `resolved after alice started 303 web` */
export const endText = (cause: EndCause = { is: 'itself' }): string => {
  if (cause.is === 'action') return `resolved after ${cause.who} ${inPast(cause)}`
  if (cause.is === 'moot') return `closed because ${cause.why}`
  return cause.is === 'merged' ? endedByOf(cause) : 'resolved by itself'
}

const isPlural = ({ words }: Told): boolean => words?.isPlural === true

export const describeLeftAlone = (told: Told): string =>
  `Jarvis leaves ${isPlural(told) ? 'them' : 'it'} alone.`

/** An action on the subject itself, or on the unit or container that runs it, says "it". */
const listOwnNames = (told: Told): string[] =>
  isPlural(told) ? [] : [told.name, told.words?.service ?? told.name]

/** Returns a clause if somebody has ended the problem. */
const describeRepair = (
  told: Told,
  cause: EndCause,
  reader: string | undefined,
  isFirst: boolean,
): string | undefined => {
  if (cause.is !== 'action') return undefined
  const you = isFirst ? 'You' : 'you'
  return `${cause.who === reader ? you : cause.who} ${inPast(cause, listOwnNames(told))}`
}

const describeClosing = (cause: EndCause): string | undefined => {
  if (cause.is === 'merged') return `It continues in incident #${cause.into}.`
  return cause.is === 'moot' ? `Jarvis closed the incident because ${cause.why}.` : undefined
}

/** A poll sees a node or a guest fail at once. Other problems may be a minute old when they are noticed. */
const describeLength = (told: Told, { isBack, lastedMs = 0 }: IncidentEnd): string | undefined => {
  const isExact = isBack && told.kind !== 'check.down'
  if (lastedMs < (isExact ? 1000 : 60_000)) return undefined
  const time = `${isExact ? '' : 'about '}${duration(lastedMs / 1000)}`
  if (!isBack || told.kind === 'quorum.lost') return `The problem lasted ${time}.`
  return `${isPlural(told) ? 'They were' : 'It was'} down for ${time}.`
}

const writeRecoveryHeadline = (
  told: Told,
  { isBack, cause }: IncidentEnd,
  fill = fillName,
): string => {
  if (isBack && told.kind === 'quorum.lost') return fill('{name} has its quorum again', told)
  if (isBack) return fill(`{name} ${isPlural(told) ? 'are' : 'is'} back`, told)
  if (cause.is === 'moot') return `Jarvis no longer tracks “${headlineOf(told)}”`
  const words = told.recovery
  if (!words) return `The problem “${headlineOf(told)}” has ended`
  return fill(words, told)
}

/** `pve is back`, and `Jarvis woke it. It was down for 55 s.` The `reader` is called "you". */
export const describeRecovery = (
  told: Told,
  end: IncidentEnd,
  reader?: string,
): { headline: string; how: string } => {
  const { cause } = end
  if (end.awaitsData)
    return {
      headline: `“${headlineOf(told)}” may be over`,
      how: 'Jarvis has yet to compare the data with what was there before.',
    }
  const past = (cause.is === 'action' && cause.past) || told.words?.past
  const repair = describeRepair(told, cause, reader, !past)
  const worksAgain =
    end.isBack && !repair ? `, but ${isPlural(told) ? 'they work' : 'it works'} again` : ''
  const story = [past, repair].filter(Boolean)
  const sentences = [
    story.length > 0 && `${story.join(', and ')}${worksAgain}.`,
    cause.is !== 'moot' && describeLength(told, end),
    describeClosing(cause),
  ]
  return { headline: writeRecoveryHeadline(told, end), how: sentences.filter(Boolean).join(' ') }
}

/** The problem while it lasts, and then how it ended. */
export const incidentSentence = (incident: Ended): string => {
  const { end } = incident
  if (end?.cause.is === 'merged' || end?.cause.is === 'moot')
    return `${withStop(headlineOf(incident))} ${describeClosing(end.cause)}`
  if (!end || end.isOneOff) return problemSentence(incident)
  const { headline, how } = describeRecovery(incident, end)
  return `${headline}. ${how}`.trim()
}

/** The title of an incident in lists and on its page. Good news does not state the problem. */
export const titleOf = (
  incident: Ended & { endedAt?: number | undefined },
  fill = fillName,
): string => {
  const { end, endedAt } = incident
  const isRecovery = end && endedAt !== undefined && !end.isOneOff && end.cause.is !== 'merged'
  return isRecovery
    ? writeRecoveryHeadline(incident, end, fill)
    : fill(headlineTemplate(incident), incident)
}

/** Returns how the butler tells of a problem that he has ended unasked, or undefined for any other end. */
export const describeLiberty = (incident: Ended): string | undefined => {
  const { end, words } = incident
  if (
    end?.cause.is !== 'action' ||
    end.awaitsData ||
    end.cause.who !== 'Jarvis' ||
    !end.cause.phrase
  )
    return undefined
  const past = end.cause.past ?? words?.past
  const repair = conjugate(end.cause.phrase, 'progressive', listOwnNames(incident))
  return `${writeRecoveryHeadline(incident, end)}. ${past ? `${past}, so ` : ''}I took the liberty of ${repair}.`
}
