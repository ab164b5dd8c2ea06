/**
 * Restores backups. Over a guest, its disk is deleted before the archive is read, so a failure leaves
 * neither. Follows pve-container's API2/LXC.pm and qemu-server's API2/Qemu.pm.
 */
import { messageOf } from '../../../../lib/base/errors.ts'
import { createGuest, hwaddrOf } from '../../../world/new-guests.ts'
import {
  configPath,
  type Guest,
  inBrief,
  isRunning,
  type Kind,
  type Node,
} from '../../../world/types.ts'
import { copying, freeDisk, hasRoom, occupy, storageOn } from '../../../world/volumes.ts'
import type { Caller } from '../../access.ts'
import { needed, text } from '../../parameters.ts'
import { died, forbidden, noQuorum, Refusal } from '../../response.ts'
import { type Call, type Kit, type Route, remote } from '../../routing.ts'
import type { Work } from '../../tasks.ts'
import { applyConfig, configOf } from '../guests.ts'

/** Backups that the lab starts with take the state of their guest when they are first read. */
export const archiveOf = ({ world, access }: Kit, caller: Caller, node: Node, volid: string) => {
  const storage = storageOn(world, volid.split(':')[0]!, node)
  const volume = storage.volumes.find(
    (v) => v.volid === volid && (v.node ?? node.name) === node.name,
  )
  const guest = world.guest(String(volume?.vmid))
  if (volume && guest)
    volume.saved ??= structuredClone({ ...guest, data: undefined, readHostKey: undefined })
  if (!volume?.saved) throw died(`volume '${volid}' does not exist`)
  const needs = [
    [`/storage/${storage.name}`, 'Datastore.AllocateSpace'],
    [`/vms/${volume.vmid}`, 'VM.Backup'],
  ] as const
  for (const [path, privilege] of needs)
    if (!access.can(caller, path, [privilege])) throw forbidden(path, [privilege])
  return { ...volume, saved: volume.saved }
}

const VMA_FULL = 'blk_pwrite to  failed (-28)'

/** A VM loses its disks with `backup=0`; over the original they stay as unused (seen on PVE 9.2.11). */
const withoutExcluded = (own: NonNullable<Guest['own']>, isOver: boolean) => {
  let unused = 0
  return Object.fromEntries(
    Object.entries(own).flatMap(([key, value]) => {
      const [volume = '', ...options] = String(value).split(',')
      if (!options.includes('backup=0')) return [[key, value]]
      return isOver && volume[0] !== '/' ? [[`unused${unused++}`, volume]] : []
    }),
  )
}

export const restore = async (
  kit: Kit,
  kind: Kind,
  { values, node, caller }: Call,
): Promise<string> => {
  const { world, access, tasks, writeFile } = kit
  if (!world.isQuorate()) throw noQuorum()
  const vmid = Number(values.vmid)
  const who = `${inBrief(kind)} ${vmid}`
  const old = world.guest(String(vmid))
  if (old && values.force !== '1') throw died(`${who} already exists on node '${old.node}'`)
  if (old && isRunning(old)) throw died("can't overwrite running container")
  if (old?.protection) throw died(`unable to restore ${who} - protection mode enabled`)
  const may = (path: string, privilege: string) => access.can(caller, path, [privilege])
  if (values.pool && !world.pools.some(({ poolid }) => poolid === values.pool))
    throw died(`pool '${values.pool}' does not exist`)
  const mayAllocate =
    may(`/vms/${vmid}`, 'VM.Allocate') || may(`/pool/${values.pool}`, 'VM.Allocate')
  if (!mayAllocate && !(old && may(`/vms/${vmid}`, 'VM.Backup')))
    throw new Refusal(403, 'Permission check failed\n')
  if (old && values.rootfs && !may(`/vms/${vmid}`, 'VM.Config.Disk'))
    throw forbidden(`/vms/${vmid}`, ['VM.Config.Disk'])
  const { saved, volid, isTruncated } = archiveOf(
    kit,
    caller,
    node,
    values.ostemplate ?? values.archive!,
  )
  const usual = kind === 'lxc' ? 'local' : saved.disk.storage
  const storage = storageOn(world, values.rootfs?.split(':')[0] ?? values.storage ?? usual, node)
  await writeFile(configPath(kind, node.name, vmid))

  const { size, used } = saved.disk
  const fresh = createGuest({ vmid, kind, node, storage, size, used, now: world.now() })
  const { name, cores, memory, onboot, tags, agent, own, net, data } = structuredClone(saved)
  const guest: Guest = { ...fresh, name, cores, memory, onboot, tags, agent, data }
  if (old) {
    freeDisk(world, old)
    Object.assign(old, guest, { states: old.states })
  } else world.settle(guest)
  const made = old ?? guest
  const run = async (work: Work): Promise<void> => {
    try {
      work.log(`restoring '${volid}' now..`)
      const fits = !storage.full && hasRoom(world, storage, node, used)
      occupy(storage, node, used)
      await work.take(copying(used))
      if (kind === 'qemu' && (!fits || isTruncated)) {
        const why = fits ? 'short vma extent (515618 < 1049088)' : VMA_FULL
        work.log(`vma: restore failed - ${why}`)
        throw new Error(
          "command 'set -o pipefail && zstd -q -d -c | vma extract' failed: exit code 133",
        )
      }
      if (!fits) throw new Error('unable to write: No space left on device')
      if (isTruncated) {
        work.log('tar: Unexpected EOF in archive')
        throw new Error("command 'tar xpf - --zstd' failed: exit code 2")
      }
    } catch (thrown) {
      freeDisk(world, made)
      if (kind === 'qemu') {
        made.isEmpty = true
        delete made.lock
        work.log(
          `error before or during data restore, some or all disks were not completely restored. VM ${vmid} state is NOT cleaned up.`,
        )
        throw thrown
      }
      world.remove(made)
      throw new Error(`unable to restore ${who} - ${messageOf(thrown).trimEnd()}`)
    }
    if (own) made.own = kind === 'qemu' ? withoutExcluded(own, old !== undefined) : own
    const card = String(configOf(saved).net0)
    const net0 = values.unique === '1' ? card.replace(net.hwaddr, hwaddrOf(vmid)) : card
    applyConfig(made, { ...values, ...(configOf(saved).net0 && { net0 }) }, world.random)
    if (old) made.net = net
    if (values.pool) made.pool = values.pool
    made.completedAt = world.now()
    delete made.lock
    delete made.isEmpty
  }
  const type = kind === 'lxc' ? 'vzrestore' : 'qmrestore'
  return tasks.start({ node: node.name, type, id: String(vmid), authid: caller.authid, run })
}

export const restoreRoutes = (kit: Kit): Route[] => [
  remote(
    'vzdump/extractconfig',
    'all',
    ({ caller, node, values }) => {
      const {
        digest: _,
        lock: __,
        ...config
      } = configOf(archiveOf(kit, caller, node, values.volume!).saved)
      return Object.entries(config)
        .map(([key, value]) => (key === 'description' ? '' : `${key}: ${value}\n`))
        .join('')
    },
    { privileged: true, rules: { volume: needed(text()) } },
  ),
]
