/**
 * Emits events for changes in the cluster. Compares each snapshot with the last confirmed state, so
 * that an offline node or a failed poll causes no events about its guests, and changes in the
 * meantime are reported afterwards.
 */

import { isFresh } from '../../base/clock.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { isConsoleTask, isDeletionTask } from '../proxmox/tasks/task-types.ts'
import { type LastKnown, rememberTask } from './last-known.ts'
import type { ClusterSnapshot, GuestState, StorageState, TaskState } from './types.ts'

type Emit = Bus<Events>['emit']
type Comparison = { memory: LastKnown; snapshot: ClusterSnapshot; emit: Emit; isFirst: boolean }
/** The share from which the storage with this id is reported as filling up. */
export type StorageLimit = (id: string) => number

/** A storage is reported again only after its share was this much below its limit. */
const RELIEF = 0.05

/** Emits the events for a snapshot and updates the memory. */
export const emitEvents = (
  memory: LastKnown,
  snapshot: ClusterSnapshot,
  emit: Emit,
  limitOf: StorageLimit,
): void => {
  const { parts, now } = snapshot
  const hasRows = isFresh(parts.resources, now) && !parts.resources.failure
  const comparison = { memory, snapshot, emit, isFirst: !memory.isInitialised }
  connection(comparison)
  quorum(comparison)
  nodes(comparison, hasRows)
  guests(comparison, hasRows)
  for (const storage of snapshot.storages) storageEvents(comparison, storage, limitOf(storage.id))
  if (isFresh(parts.tasks, now) && parts.tasks.failure?.kind !== 'unreachable') tasks(comparison)
  if (hasRows) memory.isInitialised = true
}

const connection = ({ memory, snapshot, emit }: Comparison) => {
  if (snapshot.hasClockJumped) return
  const { resources, status } = snapshot.parts
  const isStale = !isFresh(resources, snapshot.now) && !isFresh(status, snapshot.now)
  const failure = resources.failure ?? status.failure
  // The first answer is still on its way.
  if (isStale && !failure && resources.at === undefined && status.at === undefined) return
  if (isStale && memory.staleSince === undefined) {
    memory.staleSince = snapshot.now
    emit('cluster.stale', { kind: failure?.kind ?? 'unreachable', text: failure?.text ?? '' })
  } else if (!isStale && memory.staleSince !== undefined) {
    emit('cluster.back', { afterMs: snapshot.now - memory.staleSince })
    memory.staleSince = undefined
  }
}

const quorum = ({ memory, snapshot, emit }: Comparison) => {
  const { quorate, votes } = snapshot.cluster
  if (quorate === undefined) return
  const { online, total } = votes ?? { online: 1, total: 1 }
  if (!quorate && memory.quorate !== false) emit('quorum.lost', { online, total })
  if (quorate && memory.quorate === false) emit('quorum.back', { online, total })
  memory.quorate = quorate
}

const nodes = ({ memory, snapshot, emit, isFirst }: Comparison, hasRows: boolean) => {
  for (const { name, reach, since, planned, mayBeShutDown, uptime } of snapshot.nodes) {
    if (reach === 'unknown') continue
    const known = memory.nodes.get(name)
    const isBack = known?.reach === 'offline' && reach === 'online'
    // The only node is never listed as offline, so only its uptime shows that it is back.
    const askedAt = known?.planned?.at ?? snapshot.now
    const hasBooted = uptime !== undefined && snapshot.now - uptime * 1000 > askedAt
    const isPlanned = reach === 'offline' ? planned !== undefined : !isBack && !hasBooted
    memory.nodes.set(name, {
      reach,
      since,
      ...(isPlanned && { planned: known?.planned }),
      ...(mayBeShutDown && { mayBeShutDown }),
    })
    if (!known && !isFirst) emit('node.appeared', { node: name, reach })
    const isLost = reach === 'offline' && (known ? known.reach === 'online' : isFirst)
    // A restart that takes too long is reported as a loss.
    const isOverdue = known?.reach === 'offline' && reach === 'offline' && known.planned && !planned
    if (isLost || isOverdue) emit('node.lost', { node: name, ...(planned && { planned }) })
    if (isBack) emit('node.back', { node: name })
  }
  if (!hasRows) return
  const present = new Set(snapshot.nodes.map((n) => n.name))
  for (const name of memory.nodes.keys())
    if (!present.has(name)) {
      memory.nodes.delete(name)
      emit('node.vanished', { node: name })
    }
}

