/** The ZFS pools of a node, in the states recorded on OpenZFS 2.4.5. Sizes in bytes. */
import { hasAilment, marksOf } from './ailments.ts'
import { poolFaultsOf, poolOf } from './pool-faults.ts'
import { GiB, type Node, TiB } from './types.ts'
import type { World } from './world.ts'

export type LabPool = { name: string; health: string; used: number; avail: number }

const SPARE_POOL = 'pool tank'

const isDegraded = (node: Node): boolean =>
  hasAilment(node, 'pool-degraded') ||
  poolFaultsOf(node).has('degraded') ||
  poolFaultsOf(node).has('resilvering')

/** A node without a ZFS storage gets a pool from the first fault that needs one, and keeps it. */
export const poolsOn = (node: Node, world: World): LabPool[] => {
  const faults = poolFaultsOf(node)
  if (faults.has('missing')) return []
  const working = isDegraded(node) ? 'DEGRADED' : 'ONLINE'
  const health = faults.has('suspended') ? 'SUSPENDED' : working
  const names = new Set(world.storagesOn(node.name).flatMap((storage) => poolOf(storage) ?? []))
  if (names.size > 0)
    return [...names].map((name) => ({
      name,
      health,
      ...world.figures.pool(name, node, world.now()),
    }))
  if (faults.size > 0 || isDegraded(node) || hasAilment(node, 'pool-errors'))
    marksOf(node).add(SPARE_POOL)
  const used = faults.has('full') ? TiB : GiB
  return marksOf(node).has(SPARE_POOL) ? [{ name: 'tank', health, used, avail: TiB - used }] : []
}
