/** One check over time: runs it when it is due, and decides whether it is up or down. */

import { type Clock, hours, isWithin, minutes, seconds, stopwatch } from '../../base/clock.ts'
import { dayName, duration, timeOfDay } from '../../base/format.ts'
import type { ServiceOwner } from '../inside/types.ts'
import { dueAfter, graceOf } from './deadline.ts'
import { learnGuest } from './guest-binding.ts'
import { keepResult } from './recent.ts'
import type {
  Check,
  CheckHour,
  CheckMemory,
  CheckOutage,
  CheckResult,
  CheckState,
  GuestSighting,
  RunCheck,
} from './types.ts'

type Options = {
  check: Check
  memory: CheckMemory
  /** The stored hours of the last day, the oldest first. */
  day: CheckHour[]
  clock: Clock
  timeZone: string
  /** When Jarvis started. */
  startedAt: number
  run: RunCheck
  guestOf(check: Check): GuestSighting
  /** Its status or its reason has changed. */
  onChange(before: CheckState, now: CheckState): void
}

export type CheckWatch = ReturnType<typeof createWatch>

/** Without `retries`, a first failure is confirmed this much later. */
const CONFIRM_MS = seconds(2)
/** In the first minutes of an outage it runs more often, so that a repair is proven soon. */
const OUTAGE = { every: seconds(5), lasts: minutes(5) }
/** A service that is being started gets this long for its first answer. */
const START_MS = minutes(3)
/** An outage that begins within this time after an action on its guest belongs to that action. */
const AFTER_ACTION_MS = minutes(1)
const PAUSED: CheckResult = { code: 'cannot-run', text: 'paused' }
/** So many short outages within this time are flapping. A longer outage has an incident of its own. */
const FLAPS = { count: 3, withinMs: hours(1), shortMs: minutes(5) }
/** A shutdown is known to be meant within this time after it has stopped a service. */
const SHUTDOWN_KNOWN_MS = minutes(30)
export const DAY_HOURS = 24
/** Jobs that call this often get a full interval after a start of Jarvis, which may have missed calls. */
const FREQUENT_S = 300

