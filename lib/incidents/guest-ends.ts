/**
 * Knows which guests should run and do not. A guest that is off counts as such until a task, a shutdown
 * from inside or a person shows that this is intended. The journal only explains.
 */
import { type Clock, days, hours, isWithin, minutes, seconds } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { messageOf, toAppError } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import type { Log } from '../base/log.ts'
import type { SiteId } from '../base/sites.ts'
import { isStartTask } from '../cluster/proxmox/tasks/task-types.ts'
import type { Vmid } from '../cluster/proxmox/types.ts'
import { findGuest } from '../cluster/state/find-guest.ts'
import { type GuestEnd, isCrash, type NodeBoot } from '../cluster/state/past.ts'
import type { ClusterSnapshot, GuestState, TaskState } from '../cluster/state/types.ts'
import type { JournalSign } from './end-sign.ts'
import { createGuestEndStore } from './guest-end-store.ts'
import { isFailedStart, type Stopper, stopperOf } from './stopper.ts'

export type GuestEnds = {
  all(): ReadonlyMap<Vmid, GuestEnd>
  /** How often each guest has stopped by itself within the last hour, as far as this program ran. */
  crashes(): ReadonlyMap<Vmid, number>
  /** A person said that the guest is meant to be off. */
  accept(vmid: Vmid, by: string): void
  close(): void
}

export type GuestEndsOptions = {
  db: Db
  site?: SiteId
  clock: Clock
  log: Log
  bus: Pick<Bus<Events>, 'on'>
  snapshot(): ClusterSnapshot
  /** It starts at boot, or HA keeps it running. */
  shouldRun(vmid: Vmid): boolean
  /** Looks for the reason in the journal of the guest's node; may fail. */
  readSign(vmid: Vmid, since: number, until?: number): Promise<JournalSign | undefined>
  /** The newest tasks of a node, or of one guest there; the cluster lists only 25 of each node. May fail. */
  readTasks?(of: { node: string; vmid?: Vmid }): Promise<TaskState[]>
  /** Asks the node, because the list of the cluster lags by up to 12 s. May fail. */
  isRunning?(guest: GuestState): Promise<boolean>
  boots?(): ReadonlyMap<string, NodeBoot>
  /** Called when an end was explained between two polls. */
  onExplained?(): void
}

const CRASHES_MS = hours(1)
/** How much older than its last report as running the real end of a guest can be. */
const LAG_MS = seconds(30)
/** A container that reboots from inside is off for some seconds, and its last lines come late. */
const UNKNOWN_AFTER_MS = seconds(15)
/** Once the journal shows that it does: 30 s measured on a slow node. */
const REBOOT_MS = seconds(90)
/** A node that is busy with that reboot may not deliver its journal in time: 25 s measured. */
const SLOW_JOURNAL_MS = seconds(60)
const READ_AGAIN_MS = seconds(4)
/** More of the journal would be megabytes on a busy node. */
const JOURNAL_MS = hours(1)
/** How long after a restart of its node a guest that starts at boot is looked at again. */
const AFTER_BOOT_MS = minutes(30)
/** Guests of a node in one round that were never seen running: each needs its own list of tasks. */
const UNSEEN_AT_ONCE = 8
/** From so many on, guests that have just stopped share the list of tasks of their node. */
const SHARED_FROM = 3

/** Reads about one guest. They wait for the others of its round. */
type Reads = {
  tasks(): Promise<TaskState[]> | undefined
  isRunning(): Promise<boolean> | undefined
}

