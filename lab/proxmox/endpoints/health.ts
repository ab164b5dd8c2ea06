/** Pools, repositories and firewall. All is well unless a fault is switched on. */
import { hasAilment } from '../../world/ailments.ts'
import type { World } from '../../world/world.ts'
import { died } from '../response.ts'
import { type Call, type Kit, type Route, remote, route } from '../routing.ts'

const root = ['/', ['Sys.Audit']] as const
const disks = { privileged: true }

export const healthRoutes = ({ world }: Kit): Route[] => {
  const storagesOf = ({ node }: Call, type: string) =>
    world
      .storagesOn(node.name)
      .filter((s) => s.type === type)
      .map(({ options, ...s }) => ({
        options,
        ...world.figures.storage({ options, ...s }, node, world.now()),
      }))

  const thinPools = (call: Call) =>
    storagesOf(call, 'lvmthin').map(({ options, total, used }) => ({
      vg: options.vgname,
      lv: options.thinpool,
      lv_size: total,
      used: Math.round(used),
      metadata_size: 1024 ** 3,
      metadata_used: Math.round(1024 ** 3 * (hasAilment(call.node, 'metadata-full') ? 0.98 : 0.2)),
    }))

  /** A node without a ZFS storage gets a pool for the faults that need one. */
  const poolsOf = (call: Call) => {
    const own = storagesOf(call, 'zfspool')
    const isNeeded = hasAilment(call.node, 'pool-degraded') || hasAilment(call.node, 'pool-errors')
    const spare = { options: { pool: 'tank' }, total: 1024 ** 4, used: 1024 ** 3 }
    return own.length === 0 && isNeeded ? [spare] : own
  }

  const zfsPools = (call: Call) =>
    poolsOf(call).map(({ options, total, used }) => ({
      name: options.pool,
      size: total,
      alloc: Math.round(used),
      free: Math.round(total - used),
      frag: 7,
      dedup: 1,
      health: hasAilment(call.node, 'pool-degraded') ? 'DEGRADED' : 'ONLINE',
    }))

  const zfsPool = (call: Call) => {
    const pool = zfsPools(call).find(({ name }) => name === call.values.name)
    if (!pool) throw died(`command '/sbin/zpool status -P ${call.values.name}' failed: exit code 1`)
    const vdev = (name: unknown, more: object) => ({
      name,
      state: 'ONLINE',
      read: 0,
      write: 0,
      cksum: 0,
      msg: '',
      leaf: 0,
      ...more,
    })
    const disks = [0, hasAilment(call.node, 'pool-errors') ? 33 : 0].map((cksum, i) =>
      vdev(`/dev/disk/by-id/ata-LAB_DISK_${i + 1}-part1`, { cksum, leaf: 1 }),
    )
    const children = [vdev(pool.name, { children: [vdev('mirror-0', { children: disks })] })]
    return {
      name: pool.name,
      state: pool.health,
      errors: 'No known data errors',
      leaf: 0,
      children,
    }
  }

  return [
    remote('disks/lvmthin', root, thinPools, disks),
    remote('disks/zfs', root, zfsPools, disks),
    remote('disks/zfs/{name}', root, zfsPool, disks),
    remote('apt/repositories', ['/nodes/{node}', ['Sys.Audit']], () => repositories),
    route('GET', '/cluster/firewall/options', root, () => ({
      enable: isAnywhere(world, 'firewall-off') ? 0 : 1,
    })),
  ]
}

const isAnywhere = ({ nodes }: World, ailment: Parameters<typeof hasAilment>[1]): boolean =>
  nodes.some((node) => hasAilment(node, ailment))

const repositories = {
  digest: '0',
  errors: [],
  files: [],
  infos: [],
  'standard-repos': [
    { handle: 'enterprise', name: 'Enterprise', status: 0 },
    { handle: 'no-subscription', name: 'No-Subscription', status: 1 },
  ],
}
