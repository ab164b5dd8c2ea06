/** Judges the backups of a guest by the jobs that include it. Times in ms. */

import { type CalendarEvent, parseCalendarEvent } from '../../base/calendar-event.ts'
import { days, hours, isWithin, minutes } from '../../base/clock.ts'
import type { BackupReading, PollReadings } from '../poll/readings.ts'
import { canTake, includes } from '../proxmox/backup-jobs.ts'
import { held } from '../proxmox/rights.ts'
import type { BackupJob, Vmid } from '../proxmox/types.ts'
import type { KnownJobs, LastKnown } from './last-known.ts'
import type {
  BackupJobCoverage,
  BackupState,
  GuestState,
  RestorePoint,
  TaskState,
} from './types.ts'

/** How long after its time a run may begin. A run that has begun may take as long as it needs. */
const GRACE_MS = hours(1)

export type JobScene = Pick<PollReadings, 'memory' | 'clocks' | 'backupPermissions'> & {
  reading: BackupReading
  /** Those of type `vzdump`. */
  runs: readonly TaskState[]
  now: number
}

type Verdict = {
  guest: GuestState
  known: KnownJobs | undefined
  at: number
  state: BackupJobCoverage | undefined
}
const verdicts = new WeakMap<BackupReading, Map<Vmid, Verdict>>()
/** Judging 800 guests takes over 1 ms, too much for each poll. */
const VERDICT_MS = minutes(1)

/** Undefined if the jobs were not read, or if it is not known which of them include the guest. */
export const jobState = (
  guest: GuestState,
  points: readonly RestorePoint[],
  scene: JobScene,
): BackupJobCoverage | undefined => {
  const { reading, memory, now } = scene
  const ofReading = verdicts.get(reading) ?? new Map<Vmid, Verdict>()
  verdicts.set(reading, ofReading)
  const known = memory.guests.get(guest.vmid)?.jobs
  const last = ofReading.get(guest.vmid)
  if (
    last &&
    last.known === known &&
    isWithin(last.at, VERDICT_MS, now) &&
    isAlike(last.guest, guest)
  )
    return last.state
  const state = judge(guest, points, scene)
  ofReading.set(guest.vmid, { guest, known, at: now, state })
  return state
}

const isAlike = (a: GuestState, b: GuestState): boolean =>
  a.node === b.node && a.pool === b.pool && a.condition === b.condition

const judge = (
  guest: GuestState,
  points: readonly RestorePoint[],
  scene: JobScene,
): BackupJobCoverage | undefined => {
  const jobs = jobsOf(guest, scene.reading)
  if (!jobs) return undefined
  const enabled = jobs.filter((job) => job.enabled)
  const state: BackupJobCoverage = {
    keys: enabled.map(keyOfJob),
    switchedOff: jobs.filter((job) => !job.enabled).map(({ id }) => id),
    isOff: jobs.length > 0 && enabled.length === 0,
    isOnSchedule: enabled.length > 0,
  }
  if (jobs.length === 0) {
    state.dropout = dropoutOf(guest, points, scene)
    state.candidates = scene.reading.jobs?.filter(
      (job) => job.enabled && canTake(job, guest),
    ).length
  }
  for (const job of enabled) {
    const next = nextRunOf(job, guest, scene)
    if (next !== undefined) state.nextRun = Math.min(next, state.nextRun ?? next)
    // Any backup makes up for a run, unless it is the work of another job.
    const others = enabled.map(({ storage }) => storage).filter((name) => name !== job.storage)
    const lastAt = points.find(({ storage }) => !others.includes(storage))?.at
    const due = lastAt === undefined ? undefined : runAfter(job, lastAt, guest, scene)
    if (due === undefined || isOverdue(due, job, guest, scene)) state.isOnSchedule = false
    const owed = firstOwedRun(job, lastAt, guest, scene)
    if (owed !== undefined && isOverdue(owed, job, guest, scene))
      state.missed ??= { at: owed, job: job.id, storage: job.storage }
  }
  return state
}

/** A changed schedule counts as a new job, which owes no earlier run. */
const keyOfJob = ({ id, schedule }: BackupJob): string => `${id} ${schedule}`

const jobsOf = (guest: GuestState, reading: BackupReading): BackupJob[] | undefined => {
  const { jobs, vmids, uncovered } = reading
  const own = jobs?.filter((job) => includes(job, guest))
  if (!jobs || own?.length) return own
  if (uncovered?.some(({ vmid }) => vmid === guest.vmid)) return []
  if (!vmids?.has(guest.vmid)) return undefined
  // Without Pool.Audit the pool of a guest is hidden, but Proxmox still says that a job includes it.
  const ofPools = jobs.filter(({ pool, node = guest.node }) => pool && node === guest.node)
  if (guest.pool !== undefined || ofPools.length === 0) return []
  return ofPools.length === 1 ? ofPools : undefined
}

/** A job that is switched off counts too, because the newest backup may be its work. */
export const findExclusions = (
  guest: GuestState,
  reading: BackupReading,
): Pick<BackupState, 'exclusions' | 'hasUnreadExclusions'> => {
  if (guest.kind !== 'lxc') return {}
  const ofNode = reading.excludedPaths?.get(guest.node)
  const exclusions = [
    ...(ofNode ?? []).map((path) => ({ path })),
    ...(jobsOf(guest, reading) ?? []).flatMap(({ storage, excludedPaths = [] }) =>
      excludedPaths.map((path) => ({ storage, path })),
    ),
  ]
  return {
    ...(exclusions.length > 0 && { exclusions }),
    ...(!ofNode && { hasUnreadExclusions: true }),
  }
}

