/**
 * For a guest under HA, start, stop and migration only file a request. Its task ends at once, and HA
 * does the work later, in tasks of root@pam (pve-ha-manager PVE/HA/LRM.pm).
 */
import { type Clock, minutes, seconds, sleep } from '../../../base/clock.ts'
import type { TaskRow, Upid, WriteOutcome } from '../types.ts'
import { parseUpid } from '../upid.ts'

const START = /^(?:qm|vz)start$/
const STOP = /^(?:qm|vz)(?:stop|shutdown)$/
const MIGRATE = /^(?:q|vz)migrate$/

/** The task that fulfils each request. */
const GOALS: Record<string, RegExp> = { hastart: START, hastop: STOP, hamigrate: MIGRATE }

/** Two managers work in rounds of 10 s; one that was idle may first wait 2 min for its lock. */
const PATIENCE_MS = minutes(3)
const EVERY_MS = seconds(1)

type Options = {
  clock: Clock
  signal: AbortSignal
  /** The recent tasks of all nodes, newest first: HA may start a guest on another node. */
  list(): Promise<TaskRow[]>
  follow(upid: Upid): Promise<WriteOutcome>
}

export const isHaRequest = (upid: Upid): boolean => Object.hasOwn(GOALS, parseUpid(upid).type)

/** Follows the tasks with which HA fulfils a request, up to the last or the first that fails. */
export const followHaRequest = async (
  upid: Upid,
  { clock, signal, list, follow }: Options,
): Promise<WriteOutcome> => {
  const request = parseUpid(upid)
  const followed = new Set<Upid>()
  let goal = GOALS[request.type]!
  // HA may be at work already, such as after a crash.
  const isNext = ({ upid, id, user, type, starttime, endtime }: TaskRow) =>
    id === request.id &&
    user === 'root@pam' &&
    !followed.has(upid) &&
    (starttime >= request.starttime
      ? goal.test(type) || MIGRATE.test(type) || (goal === MIGRATE && STOP.test(type))
      : goal.test(type) && (endtime ?? Number.POSITIVE_INFINITY) > request.starttime)

  for (
    let until = clock.monotonic() + PATIENCE_MS;
    clock.monotonic() < until && !signal.aborted;
  ) {
    const task = (await list().catch(() => [])).findLast(isNext)
    if (!task) {
      await sleep(clock, EVERY_MS, signal).catch(() => undefined)
      continue
    }
    const outcome = await follow(task.upid)
    if (outcome.result === 'failed' || goal.test(task.type)) return outcome
    followed.add(task.upid)
    // A running container is shut down for its migration, and started again afterwards.
    if (STOP.test(task.type)) goal = START
    until = clock.monotonic() + PATIENCE_MS
  }
  const text = 'HA has accepted the request, but has not acted on it yet. See: ha-manager status'
  return { result: 'failed', upid, text, unknown: true }
}
