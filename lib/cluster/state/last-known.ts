/**
 * The last confirmed state of each node, guest, storage and task. Unlike the snapshot it survives
 * offline nodes, failed polls and restarts, so that each event is emitted once.
 */

import { minutes } from '../../base/clock.ts'
import type { GuestCondition, PlannedDown } from '../../base/conditions.ts'
import type { Db } from '../../base/db/db.ts'
import type { WriteBuffer } from '../../base/db/write-buffer.ts'
import { announcedTasks } from '../../base/events/events.ts'
import { refIn, type SiteId } from '../../base/sites.ts'
import type { Upid, Vmid } from '../proxmox/types.ts'

export type KnownGuest = {
  condition: GuestCondition
  since: number
  name: string
  node: string
  atLeast?: true | undefined
  jobs?: KnownJobs
}
/** Its enabled backup jobs. Times in ms. */
export type KnownJobs = {
  /** When they were first read. */
  seenAt: number
  /** By the key of the job: since when it includes the guest. */
  since: Record<string, number>
  /** When the guest left the last of them. */
  leftAt?: number | undefined
}
export type KnownReach = {
  reach: 'online' | 'offline'
  since: number
  /** Somebody has asked the node to go down. `at` is the time of the request, and a restart must end by `until` (ms). */
  planned?: Planned | undefined
  /** It is offline, and `mayHangInReboot` has ended its excuse. */
  mayBeShutDown?: true | undefined
}
type Planned = {
  command: PlannedDown
  at?: number
  until: number
  by?: string | undefined
  /** Only the task `stopall` has told of this shutdown, and a reboot runs the same task. */
  mayReboot?: boolean | undefined
}

export type LastKnown = {
  /** False before the first complete snapshot, which emits no events about what already existed. */
  isInitialised: boolean
  staleSince?: number | undefined
  quorate?: boolean | undefined
  nodes: Map<string, KnownReach>
  guests: Map<Vmid, KnownGuest>
  storages: Map<string, { available: boolean; filling: boolean }>
  /** Tasks for which an event was emitted, oldest first; at most 5000. */
  tasks: Map<Upid, 'running' | 'ended'>
  /** The latest end of a task (ms) and the tasks that ended then; undefined = never read. */
  tasksUntil?: { end: number; upids: Upid[] } | undefined
  /** The task list was read since the start. */
  tasksRead: boolean
}

export const emptyLastKnown = (): LastKnown => ({
  isInitialised: false,
  nodes: new Map(),
  guests: new Map(),
  storages: new Map(),
  tasks: new Map(),
  tasksRead: false,
})

const MAX_TASKS = 5000

/** A restart that takes longer than this is a lost node. */
const REBOOT_MS = minutes(10)
/** A node that was asked to shut down is offline by then. */
const SHUTDOWN_MS = minutes(10)

/** Records that a node is about to go down because somebody has asked for it. */
export const expectDown = (
  { nodes }: LastKnown,
  name: string,
  command: PlannedDown,
  now: number,
  askedAt: number = now,
): void => {
  const known = nodes.get(name) ?? { reach: 'online' as const, since: now }
  const { planned } = known
  if (command === 'shutdown' && planned?.by && now < planned.until) {
    nodes.set(name, { ...known, planned: { ...planned, mayReboot: false } })
    return
  }
  const until = now + (command === 'reboot' ? REBOOT_MS : SHUTDOWN_MS)
  nodes.set(name, { ...known, planned: { command, at: askedAt, until } })
}

export const endPlannedDown = ({ nodes }: LastKnown, name: string): void => {
  const known = nodes.get(name)
  if (known) nodes.set(name, { reach: known.reach, since: known.since })
}

/** A shutdown that only its task tells of looks like a reboot, and a reboot would have ended by now. */
const mayHangInReboot = (planned: Planned | undefined, now: number): boolean =>
  planned?.mayReboot === true && now > planned.until + REBOOT_MS

/** Tells that a node has gone down in order, and that it is unknown whether it was meant to come back by now. */
export const mayBeShutDown = ({ nodes }: LastKnown, name: string, now: number): boolean => {
  const known = nodes.get(name)
  if (known?.reach !== 'offline') return false
  return known.planned ? mayHangInReboot(known.planned, now) : known.mayBeShutDown === true
}