export const createWatch = (options: Options) => {
  const { check, memory, day, clock, timeZone, startedAt, run, guestOf, onChange } = options
  const every = seconds(check.everySeconds)
  const retryMs = seconds(check.retrySeconds ?? check.everySeconds)
  /** How long it may fail before it is down. Judged by time, so that extra runs use up no retries. */
  const toleratedMs = (check.retries ?? 0) * retryMs
  const flapMs = Math.max(minutes(10), 10 * every)
  let status: CheckState['status'] = 'pending'
  let since = clock.now()
  let last: CheckState['last']
  let failedAt = memory.downSince
  let failingMs = stopwatch(clock, failedAt ?? since)
  /** Its last short outages that nothing has excused, the oldest first. */
  let flaps: { from: number; until: number }[] = []
  let isOutageExcused = false
  /** What its present failure has lately added to the hours. A shutdown takes that back, because it is known late. */
  let countedDown: { at: number; hour: CheckHour; seconds: number }[] = []
  /** It is set from the last action on its guest. */
  let sinceActionMs: (() => number) | undefined
  let running: Promise<void> | undefined
  let cancel: (() => void) | undefined
  const endedOutages: CheckOutage[] = []
  let isStopped = false
  let isInMaintenance = false
  /** It is set from the start of its service until the first success. */
  let startingMs: (() => number) | undefined
  let isOfEarlierGuest = false
  const runAfter = (at: number): number => dueAfter(check, at, timeZone)
  const nextRun = runAfter(since)
  const isFrequent = Number.isFinite(nextRun) && runAfter(nextRun) - nextRun <= seconds(FREQUENT_S)
  const getsFullInterval = isFrequent && failedAt === undefined
  // If the clock was set back, the last call looks more recent than it is.
  const silentSince = Math.min(
    Math.max(memory.pushedAt ?? 0, memory.excusedAt ?? 0),
    since - (memory.lateAfterMs ?? 0),
  )
  let awaitedSince = getsFullInterval ? since : silentSince
  let dueAt = runAfter(awaitedSince)
  /** How long a push check has had no call. */
  let silentMs = stopwatch(clock, awaitedSince)

  const named: ServiceOwner | undefined = check.container
    ? { kind: 'container', name: check.container }
    : check.unit === undefined
      ? undefined
      : { kind: 'unit', name: check.unit.replace(/(\.service)?$/, '.service') }

  const listedByFile = check.origin === 'file' ? check.statusPage : undefined

  const isRetrying = (): boolean =>
    toleratedMs > 0 && failedAt !== undefined && memory.downSince === undefined

  const isStarting = (): boolean => startingMs !== undefined && startingMs() < START_MS

  /** A service that flaps slowly needs longer to prove that it is stable. */
  const findFlapping = (): number | undefined => {
    if (flaps.length < FLAPS.count) return undefined
    const [first, { until }] = [flaps[0]!, flaps.at(-1)!]
    const spanMs = until - first.until
    const isOften = spanMs <= Math.max(FLAPS.withinMs, flapMs)
    return isOften && isWithin(until, Math.max(spanMs, flapMs), clock.now())
      ? first.from
      : undefined
  }

  const countFlap = (until: number): void => {
    const isShort = until - since <= Math.max(FLAPS.shortMs, flapMs / 2)
    const followsAction =
      sinceActionMs !== undefined && sinceActionMs() < until - since + AFTER_ACTION_MS
    if (isShort && !isOutageExcused && !followsAction)
      flaps = [...flaps, { from: since, until }].slice(-FLAPS.count)
  }

  const stateNow = (): CheckState => {
    const { hasPassed, owner, passedAt, pushedAt, isPaused, wasDown } = memory
    const flapsSince = findFlapping()
    const known = { hasPassed, passedAt, pushedAt, isPaused, wasDown, owner: named ?? owner }
    return {
      check,
      status,
      since,
      last,
      isFlapping: flapsSince !== undefined,
      flapsSince,
      flappedAt: flaps.at(-1)?.from,
      isRetrying: isRetrying(),
      isInMaintenance,
      isOff: memory.isOff,
      isOfEarlierGuest,
      isListed: listedByFile ?? memory.isListed ?? check.statusPage,
      dueAt: check.schedule && Number.isFinite(dueAt) ? dueAt : undefined,
      guestAddress: memory.guestAddress,
      guestIdentity: memory.guestIdentity,
      likelyOwner: memory.likelyOwner,
      ...known,
    }
  }
  let state = stateNow()

  const interval = () => (check.type === 'push' ? Math.min(every, seconds(10)) : every)

  /** The time since the last result counts for the status that held in it. Retrying counts as down, as in Uptime Kuma. */
  const count = ({ ms }: Pick<CheckResult, 'ms'>, now: number) => {
    const at = now - (now % hours(1))
    if (day.at(-1)?.at !== at) day.push({ at, up: 0, down: 0, answers: 0, ms: 0 })
    day.splice(0, day.length - DAY_HOURS)
    const hour = day.at(-1)!
    const most = (isRetrying() ? retryMs : interval()) + seconds(check.timeoutSeconds)
    const counted = isRetrying() ? 'down' : status
    const spentS = last ? Math.max(0, Math.min(now - last.at, most)) / 1000 : 0
    if (counted === 'up') hour.up += spentS
    if (counted === 'down' && !memory.isOff) {
      hour.down += spentS
      countedDown = countedDown.filter((one) => isWithin(one.at, SHUTDOWN_KNOWN_MS, now))
      countedDown.push({ at: now, hour, seconds: spentS })
    }
    if (ms === undefined || isInMaintenance) return
    hour.answers += 1
    hour.ms += ms
  }

  const statusAfter = ({ code }: CheckResult): CheckState['status'] => {
    if (code === 'cannot-run' || isInMaintenance) return 'pending'
    if (code === 'ok') return 'up'
    if (isStarting()) return 'pending'
    if (check.type === 'push' || memory.downSince !== undefined) return 'down'
    if (toleratedMs === 0) return failedAt === undefined ? status : 'down'
    return failedAt !== undefined && failingMs() >= toleratedMs ? 'down' : 'pending'
  }

  const endOutage = (): void => {
    const { downSince: from, downReason: reason = 'unknown' } = memory
    if (from !== undefined && !memory.isOff) endedOutages.push({ from, until: clock.now(), reason })
    memory.downSince = undefined
    memory.downReason = undefined
  }

  /** Many databases admit only their application, so only a change of the answer tells of a fault. */
  const judgeRefusal = (result: CheckResult): CheckResult => {
    if (!check.protocol || result.code !== 'ok') return result
    if (!result.refusal) memory.admittedBy = check.tcp
    else if (memory.admittedBy === check.tcp)
      return { ...result, code: 'status', text: result.refusal }
    return result
  }

  /** A push check looks at its deadline every few seconds; only calls and changes are its results. */
  const record = (given: CheckResult, isCall = false) => {
    const result = memory.isPaused ? PAUSED : judgeRefusal(given)
    const [before, now, next] = [state, clock.now(), statusAfter(result)]
    count(result, now)
    if (failedAt === undefined) failingMs = stopwatch(clock, now)
    if (result.code === 'ok') startingMs = undefined
    const isExcused = isInMaintenance || isStarting()
    const isFailure = result.code !== 'ok' && result.code !== 'cannot-run' && !isExcused
    failedAt = isFailure ? (failedAt ?? now) : undefined
    if (status === 'down' && next === 'up' && check.type !== 'push') countFlap(now)
    if (next !== 'down') isOutageExcused = false
    if (next !== status) since = failedAt ?? now
    // After the clock was set back, no look into the guest would be newer than the failure.
    since = Math.min(since, now)
    status = next
    last = { ...result, at: now }
    if (status === 'down') {
      memory.downSince ??= since
      memory.downReason ??= result.text
    } else endOutage()
    memory.hasPassed ||= result.code === 'ok' || undefined
    if (result.code === 'ok') {
      memory.wasDown = undefined
      memory.isOff = undefined
      countedDown = []
    }
    // Not with each success, because a change of the memory costs a write.
    if (status === 'down')
      memory.passedAt = memory.results?.findLast(({ code }) => code === 'ok')?.at ?? memory.passedAt
    isOfEarlierGuest = !learnGuest(memory, guestOf(check), result)
    state = stateNow()
    const isNews =
      check.type !== 'push' || isCall || (status === 'down' && before.status !== 'down')
    if (isNews && !memory.isPaused) keepResult(memory, state)
    const isOtherReason = status !== 'up' && before.last?.code !== result.code
    if (status !== before.status || state.isFlapping !== before.isFlapping || isOtherReason)
      onChange(before, state)
  }

  /** An outage that is older than the shutdown ends with it. */
  const beginOffTime = (offSince: number): void => {
    const { downSince: from, downReason: reason = 'unknown' } = memory
    if (from !== undefined && from < offSince) endedOutages.push({ from, until: offSince, reason })
    for (const { at, hour, seconds } of countedDown)
      if (at > offSince) hour.down = Math.max(0, Math.round((hour.down - seconds) * 1000) / 1000)
    countedDown = []
    memory.isOff = true
  }

  const endOffTime = (): void => {
    memory.isOff = undefined
    if (memory.downSince === undefined) return
    memory.downSince = clock.now()
    memory.downReason = last?.text
  }

  const lateText = (): string => {
    if (!check.schedule) return `no call within ${duration(check.everySeconds)}`
    const text = `no call for the run of ${dayName(dueAt, timeZone)}, ${timeOfDay(dueAt, timeZone)}`
    return (
      memory.downReason ??
      (dueAt < startedAt ? `${text}, unless it came while Jarvis was off` : text)
    )
  }

  const pushResult = (): CheckResult => {
    const { hasPassed, hasReportedFailure, pushedAt = 0, excusedAt = 0 } = memory
    const isLate = awaitedSince + silentMs() > dueAt + graceOf(check)
    const hadFailed = (): boolean =>
      hasReportedFailure || excusedAt > runAfter(pushedAt) + graceOf(check)
    if (excusedAt >= pushedAt && hadFailed() && !isLate)
      return { code: 'cannot-run', text: 'waiting for the next call' }
    if (hasReportedFailure) return { code: 'reported', text: 'the job reported a failure' }
    if (isLate) {
      memory.lateAfterMs ??= Math.ceil(silentMs())
      return { code: 'late', text: lateText() }
    }
    if (!Number.isFinite(dueAt)) return { code: 'cannot-run', text: 'its schedule has ended' }
    return hasPassed
      ? { code: 'ok', text: 'called in time' }
      : { code: 'cannot-run', text: 'waiting for the first call' }
  }

  const awaitAnew = () => {
    awaitedSince = clock.now()
    dueAt = runAfter(awaitedSince)
    silentMs = stopwatch(clock, awaitedSince)
    memory.lateAfterMs = undefined
  }

  const pause = (): number => {
    if (isStarting()) return Math.min(every, OUTAGE.every)
    if (failedAt === undefined) return interval()
    if (isRetrying()) return Math.min(retryMs, Math.max(0, Math.ceil(toleratedMs - failingMs())))
    if (status !== 'down') return CONFIRM_MS
    return failingMs() < toleratedMs + OUTAGE.lasts ? Math.min(every, OUTAGE.every) : interval()
  }

  /** A timer cannot wait for more than 24 days. */
  const runIn = (ms: number) => {
    cancel?.()
    cancel = clock.after(Math.min(ms, hours(24)), () => void runNow())
  }
  const runNow = (): Promise<void> => {
    if (memory.isPaused && !isStopped) record(PAUSED)
    if (memory.isPaused || isStopped) return Promise.resolve()
    running ??= (check.type === 'push' ? Promise.resolve(undefined) : run(check)).then((result) => {
      running = undefined
      if (isStopped) return
      record(result ?? pushResult())
      runIn(pause())
    })
    return running
  }

  return {
    check,
    memory,
    day: day as readonly CheckHour[],
    /** Those that are not stored yet, the oldest first. The list is emptied when they are. */
    endedOutages,
    endOutage,
    isFrequent,
    state: (): CheckState => state,
    runIn,
    /** Joins a run that is under way. */
    runNow,
    push(isUp: boolean): void {
      Object.assign(memory, { pushedAt: clock.now(), hasReportedFailure: !isUp || undefined })
      memory.hasPassed ||= isUp
      if (isUp) memory.excusedAt = undefined
      awaitAnew()
      record(pushResult(), true)
    },
    setListed(isListed: boolean): void {
      memory.isListed = isListed
      state = stateNow()
    },
    /** A job gets a full interval after the pause. */
    setPaused(isPaused: boolean, awaitsStart = false): void {
      if (isPaused === Boolean(memory.isPaused)) return
      startingMs = awaitsStart ? stopwatch(clock, clock.now()) : undefined
      memory.isPaused = isPaused || undefined
      flaps = []
      since = clock.now()
      awaitAnew()
      if (!isPaused) last = undefined
      state = stateNow()
      void runNow()
    },
    /**
     * A job gets a full interval afterwards, but only once until it succeeds again. Otherwise a nightly
     * window would excuse a daily job for ever.
     */
    setMaintenance(isOn: boolean): void {
      if (isOn === isInMaintenance) return
      count({}, clock.now())
      isInMaintenance = isOn
      status = 'pending'
      since = clock.now()
      flaps = []
      last = undefined
      failedAt = undefined
      if (memory.downSince !== undefined) memory.wasDown = true
      endOutage()
      if (!isOn && check.type === 'push' && memory.excusedAt === undefined) {
        memory.excusedAt = clock.now()
        awaitAnew()
      }
      const before = state
      state = stateNow()
      onChange(before, state)
      if (!isOn) void runNow()
    },
    /** Somebody has acted on its guest, so what follows is no flapping. */
    expectChange(): void {
      sinceActionMs = stopwatch(clock, clock.now())
    },
    /** Returns whether that has changed anything. */
    setOffSince(offSince: number | undefined): boolean {
      if ((offSince !== undefined) === Boolean(memory.isOff)) return false
      if (offSince === undefined) endOffTime()
      else beginOffTime(offSince)
      state = stateNow()
      return true
    },
    excuseOutage(): void {
      isOutageExcused = status === 'down'
    },
    stop(): void {
      isStopped = true
      cancel?.()
    },
  }
}
