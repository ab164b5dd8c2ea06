/** The disks that can be reported as full, each with its present use and the name of its series. Pure. */
import { keyOf } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import { type DiskUse, diskSubject } from '../../cluster/history/disks.ts'
import { type FileSystem, FULL } from '../../cluster/inside/types.ts'
import { guestKey } from '../../cluster/state/find-guest.ts'
import type { GuestState, NodeState, StorageState, Use } from '../../cluster/state/types.ts'
import { seesGuest, shareOf } from '../diagnosis/scene.ts'
import type { ProblemKind } from './registry.ts'
import {
  datastoreOf,
  nodeKey,
  onlineNodes,
  realGuests,
  seesNode,
  seesStorage,
  storageConfigOf,
  storageKey,
} from './scene.ts'
import type { Scene } from './types.ts'
import { poolName, spaceOf } from './zfs.ts'

export const FULL_KINDS: readonly ProblemKind[] = [
  'guest.disk',
  'guest.filesystem',
  'node.disk',
  'pool.full',
  'pool.space',
  'storage.full',
  'storage.filling',
  'pbs.datastore-full',
]

export type FullDisk = DiskUse & {
  /** The id of the problem that it has when it is full. */
  problem: string
  /** Untrusted. */
  title: string
  /** Its use is a fraction of 1, and not bytes. */
  isShare?: boolean
}

/** A guest decides how many file systems it reports, and each may become a series. */
const MOST_FILE_SYSTEMS = 10

const rootDisk = (kind: ProblemKind, object: string, use: Use | undefined): FullDisk[] =>
  use
    ? [{ problem: `${kind} ${object}`, title: 'Root disk', subject: diskSubject(object), use }]
    : []

const fileSystem = (object: string, { mount, bytes, inodes }: FileSystem): FullDisk => {
  const problem = `guest.filesystem ${object} ${mount}`
  const [space = 0, files = 0] = [shareOf(bytes), shareOf(inodes)]
  if (files <= space || space >= FULL)
    return { problem, title: `Space on ${mount}`, subject: diskSubject(object, mount), use: bytes }
  return {
    problem,
    title: `Inodes on ${mount}`,
    subject: diskSubject(object, `inodes ${mount}`),
    use: { used: files, total: 1 },
    isShare: true,
  }
}

const ofGuest = (guest: GuestState, scene: Scene): FullDisk[] => {
  const object = guestKey(guest)
  if (guest.condition !== 'running' || !seesGuest(scene, object)) return []
  const inside = (scene.inside?.(guestKey(guest))?.fileSystems ?? [])
    .map((one) => fileSystem(object, one))
    .filter(({ subject }) => guest.kind === 'qemu' || subject !== diskSubject(object, '/'))
    .sort((a, b) => (shareOf(b.use) ?? 0) - (shareOf(a.use) ?? 0))
  return [...rootDisk('guest.disk', object, guest.disk), ...inside.slice(0, MOST_FILE_SYSTEMS)]
}

/** A storage has a series already, which Proxmox fills for the last month. */
const seriesOfStorage = (
  scene: Scene,
  fits: (storage: StorageState) => boolean,
): DiskUse | undefined => {
  const storage = scene.snapshot.storages.find(
    (one) => fits(one) && seesStorage(scene, storageKey(one)),
  )
  return storage?.use && { subject: storageKey(storage), use: storage.use }
}

const thinPools = (node: NodeState, scene: Scene): FullDisk[] => {
  const pools = scene.probes.node('thinPools', node.name)
  return (pools.isKnown ? pools.value : []).map(({ name, data, metadata }) => {
    const storage = seriesOfStorage(
      scene,
      (one) => one.nodes.includes(node.name) && storageConfigOf(one, scene)?.thinPool === name,
    )
    // The data of a storage has an incident of its own.
    const isData = !storage && data > metadata
    return {
      problem: `pool.full ${nodeKey(node)} ${nameOf(name)}`,
      title: `${isData ? 'Data' : 'Metadata'} of ${nameOf(name)}`,
      subject: diskSubject(nodeKey(node), `${isData ? 'data' : 'metadata'} ${name}`),
      use: { used: isData ? data : metadata, total: 1 },
      isShare: true,
    }
  })
}

const zfsPools = (node: NodeState, scene: Scene): FullDisk[] => {
  const pools = scene.probes.node('zfsPools', node.name)
  return (pools.isKnown ? pools.value : []).flatMap((pool) => {
    const use = spaceOf(node.name, pool, scene)
    if (!use) return []
    const series = seriesOfStorage(
      scene,
      (one) => one.nodes.includes(node.name) && storageConfigOf(one, scene)?.dataset === pool.name,
    ) ?? { subject: diskSubject(nodeKey(node), `zfs ${pool.name}`), use }
    const name = poolName(pool.name)
    return { problem: `pool.space ${nodeKey(node)} ${name}`, title: `Pool ${name}`, ...series }
  })
}

const ofNode = (node: NodeState, scene: Scene): FullDisk[] =>
  seesNode(scene, nodeKey(node))
    ? [
        ...rootDisk('node.disk', nodeKey(node), node.root),
        ...thinPools(node, scene),
        ...zfsPools(node, scene),
      ]
    : []

const ofStorage = (storage: StorageState, scene: Scene): FullDisk[] => {
  const { use } = storage
  const subject = storageKey(storage)
  if (!use || !seesStorage(scene, subject)) return []
  return [
    { problem: `storage.full ${subject}`, title: 'Used', subject, use },
    { problem: `storage.filling ${subject}`, title: 'Used', subject, use },
  ]
}

const datastores = (scene: Scene): FullDisk[] =>
  (scene.backupServers ?? []).flatMap(({ name: server, reading, failure }) =>
    (reading?.datastores ?? []).flatMap(({ name, use }) => {
      if (!use || failure) return []
      const object = keyOf('backup-server', server, name)
      const own = { subject: diskSubject(object, 'datastore'), use }
      const series = seriesOfStorage(scene, (one) => datastoreOf(one, scene)?.key === object) ?? own
      return { problem: `pbs.datastore-full ${object}`, title: 'Used', ...series }
    }),
  )

/** Only those with a current reading. */
export const disksIn = (scene: Scene): FullDisk[] => [
  ...realGuests(scene).flatMap((guest) => ofGuest(guest, scene)),
  ...onlineNodes(scene).flatMap((node) => ofNode(node, scene)),
  ...scene.snapshot.storages.flatMap((storage) => ofStorage(storage, scene)),
  ...datastores(scene),
]
