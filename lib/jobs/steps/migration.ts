/**
 * Whether a guest can migrate, and whether it fits on another node. Proxmox names only some obstacles
 * beforehand. It finds the others after it has shut a container down, and checks no room at all.
 */
import { bytes } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { Proxmox } from '../../cluster/proxmox/client.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type {
  GuestVolume,
  MigrationConditions,
} from '../../cluster/proxmox/migration-conditions.ts'
import type { GuestStatus, StorageRow } from '../../cluster/proxmox/types.ts'
import { UPDATE_SNAPSHOT } from './destroy.ts'
import { isThick, reserveOf } from './room.ts'
import { bridgesIn, type GuestSettings, hostKeysIn } from './settings.ts'

/** Bytes by the name of a storage. */
export type Sizes = Record<string, number>

type Api = Pick<Proxmox, 'guests' | 'nodes' | 'storages'>

export type MigrationNode = {
  node: string
  /** Those that are active. */
  storages: (StorageRow & { isSparse: boolean })[]
  interfaces: string[]
  processor: string
}

export type Mover = MigrationConditions & {
  ref: GuestRef
  from: MigrationNode
  status: GuestStatus
  settings: GuestSettings
  /** It has `lxc.` lines, which can mount anything of its node. */
  hasRawLines: boolean
  /** Its newest snapshot is that of an update by Jarvis. */
  isOnProbation: boolean
  /** The targets of its replication jobs. */
  targets: string[]
  /** Those of them that have a recent copy of its replicated disks. */
  replicas: string[]
}

export const readPlace = async (proxmox: Api, node: string): Promise<MigrationNode> => {
  const [storages, configs, network, status] = await Promise.all([
    proxmox.nodes.storages(node),
    proxmox.storages(),
    proxmox.nodes.network(node),
    proxmox.nodes.status(node),
  ])
  const isSparse = (name: string) => configs.some((c) => c.storage === name && c.isSparse)
  return {
    node,
    storages: storages
      .filter(({ enabled, active }) => enabled && active)
      .map((one) => ({ ...one, isSparse: isSparse(one.storage) })),
    interfaces: network.map(({ name }) => name),
    processor: status.cpuinfo.model,
  }
}

/** Proxmox' preconditions of a container are only the rules of HA, which enforces them itself. */
const conditionsOfContainer = async (
  proxmox: Api,
  ref: GuestRef,
  settings: GuestSettings,
): Promise<MigrationConditions> => {
  const hasSnapshots = (await proxmox.guests.snapshots(ref)).length > 0
  const volumes = disksIn(settings)
    .filter(({ storage, options }) => storage || !options.includes('shared=1'))
    .map(({ volume, gib }) => ({
      volid: volume,
      size: gib * 2 ** 30,
      isCdrom: false,
      hasSnapshots,
    }))
  for (const [key, volid] of Object.entries(settings))
    if (/^unused\d+$/.test(key))
      volumes.push({ volid, size: 0, isCdrom: false, hasSnapshots: false })
  return { volumes, devices: [], barred: [], barredByHa: [] }
}

export const readMover = async (
  proxmox: Api,
  ref: GuestRef,
  from: MigrationNode,
): Promise<Mover> => {
  const status = await proxmox.guests.status(ref)
  const { all: settings, rawHash } = await proxmox.guests.config(ref)
  const seen = {
    ref,
    from,
    status,
    settings,
    hasRawLines: rawHash !== undefined,
    isOnProbation: UPDATE_SNAPSHOT.test(settings.parent ?? ''),
  }
  // Proxmox tells nothing about a VM that is locked.
  if (status.lock)
    return {
      ...seen,
      volumes: [],
      targets: [],
      replicas: [],
      devices: [],
      barred: [],
      barredByHa: [],
    }
  const conditions = await (ref.kind === 'qemu'
    ? proxmox.guests.migrationConditions(ref)
    : conditionsOfContainer(proxmox, ref, settings))
  const hasZfs = from.storages.some(({ type }) => type === 'zfspool')
  const all = hasZfs ? await proxmox.nodes.replication(ref.node) : []
  const jobs = all.filter((job) => job.guest === ref.vmid)
  // Proxmox binds a VM to any job. A container has no replica to lose before its first sync.
  const isBound = ref.kind === 'qemu' || jobs.some((job) => job.hasSynced)
  const working = jobs.filter((job) => job.hasSynced && job.failures === 0 && !job.isDisabled)
  return {
    ...seen,
    ...conditions,
    targets: isBound ? jobs.map(({ target }) => target) : [],
    replicas: working.map(({ target }) => target),
  }
}

