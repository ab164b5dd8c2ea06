/** Reads the ZFS pools of a node. What cannot be read of one pool is unknown, and hides no other. */
import { type Clock, days, isWithin, minutes } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import type { HealthApi } from '../proxmox/health.ts'
import { hasStatusInApi, type ZfsPool, type ZfsStatus } from '../proxmox/zfs/pools.ts'
import { type ProbeCommand, runProbe, type SshAccess } from './command.ts'
import { poolSpace, poolStates, poolStatus } from './commands/zfs.ts'

type Options = {
  health: HealthApi
  ssh: SshAccess | undefined
  clock: Pick<Clock, 'now'>
  /** In seconds. */
  uptimeOf?: ((node: string) => number | undefined) | undefined
  /** For each call, in ms. */
  limit: number
}

/**
 * A call that hangs takes one of the three workers of pvedaemon for good. The first time-out may only
 * be a busy node; after the second in a row, one worker is left.
 */
const FIRST_PAUSE_MS = minutes(30)
const LATER_PAUSE_MS = days(1)

/** The status of a sound pool is renewed with every third reading. */
const STATUS_EVERY = 3

export const isSuspended = ({ health }: ZfsPool): boolean => health === 'SUSPENDED'

const isSound = ({ health, status }: ZfsPool): boolean =>
  health === 'ONLINE' &&
  status?.dataErrors === 0 &&
  status.resilvered === undefined &&
  status.disks.every(({ read, write, checksum }) => read + write + checksum === 0)

/** Gives their names back to the pools that the API lists by their first word. */
const withFullNames = (listed: ZfsPool[], states: ZfsPool[]): ZfsPool[] => {
  const spaced = states.filter(({ name }) => name.includes(' '))
  if (spaced.length === 0) return listed
  const garbled = listed.filter(({ health }) => health === 'UNKNOWN')
  const allocationOf = (pool: string): string =>
    garbled
      .filter(({ name }) => pool.startsWith(`${name} `))
      .map(({ allocation }) => allocation)
      .join()
  return [
    ...listed.filter((pool) => !garbled.includes(pool)),
    ...spaced.map((pool) => ({ ...pool, allocation: allocationOf(pool.name) })),
  ]
}

export const createPoolReader = (options: Options): ((node: string) => Promise<ZfsPool[]>) => {
  const { health, ssh, clock, uptimeOf, limit } = options
  const earlier = new Map<string, { pools: ZfsPool[]; count: number }>()
  /** By node: its last time-out, until a whole reading through the API succeeds. */
  const pauses = new Map<string, { since: number; ms: number }>()

  const isPaused = (node: string): boolean => {
    const pause = pauses.get(node)
    if (!pause || !isWithin(pause.since, pause.ms, clock.now())) return false
    const hasRebooted = (uptimeOf?.(node) ?? Infinity) * 1000 < clock.now() - pause.since
    return !hasRebooted
  }
  const ask = async <T>(node: string, call: () => Promise<T>): Promise<T> => {
    if (isPaused(node))
      throw new AppError(
        'failed',
        `ZFS on ${node} did not answer, so Jarvis waits before it asks again.`,
        {
          next: 'Run zpool status there. Jarvis asks again at once after a reboot of the node.',
        },
      )
    return call().catch((error: unknown) => {
      if (toAppError(error).kind === 'timeout')
        pauses.set(node, {
          since: clock.now(),
          ms: pauses.has(node) ? LATER_PAUSE_MS : FIRST_PAUSE_MS,
        })
      throw error
    })
  }

  const run = async <T>(node: string, command: () => ProbeCommand<T>): Promise<T | undefined> => {
    try {
      const { script, parse } = command()
      return ssh && parse(await runProbe(ssh, node, script, limit))
    } catch {
      return undefined
    }
  }

  /** `zfs list` may read from disks, so it runs only after something has been written to them. */
  const spaceOf = async (
    node: string,
    pool: ZfsPool,
    last?: ZfsPool,
  ): Promise<ZfsPool['space']> => {
    if (!ssh) return pool.space
    const isUnchanged = pool.allocation !== undefined && pool.allocation === last?.allocation
    if (isUnchanged && last.space && !last.space.isDoubtful) return last.space
    const space = await run(node, () => poolSpace(pool.name))
    return space ?? (pool.space && { ...pool.space, isDoubtful: true })
  }

  const statusOf = (
    node: string,
    pool: string,
    mayHang: boolean,
  ): Promise<ZfsStatus | undefined> =>
    hasStatusInApi(pool) && !mayHang
      ? ask(node, () => health.zfsStatus(node, pool, { timeout: limit })).catch(() => undefined)
      : run(node, () => poolStatus(pool))

  return async (node) => {
    const states = (await run(node, () => poolStates)) ?? []
    const mayHang = states.some((pool) => isSuspended(pool) || isPaused(node))
    const listed = mayHang
      ? states
      : withFullNames(await ask(node, () => health.node.zfsPools(node, { timeout: limit })), states)
    const { pools: before = [], count = 0 } = earlier.get(node) ?? {}
    const pools: ZfsPool[] = []
    for (const pool of listed) {
      if (pool.health !== 'ONLINE' && pool.health !== 'DEGRADED') {
        pools.push({ name: pool.name, health: pool.health })
        continue
      }
      const last = before.find(({ name }) => name === pool.name)
      const isCalm = last && isSound(last) && pool.health === 'ONLINE' && count % STATUS_EVERY !== 0
      const status = isCalm ? last.status : await statusOf(node, pool.name, mayHang)
      pools.push({ ...pool, status, space: await spaceOf(node, pool, last) })
    }
    if (!mayHang && !isPaused(node)) pauses.delete(node)
    earlier.set(node, { pools, count: count + 1 })
    return pools
  }
}
