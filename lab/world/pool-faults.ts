/** What can be wrong with the ZFS pools of a node. */
import type { Node, Storage } from './types.ts'

export const POOL_FAULTS = [
  'degraded',
  'resilvering',
  'damaged',
  'suspended',
  'missing',
  'full',
] as const

export type PoolFault = (typeof POOL_FAULTS)[number]

const faults = new WeakMap<Node, Set<PoolFault>>()

export const poolFaultsOf = (node: Node): Set<PoolFault> => {
  if (!faults.has(node)) faults.set(node, new Set())
  return faults.get(node)!
}

/** `rpool` of a storage on `rpool/data`. */
export const poolOf = ({ type, options }: Storage): string | undefined =>
  type === 'zfspool' ? String(options.pool).split('/')[0] : undefined

/** A directory is on a pool if it is below its mount point. A node with `rpool` has its root there. */
export const isOnPool = (storage: Storage, pool: string): boolean =>
  poolOf(storage) === pool ||
  (storage.type === 'dir' &&
    (String(storage.options.path).startsWith(`/${pool}/`) ||
      (pool === 'rpool' && storage.total === undefined)))
