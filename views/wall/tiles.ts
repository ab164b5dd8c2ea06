/** The nodes as tiles of the wall: eight at most; beyond that, problems first and the rest as one tile. */
import { isFresh } from '../../lib/base/clock.ts'
import { DASH } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { cut } from '../../lib/base/output/columns.ts'
import type { ClusterSnapshot, NodeState } from '../../lib/cluster/state/types.ts'
import { part } from '../components/labels.ts'
import { shown } from '../components/safe-text.ts'
import type { WallNode } from '../components/wall-screen.ts'
import { type ProblemSigns, signFor } from '../panels/problem-signs.ts'

const MOST_NODES = 8

/** The figures are those of a reading that is too old. */
export const isSilent = ({ parts: { resources: r } }: ClusterSnapshot, now: number): boolean =>
  r.at !== undefined && !isFresh(r, now)

export const tilesOf = (
  snapshot: ClusterSnapshot,
  now: number,
  signs: ProblemSigns,
): WallNode[] => {
  const silentSince = isSilent(snapshot, now) ? snapshot.parts.resources.at : undefined
  const tile = (n: NodeState) => tileOf(n, silentSince, signs)
  const { nodes } = snapshot
  if (nodes.length <= MOST_NODES) return nodes.map(tile)
  // When all nodes are silent none is well: any eight will do.
  const unwell = nodes.filter((n) => tile(n).sign !== 'well')
  const told = unwell.slice(0, MOST_NODES - 1)
  return [
    ...told.map(tile),
    restOf(
      nodes.filter((n) => !told.includes(n)),
      silentSince,
      signs,
    ),
  ]
}

const tileOf = (n: NodeState, silentSince: number | undefined, signs: ProblemSigns): WallNode => {
  const ramShare = part(n.memory)
  const since =
    n.reach !== 'online'
      ? { at: n.since, off: n.reach === 'offline' }
      : silentSince !== undefined
        ? { at: silentSince }
        : undefined
  const foot = footOf(n)
  const isDown = n.reach === 'offline' && !n.planned && silentSince === undefined
  const seen = since || !n.permitted ? 'unknown' : signFor(signs, keyOf('node', n.name), 'well')
  return {
    name: cut(shown(n.name), 16),
    sign: isDown ? 'failed' : seen,
    cpu: n.cpu === undefined ? undefined : Math.round(n.cpu * 100),
    ram: gib(n.memory?.used),
    ramShare,
    foot,
    since,
  }
}

const footOf = (n: NodeState): WallNode['foot'] => {
  if (!n.permitted) return { word: 'no access', figure: '', hot: false }
  const hottest = n.temperatures?.hottest
  if (hottest)
    return {
      word: 'Temp',
      figure: `${Math.round(hottest.celsius)}°C`,
      hot: hottest.celsius >= hottest.warn,
    }
  const root = part(n.root)
  return root === undefined
    ? undefined
    : { word: 'Disk', figure: `${Math.round(root * 100)}%`, hot: false }
}

/** All that have no tile of their own as one: the mean of their load, the sum of their memory. */
const restOf = (
  nodes: NodeState[],
  silentSince: number | undefined,
  signs: ProblemSigns,
): WallNode => {
  const cpus = nodes.flatMap((n) => n.cpu ?? [])
  const memory = nodes.flatMap((n) => n.memory ?? [])
  const used = memory.reduce((sum, m) => sum + m.used, 0)
  const total = memory.reduce((sum, m) => sum + m.total, 0)
  const unwell = nodes.filter((n) => tileOf(n, silentSince, signs).sign !== 'well').length
  return {
    name: unwell > 0 ? `${nodes.length} more` : `${nodes.length} online`,
    sign: unwell > 0 ? 'unknown' : 'well',
    cpu:
      cpus.length > 0
        ? Math.round((100 * cpus.reduce((a, b) => a + b, 0)) / cpus.length)
        : undefined,
    ram: gib(memory.length > 0 ? used : undefined),
    ramShare: total > 0 ? used / total : undefined,
    since: silentSince === undefined ? undefined : { at: silentSince },
  }
}

/** The figure alone, in GiB; from a TiB on with its letter. */
const gib = (n: number | undefined): string => {
  if (n === undefined) return DASH
  const value = n / 2 ** 30
  if (value >= 1000) return `${(value / 1024).toFixed(1)}T`
  return value >= 100 ? String(Math.round(value)) : value.toFixed(1)
}