const storageName = (volid: string): string => /^([A-Za-z][\w.-]*):/.exec(volid)?.[1] ?? ''
const storageIn = ({ storages }: MigrationNode, name: string) =>
  storages.find((s) => s.storage === name)
const isRunning = ({ status }: Mover): boolean => status.status === 'running'

const isLive = (mover: Mover): boolean => mover.ref.kind === 'qemu' && isRunning(mover)

/** Replication leaves out disks with `replicate=0` and those of other guests (`get_replicatable_volumes`). */
const hasReplica = (mover: Mover, { volid }: GuestVolume, node: string): boolean => {
  const options = disksIn(mover.settings).find(({ volume }) => volume === volid)?.options ?? []
  return (
    mover.replicas.includes(node) &&
    storageIn(mover.from, storageName(volid))?.type === 'zfspool' &&
    volid.includes(`-${mover.ref.vmid}-`) &&
    !options.some((option) => /^replicate=(?:0|no|off|false)$/i.test(option))
  )
}

/** Whether the guest is replicated, but not to that node. */
export const isOffTarget = ({ targets }: Mover, node: string): boolean =>
  targets.length > 0 && !targets.includes(node)

const describeTargets = ({ targets }: Mover): string =>
  `it is replicated only to ${harmless(targets.join(', '), 80)}`

const MOVABLE = ['dir', 'btrfs', 'zfspool', 'lvmthin', 'lvm']