const guests = (comparison: Comparison, hasRows: boolean) => {
  const { memory, snapshot, emit } = comparison
  if (!hasRows) return
  for (const guest of snapshot.guests) guestEvents(comparison, guest)
  // With missing permissions, Proxmox returns an incomplete list: hidden guests are not deleted
  // ones.
  if (snapshot.parts.guests.failure || memory.guests.size === snapshot.guests.length) return
  const present = new Set(snapshot.guests.map((g) => g.vmid))
  for (const [vmid, { node, name }] of memory.guests)
    if (!present.has(vmid)) {
      memory.guests.delete(vmid)
      emit('guest.vanished', { vmid, node, name })
    }
}

const guestEvents = ({ memory, emit, isFirst }: Comparison, guest: GuestState) => {
  const { vmid, node, name, since, atLeast } = guest
  const known = memory.guests.get(vmid)
  if (!known) {
    memory.guests.set(vmid, { condition: guest.condition, since, name, node, atLeast })
    if (!isFirst) emit('guest.appeared', { vmid, node, name })
    return
  }
  if (known.node !== node) emit('guest.moved', { vmid, name, from: known.node, to: node })
  // During a restore, a guest has no name for a while.
  const isNamed = !isPlaceholder(name, vmid)
  if (isNamed && known.name !== name && !isPlaceholder(known.name, vmid))
    emit('guest.renamed', { vmid, from: known.name, to: name })
  known.node = node
  if (isNamed) known.name = name
  if (guest.condition === 'unknown' || guest.condition === known.condition) return
  if (known.condition !== 'unknown')
    emit('guest.condition', { vmid, node, name, from: known.condition, to: guest.condition })
  Object.assign(known, { condition: guest.condition, since, atLeast })
}

/**
 * A guest first seen on an offline node has its number as name, and a new one has `CT108` or `VM 108`
 * until its creation has ended (measured on PVE 9.2.11).
 */
const isPlaceholder = (name: string, vmid: number) =>
  [String(vmid), `CT${vmid}`, `VM ${vmid}`].includes(name)

const storageEvents = (
  { memory, emit, isFirst }: Comparison,
  { id, condition, use }: StorageState,
  limit: number,
) => {
  const known = memory.storages.get(id)
  const available = condition === 'unknown' ? (known?.available ?? true) : condition === 'available'
  const share = use ? use.used / use.total : undefined
  const filling =
    share === undefined
      ? (known?.filling ?? false)
      : share >= limit || (known?.filling === true && share >= limit - RELIEF)
  if (filling && !known?.filling && !(isFirst && !known) && use)
    emit('storage.filling', { id, used: use.used, total: use.total })
  if (known?.available && !available) emit('storage.lost', { id })
  if (known?.available === false && available) emit('storage.back', { id })
  memory.storages.set(id, { available, filling })
}

/**
 * Reports each task once, even across restarts: tasks that ended before the newest one seen by the
 * last run are old; tasks that it saw running are reported when they have ended.
 */
const tasks = (comparison: Comparison) => {
  const { memory, snapshot } = comparison
  for (const task of [...snapshot.tasks].reverse())
    if (!isConsoleTask(task)) taskEvents(comparison, task)
  const newest = snapshot.tasks.reduce((end, t) => Math.max(end, t.end ?? 0), 0)
  if (newest >= (memory.tasksUntil?.end ?? 0))
    memory.tasksUntil = {
      end: newest,
      upids: snapshot.tasks.filter((t) => t.end === newest).map((t) => t.upid),
    }
  memory.tasksRead = true
}

const taskEvents = ({ memory, snapshot, emit }: Comparison, task: TaskState) => {
  const { upid, node, type, object, user, outcome } = task
  const known = memory.tasks.get(upid)
  if (known === 'ended') return
  const name = snapshot.guests.find(({ vmid }) => `${vmid}` === object)?.name
  // After a deletion, the guest with this VMID is another one.
  const details =
    name && !isDeletionTask(task)
      ? { upid, node, type, object, user, name }
      : { upid, node, type, object, user }
  if (outcome === 'running') {
    if (known) return
    rememberTask(memory, upid, 'running')
    if (memory.tasksUntil || memory.tasksRead) emit('task.started', details)
    return
  }
  rememberTask(memory, upid, 'ended')
  if (!known && isOld(memory, task)) return
  const tookS = Math.max(0, ((task.end ?? task.start) - task.start) / 1000)
  emit('task.finished', { ...details, outcome, text: task.text, tookS })
}

const isOld = ({ tasksRead, tasksUntil }: LastKnown, { end = 0, upid }: TaskState) => {
  if (tasksRead) return false
  if (!tasksUntil) return true
  return end < tasksUntil.end || (end === tasksUntil.end && tasksUntil.upids.includes(upid))
}
