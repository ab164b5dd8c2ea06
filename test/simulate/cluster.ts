/** The small cluster of a history: three nodes and three guests, with three backups of each. */
import { createCluster } from '../../lab/cluster.ts'
import { createCertificates } from '../../lab/proxmox/certificates.ts'
import { defaultsOf } from '../../lab/proxmox/endpoints/guests.ts'
import { type Cast, createCast } from '../../lab/world/default-cluster.ts'
import { createGuest, type NewGuest } from '../../lab/world/new-guests.ts'
import { seeded } from '../../lab/world/random.ts'
import { recordsForBackup } from '../../lab/world/records.ts'
import { GiB, type Guest } from '../../lab/world/types.ts'
import { backupVolume } from '../../lab/world/volumes.ts'
import type { World } from '../../lab/world/world.ts'
import { takeForeignSnapshot } from '../../lab/world/zfs-volumes.ts'
import { type Clock, days, hours } from '../../lib/base/clock.ts'
import { silentLog } from '../../lib/base/log.ts'
import type { Trait } from './history.ts'

export const START = Date.UTC(2026, 5, 10, 12)
export const BACKUPS = 'cluster-backup'
export const EXCLUDED = '/var/lib/media'
export const IMAGE = 'ghcr.io/example/app:2'
export const NODE_OF = { 302: 'pve', 303: 'agent1', 101: 'pve' }

export const isCopy = ({ vmid }: { vmid: number }): boolean => vmid >= 980_000

/** Three nodes with nothing to complain about. */
export const emptyCast = (now: number): Cast => {
  const cast = createCast({ nodes: 3, guests: 0, now, seed: 1 })
  for (const one of cast.storages)
    Object.assign(one, { growth: 0, used: one.used && one.total / 4 })
  for (const node of cast.nodes) Object.assign(node.load, { cpu: 0.1, mem: 0.2, celsius: 45 })
  return cast
}

/** It has been running for 20 days. */
export const oldGuest = (wanted: Omit<NewGuest, 'size' | 'used'>): Guest => {
  const { kind, now } = wanted
  const usual = { size: 8 * GiB, used: GiB, onboot: true, agent: kind === 'qemu' }
  const guest = createGuest({ ...usual, ...wanted, now: now - days(30) })
  delete guest.lock
  delete guest.completedAt
  guest.states.push({ at: now - days(20), status: 'running', since: now - days(20) })
  if (kind === 'lxc') guest.own = defaultsOf(guest)
  return guest
}

export const castWith = (traits: Trait[], now: number): Cast => {
  const cast = emptyCast(now)
  const storage = (name: string) => cast.storages.find((one) => one.name === name)
  if (traits.includes('excluded')) for (const node of cast.nodes) node.excludePaths = [EXCLUDED]
  if (traits.includes('thick'))
    Object.assign(storage('nvme1'), {
      type: 'lvm',
      total: 40 * GiB,
      used: 28 * GiB,
      options: { vgname: 'data' },
    })
  // It keeps its name, by which the further volumes below find it.
  if (traits.includes('zfs'))
    Object.assign(storage('local-lvm'), {
      type: 'zfspool',
      options: { pool: 'rpool/data', sparse: 1 },
    })
  if (traits.includes('retention')) storage(BACKUPS).options['prune-backups'] = 'keep-last=3'

  const add = (vmid: number, kind: Guest['kind'], name: string, on: string) => {
    const node = cast.nodes.find((one) => one.name === NODE_OF[vmid]) ?? cast.nodes[vmid % 3]
    const guest = oldGuest({ vmid, kind, name, node, now, storage: storage(on) })
    cast.guests.push(guest)
    return guest
  }
  const wiki = add(302, 'lxc', 'wiki', 'local-lvm')
  const photos = add(303, 'lxc', 'photos', traits.includes('folder') ? 'local' : 'nvme1')
  const forge = add(101, 'qemu', 'forge', 'local-lvm')
  if (traits.includes('thirty'))
    for (let vmid = 400; vmid < 427; vmid++)
      add(vmid, vmid % 5 === 0 ? 'qemu' : 'lxc', `app${vmid}`, 'local-lvm')
  if (traits.includes('mount')) {
    wiki.own.mp0 = 'local-lvm:vm-302-disk-1,mp=/data,backup=1,size=4G'
    forge.own = { scsi1: 'local-lvm:vm-101-disk-1,size=4G' }
  }
  if (traits.includes('included'))
    wiki.own.mp1 = 'local-lvm:vm-302-disk-2,mp=/mail,backup=0,size=4G'
  if (traits.includes('token'))
    cast.pools.push({ poolid: 'jarvis-restore', comment: 'by the set-up' })
  if (traits.includes('bind')) photos.own.mp0 = '/srv/photos,mp=/photos'
  return cast
}

export const addBackup = (world: World, guest: Guest, at: number, changes: Partial<Guest> = {}) => {
  const records = recordsForBackup(guest, world.node(guest.node).excludePaths)
  const saved = structuredClone({ ...guest, records, snapshots: [], ...changes })
  const backup = { ...backupVolume(BACKUPS, guest, at), notes: saved.name, saved }
  world.storage(BACKUPS).volumes.push(backup)
  return backup
}

/** Of a guest that another cluster has under the same VMID. */
export const addForeignBackup = (world: World, guest: Guest, at: number): void => {
  const net = { ...guest.net, hwaddr: 'BC:24:11:FF:FF:FF' }
  const own = guest.kind === 'lxc' ? defaultsOf({ ...guest, net }) : {}
  const identity = guest.identity && { ...guest.identity, uid: 'stranger'.padEnd(20, '2') }
  addBackup(world, guest, at, { name: 'stranger', net, own, identity, records: {}, data: {} })
}

/** `write` adds records, so that each backup and snapshot holds another state. */
export const addPast = (world: World, traits: Trait[], write: (guest: Guest) => void): void => {
  for (const guest of world.guests) {
    if (traits.includes('snapshots') && (guest.vmid !== 303 || !traits.includes('folder'))) {
      write(guest)
      const { records } = guest
      guest.snapshots.push({
        name: 'trial',
        description: '',
        at: START - days(9),
        vmstate: false,
        records,
      })
      guest.records = {}
    }
    for (const nights of [2, 1, 0]) {
      write(guest)
      if (traits.includes('sanoid'))
        takeForeignSnapshot(world, guest, `autosnap_${nights}_daily`, START - days(nights + 1))
      const changes = { protection: traits.includes('protection') }
      const backup = addBackup(world, guest, START - hours(10) - days(nights), changes)
      if (nights === 0 && traits.includes('truncated')) backup.isTruncated = true
    }
    if (guest.own?.mp1) guest.own.mp1 = guest.own.mp1.replace('backup=0', 'backup=1')
    if (traits.includes('foreign')) addForeignBackup(world, guest, START - hours(9))
    write(guest)
  }
}

let certificates: ReturnType<typeof createCertificates> | undefined

export type Cluster = ReturnType<typeof createCluster>

export const openCluster = (clock: Clock, cast: (now: number) => Cast): Cluster => {
  const cluster = createCluster({
    clock,
    random: seeded(1),
    nodes: 3,
    guests: 0,
    pace: 1,
    quorum: {},
    cast,
    log: silentLog,
    signal: new AbortController().signal,
    keepsConnections: true,
    certificatesOf(world) {
      certificates ??= createCertificates(world.nodes, START)
      return certificates
    },
  })
  cluster.world.nightly.splice(0, Infinity, ...cluster.world.guests.map(({ vmid }) => vmid))
  return cluster
}
