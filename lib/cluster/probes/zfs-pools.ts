/** Reads the ZFS pools of a node. What cannot be read of one pool is unknown, and hides no other. */
import type { Health } from '../../proxmox/health.ts'
import { hasStatusInApi, type ZfsPool, type ZfsStatus } from '../../proxmox/zfs/pools.ts'
import { type ProbeCommand, runOnNode, type SshAccess } from './command.ts'
import { poolSpace, poolStates, poolStatus } from './commands/zfs.ts'

/** `limit`: for each call, in ms. */
type Options = { health: Health; ssh: SshAccess | undefined; limit: number }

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
  const { health, ssh, limit } = options
  const earlier = new Map<string, { pools: ZfsPool[]; count: number }>()

  const run = async <T>(node: string, command: () => ProbeCommand<T>): Promise<T | undefined> => {
    try {
      const { script, parse } = command()
      return ssh && parse(await runOnNode(ssh, node, script, limit))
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
      ? health.zfsStatus(node, pool, { timeout: limit }).catch(() => undefined)
      : run(node, () => poolStatus(pool))

  return async (node) => {
    const states = (await run(node, () => poolStates)) ?? []
    // A call that hangs would take one of the three workers of pvedaemon for good.
    const mayHang = states.some(isSuspended)
    const listed = mayHang
      ? states
      : withFullNames(await health.node.zfsPools(node, { timeout: limit }), states)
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
    earlier.set(node, { pools, count: count + 1 })
    return pools
  }
}
