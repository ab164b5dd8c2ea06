/** A ZFS pool that is full, suspended or missing is one incident, which lists its storages and guests. Pure. */

import { list } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { isBelow, nameOf } from '../../../base/sanitize.ts'
import { isServiceOutage } from '../../../base/sentences/problem.ts'
import { guestKey } from '../../../cluster/state/find-guest.ts'
import type { GuestState, NodeState, StorageState, Use } from '../../../cluster/state/types.ts'
import type { Problem } from '../problems.ts'
import { nodeKey, onlineNodes, realGuestsOn, storageKey } from '../scene.ts'
import type { Evidence, Scene } from '../types.ts'
import { sameCauseLine } from '../words.ts'
import { freeOf, poolBelow, poolName, storageLimiting, storagesOnPool } from '../zfs.ts'
import type { CauseLink, FindLinks } from './graph.ts'

const MOST_GUESTS = 30
const MiB = 1024 ** 2
/** With this much room, `guest_resume` accepts a frozen VM, which then needs its own incident and runbook. */
const ROOM_TO_RESUME = 256 * MiB

/** Proxmox does not tell on which pool a directory is, but all datasets of one have the same free room. */
export const sharesRoom = (use: Use | undefined, others: readonly (Use | undefined)[]): boolean =>
  use !== undefined &&
  others.some(
    (other) => other && Math.abs(freeOf(use) - freeOf(other)) <= Math.max(MiB, freeOf(other) / 100),
  )

/** A pool is mounted at its name unless its owner has chosen otherwise. */
export const listGuestsOnPool = (node: NodeState, pool: string, scene: Scene): GuestState[] => {
  const storages = storagesOnPool(node.name, pool, scene).map(({ storage }) => storage)
  return realGuestsOn(scene, node.name).filter(
    ({ vmid }) =>
      scene.storagesOf?.(vmid)?.some((name) => storages.includes(name)) ||
      scene.hardwareOf?.(vmid)?.bindMounts?.some((folder) => isBelow(folder, `/${pool}`)),
  )
}

/** No step in a guest can help while its disk does not answer. */
const mayLackDisk = (problem: Problem): boolean =>
  problem.failedStart !== undefined ||
  isServiceOutage(problem) ||
  problem.kind === 'guest.unresponsive'

const linkPool = (
  node: NodeState,
  pool: string,
  problems: readonly Problem[],
  scene: Scene,
): CauseLink[] => {
  const on = (object: string, kind: string): Problem[] =>
    problems.filter((one) => one.object === object && one.kind === kind)
  const ofPool = (kind: string): Problem[] =>
    on(nodeKey(node), kind).filter(({ detail }) => detail === poolName(pool))
  const ofStorages = (storages: StorageState[], kind: string): Problem[] =>
    storages.flatMap((storage) => on(storageKey(storage), kind))

  const own = storagesOnPool(node.name, pool, scene)
  const read = scene.probes.node('zfsPools', node.name)
  const space = read.isKnown ? read.value.find(({ name }) => name === pool)?.space : undefined
  const rooms = [space, ...own.map(({ use }) => use)]
  const folders = scene.snapshot.storages.filter(
    ({ plugin, nodes, use }) =>
      plugin === 'dir' && nodes.includes(node.name) && sharesRoom(use, rooms),
  )
  const causes = [...ofPool('pool.space'), ...ofStorages(own, 'storage.full')]
  const isFull = causes.some(({ severity }) => severity === 'crit')

  const ofGuest = (guest: GuestState): Problem[] => {
    const limit = storageLimiting(guest, scene)
    const disk = limit && poolBelow(limit, scene) === pool ? on(guestKey(guest), 'guest.disk') : []
    const { disks = [], bindMounts = [], storages = [] } = scene.hardwareOf?.(guest.vmid) ?? {}
    const isOnPool = ({ cause, detail }: Problem): boolean => {
      const volume = disks.find(({ mount }) => mount === detail)
      if (volume)
        return cause === 'pool-full' && own.some(({ storage }) => storage === volume.storage)
      if (!isFull || bindMounts.length === 0 || cause === 'inodes') return false
      const seen = scene
        .inside?.(guestKey(guest))
        ?.fileSystems?.find(({ mount }) => mount === detail)
      return (
        sharesRoom(seen?.bytes, rooms) ||
        bindMounts.every((path) => `${path}/`.startsWith(`/${pool}/`))
      )
    }
    const cannotWrite = [...own, ...folders].some(
      ({ storage, use }) => storages.includes(storage) && use && freeOf(use) < ROOM_TO_RESUME,
    )
    return [
      ...disk,
      ...on(guestKey(guest), 'guest.filesystem').filter(isOnPool),
      ...(cannotWrite ? on(guestKey(guest), 'guest.io-error') : []),
    ]
  }
  const effectsOfFull = (): Problem[] => [
    ...ofStorages(folders, 'storage.full'),
    ...ofStorages([...own, ...folders], 'storage.filling'),
    ...(sharesRoom(node.root, rooms) ? on(nodeKey(node), 'node.disk') : []),
    ...realGuestsOn(scene, node.name).flatMap(ofGuest),
  ]
  const effectsOfSuspension = (): Problem[] => {
    const guests = ofPool('pool.suspended')[0]?.guests?.map((vmid) => keyOf('guest', vmid))
    if (!guests) return []
    return [
      ...on(nodeKey(node), 'process.stuck'),
      ...problems.filter((one) => guests.includes(one.object) && mayLackDisk(one)),
    ]
  }
  const tell: CauseLink['tell'] = (root, effects) => ({
    ...root,
    evidence: [...root.evidence, ...guestsOn(node, pool, scene), ...effects.map(lineOf)],
    victims: effects.filter(isFrozen).map(({ name }) => name),
  })
  return [
    { causes, effects: causes.length > 0 ? effectsOfFull() : [], tell },
    // A rescan of its storages cannot help: pvestatd already tries to import the pool every 10 s.
    {
      causes: [...ofPool('pool.missing'), ...ofPool('pool.suspended')],
      effects: [...ofStorages(own, 'storage.away'), ...effectsOfSuspension()],
      tell,
    },
  ]
}

const isFrozen = ({ kind }: Problem): boolean => kind === 'guest.io-error'

/** After a restart, only its label tells that a victim is no news. */
const lineOf = (effect: Problem): Evidence =>
  isFrozen(effect)
    ? { label: effect.name, value: 'frozen until its pool has room' }
    : sameCauseLine(`${effect.name} ${effect.says}.`)

/** Also those that are stopped, or have no problem of their own yet. */
const guestsOn = (node: NodeState, pool: string, scene: Scene): Evidence[] => {
  const guests = listGuestsOnPool(node, pool, scene).map(
    ({ vmid, name }) => `${vmid} ${nameOf(name)}`,
  )
  const more = guests.length > MOST_GUESTS ? [`${guests.length - MOST_GUESTS} more`] : []
  const value = list([...guests.slice(0, MOST_GUESTS), ...more])
  return guests.length > 0 ? [{ label: 'Guests on it', value }] : []
}

export const linkPools: FindLinks = (problems, scene) =>
  problems.some(({ kind }) => /^(?:pool\.(?:space|missing|suspended)|storage\.full)$/.test(kind))
    ? onlineNodes(scene).flatMap((node) =>
        (scene.poolsOf?.(node.name) ?? []).flatMap((pool) => linkPool(node, pool, problems, scene)),
      )
    : []