/** `scan_local_volumes` of qemu-server, and `phase1` of pve-container's Migrate.pm. */
const whyVolumeStays = (mover: Mover, volume: GuestVolume, to: string): string | undefined => {
  const name = harmless(volume.volid, 80)
  const storage = storageIn(mover.from, storageName(volume.volid))
  if (storage?.shared) return undefined
  if (volume.isCdrom) return `the local CD ${name} is in its drive`
  if (!storageName(volume.volid)) return `it uses ${name} of its node`
  if (!storage) return `the storage of ${name} is offline`
  if (!MOVABLE.includes(storage.type)) return `Proxmox cannot move disks from ${storage.storage}`
  if (/[:/]base(?:vol)?-\d+-[^/]*\//.test(volume.volid)) return 'it is a linked clone'
  if (!volume.hasSnapshots) return undefined
  const canTakeThem = isLive(mover)
    ? hasReplica(mover, volume, to)
    : ['zfspool', 'btrfs'].includes(storage.type) || volume.volid.endsWith('.qcow2')
  if (canTakeThem) return undefined
  const remedy = mover.isOnProbation
    ? ' from its last update, which you can give up on the page Updates or in Proxmox'
    : ''
  return `it has a snapshot on ${storage.storage}${remedy}`
}

export type MigrationRoute = {
  to: MigrationNode
  /** All local disks go there. Default: the storages of the same names. */
  storage?: string | undefined
  /** What the guest freed there when it left. It gets that back without a reserve. */
  freed?: Sizes | undefined
}

/** Proxmox does not tell what a thin disk holds: at most its size, and at most what its storage holds. */
const sizesOn = (mover: Mover, { to, storage: instead }: MigrationRoute): Sizes => {
  const sizes: Sizes = {}
  for (const source of mover.from.storages) {
    const volumes = mover.volumes.filter(
      (volume) =>
        storageName(volume.volid) === source.storage && !hasReplica(mover, volume, to.node),
    )
    const target = storageIn(to, instead ?? source.storage)
    if (source.shared || !target || volumes.length === 0) continue
    const declared = volumes.reduce((sum, { size }) => sum + size, 0)
    const held = Math.min(declared || Infinity, source.used ?? Infinity)
    const size = isThick(target, target.isSparse, mover.ref.kind) ? declared : held
    sizes[target.storage] = (sizes[target.storage] ?? 0) + size
  }
  return sizes
}

/** The storages of its disks that the node lacks. */
export const storagesMissing = ({ settings, volumes }: Mover, to: MigrationNode): string[] => {
  const all = [...disksIn(settings).map(({ volume }) => volume), ...volumes.map((v) => v.volid)]
  return [...new Set(all.map(storageName))].filter((name) => name && !storageIn(to, name))
}

const whyNoRoom = (mover: Mover, route: MigrationRoute): string | undefined => {
  const { to, freed } = route
  for (const [name, estimate] of Object.entries(sizesOn(mover, route))) {
    const storage = storageIn(to, name)!
    const size = freed?.[name] ?? estimate
    const reserve = freed ? 0 : reserveOf(storage)
    if (size + reserve > (storage.avail ?? 0))
      return `its disks need up to ${bytes(size)}, and ${name} on ${to.node} has room for ${bytes(Math.max(0, (storage.avail ?? 0) - reserve))}`
  }
  return undefined
}

const withoutSnapshots = (mover: Mover): Mover => ({
  ...mover,
  isOnProbation: false,
  volumes: mover.volumes.map((volume) => ({ ...volume, hasSnapshots: false })),
})

/** Why Proxmox would refuse the migration, or it would do harm. The reason continues a sentence. */
export const whyNoMigration = (mover: Mover, route: MigrationRoute): string | undefined => {
  const { to } = route
  const { status, devices, volumes, settings } = mover
  if (status.lock) return `it is locked (${harmless(status.lock, 20)})`
  if (devices.length > 0) return `it uses ${harmless(devices.join(', '), 80)} of its node`
  if (mover.barred.includes(to.node)) return `Proxmox does not allow it on ${to.node}`
  // `prepare` of QemuMigrate.pm refuses this, although the preconditions do not say so.
  if (isLive(mover) && isOffTarget(mover, to.node)) return describeTargets(mover)
  const stays = volumes.map((volume) => whyVolumeStays(mover, volume, to.node)).find(Boolean)
  // Its owner must not give up the way back for a migration that fails all the same.
  if (stays) return (mover.isOnProbation && whyNoMigration(withoutSnapshots(mover), route)) || stays
  const [storage] = route.storage ? [] : storagesMissing(mover, to)
  if (storage) return `${to.node} lacks the storage ${storage}`
  // Networks of SDN are not among the interfaces of either node.
  const bridge = bridgesIn(settings).find(
    (name) => mover.from.interfaces.includes(name) && !to.interfaces.includes(name),
  )
  if (bridge && isRunning(mover)) return `${to.node} lacks the bridge ${harmless(bridge, 20)}`
  return whyNoRoom(mover, route)
}

/** Why the guest may fail on that node, although Proxmox would move it. Only a person may risk that. */
export const whyTied = (mover: Mover, to: MigrationNode): string | undefined => {
  const { settings, hasRawLines, from } = mover
  if (isOffTarget(mover, to.node)) return describeTargets(mover)
  if (hasRawLines) return 'its lxc settings may depend on its node'
  const [key] = hostKeysIn(settings)
  if (key) return `its setting ${harmless(key, 40)} may depend on its node`
  const usesHostCpu = /^(?:cputype=)?(?:host|max)\b/.test(settings.cpu ?? '')
  return usesHostCpu && from.processor !== to.processor
    ? `it uses the processor type host, and ${to.node} has another processor`
    : undefined
}

/** Takes the room of the guest from the place, for the plan of the next guest. */
export const occupy = (mover: Mover, to: MigrationNode): void => {
  for (const [name, size] of Object.entries(sizesOn(mover, { to }))) {
    const storage = storageIn(to, name)!
    storage.avail = (storage.avail ?? 0) - size
  }
}
