/**
 * The state of a panel, the same in HTML, text and JSON: loading, fresh, stale, unknown, no
 * permission or error, with its explanation. Without a good reading no figure is shown.
 */
import { isFresh } from '../../lib/base/clock.ts'
import { age, timeOfDay, withStop } from '../../lib/base/format.ts'
import type { PanelName } from '../../lib/base/urls.ts'
import type { PollFailure, SourceStatus } from '../../lib/cluster/state/types.ts'
import { shown } from './safe-text.ts'

export type FrameState = 'loading' | 'fresh' | 'stale' | 'unknown' | 'forbidden' | 'error'

/** What a panel's model needs besides the cluster snapshot. */
export type Moment = {
  /** When it is shown, milliseconds since 1970. */
  now: number
  timeZone: string
}

export type Frame = {
  name: PanelName
  title: string
  state: FrameState
  /** A summary: `5 guests, 4 running`. */
  count: string
  /** Notes beside the rows; plain sentences. */
  notes: string[]
  /** The note that explains why the reading failed. */
  told?: string | undefined
  /** The command or step that fixes it. */
  next?: string | undefined
  /** The last good reading; undefined = none yet. */
  at?: number | undefined
  /** Its age at which it is stale, milliseconds. */
  limit: number
  /** `Updated 3 s ago.` */
  heard: string
  /** Shown when there are no rows. */
  empty?: string | undefined
  moment: Moment
}

export type FrameNeeds = {
  name: PanelName
  title: string
  part: SourceStatus
  moment: Moment
  rows: number
  /** Shown when the reading is good and has no rows. */
  empty: string
  count: string
  notes?: (string | false | undefined)[]
}

export const frameOf = (f: FrameNeeds): Frame => {
  const { part, moment } = f
  const state = stateOf(part, moment.now, f.rows)
  const failure = state === 'loading' ? undefined : part.failure
  const told = failure && (state !== 'fresh' || failure.kind === 'forbidden')
  const words = told ? errorText(failure, state, moment.timeZone) : undefined
  return {
    name: f.name,
    title: f.title,
    state,
    count: f.rows > 0 || state === 'fresh' ? f.count : '',
    told: words,
    notes: [...(words ? [words] : []), ...(f.notes ?? []).filter((n): n is string => Boolean(n))],
    next: told ? failure.next && shown(failure.next) : undefined,
    at: part.at,
    limit: part.limit,
    heard: heard(part.at, moment.now),
    empty: f.rows > 0 ? undefined : emptyWords(state, f.empty),
    moment,
  }
}

/**
 * A part that a narrow token sees partly is fresh with a note; with nothing to see at all it is
 * forbidden, or a missing right would look like an empty cluster.
 */
const stateOf = ({ at, failure, limit }: SourceStatus, now: number, rows: number): FrameState => {
  if (failure?.kind === 'forbidden' && rows === 0) return 'forbidden'
  if (at !== undefined) return isFresh({ at, limit }, now) ? 'fresh' : 'stale'
  if (!failure) return 'loading'
  if (failure.kind === 'forbidden') return 'forbidden'
  return failure.kind === 'unreachable' ? 'unknown' : 'error'
}

const errorText = (failure: PollFailure, state: FrameState, timeZone: string) => {
  const text = withStop(shown(failure.text))
  if (failure.kind === 'forbidden')
    return state === 'fresh' ? `Partial data: ${text}` : `Permission denied: ${text}`
  const since = `Since ${timeOfDay(failure.since, timeZone)}.`
  return state === 'unknown' ? `No data. ${text} ${since}` : `${text} ${since}`
}

const heard = (at: number | undefined, now: number) =>
  at === undefined
    ? 'Not read yet.'
    : at > now
      ? 'Updated before the clock was set back.'
      : now - at < 1000
        ? 'Updated just now.'
        : `Updated ${age(at, now)} ago.`

const emptyWords = (state: FrameState, empty: string) =>
  state === 'fresh' ? empty : state === 'loading' ? 'Waiting for the first reading.' : undefined
