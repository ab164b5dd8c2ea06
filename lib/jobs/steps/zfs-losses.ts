/** What a rollback or a deletion costs on ZFS, and what ZFS will refuse. Pure. */
import { AppError } from '../../base/errors.ts'
import { count, dateTime } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { Zfs, ZfsSnapshot } from './zfs.ts'

/** Proxmox deletes these itself for a rollback (pve-guest-common, AbstractConfig.pm). */
const OF_REPLICATION = /^__replicate_.*__$/
/** Of syncoid, zrepl and pve-zsync. */
const OF_COPY = /^(?:syncoid_|zrepl_|rep_)/
const MOST_NAMED = 3

const allIn = ({ volumes }: Zfs): ZfsSnapshot[] => volumes.flatMap(({ snapshots }) => snapshots)

/** Those that Proxmox neither lists nor manages. `listed`: the names that it lists. */
export const foreignIn = (
  snapshots: readonly ZfsSnapshot[],
  listed: readonly string[],
): ZfsSnapshot[] =>
  snapshots.filter(
    ({ name, isBookmark }) =>
      isBookmark || !(listed.includes(name) || OF_REPLICATION.test(name) || name === '__base__'),
  )

export const foreignOf = (zfs: Zfs, listed: readonly string[]): ZfsSnapshot[] =>
  foreignIn(allIn(zfs), listed)

export const snapshotsNamed = (zfs: Zfs, name: string): ZfsSnapshot[] =>
  allIn(zfs).filter((one) => one.name === name && !one.isBookmark)

/** ZFS rolls back only if none of them is left. */
export const newerThan = (zfs: Zfs, name: string): ZfsSnapshot[] =>
  snapshotsNamed(zfs, name).flatMap(({ dataset, txg }) =>
    allIn(zfs).filter((one) => one.dataset === dataset && one.txg > txg),
  )

const fullName = ({ dataset, name }: ZfsSnapshot): string => harmless(`${dataset}@${name}`, 200)

/** Why ZFS cannot delete them. A hold may end by itself, as that of a running `zfs send` does. */
export const obstacleIn = (snapshots: readonly ZfsSnapshot[]): AppError | undefined => {
  const cloned = snapshots.find(({ isCloned }) => isCloned)
  if (cloned)
    return new AppError('conflict', `ZFS cannot delete ${fullName(cloned)}: it has a clone.`)
  const held = snapshots.find(({ isHeld }) => isHeld)
  return (
    held &&
    new AppError(
      'busy',
      `ZFS cannot delete ${fullName(held)}: it is held, as during a replication.`,
    )
  )
}

export const whyNoDeletion = (zfs: Zfs): AppError | undefined => obstacleIn(allIn(zfs))

/** `listed`: the names of the snapshots that Proxmox lists. */
export const whyNoRollback = (
  zfs: Zfs,
  name: string,
  listed: readonly string[],
): AppError | undefined => {
  const locked = zfs.volumes.find(({ lacksKey }) => lacksKey)
  if (locked)
    return new AppError('conflict', `The key of ${harmless(locked.dataset)} is not loaded.`)
  const newer = newerThan(zfs, name)
  const own = newer.filter((one) => !one.isBookmark && listed.includes(one.name))
  return own.length > 0 ? newerAreInTheWay(own.map((one) => one.name)) : obstacleIn(newer)
}

export const newerAreInTheWay = (names: readonly string[]): AppError =>
  new AppError(
    'conflict',
    `ZFS rolls back only to the newest snapshot. First delete the newer ones in Proxmox: ${harmless([...new Set(names)].join(', '), 200)}.`,
  )

/** `6 ZFS snapshots that Proxmox does not list, the oldest from 2026-12-21 00:00:01 (a, b, c and 3 more)` */
export const describeForeign = (snapshots: readonly ZfsSnapshot[], timeZone: string): string => {
  const byAge = snapshots.toSorted((a, b) => a.at - b.at)
  const names = [...new Set(byAge.map(({ name }) => name))]
  const more = names.length > MOST_NAMED ? ` and ${names.length - MOST_NAMED} more` : ''
  const shown = names.slice(0, MOST_NAMED).map((name) => harmless(name, 80))
  const since = `${names.length > 1 ? 'the oldest from' : 'from'} ${dateTime(byAge[0]?.at ?? 0, timeZone)}`
  return `${count(names.length, 'ZFS snapshot')} that Proxmox does not list, ${since} (${shown.join(', ')}${more})`
}

export const mayBeOfCopy = (snapshots: readonly ZfsSnapshot[]): boolean =>
  snapshots.some(({ name, isBookmark }) => isBookmark || OF_COPY.test(name))

export const propertiesOf = ({ volumes }: Zfs): string[] =>
  [...new Set(volumes.flatMap(({ properties }) => properties))].sort()

export const isOnZfs = ({ volumes, whyUnseen }: Zfs): boolean =>
  volumes.length > 0 || whyUnseen !== undefined

export const describeUnseen = (why: string): string =>
  `ZFS snapshots that Proxmox does not list cannot be seen (${why})`

/** Sentences without their full stop, for a card that deletes the volumes of a guest. */
export const lossesOfVolumes = (
  zfs: Zfs,
  listed: readonly string[],
  timeZone: string,
): string[] => {
  if (zfs.whyUnseen)
    return [
      `${describeUnseen(zfs.whyUnseen)}. Any that it has are deleted for good, with its ZFS properties`,
    ]
  if (!isOnZfs(zfs)) return []
  const [foreign, properties] = [foreignOf(zfs, listed), propertiesOf(zfs)]
  const losses = [
    foreign.length > 0
      ? `It loses for good ${describeForeign(foreign, timeZone)}, and any that are taken until then`
      : 'ZFS snapshots that other tools take until then are deleted',
  ]
  if (properties.length > 0)
    losses.push(`It loses the ZFS properties ${harmless(properties.join(', '), 300)}`)
  if (mayBeOfCopy(foreign)) losses.push('A replication of its volumes has to begin anew')
  return losses
}

/** A tool that takes a snapshot every few minutes must not void an approval each time. */
export const zfsFingerprint = (zfs: Zfs, foreign: readonly ZfsSnapshot[]): string =>
  [zfs.whyUnseen !== undefined, foreign.length > 0, mayBeOfCopy(foreign), propertiesOf(zfs)].join()