type Calendar = { event: CalendarEvent | undefined; runs: Map<string, number | undefined> }
/** Each poll asks the same again, until the jobs are read anew. */
const calendars = new WeakMap<BackupJob, Calendar>()

const runAfter = (
  job: BackupJob,
  after: number,
  { node }: GuestState,
  { reading }: JobScene,
): number | undefined => {
  const timeZone = reading.timeZones?.get(node)
  if (!timeZone) return undefined
  const calendar = calendars.get(job) ?? {
    event: parseCalendarEvent(job.schedule ?? ''),
    runs: new Map(),
  }
  calendars.set(job, calendar)
  const key = `${after} ${timeZone}`
  if (!calendar.runs.has(key)) calendar.runs.set(key, calendar.event?.(after, timeZone))
  return calendar.runs.get(key)
}

/** Proxmox names none for a job of vzdump.cron, and the one that it named may have passed. */
const nextRunOf = (job: BackupJob, guest: GuestState, scene: JobScene): number | undefined => {
  const named = (job.nextRun ?? 0) * 1000
  if (named > scene.now) return named
  return runAfter(job, scene.now - (scene.now % minutes(1)), guest, scene)
}

/** A job that included the guest when Jarvis first saw it is taken to be as old as the last backup. */
const firstOwedRun = (
  job: BackupJob,
  lastAt: number | undefined,
  guest: GuestState,
  scene: JobScene,
): number | undefined => {
  const known = scene.memory.guests.get(guest.vmid)?.jobs
  const since = known?.since[keyOfJob(job)]
  if (!known || since === undefined) return undefined
  const from = since === known.seenAt ? (lastAt ?? since) : Math.max(since, lastAt ?? 0)
  return runAfter(job, from, guest, scene)
}

/** Only a listing from after the run proves it, so a storage that sleeps or fails proves nothing. */
const isOverdue = (
  due: number,
  { storage = 'local' }: BackupJob,
  { vmid, node, condition }: GuestState,
  { reading: { listedAt }, runs, clocks, backupPermissions }: JobScene,
): boolean => {
  const listed = listedAt?.get(storage) ?? listedAt?.get(`${node}/${storage}`)
  const latestStart = due + GRACE_MS - (clocks.get(node) ?? 0)
  if (listed === undefined || listed <= latestStart || condition === 'unknown') return false
  // Proxmox leaves out the backups that the token may not restore.
  const isHidden =
    backupPermissions &&
    (held(backupPermissions, `/vms/${vmid}`, 'VM.Backup') === 'no' ||
      held(backupPermissions, `/storage/${storage}`, 'Datastore.AllocateSpace') === 'no')
  if (isHidden) return false
  return !runs.some(
    (run) =>
      run.node === node &&
      (run.object === '' || run.object === String(vmid)) &&
      run.start <= latestStart &&
      (run.end ?? listed) >= listed,
  )
}

const dropoutOf = (
  guest: GuestState,
  points: readonly RestorePoint[],
  { reading, memory, now }: JobScene,
): BackupJobCoverage['dropout'] => {
  const own = points.filter(({ isByJarvis }) => !isByJarvis)
  const [last] = own
  if (!last) return undefined
  const interval = intervalOf(own)
  // Backups that go on without a job come from a script of the owner.
  const isLate = now - last.at > (interval ?? days(1)) + days(1)
  const known = memory.guests.get(guest.vmid)?.jobs
  const elsewhere = reading.jobs?.find(
    (job) => job.enabled && job.node && !job.all && includes(job, { ...guest, node: job.node }),
  )
  const hasLeft = known?.leftAt !== undefined && (last.at < known.leftAt || isLate)
  if (!elsewhere && !hasLeft && !(interval && isLate)) return undefined
  return { isLate, jobNode: elsewhere?.node }
}

/** A job reaches a guest at about the same time of day, or after equal pauses. */
const DRIFT_MS = hours(1.5)

/** The longest pause between the last backups, if a schedule seems to have made them. */
const intervalOf = (points: readonly RestorePoint[]): number | undefined => {
  const gaps = points.slice(1, 5).map(({ at }, i) => points[i]!.at - at)
  const isWholeDays = (gap: number, drift: number): boolean =>
    gap > hours(12) && Math.abs(gap - Math.round(gap / days(1)) * days(1)) <= drift
  const regular = gaps.filter(
    (gap, i) =>
      isWholeDays(gap, gaps.length === 1 ? minutes(10) : DRIFT_MS) ||
      (gap > minutes(14) && gaps.some((other, k) => k !== i && Math.abs(other - gap) < gap / 20)),
  )
  // Retention thins out the older ones, so only the newest pauses show the schedule.
  return regular.length > gaps.length / 2 ? Math.max(...regular.slice(0, 2)) : undefined
}

/** Records since when each job includes each guest, and when a guest has left its last job. */
export const rememberJobs = (
  memory: LastKnown,
  states: readonly BackupState[],
  now: number,
): void => {
  for (const { vmid, job } of states) {
    const guest = memory.guests.get(vmid)
    if (!guest || !job) continue
    const known: KnownJobs = guest.jobs ?? { seenAt: now, since: {} }
    const before = Object.keys(known.since)
    const isSame = before.length === job.keys.length && job.keys.every((key) => key in known.since)
    if (guest.jobs && isSame) continue
    guest.jobs = {
      seenAt: known.seenAt,
      since: Object.fromEntries(job.keys.map((key) => [key, known.since[key] ?? now])),
      leftAt: job.keys.length === 0 && before.length > 0 ? now : undefined,
    }
  }
}
