/** Finds the disk that arguments name, reaches it, and reads how full it is. */
import { seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { nodeMachine, runOn, type ScriptCall } from '../../cluster/machine.ts'
import { END, unreadable } from '../../cluster/probes/command.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { StorageState, Use } from '../../cluster/state/types.ts'
import { sharesRoom } from '../../incidents/problems/causes/pools.ts'
import { isOnRootDisk } from '../../incidents/problems/root-disk.ts'
import type { JobSite } from '../steps/types.ts'
import { parsePool } from './pools.ts'
import { POOL, USE } from './scripts.ts'
import type { Disk, DiskArgs } from './types.ts'

export type SpaceSite = Pick<JobSite, 'ssh' | 'proxmox' | 'cluster'>

const READ_MS = seconds(22)
const MOST_BYTES = 2 * 2 ** 20

export const sshOf = ({ ssh }: SpaceSite): NonNullable<JobSite['ssh']> => {
  if (ssh) return ssh
  throw new AppError('conflict', 'This needs access to the nodes over SSH.', {
    next: 'Connect SSH at /settings/ssh.',
  })
}

/** In its guest, or else on its node. Throws unless the script reaches its end. */
export const runAt = async (
  site: SpaceSite,
  { node, guest }: Pick<Disk, 'node' | 'guest'>,
  script: string,
  args: readonly string[],
  limits: Pick<ScriptCall, 'timeoutMs' | 'signal'> = { timeoutMs: READ_MS },
): Promise<string> => {
  const call = { script, args, ...limits, maxBytes: MOST_BYTES }
  const { stdout, stderr } = await runOn(sshOf(site), guest ?? nodeMachine(node), call)
  if (stdout.trimEnd().endsWith(END.trim())) return stdout
  const said = harmless(stderr.trim().split('\n').at(-1)).replace(/\.$/, '')
  const who = guest?.vmid ?? node
  const isSilent = said === '' || said === 'Killed'
  throw new AppError(
    'failed',
    isSilent ? `${who} did not answer in time.` : `${who} says: ${said}.`,
  )
}

export const diskInGuest = (guest: GuestRef, label: string, mount = '/'): Disk => ({
  key: keyOf('guest', guest.vmid),
  label: mount === '/' ? `the disk of ${label}` : `${harmless(mount)} in ${label}`,
  node: guest.node,
  guest,
  mount,
  storages: [],
})

/** Throws `not-found` for a storage that the node cannot use. */
export const diskOnNode = async (site: SpaceSite, node: string, place: DiskArgs): Promise<Disk> => {
  const snapshot = site.cluster.snapshot()
  const all = snapshot.storages.filter(
    ({ nodes, condition }) => nodes.includes(node) && condition === 'available',
  )
  const named = all.find(({ storage }) => storage === place.storage)
  if (place.storage && !named)
    throw new AppError('not-found', `${nameOf(place.storage)} is not available on ${node}.`)
  // A full root disk can end the API, and must be freed without it.
  const configs = named || place.pool ? await site.proxmox.storages() : []
  const poolOf = ({ storage }: StorageState): string | undefined => {
    const config = configs.find((one) => one.storage === storage)
    return config?.thinPool ?? config?.dataset?.split('/')[0]
  }
  const pool = named ? poolOf(named) : place.pool
  const disk: Disk = {
    key: keyOf('service', node, 'root-disk'),
    label: `the root disk of ${node}`,
    node,
    pool,
    storage: named?.storage,
    storages: named ? [named] : [],
  }
  if (pool) {
    disk.key = keyOf('service', node, `pool-${nameOf(pool)}`)
    disk.label = `the pool ${harmless(pool)} of ${node}`
    disk.storages = all.filter((one) => poolOf(one) === pool)
    if (pool.includes('/')) disk.storage ??= disk.storages[0]?.storage
    else {
      // Proxmox does not tell which folders are datasets, but all of them have the room of their pool.
      const rooms = [
        await readUse(site, disk),
        ...all.filter((one) => poolOf(one) === pool).map(({ use }) => use),
      ]
      disk.storages.push(...all.filter((one) => one.plugin === 'dir' && sharesRoom(one.use, rooms)))
      if (sharesRoom(site.cluster.node(node)?.root, rooms)) disk.mount = '/'
    }
  } else if (!named || isOnRootDisk(named, { snapshot })) {
    disk.mount = '/'
    disk.storages = all.filter((one) => isOnRootDisk(one, { snapshot }))
  } else disk.key = keyOf('storage', named.id)
  if (named) disk.label = `the storage ${nameOf(named.id)}`
  return disk
}

/** As its incident counts: Proxmox includes the reserve of root in the size of a node's or container's disk. */
export const readUse = async (site: SpaceSite, disk: Disk): Promise<Use> => {
  const { node, guest, storage, pool, mount = '/' } = disk
  if (storage) {
    const { used, avail } = await site.proxmox.nodes.storageStatus(node, storage)
    if (used !== undefined && avail !== undefined) return { used, total: used + avail }
    throw new AppError('unreachable', `${nameOf(storage)} is offline on ${node}.`)
  }
  if (pool) return parsePool(pool, await runAt(site, disk, POOL, [pool])).use
  const polled = guest || site.ssh ? undefined : site.cluster.node(node)?.root
  if (polled) return polled
  const figures = /^\d+ \d+ \d+ \d+$/m.exec(await runAt(site, disk, USE, [mount]))
  const [block = 0, blocks = 0, free = 0, avail = 0] = figures?.[0].split(' ').map(Number) ?? []
  if (block * blocks === 0) throw unreadable('stat')
  const hasReserve = mount === '/' && guest?.kind !== 'qemu'
  const used = (blocks - free) * block
  return { used, total: hasReserve ? blocks * block : used + avail * block }
}
