/** Restores backups. Follows pve-container's API2/LXC.pm and qemu-server's API2/Qemu.pm. */

import { messageOf } from '../../../../lib/base/errors.ts'
import { nameBackup } from '../../../containers/containers.ts'
import { createGuest, hwaddrOf } from '../../../world/new-guests.ts'
import {
  configPath,
  type Guest,
  inBrief,
  isRunning,
  type Kind,
  type Node,
} from '../../../world/types.ts'
import { storageOn } from '../../../world/volumes.ts'
import type { Caller } from '../../access.ts'
import { needed, text } from '../../parameters.ts'
import { died, forbidden, noQuorum, Refusal } from '../../response.ts'
import { type Call, type Kit, type Route, remote } from '../../routing.ts'
import type { Work } from '../../tasks.ts'
import { applyConfig, configOf, defaultsOf } from '../guests.ts'
import { adoptIdentity, prepareIdentity, requireAllowedVmid } from '../identity.ts'
import { unpackContainer, unpackVm, wantedMounts } from './unpack.ts'

/** Backups that the lab starts with take the state of their guest when they are first read. */
export const archiveOf = ({ world, access }: Kit, caller: Caller, node: Node, volid: string) => {
  const storage = storageOn(world, volid.split(':')[0]!, node)
  const volume = storage.volumes.find(
    (v) => v.volid === volid && (v.node ?? node.name) === node.name,
  )
  const guest = world.guest(String(volume?.vmid))
  if (volume && guest)
    volume.saved ??= structuredClone({
      ...guest,
      data: undefined,
      records: {},
      readHostKey: undefined,
    })
  if (!volume?.saved) throw died(`volume '${volid}' does not exist`)
  const needs = [
    [`/storage/${storage.name}`, 'Datastore.AllocateSpace'],
    [`/vms/${volume.vmid}`, 'VM.Backup'],
  ] as const
  for (const [path, privilege] of needs)
    if (!access.can(caller, path, [privilege])) throw forbidden(path, [privilege])
  return { ...volume, saved: volume.saved }
}

/** The settings of the archive, Protection included, unless the call names others. */
const takeSettings = ({ world }: Kit, guest: Guest, saved: Guest, values: Call['values']) => {
  const { name, cores, memory, onboot, tags, agent, data, protection, description } =
    structuredClone(saved)
  Object.assign(guest, { name, cores, memory, onboot, tags, agent, data, protection, description })
  // A copy has the downloads of its original.
  guest.published ??= saved.published
  const card = String(configOf(saved).net0 ?? '')
  const hwaddr = values.unique === '1' ? hwaddrOf(guest.vmid) : saved.net.hwaddr
  const net0 = card.replace(saved.net.hwaddr, hwaddr)
  applyConfig(guest, { ...values, ...(card && { net0 }) }, world.random)
  guest.net.hwaddr = hwaddr
  if (values.pool) guest.pool = values.pool
  guest.completedAt = world.now()
  delete guest.isEmpty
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
  if (old && old.kind !== kind) throw died(`${who} already exists on node '${old.node}'`)
  if (old?.lock) throw died(`unable to restore ${who} - ${inBrief(kind)} is locked (${old.lock})`)
  if (old?.protection) throw died(`unable to restore ${who} - protection mode enabled`)
  if (!old) requireAllowedVmid(world, vmid)
  const may = (path: string, privilege: string) => access.can(caller, path, [privilege])
  if (values.pool && !world.pools.some(({ poolid }) => poolid === values.pool))
    throw died(`pool '${values.pool}' does not exist`)
  const mayAllocate =
    may(`/vms/${vmid}`, 'VM.Allocate') || may(`/pool/${values.pool}`, 'VM.Allocate')
  if (!mayAllocate && !(old && may(`/vms/${vmid}`, 'VM.Backup')))
    throw new Refusal(403, 'Permission check failed\n')
  if (old && values.rootfs && !may(`/vms/${vmid}`, 'VM.Config.Disk'))
    throw forbidden(`/vms/${vmid}`, ['VM.Config.Disk'])
  const archive = archiveOf(kit, caller, node, values.ostemplate ?? values.archive!)
  const saved = { ...archive.saved }
  if (kind === 'lxc') saved.own ??= defaultsOf(saved)
  const usual = kind === 'lxc' ? 'local' : saved.disk.storage
  const storage = storageOn(world, values.rootfs?.split(':')[0] ?? values.storage ?? usual, node)
  await writeFile(configPath(kind, node.name, vmid))

  const { size, used } = saved.disk
  const guest = old ?? createGuest({ vmid, kind, node, storage, size, used, now: world.now() })
  const previousUid = old?.identity?.uid
  guest.lock = 'create'
  if (!old) {
    guest.disk.destroyed = true
    guest.isReserved = true
    world.settle(guest)
  }
  const container = async (work: Work): Promise<void> => {
    const bind = wantedMounts(saved, values).find((disk) => !disk.storage)
    const isRefused = bind !== undefined && caller.authid !== 'root@pam'
    try {
      if (isRefused)
        throw new Error(`restoring '${bind.key}' to bind mount is only possible for root`)
      await unpackContainer({ world, work, guest, archive: { ...archive, saved }, values })
      await kit.disks().copy(nameBackup(saved.vmid, archive.at), guest)
    } catch (thrown) {
      // Once Proxmox has begun to make volumes, a failure costs the configuration too.
      if (!old || !isRefused) world.remove(guest)
      throw new Error(`unable to restore ${who} - ${messageOf(thrown).trimEnd()}`)
    }
  }
  const vm = (work: Work): Promise<void> =>
    unpackVm({ world, work, guest, archive, values }).catch((thrown) => {
      guest.isEmpty = true
      work.log(
        `error before or during data restore, some or all disks were not completely restored. VM ${vmid} state is NOT cleaned up.`,
      )
      throw thrown
    })
  const run = (work: Work): Promise<void> =>
    work.marked(guest, 'create', async () => {
      delete guest.isReserved
      prepareIdentity(guest, previousUid, saved)
      await (kind === 'lxc' ? container(work) : vm(work))
      takeSettings(kit, guest, saved, values)
      adoptIdentity(world, guest, saved, values.unique === '1')
    })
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
