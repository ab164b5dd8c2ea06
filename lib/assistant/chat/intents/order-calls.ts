/** The tool call for each verb of an order, by the kind of its target. */
import { keyOf } from '../../../base/keys.ts'
import { guestRef } from '../../../base/sites.ts'
import type { ClusterSnapshot, GuestState } from '../../../cluster/state/types.ts'
import type { NamedService } from '../lookups/saying.ts'
import type { Verb } from './languages/language.ts'
import { findTarget, type OrderTarget } from './targets.ts'
import type { OrderTiming } from './timing.ts'

/** `mute`, `unmute`, `pause` and `resume` are no tools; routes/chat/own-orders.ts carries them out. */
export type OrderCall = {
  tool: string
  args: Record<string, unknown>
  timing?: OrderTiming
  /** The id of the application that a start for later means. The tool would restart one that runs by then. */
  starts?: string | undefined
}

const MiB = 2 ** 20
const GiB = 2 ** 30

type Tools = Partial<Record<Verb, string>>

const nodeTools: Tools = {
  start: 'wake_node',
  wake: 'wake_node',
  shutdown: 'node_shutdown',
  reboot: 'node_reboot',
  update: 'node_update',
  free: 'space_free',
}
const guestTools: Tools = {
  start: 'guest_start',
  shutdown: 'guest_shutdown',
  reboot: 'guest_reboot',
  force: 'guest_stop',
  backup: 'guest_backup',
  test: 'backup_test',
  restore: 'guest_restore',
  snapshot: 'guest_snapshot',
  migrate: 'guest_migrate',
  delete: 'guest_delete',
  restoreOver: 'guest_restore_over',
  findWorking: 'backup_find_working',
  addToJob: 'backup_job_add',
  rollback: 'guest_rollback',
  unlock: 'guest_unlock',
  update: 'guest_update',
  images: 'guest_update',
  application: 'guest_update',
  free: 'space_free',
  rehearse: 'guest_update_rehearse',
}

const containerTools: Tools = {
  start: 'guest_docker_start',
  shutdown: 'guest_docker_stop',
  force: 'guest_docker_stop',
  reboot: 'guest_docker_restart',
}

/** The tools that an order with a verb and a name can call. */
export const orderedTools: readonly string[] = [nodeTools, guestTools, containerTools].flatMap(
  (tools) => Object.values(tools),
)

/** Undefined if the verb does not fit the target, or `value` does not fit the verb. */
export const callOf = (
  verb: Verb,
  target: OrderTarget,
  value: string | undefined,
  snapshot: ClusterSnapshot,
): OrderCall | undefined => {
  const key =
    target.kind === 'node'
      ? keyOf('node', target.node.name)
      : keyOf('guest', guestRef(target.guest))
  if (verb === 'mute' || verb === 'unmute') return { tool: verb, args: { objects: [key] } }
  if (target.kind === 'node') {
    const [tool, node] = [nodeTools[verb], target.node.name]
    if (!tool || value !== undefined) return undefined
    return { tool, args: verb === 'update' ? { nodes: [node] } : { node } }
  }
  const { vmid } = target.guest
  const tool = guestTools[verb]
  if (tool && (verb === 'images' || verb === 'application'))
    return { tool, args: { vmids: [vmid], [verb]: true } }
  if (tool?.startsWith('guest_update')) return { tool, args: { vmids: [vmid] } }
  const more = tool ? argumentsOf(verb, value, snapshot) : editOf(verb, target.guest, value ?? '')
  return more && { tool: tool ?? 'guest_configure', args: { vmid, ...more } }
}

const argumentsOf = (
  verb: Verb,
  value: string | undefined,
  snapshot: ClusterSnapshot,
): object | undefined => {
  if (verb === 'migrate') {
    const [node, other] = findTarget(snapshot, value ?? '', 'node').exact
    return node?.kind === 'node' && !other ? { target: node.node.name } : undefined
  }
  if (value?.includes(' ')) return undefined
  if (verb === 'snapshot') return { name: value ?? snapshotName(snapshot.now) }
  if (verb === 'rollback')
    return value && !/^(snap|backup|yesterday|before|last)\w*$/.test(value)
      ? { snapshot: value }
      : undefined
  if (value === undefined) return {}
  const storage = snapshot.storages.find((s) => s.storage.toLowerCase() === value)?.storage
  return verb === 'backup' && storage ? { storage } : undefined
}

/** `4gb` in bytes. People write GB for the GiB that Proxmox shows. */
const sizeOf = (value: string): number | undefined => {
  const [, amount, unit] = /^(\d+(?:\.\d+)?)([mg])(?:i?b|igs?)?$/.exec(value) ?? []
  return amount ? Number(amount) * (unit === 'g' ? GiB : MiB) : undefined
}

const editOf = (verb: Verb, guest: GuestState, value: string): object | undefined => {
  const size = sizeOf(value)
  if (verb === 'onboot' || verb === 'noOnboot') return { onboot: verb === 'onboot' }
  if (verb === 'cores' && /^\d{1,3}$/.test(value)) return { cores: Number(value) }
  if (verb === 'memory' && size) return { memoryMiB: Math.round(size / MiB) }
  if (verb === 'tag' && /^\w[\w+.-]*$/.test(value)) return { tags: [...guest.tags, value] }
  if (verb === 'untag' && guest.tags.includes(value))
    return { tags: guest.tags.filter((tag) => tag !== value) }
  const from = verb === 'disk' ? 0 : verb === 'diskBy' ? guest.disk?.total || undefined : undefined
  if (!size || from === undefined) return undefined
  // The usual first disk. Its approval names the disk and both sizes.
  const disk = guest.kind === 'lxc' ? 'rootfs' : 'scsi0'
  return { grow: { disk, toGiB: Math.ceil((from + size) / GiB) } }
}

export const serviceCallOf = (
  verb: Verb,
  { checks, guest, node, owner, application, applicationId }: NamedService,
): OrderCall | undefined => {
  if (checks.length > 0 && (verb === 'pause' || verb === 'resume'))
    return { tool: verb, args: { checks } }
  const ofChecks = checks.map((name) => keyOf('check', name))
  // A mute of its checks would not keep Jarvis from restarting the application.
  const whole = applicationId ? [keyOf('application', applicationId)] : []
  const objects = verb === 'mute' && applicationId ? whole : [...whole, ...ofChecks]
  if (objects.length > 0 && (verb === 'mute' || verb === 'unmute'))
    return { tool: verb, args: { objects } }
  const machine = guest ?? node
  if (!machine || !owner) return undefined
  const place = machine.kind === 'node' ? { node: machine.node } : { vmid: machine.vmid }
  if (application && (verb === 'reboot' || verb === 'start'))
    return { tool: 'application_restart', args: { ...place, application } }
  if (application && (verb === 'shutdown' || verb === 'force'))
    return { tool: 'application_stop', args: { ...place, application } }
  if (owner.kind === 'unit')
    return verb === 'reboot'
      ? { tool: 'guest_unit_restart', args: { ...place, unit: owner.name } }
      : undefined
  const tool = containerTools[verb]
  return tool ? { tool, args: { ...place, container: owner.name } } : undefined
}

/** `manual-20261221-0448`, in UTC. */
const snapshotName = (now: number) =>
  `manual-${new Date(now).toISOString().slice(0, 16).replace(/[-:]/g, '').replace('T', '-')}`