export const createGuestEnds = (options: GuestEndsOptions): GuestEnds => {
  const { clock, log, bus, snapshot } = options
  const { all: ends, save, forget } = createGuestEndStore(options)
  const bootOf = ({ node }: GuestState) => options.boots?.().get(node)
  /** When each guest was last listed as running (ms). */
  const seenRunning = new Map<Vmid, number>()
  /** Nodes with a round under way. */
  const reading = new Set<string>()
  /** When each pending end was last read (ms), so that all get their turn. */
  const readAt = new Map<Vmid, number>()
  /** Reported with an unknown cause only because their journal could not be read. */
  const unread = new Set<Vmid>()
  let crashes: { vmid: Vmid; at: number }[] = []
  let isClosed = false

  const begin = (vmid: Vmid, since: number): void =>
    save(vmid, { at: clock.now(), shouldRun: true, since, isPending: true })

  const judge = (guest: GuestState, end: GuestEnd, tasks: readonly TaskState[]) =>
    stopperOf(tasks, guest, { at: end.at, since: end.since ?? 0, now: clock.now() })

  const blame = (vmid: Vmid, end: GuestEnd, { is, task }: Stopper): void => {
    // Its time tells whether the node has restarted since.
    const at = Math.min(task.end ?? task.start, clock.now())
    if (is === 'intended') save(vmid, { at, shouldRun: end.shouldRun, by: task.user })
    if (is !== 'failed' || end.failedStart === task.upid) return
    // A failed repair does not change why and since when the guest is off.
    const before = end.by === undefined && end.sign !== 'inside' ? end : { at }
    save(vmid, { ...before, shouldRun: true, failedStart: task.upid, isPending: false })
  }

  const orNothing = <T>(vmid: Vmid, read: Promise<T> | undefined) =>
    read?.catch((error: unknown) => {
      log.debug('incidents: the end of a guest was not explained', { vmid, why: messageOf(error) })
      return undefined
    })

  /** HA tries a start within seconds. If that fails, the end before it still needs its reason. */
  const hidesEnd = (guest: GuestState, end: GuestEnd, { is }: Stopper): boolean =>
    is === 'failed' && guest.ha === 'started' && end.isPending === true && Boolean(end.since)

  /** A failed start logs the same as a crash, so only lines and tasks from before it count. */
  const blameAfterCrash = async (
    guest: GuestState,
    end: GuestEnd,
    stopper: Stopper,
    tasks: readonly TaskState[],
  ): Promise<void> => {
    const { vmid } = guest
    const before = tasks.filter((task) => !isFailedStart(task))
    const starts = tasks.filter((task) => isFailedStart(task) && task.object === String(vmid))
    const since = Math.max(end.since ?? 0, bootOf(guest)?.at ?? 0)
    const until = Math.min(
      stopper.task.start,
      ...starts.map(({ start }) => start).filter((start) => start >= since),
    )
    const read = judge(guest, end, before) ? undefined : options.readSign(vmid, since, until)
    const sign = await orNothing(vmid, read)
    if (isClosed || ends.get(vmid) !== end) return
    const hasCrashed = sign !== 'starting' && isCrash(sign)
    if (hasCrashed) crashes.push({ vmid, at: end.at })
    blame(vmid, hasCrashed ? { ...end, sign } : end, stopper)
  }

  const explain = async (guest: GuestState, end: GuestEnd, reads: Reads): Promise<void> => {
    const { vmid } = guest
    const boot = bootOf(guest)
    const since = Math.max(end.since ?? 0, boot?.at ?? 0, end.at - JOURNAL_MS)
    unread.add(vmid)
    let isSlow = false
    const readSign = options.readSign(vmid, since).then(
      (sign) => {
        unread.delete(vmid)
        return sign
      },
      (error: unknown) => {
        isSlow = toAppError(error).kind === 'timeout'
        throw error
      },
    )
    const told = await orNothing(vmid, readSign)
    const history = await orNothing(vmid, reads.tasks())
    const found = told === 'starting' ? undefined : told
    const patience = told === 'starting' ? REBOOT_MS : isSlow ? SLOW_JOURNAL_MS : UNKNOWN_AFTER_MS
    const isOverdue = !isWithin(end.at, patience, clock.now())
    const isBack =
      !found && isOverdue && end.isPending && (await orNothing(vmid, reads.isRunning()))
    if (isClosed || isBack || ends.get(vmid) !== end) return
    const { tasks: listed, parts } = snapshot()
    const tasks = [...(history ?? []), ...listed.filter((t) => !history?.some(isSame(t)))]
    const stopper = judge(guest, end, tasks)
    if (stopper && history && hidesEnd(guest, end, stopper))
      return blameAfterCrash(guest, end, stopper, tasks)
    if (stopper) return blame(vmid, end, stopper)
    // A stop through Proxmox kills the guest too, so a crash is only known if the tasks are.
    // The list of the last poll can be older than an end that the journal has hinted at.
    const isListed = !parts.tasks.failure && (!options.readTasks || (parts.tasks.at ?? 0) >= end.at)
    const sign = history || isListed ? found : undefined
    if (!sign && (!isOverdue || !end.isPending)) return
    const starts = tasks.filter((task) => isStartTask(task) && task.object === String(vmid))
    const lastRun = Math.max(end.since ?? 0, ...starts.map(({ start }) => start))
    const isSinceBoot = !sign && boot?.noticedAt !== undefined && lastRun <= boot.at
    const wasSeen = (end.since ?? 0) > 0 && !isSinceBoot
    if (end.isPending && (sign ? isCrash(sign) : wasSeen)) crashes.push({ vmid, at: end.at })
    save(vmid, { ...end, sign: isSinceBoot ? 'node-restart' : sign, isPending: false })
  }

  /** One request at a time, so that a slow node leaves room for the poll and for other nodes. */
  const explainRound = async (node: string, guests: GuestState[]): Promise<void> => {
    const { readTasks, isRunning } = options
    let last: Promise<unknown> = Promise.resolve()
    const inTurn = <T>(read: () => Promise<T>): Promise<T> => {
      const result = last.then(() => (isClosed ? Promise.reject(new Error('closed')) : read()))
      last = result.catch(() => undefined)
      return result
    }
    const seen = guests.filter(({ vmid }) => ends.get(vmid)?.since)
    const unseen = guests.filter(({ vmid }) => !ends.get(vmid)?.since).slice(0, UNSEEN_AT_ONCE)
    let ofNode: Promise<TaskState[]> | undefined
    const readsFor = (guest: GuestState): Reads => ({
      tasks() {
        if (!readTasks) return undefined
        if (seen.length < SHARED_FROM || unseen.includes(guest))
          return inTurn(() => readTasks(guest))
        ofNode ??= inTurn(() => readTasks({ node }))
        return ofNode.then((all) => all.filter(({ object }) => object === String(guest.vmid)))
      },
      isRunning: () => isRunning && inTurn(() => isRunning(guest)),
    })
    reading.add(node)
    await Promise.all(
      [...seen, ...unseen].map((guest) => {
        readAt.set(guest.vmid, clock.now())
        return explain(guest, ends.get(guest.vmid)!, readsFor(guest)).catch((error) =>
          log.error('incidents: an end was not judged', { why: messageOf(error) }),
        )
      }),
    )
    reading.delete(node)
    if (isClosed) return
    explainPending((vmid) => !readAt.has(vmid))
    if (!reading.has(node)) options.onExplained?.()
  }

  const needsRead = (vmid: Vmid, end: GuestEnd | undefined): boolean =>
    end?.isPending ||
    (unread.has(vmid) &&
      end?.isPending === false &&
      [end.by, end.sign, end.failedStart].every((known) => known === undefined) &&
      isWithin(end.at, JOURNAL_MS, clock.now()))

  const explainPending = (isDue: (vmid: Vmid) => boolean): void => {
    const current = snapshot()
    const pending = [...ends].filter(([vmid, end]) => needsRead(vmid, end) && isDue(vmid))
    pending.sort(([a], [b]) => (readAt.get(a) ?? 0) - (readAt.get(b) ?? 0))
    const rounds = new Map<string, GuestState[]>()
    for (const [vmid, end] of pending) {
      const guest = findGuest(current, vmid)
      if (guest?.condition !== 'stopped' || reading.has(guest.node)) continue
      const boot = bootOf(guest)
      const hasRun = (seenRunning.get(vmid) ?? 0) > (boot?.noticedAt ?? Number.POSITIVE_INFINITY)
      const awaitsStart = boot !== undefined && boot.readyAt === undefined && !hasRun
      const stopper = judge(guest, end, current.tasks)
      if (awaitsStart || (stopper && !hidesEnd(guest, end, stopper))) continue
      if (!rounds.get(guest.node)?.push(guest)) rounds.set(guest.node, [guest])
    }
    for (const [node, guests] of rounds) void explainRound(node, guests)
  }

  /** Compares a guest that is off with what is known of it. */
  const review = (guest: GuestState, tasks: readonly TaskState[], hasTask: boolean): void => {
    const { vmid } = guest
    const end = ends.get(vmid)
    const boot = bootOf(guest)
    const isMeantOff = end !== undefined && (end.by !== undefined || end.sign === 'inside')
    if (!end && options.shouldRun(vmid)) begin(vmid, 0)
    else if (
      isMeantOff &&
      boot?.noticedAt !== undefined &&
      end.at < boot.at &&
      isWithin(boot.noticedAt, AFTER_BOOT_MS, clock.now()) &&
      options.shouldRun(vmid)
    )
      begin(vmid, boot.at)
    const known = ends.get(vmid)
    if (!hasTask && !known?.isPending) return
    const since = known?.since ?? (known ? known.at : clock.now() - days(1))
    const judged = known ?? { at: clock.now(), shouldRun: false, by: '' }
    const stopper = judge(guest, { ...judged, since }, tasks)
    if (!stopper || hidesEnd(guest, judged, stopper)) return
    if (stopper.is === 'failed' || (known && known.by === undefined)) blame(vmid, judged, stopper)
  }

  const look = (): void => {
    const { guests, tasks, parts } = snapshot()
    if (parts.resources.failure) return
    const withTask = new Set(tasks.map(({ object }) => Number(object)))
    const withFailure = new Set(tasks.filter(isFailedStart).map(({ object }) => Number(object)))
    for (const guest of guests) {
      const { vmid, condition } = guest
      if (condition === 'unknown') continue
      if (condition === 'stopped' && !guest.template)
        review(guest, tasks, (ends.has(vmid) ? withTask : withFailure).has(vmid))
      else {
        seenRunning.set(vmid, parts.resources.at ?? 0)
        forget(vmid)
      }
    }
    for (const vmid of readAt.keys()) if (!needsRead(vmid, ends.get(vmid))) readAt.delete(vmid)
    explainPending((vmid) => !isWithin(readAt.get(vmid) ?? 0, READ_AGAIN_MS, clock.now()))
  }

  const stopListening = [
    bus.on('guest.condition', ({ vmid, to }) => {
      if (to === 'stopped') begin(vmid, Math.max(0, (seenRunning.get(vmid) ?? 0) - LAG_MS))
    }),
    // A clone or a restored guest is off until somebody starts it.
    bus.on('guest.appeared', ({ vmid }) =>
      save(vmid, { at: clock.now(), shouldRun: false, by: 'its creation' }),
    ),
    bus.on('guest.vanished', ({ vmid }) => {
      forget(vmid)
      seenRunning.delete(vmid)
    }),
    bus.on('cluster.polled', look),
  ]

  return {
    all: () => ends,
    crashes() {
      crashes = crashes.filter(({ at }) => isWithin(at, CRASHES_MS, clock.now()))
      const counts = new Map<Vmid, number>()
      for (const { vmid } of crashes) counts.set(vmid, (counts.get(vmid) ?? 0) + 1)
      return counts
    },
    accept(vmid, by) {
      const end = ends.get(vmid)
      if (end) save(vmid, { ...end, at: clock.now(), by, isPending: false })
    },
    close() {
      isClosed = true
      for (const stop of stopListening) stop()
    },
  }
}

const isSame =
  ({ upid }: TaskState) =>
  (other: TaskState): boolean =>
    other.upid === upid
