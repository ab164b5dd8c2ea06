/**
 * Computes all load values as functions of time: nothing runs in the background, and the same seed
 * and time give the same value. Units: fractions from 0 to 1, bytes, bytes per second, ms.
 */

import { days, hours, minutes, seconds } from '../../lib/base/clock.ts'
import { hasAilment, rootUsed } from '../world/ailments.ts'
import { isOnPool, poolFaultsOf, poolOf } from '../world/pool-faults.ts'
import { noise } from '../world/random.ts'
import { type Guest, type Node, runAt, type Storage, stateAt } from '../world/types.ts'

/** Share of the rate and period in seconds; the sum of all shares stays below 1. */
const swing: [share: number, period: number][] = [
  [0.12, 53],
  [0.16, 389],
  [0.2, 2203],
  [0.34, 17_011],
]
/** Offset that keeps a new counter from becoming negative. */
const MAX_OFFSET = swing.reduce((sum, [share, period]) => sum + share * period, 0)

/**
 * Bytes that ext4 keeps for root: 5 % of the whole disk, so that a full one is at 94 % of `total`
 * (recorded on PVE 9.2.11).
 */
export const reservedOf = (total: number): number => Math.round(total * 0.0526)

export const createFigures = (
  seed: number,
  start: number,
  storagesOn: (node: string) => Storage[],
) => {
  const wave = (key: string, at: number) =>
    0.5 * noise(seed, key, at, seconds(40)) +
    0.3 * noise(seed, `${key}/slow`, at, minutes(11)) +
    0.2 * noise(seed, `${key}/day`, at, hours(5))

  const around = (key: string, at: number, usual: number, swing = 0.5) =>
    Math.max(0, usual * (1 - swing + 2 * swing * wave(key, at)))

  const node = (n: Node, at: number) => {
    const run = runAt(n, at)
    if (!run) return undefined
    const cpu = Math.min(0.99, around(`${n.name}/cpu`, at, n.load.cpu))
    const mem = Math.round(n.memory * Math.min(0.97, around(`${n.name}/mem`, at, n.load.mem, 0.04)))
    return {
      cpu,
      mem,
      uptime: Math.floor((at - run.from) / 1000),
      disk: Math.round(rootUsed(n) * (1 + 0.004 * wave(`${n.name}/root`, at))),
      netin: around(`${n.name}/in`, at, n.load.in),
      netout: around(`${n.name}/out`, at, n.load.out),
      iowait: n.load.ioWait ?? 0.01 * wave(`${n.name}/wait`, at),
      loadavg: cpu * n.cpus * (0.8 + 0.4 * wave(`${n.name}/load`, at)),
      celsius: Math.round(n.load.celsius + 4 * (wave(`${n.name}/heat`, at) - 0.5)),
      pressure: 2 * wave(`${n.name}/psi`, at),
    }
  }

  /**
   * Network traffic as counter and rate. Counters must never decrease, so the counter is the
   * integral of a rate above zero. The periods have no common multiple, so that sampling shows no
   * pattern.
   */
  const traffic = (key: string, rate: number, up: number) => {
    const shift = noise(seed, key, 0, seconds(1)) * 2 * Math.PI
    const swings = swing.map(([share, period], i) => ({
      share,
      period,
      at: up / period + shift * (i + 1),
    }))
    const moved = (f: (x: number) => number, x: (s: (typeof swings)[number]) => number) =>
      swings.reduce((sum, s) => sum + x(s) * f(s.at), 0)
    return {
      rate: rate * (1 + moved(Math.cos, (s) => s.share)),
      total: Math.round(rate * (up + moved(Math.sin, (s) => s.share * s.period) + MAX_OFFSET)),
    }
  }

  const guest = (g: Guest, at: number) => {
    const state = stateAt(g, at)
    if (state.status === 'stopped' || state.dead) return undefined
    const up = Math.max(0, (at - state.since) / 1000)
    const key = String(g.vmid)
    const warm = Math.min(1, 0.3 + up / 60)
    const net = {
      in: traffic(`${key}/in`, g.load.in, up),
      out: traffic(`${key}/out`, g.load.out, up),
    }
    return {
      cpu: state.halt ? 0 : Math.min(1, around(`${key}/cpu`, at, g.load.cpu, 0.6)),
      mem: Math.round(
        g.memory *
          warm *
          Math.min(g.load.mem > 1 ? 1 : 0.97, around(`${key}/mem`, at, g.load.mem, 0.06)),
      ),
      disk: Math.round(g.disk.used * (1 + 0.002 * wave(`${key}/disk`, at))),
      uptime: Math.floor(up),
      netin: net.in.total,
      netout: net.out.total,
      diskread: traffic(`${key}/read`, g.load.in / 3, up).total,
      diskwrite: traffic(`${key}/write`, g.load.out / 2, up).total,
      ratein: net.in.rate,
      rateout: net.out.rate,
      pressure: 1.5 * wave(`${key}/psi`, at),
    }
  }

  /** Bytes. A directory on the root disk also depends on the node. */
  const alone = (s: Storage, n: Node, at: number) => {
    const total = s.total ?? n.root.total
    const usable = total - (s.type === 'dir' ? reservedOf(total) : 0)
    const base = s.used === undefined ? n.root.used : s.used
    const grown = Math.max(0, base + (s.growth * (at - start)) / days(1))
    const isUntrimmed = s.type === 'lvmthin' && hasAilment(n, 'pool-untrimmed')
    const used = Math.round(s.full ? usable : Math.min(usable, isUntrimmed ? total * 0.93 : grown))
    return { total, used, avail: usable - used }
  }

  /** A pool is as large as the largest of its ZFS storages. Other datasets fill it in the fault `full`. */
  const pool = (name: string, n: Node, at: number) => {
    const members = storagesOn(n.name).filter((s) => isOnPool(s, name))
    const size = Math.max(...members.filter(poolOf).map((s) => s.total ?? n.root.total))
    const isFull = poolFaultsOf(n).has('full') || members.some((s) => s.full)
    const used = isFull
      ? size
      : Math.min(
          size,
          members.reduce((sum, s) => sum + alone(s, n, at).used, 0),
        )
    return { used, avail: size - used }
  }

  /** Storages on one pool share its free room, so the total of each shrinks as the others grow. */
  const storage = (s: Storage, n: Node, at: number) => {
    const own = alone(s, n, at)
    const name = storagesOn(n.name)
      .map(poolOf)
      .find((one) => one && isOnPool(s, one))
    if (!name) return own
    const { avail } = pool(name, n, at)
    return { total: own.used + avail, used: own.used, avail }
  }

  /** `maxdisk`. On ZFS, a running container has what it uses plus what its pool has free, up to its size. */
  const diskSize = (g: Guest, n: Node, used: number | undefined, at: number): number => {
    if (g.kind !== 'lxc' || used === undefined) return g.disk.size
    const s = storagesOn(n.name).find(({ name }) => name === g.disk.storage)
    return s?.type === 'zfspool'
      ? Math.min(g.disk.size, used + storage(s, n, at).avail)
      : g.disk.size
  }

  return { node, guest, storage, pool, diskSize }
}
