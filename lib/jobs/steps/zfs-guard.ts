/** Proves on ZFS itself, right before a job destroys something, that it may and that ZFS will let it. */
import { minutes } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { ApprovedGuest } from './guest-mark.ts'
import { type GuestSettings, readSettings } from './settings.ts'
import type { JobSite } from './types.ts'
import { readZfs, type Zfs, type ZfsSnapshot } from './zfs.ts'
import {
  describeForeign,
  describeUnseen,
  foreignIn,
  foreignOf,
  newerThan,
  whyNoDeletion,
  whyNoRollback,
} from './zfs-losses.ts'

/** Ten thousand snapshots take a slow node about a minute. */
const READ_MS = minutes(3)

/** A restore over a VM leaves the disks that backups leave out, and its unused ones. */
export const replacedByRestore = ({ kind }: GuestRef, settings: GuestSettings): GuestSettings => {
  if (kind === 'lxc') return settings
  const saved = disksIn(settings).filter(({ isBackedUp }) => isBackedUp)
  return Object.fromEntries(saved.map(({ key, volume }) => [key, volume]))
}

export const seeZfs = async (site: JobSite, ref: GuestRef): Promise<Zfs> =>
  readZfs(site, ref.node, await readSettings(site, ref), READ_MS)

const listedFor = async ({ proxmox }: JobSite, ref: GuestRef): Promise<string[]> =>
  (await proxmox.guests.snapshots(ref)).map(({ name }) => name)

const requireNamed = ({ label, coversZfs }: ApprovedGuest, foreign: readonly ZfsSnapshot[]) => {
  if (coversZfs || foreign.length === 0) return
  throw new AppError(
    'conflict',
    `${label} would lose ${describeForeign(foreign, 'UTC')}, which the approval did not name.`,
  )
}

/** Throws unless a restore may delete the volumes of the guest. */
export const requireDeletable = async (site: JobSite, guest: ApprovedGuest): Promise<void> => {
  const { ref, coversZfs } = guest
  const settings = await readSettings(site, ref).catch((thrown) => {
    // The guard says that the guest is gone.
    if (toAppError(thrown).kind === 'not-found') return {}
    throw thrown
  })
  const zfs = await readZfs(site, ref.node, replacedByRestore(ref, settings), READ_MS)
  if (zfs.whyUnseen && site.ssh && !coversZfs)
    throw new AppError('unreachable', `${describeUnseen(zfs.whyUnseen)}.`)
  if (zfs.volumes.length === 0) return
  requireNamed(guest, foreignOf(zfs, await listedFor(site, ref)))
  const obstacle = whyNoDeletion(zfs)
  if (obstacle) throw obstacle
}

/**
 * The snapshots that are newer than this one, and those of them that Jarvis has to delete for a rollback.
 * Throws if it must not or cannot. What is unseen is left to Proxmox, which refuses before it stops the guest.
 */
export const findInTheWay = async (site: JobSite, guest: ApprovedGuest, snapshot: string) => {
  const zfs = await seeZfs(site, guest.ref)
  if (zfs.volumes.length === 0) return { newer: [], foreign: [] }
  const listed = await listedFor(site, guest.ref)
  const newer = newerThan(zfs, snapshot)
  const foreign = foreignIn(newer, listed)
  requireNamed(guest, foreign)
  const obstacle = whyNoRollback(zfs, snapshot, listed)
  if (obstacle) throw obstacle
  return { newer, foreign }
}
