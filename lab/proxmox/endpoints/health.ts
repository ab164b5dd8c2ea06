/** Pools, repositories and firewall. All is well unless a fault is switched on. */
import { hasAilment } from '../../world/ailments.ts'
import { poolFaultsOf } from '../../world/pool-faults.ts'
import type { Node } from '../../world/types.ts'
import type { World } from '../../world/world.ts'
import { type LabPool, poolsOn } from '../../world/zfs-pools.ts'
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

  const zfsPools = ({ node }: Call) =>
    poolsOn(node, world).map(({ name, health, used, avail }) => {
      // ZFS keeps 1/32 of a pool for itself, so a full one still has free room here.
      const size = Math.round(((used + avail) * 32) / 31)
      return { name, size, alloc: used, free: size - used, frag: 7, dedup: 1, health }
    })

  const zfsPool = ({ node, values }: Call) => {
    const pool = poolsOn(node, world).find(({ name }) => name === values.name)
    if (!pool) throw died(`command '/sbin/zpool status -P ${values.name}' failed: exit code 1`)
    return statusOf(pool, node)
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

const vdev = (name: string, state: string, more: object) => ({
  name,
  state,
  read: 0,
  write: 0,
  cksum: 0,
  msg: '',
  leaf: 0,
  ...more,
})

const disk = (number: number, state: string, more = {}) =>
  vdev(`/dev/disk/by-id/ata-LAB_DISK_${number}-part1`, state, { leaf: 1, ...more })

/** A mirror, whose second disk has the faults. */
const statusOf = ({ name, health }: LabPool, node: Node) => {
  const faults = poolFaultsOf(node)
  const state = health === 'ONLINE' ? 'ONLINE' : 'DEGRADED'
  const second = disk(2, state === 'ONLINE' ? 'ONLINE' : 'FAULTED', {
    cksum: hasAilment(node, 'pool-errors') ? 33 : 0,
  })
  const side = faults.has('resilvering')
    ? vdev('replacing-1', state, { children: [second, disk(3, 'ONLINE')] })
    : second
  const mirror = vdev('mirror-0', state, { children: [disk(1, 'ONLINE'), side] })
  const damaged = faults.has('damaged') ? 1 : 0
  return {
    name,
    state: health,
    errors: damaged ? "1 data errors, use '-v' for a list" : 'No known data errors',
    scan: faults.has('resilvering')
      ? 'resilver in progress since Tue Dec 29 08:43:16 2026 428G / 428G scanned, 180G / 428G issued 180G resilvered, 42.06% done, 00:21:10 to go'
      : `scrub repaired 0B in 00:14:02 with ${damaged} errors on Sun Dec 13 00:38:03 2026`,
    leaf: 0,
    children: [vdev(name, state, { children: [mirror] })],
  }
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
