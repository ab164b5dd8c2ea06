/** The directory storages that have had a disk of their own, so that its loss shows, also after a restart. */

import type { Db } from '../../base/db/db.ts'
import { refIn, type SiteId } from '../../base/sites.ts'
import { readMark, WRITE_MARK } from './last-known.ts'
import type { ClusterSnapshot, StorageState, Use } from './types.ts'

type Likeness = { hasItsSize: boolean; hasItsUse: boolean; hasItsRoom: boolean }

const freeOf = ({ used, total }: Use): number => total - used

/**
 * Compares a directory storage with the root disk of its node; undefined for other storages, and without
 * figures. The two are read at different moments, and the storage lacks the 5 % that ext4 keeps for root.
 */
export const compareWithRoot = (
  { plugin, shared, condition, use, nodes }: StorageState,
  snapshot: Pick<ClusterSnapshot, 'nodes'>,
): Likeness | undefined => {
  if (plugin !== 'dir' || shared || condition !== 'available' || !use) return undefined
  const root = snapshot.nodes.find(({ name }) => name === nodes[0])?.root
  if (!root) return undefined
  return {
    hasItsSize: use.total >= root.total * 0.92 && use.total <= root.total * 1.02,
    hasItsUse: Math.abs(use.used - root.used) <= root.used * 0.02,
    hasItsRoom: Math.abs(freeOf(use) - freeOf(root)) <= root.total * 0.05,
  }
}

/** By the ids of storages. */
export type OwnDisks = {
  has(storage: string): boolean
  learn(snapshot: Pick<ClusterSnapshot, 'nodes' | 'storages'>): void
  forget(storage: string): void
}

export const createOwnDisks = (db: Db, site: SiteId): OwnDisks => {
  const mark = refIn(site, 'own-disks')
  const known = new Set(readMark<string[]>(db, mark))
  const save = (): void => void db.run(WRITE_MARK, [mark, JSON.stringify([...known])])
  return {
    has: (storage) => known.has(storage),
    learn(snapshot) {
      for (const storage of snapshot.storages) {
        const like = known.has(storage.id) ? undefined : compareWithRoot(storage, snapshot)
        // A root disk that was just enlarged keeps its use, and the datasets of a ZFS pool share their room.
        if (!like || like.hasItsSize || like.hasItsUse || like.hasItsRoom) continue
        known.add(storage.id)
        save()
      }
    },
    forget(storage) {
      if (known.delete(storage)) save()
    },
  }
}
