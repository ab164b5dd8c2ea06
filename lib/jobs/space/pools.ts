/** Reads what `zfs list` and `lvs` say of a pool. Pure. */
import { harmless } from '../../base/sanitize.ts'
import { unreadable } from '../../cluster/probes/command.ts'
import type { Use } from '../../cluster/state/types.ts'
import type { SpacePart } from './types.ts'

type Pool = { use: Use; parts: SpacePart[] }

const parseThin = (pool: string, output: string): Pool => {
  const parts: SpacePart[] = []
  let use: Use | undefined
  for (const line of output.split('\n')) {
    const [name, inPool, size, percent] = line.trim().split('|')
    // An inactive volume, such as a snapshot, has no percentage.
    if (!percent) continue
    const used = Math.round((Number(size) * Number(percent)) / 100)
    if (name === pool) use = { used, total: Number(size) }
    if (inPool === pool) parts.push({ name: harmless(name), size: used })
  }
  if (!use) throw unreadable('lvs')
  return { use, parts }
}

const parseZfs = (pool: string, output: string): Pool => {
  const parts: SpacePart[] = []
  let use: Use | undefined
  for (const [, dataset, figures = ''] of output.matchAll(/^([^\t\n]+)\t([\d\t]+)$/gm)) {
    const [used = 0, avail = 0, data = 0, snapshots = 0, forVolume = 0, reserved = 0] = figures
      .split('\t')
      .map(Number)
    const name = harmless(dataset)
    if (dataset === pool) use = { used, total: used + avail }
    parts.push(
      { name, size: data },
      { name: `Snapshots of ${name}`, size: snapshots },
      { name: `Reserved for ${name}`, size: forVolume + Math.max(0, reserved - used) },
    )
  }
  if (!use) throw unreadable('zfs')
  return { use, parts }
}

export const parsePool = (pool: string, output: string): Pool =>
  pool.includes('/') ? parseThin(pool.split('/')[1]!, output) : parseZfs(pool, output)
