/**
 * What is stored about the ends of actions, jobs and incidents. Code branches on these fields. The
 * other files of this folder word them, for every page and message. Their results are not cleaned.
 */

import type { Phrase } from '../action-names.ts'
import type { OutcomeCode } from '../errors.ts'

/** The state of an action; `begun`: it has started a job, which goes on. */
export type ActionProgress =
  | 'running'
  | 'begun'
  | 'done'
  | 'warnings'
  | 'failed'
  | 'stopped'
  | 'unknown'

/** How a piece of work has ended. `tried`: it has run, but its effect was not seen. */
export type Outcome = ActionProgress | 'cancelled' | 'rolled-back' | 'tried'

/** What an action does, where its arguments hold only an id or a number. `application` is an id too. */
export type ActionEffect = { application?: string | undefined; phrase: Phrase }

export type ActionFacts = {
  effect?: ActionEffect | undefined
  /** The job that it has started. */
  job?: number | undefined
  /** What was read back: `302 adguard is running.` */
  seen?: string | undefined
  /** Its task ended well, but the target is not as expected. */
  isInDoubt?: boolean | undefined
  /** It failed before its work began: Proxmox refused the request, or never received it. */
  hasNotBegun?: boolean | undefined
}

/** An action in the timeline of an incident. */
export type LoggedAction = {
  /** `Start 303 web` */
  name: string
  phrase: Phrase
  outcome: ActionProgress
  id?: number | undefined
  tool?: string | undefined
  job?: number | undefined
  /** It can have ended the problem: it is of such a kind, and is no step of another incident. */
  isRemedy?: boolean | undefined
  /** Its effect was not seen. */
  isInDoubt?: boolean | undefined
  /** Its job was cancelled after it had made its change, which stays. */
  isInPlace?: boolean | undefined
  /** What its job has achieved, in sentences. */
  result?: string | undefined
}

/** What a job has done to one object. */
export type JobResult = {
  subject: string
  /** What an update was about: `zigbee2mqtt` with its versions, or `3 packages`. */
  update?: { what: string; from?: string | undefined; to?: string | undefined } | undefined
  /** Why an update was rolled back, as a clause. */
  fault?: string | undefined
  /** The backup with what that rollback has discarded. */
  savedState?: string | undefined
  outcome:
    | 'updated'
    | 'current'
    | 'not-updated'
    | 'rolled-back'
    | 'install-rolled-back'
    | 'still-broken'
    | 'rehearsal-passed'
    | 'rehearsal-broke'
}

export type JobFacts = { code?: OutcomeCode | undefined; results?: JobResult[] | undefined }

/** What has ended an incident. `actions` are names such as `Start 303 web`. `past` is the fault that a repair set out to end. */
export type EndCause =
  | { is: 'itself' }
  | ({ is: 'action'; who: string; actions: string[]; past?: string | undefined } & (
      | { phrase: Phrase; phrases?: undefined }
      | { phrase?: undefined; phrases: Phrase[] }
    ))
  | { is: 'merged'; into: number }
  | { is: 'moot'; why: string }

export type IncidentEnd = {
  cause: EndCause
  /** From when the problem last came. Unknown if it ended while Jarvis was off. */
  lastedMs?: number | undefined
  /** When the problem went (ms). Its incident ends only once it has stayed away. */
  goneAt?: number | undefined
  /** Its object was seen to work. A problem also ends when its object is deleted. */
  isBack?: boolean | undefined
  /** Its services have not been seen with their data yet, so nothing may call it back or resolved. */
  awaitsData?: boolean | undefined
  /** It told of a past event, from which nothing recovers. */
  isOneOff?: boolean | undefined
}

type Ended = { end?: IncidentEnd | undefined }

export const isMerged = (incident: Ended | undefined): boolean =>
  incident?.end?.cause.is === 'merged'

/** The incident has ended although nothing was seen to recover. */
export const isClosed = (incident: Ended | undefined): boolean => incident?.end?.cause.is === 'moot'

export const hasEndedByItself = ({ end }: Ended): boolean => !end || end.cause.is === 'itself'

/** The timeline has the start and the end of an action. This makes them one entry, at the time of the start. */
export const joinActions = <Entry extends { action?: LoggedAction | undefined }>(
  log: readonly Entry[],
): Entry[] => {
  const joined: Entry[] = []
  for (const entry of log) {
    const { action } = entry
    const start = action && joined.findLast((one) => one.action && isStartOf(action, one.action))
    if (start) start.action = action
    else joined.push({ ...entry })
  }
  return joined
}

const isStartOf = (end: LoggedAction, earlier: LoggedAction): boolean =>
  earlier.id === undefined
    ? earlier.outcome === 'running' && end.outcome !== 'running' && earlier.name === end.name
    : earlier.id === end.id
