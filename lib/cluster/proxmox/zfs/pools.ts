/** Decodes what Proxmox tells of ZFS pools (pve-storage, PVE/API2/Disks/ZFS.pm). Sizes in bytes. */
import { filled, number, type ProxmoxRow, text } from '../decode.ts'
import { listOf, needed, objectOf } from '../decode-strictly.ts'

/** `name`: without its folder. */
export type ZfsDisk = { name: string; state: string; read: number; write: number; checksum: number }

export type ZfsStatus = {
  /** Without spares that are not in use. */
  disks: ZfsDisk[]
  /** What ZFS could not repair. Undefined: its list of errors is unavailable. */
  dataErrors: number | undefined
  /** The finished fraction of a resilver that is running. */
  resilvered: number | undefined
  /** The last scan was a scrub that found no damage. */
  isScrubbed: boolean
}

export type ZfsPool = {
  name: string
  /** `ONLINE`, `DEGRADED`, `SUSPENDED` and so on (man zpoolconcepts), or `UNKNOWN`. */
  health: string
  /** What datasets can fill. `isDoubtful`: reservations could not be read this time. */
  space?: { used: number; total: number; isDoubtful?: boolean } | undefined
  status?: ZfsStatus | undefined
  /** Changes when something is written to the pool. */
  allocation?: string | undefined
}

const MiB = 1024 ** 2

/** What ZFS keeps for itself (spa_get_slop_space in module/zfs/spa_misc.c). */
const slopOf = (size: number): number =>
  Math.max(Math.min(size / 32, 128 * 1024 * MiB), Math.min(size / 2, 128 * MiB))

/**
 * Proxmox splits the lines of `zpool list` at spaces. Of a pool with one in its name, it gives the first
 * word, and a number as its health. The list knows nothing of reservations.
 */
export const zfsPools = (data: unknown): ZfsPool[] =>
  listOf(data).map((r) => {
    const name = needed(filled(r.name), 'name')
    const health = String(needed(r.health, 'health'))
    const [size, used] = [number(r.size), number(r.alloc)]
    const allocation = `${r.alloc} ${r.free} ${r.frag} ${r.dedup}`
    if (!/^[A-Z]+$/.test(health)) return { name, health: 'UNKNOWN', allocation }
    if (!size || used === undefined) return { name, health }
    return { name, health, allocation, space: { used, total: Math.max(used, size - slopOf(size)) } }
  })

/** The API tells details only of pools whose name could be that of a storage (`pve-storage-id`). */
export const hasStatusInApi = (pool: string): boolean => /^[a-z][\w.-]*[a-z\d]$/i.test(pool)

const leavesOf = (vdev: ProxmoxRow): ProxmoxRow[] =>
  vdev.children === undefined ? [vdev] : listOf(vdev.children).flatMap(leavesOf)

/** Proxmox reads a count of `1.2K` as 1.2, which becomes 1200 here. */
const errorCount = (value: unknown): number => {
  const given = number(value) ?? 0
  return Number.isInteger(given) ? given : Math.round(given * 1000)
}

/** A disk that is gone has a number as its name, and `was /dev/…` as its message. */
const diskOf = (r: ProxmoxRow): ZfsDisk => {
  const path = /^was (\S+)/.exec(text(r.msg) ?? '')?.[1] ?? needed(filled(r.name), 'name')
  return {
    name: path.replace(/^.*\//, ''),
    state: needed(filled(r.state), 'state'),
    read: errorCount(r.read),
    write: errorCount(r.write),
    checksum: errorCount(r.cksum),
  }
}

const dataErrorsIn = (errors: string): number | undefined => {
  if (errors.startsWith('No known data errors')) return 0
  const count = /^(\d+) data errors/.exec(errors)?.[1]
  return count === undefined ? undefined : Number(count)
}

/** The tree of `zpool status -P`. */
export const zfsStatus = (data: unknown): ZfsStatus => {
  const pool = objectOf(data)
  const scan = text(pool.scan) ?? ''
  const isResilvering = /^resilver (?:\(\S+\) )?in progress/.test(scan)
  return {
    disks: listOf(pool.children)
      .filter(({ name }) => name !== 'spares')
      .flatMap(leavesOf)
      .map(diskOf),
    dataErrors: dataErrorsIn(needed(text(pool.errors), 'errors')),
    resilvered: isResilvering ? Number(/([\d.]+)% done/.exec(scan)?.[1] ?? 0) / 100 : undefined,
    isScrubbed: /^scrub repaired .* with 0 errors/.test(scan),
  }
}
