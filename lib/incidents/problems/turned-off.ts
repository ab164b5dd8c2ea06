/** Tells whether a guest or node is off on purpose, and which failures of its checks are no outage for that reason. */
import { minutes, seconds } from '../../base/clock.ts'
import { keyIn } from '../../base/sites.ts'
import { machineKey } from '../../cluster/machine.ts'
import { hasStaleLock } from '../../cluster/state/locks.ts'
import type { MachineState } from '../../cluster/state/machines.ts'
import type { GuestState, NodeState } from '../../cluster/state/types.ts'
import { isBooting, staysOff } from '../diagnosis/evidence/excuses.ts'
import type { SiteWatch } from '../site-watch.ts'
import type { Scene } from './types.ts'

export const GUEST_DOWN = ['guest.crashed', 'guest.stopped']

const SHUTDOWN_TASK = /(?:shutdown|stop|suspend)$/
/** Without a task that tells when a shutdown began, its services are taken to have stopped this long before. */
const SHUTDOWN_MS = minutes(1)
/** A node goes offline within this time after it has stopped its guests. */
const OFFLINE_WITHIN_MS = minutes(5)
/** The end of a guest is that of its task, by a clock whose offset is measured again and again. */
const SAME_TIME_MS = seconds(5)

const findNode = (watch: SiteWatch, machine: MachineState): NodeState | undefined =>
  watch.snapshot().nodes.find(({ name }) => name === machine.node)

const hasFailed = (watch: SiteWatch, machine: MachineState): boolean =>
  GUEST_DOWN.some((kind) => watch.tracked.has(`${kind} ${keyIn(watch.id, machineKey(machine))}`))

/** Tells whether somebody is known to have shut down the machine, or the node that it is on. */
export const isTurnedOff = (watch: SiteWatch, machine: MachineState): boolean => {
  if (hasFailed(watch, machine)) return false
  if (findNode(watch, machine)?.planned) return true
  const end = machine.kind === 'node' ? undefined : watch.ends.all().get(machine.vmid)
  return machine.condition === 'stopped' && (end?.by !== undefined || end?.sign === 'inside')
}

const findShutdownOfNode = (node: NodeState, { snapshot, now }: Scene): number =>
  snapshot.tasks.find(
    ({ type, node: name, end = now }) =>
      type === 'stopall' && name === node.name && end > node.since - OFFLINE_WITHIN_MS,
  )?.start ??
  node.plannedAt ??
  now

/** After a crash, the guest is off on purpose only from the moment at which its owner says so. */
const findShutdownOfGuest = (guest: GuestState, { snapshot, ends }: Scene): number => {
  const { at = 0, by } = ends.get(guest.vmid) ?? {}
  if (by === undefined) return guest.since - SHUTDOWN_MS
  const task = snapshot.tasks.find(
    ({ type, object, node, start, end = at }) =>
      (object === String(guest.vmid) ? SHUTDOWN_TASK.test(type) : type === 'stopall') &&
      node === guest.node &&
      start <= at + SAME_TIME_MS &&
      end >= at - SAME_TIME_MS,
  )
  return task?.start ?? at
}

/**
 * Returns when the machine began to go off on purpose (ms). The reboot of a guest, and the stop that a repair or an
 * update needs, do not count, because their service is meant to be there.
 */
export const findOffSince = (
  watch: SiteWatch,
  machine: MachineState,
  scene: Scene,
): number | undefined => {
  const node = findNode(watch, machine)
  const isOff = isTurnedOff(watch, machine)
  if (isOff && node?.planned) return findShutdownOfNode(node, scene)
  if (machine.kind === 'node' || !staysOff(machine, scene)) return undefined
  const isBackedUp = machine.lock === 'backup' && !hasStaleLock(machine, scene.snapshot.tasks)
  return isOff || (isBackedUp && !hasFailed(watch, machine))
    ? findShutdownOfGuest(machine, scene)
    : undefined
}

/** Tells whether a machine that was off on purpose has had its time to come back, or has failed meanwhile. */
export const isDueBack = (watch: SiteWatch, machine: MachineState, scene: Scene): boolean => {
  const node = findNode(watch, machine)
  if (node?.mayBeShutDown || hasFailed(watch, machine)) return true
  const end = machine.kind === 'node' ? undefined : scene.ends.get(machine.vmid)
  // A guest that was off before its node was lost is still off.
  const wasOffBefore = end !== undefined && end.at < (node?.since ?? 0) - OFFLINE_WITHIN_MS
  if (node?.reach === 'offline') return !wasOffBefore
  if (machine.condition === 'unknown') return false
  if (machine.condition !== 'stopped')
    return !isBooting({ ...machine, uptime: machine.uptime ?? 0 })
  return end === undefined || end.failedStart !== undefined
}