/** Why an offline node is down; undefined if nobody has asked for it, or if its restart may have failed. */
export const plannedDown = (
  { nodes, staleSince }: LastKnown,
  name: string,
  now: number,
): PlannedDown | undefined => {
  const { planned, reach } = nodes.get(name) ?? {}
  if (!planned || mayHangInReboot(planned, now)) return undefined
  // A node that was shut down in time stays so until it is back.
  // The only node is never listed as offline: its API ends with it.
  const isOff = reach === 'offline' || (staleSince ?? now) < planned.until
  const isValid = now < planned.until || (planned.command === 'shutdown' && isOff)
  return isValid ? planned.command : undefined
}

/** Records that an event was emitted for a task. */
export const rememberTask = (memory: LastKnown, upid: Upid, stage: 'running' | 'ended'): void => {
  memory.tasks.set(upid, stage)
  if (memory.tasks.size <= MAX_TASKS) return
  const [oldest] = memory.tasks.keys()
  if (oldest !== undefined) memory.tasks.delete(oldest)
}

type StoredState = Pick<LastKnown, 'staleSince' | 'quorate'> & {
  nodes: [string, KnownReach][]
  storages: [string, { available: boolean; filling: boolean }][]
}
type StoredGuests = [Vmid, KnownGuest][]

/** 800 guests are 70 kB, and the change of one rewrites only its part. */
const GUEST_PARTS = Array.from({ length: 16 }, (_, part) => `known-guests-${part}`)

/** Loads the state stored by the last run, and the tasks named in stored events. */
export const loadLastKnown = (db: Db, site?: SiteId): LastKnown => {
  const memory = emptyLastKnown()
  for (const [upid, stage] of announcedTasks(db, MAX_TASKS, site)) memory.tasks.set(upid, stage)
  memory.tasksUntil = readMark<LastKnown['tasksUntil']>(db, refIn(site, 'tasks'))
  const known = readMark<StoredState>(db, refIn(site, 'known'))
  if (!known) return memory
  const guests = GUEST_PARTS.flatMap((name) => readMark<StoredGuests>(db, refIn(site, name)) ?? [])
  return {
    ...memory,
    isInitialised: true,
    staleSince: known.staleSince,
    quorate: known.quorate,
    nodes: new Map(known.nodes),
    guests: new Map(guests),
    storages: new Map(known.storages),
  }
}

export const WRITE_MARK = `insert into cluster_marks (name, value) values (?, ?)
  on conflict (name) do update set value = excluded.value`

export const readMark = <T>(db: Db, name: string): T | undefined => {
  const row = db.first<{ value: string }>('select value from cluster_marks where name = ?', [name])
  return row && (JSON.parse(row.value) as T)
}

/**
 * Returns a function that stores the memory if it changed. Written through the buffer of the
 * events, so that after a crash both are there or both are missing. Tasks are stored separately
 * because they change often.
 */
export const createLastKnownWriter = (
  db: Db,
  buffer: Pick<WriteBuffer, 'add'> | undefined,
  site?: SiteId,
) => {
  const last = new Map<string, string>()
  const write = (name: string, value: unknown) => {
    const text = JSON.stringify(value)
    if (text === last.get(name)) return
    if (buffer) buffer.add(WRITE_MARK, [name, text])
    else db.run(WRITE_MARK, [name, text])
    last.set(name, text)
  }
  return (memory: LastKnown): void => {
    const { isInitialised, staleSince, quorate, tasksUntil, nodes, guests, storages } = memory
    if (tasksUntil) write(refIn(site, 'tasks'), tasksUntil)
    if (!isInitialised) return
    const parts = GUEST_PARTS.map((): StoredGuests => [])
    for (const guest of guests) parts[guest[0] % parts.length]!.push(guest)
    for (const [i, name] of GUEST_PARTS.entries()) write(refIn(site, name), parts[i])
    const known: StoredState = {
      staleSince,
      quorate,
      nodes: [...nodes],
      storages: [...storages],
    }
    write(refIn(site, 'known'), known)
  }
}
