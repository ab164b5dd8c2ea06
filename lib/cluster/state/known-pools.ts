/** The ZFS pools that each node has had, so that one that vanishes is missed, also after a restart. */

import type { Db } from '../../base/db/db.ts'
import { refIn, type SiteId } from '../../base/sites.ts'
import type { ProbeResults } from '../probes/results.ts'
import { readMark, WRITE_MARK } from './last-known.ts'
import type { NodeState } from './types.ts'

export type KnownPools = {
  on(node: string): readonly string[]
  /** Adds the pools of the last readings. */
  learn(nodes: readonly NodeState[], probes: ProbeResults): void
  forget(node: string, pool: string): void
}

export const createKnownPools = (db: Db, site: SiteId): KnownPools => {
  const mark = refIn(site, 'known-pools')
  const known = new Map(readMark<[string, string[]][]>(db, mark))
  const on = (node: string): string[] => known.get(node) ?? []
  const set = (node: string, pools: string[]): void => {
    known.set(node, pools)
    db.run(WRITE_MARK, [mark, JSON.stringify([...known])])
  }
  return {
    on,
    learn(nodes, probes) {
      for (const { name: node } of nodes) {
        const read = probes.node('zfsPools', node)
        if (!read.isKnown) continue
        for (const { name, health } of read.value)
          if (health !== 'UNKNOWN' && !on(node).includes(name)) set(node, [...on(node), name])
      }
    },
    forget: (node, pool) =>
      set(
        node,
        on(node).filter((name) => name !== pool),
      ),
  }
}
