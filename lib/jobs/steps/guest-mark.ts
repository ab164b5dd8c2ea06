/** A guest as it was at one moment, and what has happened to it since. No clock is involved. */

import { createHash } from 'node:crypto'
import { seconds, sleep } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { uidIn } from '../../base/ownership.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { TaskRow, Upid } from '../../cluster/proxmox/types.ts'
import { type GuestSettings, lastingKeysIn, readSettings } from './settings.ts'
import type { JobSite } from './types.ts'

export type GuestMark = {
  /** Hashes by key, because values can hold secrets. */
  settings: Record<string, string>
  /** The identity of the guest, if Proxmox has given it one. */
  uid?: string | undefined
  /** Their times by name, in seconds. */
  snapshots: Record<string, number>
  /** Those that have an event. */
  tasks: Upid[]
}

/** Without `mark`, the approved state was never recorded, so `guard` refuses. */
export type ApprovedGuest = {
  label: string
  ref: GuestRef
  mark?: GuestMark | undefined
  /** Its card has named the ZFS snapshots that Proxmox does not list. Absent means that nobody has approved their loss. */
  coversZfs?: boolean | undefined
}

export type GuestEvent = 'replaced' | 'started' | 'stopped'

/** By the type of the task (pve-container and qemu-server, API2). A mounted container can be written to. */
const EVENTS: [RegExp, GuestEvent][] = [
  [/^(?:qm|vz)(?:create|destroy|restore|rollback)$|igrate$/, 'replaced'],
  [/^(?:qm|vz|ha)(?:start|resume|mount)$/, 'started'],
  [/^(?:qm|vz|ha)(?:stop|shutdown|suspend|pause)$/, 'stopped'],
]
/** Consoles leave tasks too. */
const MOST_TASKS = 500

const eventOf = ({ type }: TaskRow): GuestEvent | undefined =>
  EVENTS.find(([types]) => types.test(type))?.[1]

const hash = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16)

/** Newest first, running ones included. */
export const readTasks = ({ proxmox }: JobSite, { node, vmid }: GuestRef): Promise<TaskRow[]> =>
  proxmox.nodes.tasks(node, { source: 'all', vmid, limit: MOST_TASKS }, { timeout: seconds(30) })

/** The task of a console runs until the console is closed. */
export const isWorking = ({ endtime, type }: TaskRow): boolean =>
  endtime === undefined && !/proxy|shell/.test(type)

const TASK_LOOKS = 60

/** Waits a minute until no task works on the guest, as after a cancellation. Returns its tasks. */
export const awaitIdle = async (site: JobSite, ref: GuestRef): Promise<TaskRow[]> => {
  for (let looks = 0; looks < TASK_LOOKS; looks++) {
    const tasks = await readTasks(site, ref)
    if (!tasks.some(isWorking)) return tasks
    await sleep(site.clock, seconds(1))
  }
  throw new AppError('busy', `A task still works on ${ref.vmid}.`)
}

export type Seen = { mark: GuestMark; settings: GuestSettings; tasks: TaskRow[] }

/** The tasks come last, so that they include whatever has changed the rest. */
export const seeGuest = async (site: JobSite, ref: GuestRef): Promise<Seen> => {
  const [settings, snapshots] = await Promise.all([
    readSettings(site, ref),
    site.proxmox.guests.snapshots(ref),
  ])
  const tasks = await readTasks(site, ref)
  const mark = {
    settings: hashesOf(settings),
    uid: uidIn(settings.meta),
    snapshots: Object.fromEntries(snapshots.map(({ name, at = 0 }) => [name, at])),
    tasks: tasks.filter(eventOf).map(({ upid }) => upid),
  }
  return { mark, settings, tasks }
}

export const hashesOf = (settings: GuestSettings): GuestMark['settings'] =>
  Object.fromEntries(lastingKeysIn(settings).map((key) => [key, hash(settings[key]!)]))

/** The keys of the settings that have changed. `meta` counts only if one uid has replaced another. */
export const changedKeys = (before: GuestMark, now: GuestMark): string[] => {
  const isOtherGuest = before.uid !== undefined && now.uid !== undefined && before.uid !== now.uid
  const keys = Object.keys({ ...before.settings, ...now.settings }).filter(
    (key) => before.settings[key] !== now.settings[key],
  )
  return isOtherGuest ? [...keys, 'meta'] : keys
}

/** One event for each task that has succeeded since, the newest first. */
export const eventsSince = (
  { tasks: known }: Pick<GuestMark, 'tasks'>,
  tasks: readonly TaskRow[],
): GuestEvent[] =>
  tasks
    .filter(({ upid, status = '' }) => !known.includes(upid) && /^(?:OK$|WARNINGS)/.test(status))
    .flatMap((task) => eventOf(task) ?? [])

/** Changes when the guest is replaced, or gets other settings or snapshots. */
export const fingerprintOf = ({ mark, tasks }: Seen): string => {
  const replacement = tasks.find((task) => eventOf(task) === 'replaced')
  const entries = [...Object.entries(mark.settings), ...Object.entries(mark.snapshots)]
  return hash(JSON.stringify([entries.sort(), replacement?.upid]))
}
