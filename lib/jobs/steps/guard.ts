/**
 * Proves, right before something is destroyed, that the approval still holds. Each function throws
 * `conflict` if it does not, and an error that may pass if something cannot be read.
 */

import { minutes } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { bytes } from '../../base/format.ts'
import { ownerOf } from '../../base/ownership.ts'
import { harmless } from '../../base/sanitize.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { isUsableBackup, storageOf } from '../../cluster/proxmox/storage.ts'
import type { StorageContent } from '../../cluster/proxmox/types.ts'
import {
  type ApprovedGuest,
  changedKeys,
  eventsSince,
  type GuestEvent,
  type GuestMark,
  isWorking,
  seeGuest,
} from './guest-mark.ts'
import type { JobSite, Step } from './types.ts'

/** What a storage must have free. */
export type Room = { storage: string; bytes: number }

/** All that a step relies on. No part is optional, so that none is forgotten. */
export type Claim = {
  /** It must be the same guest, with the same settings and snapshots. */
  guest: ApprovedGuest
  /** What must not have happened to it since a mark, besides being replaced. */
  notSince: { mark: Pick<GuestMark, 'tasks'> | undefined; events: readonly GuestEvent[] }
  /** The job's own snapshot, and the backups that it needs. They must be complete. */
  wayBack: { snapshot?: string | undefined; backups: readonly string[] }
  room: readonly Room[]
}

const refuse = (text: string, next = 'Look at the guest, and request it again.'): AppError =>
  new AppError('conflict', text, { next, details: { rule: 'guard' } })

export const guard = async (site: JobSite, step: Step, claim: Claim): Promise<void> => {
  const { guest, wayBack, room } = claim
  requireApproval(step)
  try {
    await requireBackups(site, guest.ref, wayBack.backups)
    await requireRoom(site, guest.ref.node, room)
    await requireGuest(site, claim)
  } catch (thrown) {
    const { kind, message } = toAppError(thrown)
    if (kind !== 'failed') throw thrown
    throw new AppError('unreachable', `Jarvis cannot prove that the next step is safe. ${message}`)
  }
  // The reads may have taken long.
  requireApproval(step)
  step.signal.throwIfAborted()
}

export const requireApproval = (step: Pick<Step, 'whyLapsed'>): void => {
  const lapsed = step.whyLapsed()
  if (lapsed)
    throw new AppError('conflict', `${lapsed} The rest of the job needs a new approval.`, {
      code: 'lapsed',
    })
}

const HAPPENED: Record<GuestEvent, string> = {
  replaced: 'was restored, rolled back, moved or created anew',
  started: 'was started',
  stopped: 'was shut down',
}

const requireGuest = async (site: JobSite, { guest, notSince, wayBack }: Claim): Promise<void> => {
  const { label, ref, mark: approved } = guest
  if (!approved || !notSince.mark)
    throw refuse(
      `An earlier version of Jarvis began this job, so the state of ${label} is unproven.`,
    )
  const { mark, settings, tasks } = await seeGuest(site, ref).catch((thrown) => {
    const isGone = toAppError(thrown).kind === 'not-found'
    throw isGone ? refuse(`${label} is no longer on ${ref.node}.`) : thrown
  })
  const working = tasks.find(isWorking)
  if (working || settings.lock)
    throw new AppError(
      'busy',
      `${label} is busy (${harmless(working?.type ?? settings.lock, 40)}).`,
    )

  const event =
    eventsSince(approved, tasks).find((one) => one === 'replaced') ??
    eventsSince(notSince.mark, tasks).find((one) => notSince.events.includes(one))
  if (event) throw refuse(`${label} ${HAPPENED[event]} outside this job.`)
  const changed = changedKeys(approved, mark)
  if (changed.length > 0)
    throw refuse(`The settings of ${label} have changed since the approval: ${listOf(changed)}.`)
  const { snapshot } = wayBack
  const others = Object.keys({ ...approved.snapshots, ...mark.snapshots }).filter(
    (name) =>
      name !== snapshot &&
      ownerOf({ is: 'snapshot', name, at: approved.snapshots[name] }, mark) !== 'own',
  )
  if (others.length > 0)
    throw refuse(`The snapshots of ${label} have changed since the approval: ${listOf(others)}.`)
  if (snapshot && !(snapshot in mark.snapshots))
    throw refuse(`The snapshot ${snapshot} of ${label} no longer exists.`)
}

const listOf = (names: readonly string[]): string => harmless(names.toSorted().join(', '), 200)

/** Newest first. A backup server may have to spin up its disks. */
export const listBackups = async (
  { proxmox }: Pick<JobSite, 'proxmox'>,
  { node, vmid }: Pick<GuestRef, 'node' | 'vmid'>,
  storage: string,
): Promise<StorageContent[]> => {
  const options = { role: 'operate', timeout: minutes(2), vmid } as const
  const rows = await proxmox.nodes.storageContent(node, storage, 'backup', options)
  return rows.sort((a, b) => (b.ctime ?? 0) - (a.ctime ?? 0))
}

export const requireBackups = async (
  site: JobSite,
  ref: GuestRef,
  volids: readonly string[],
): Promise<void> => {
  const storages = [...new Set(volids.map(storageOf))]
  const rows = (await Promise.all(storages.map((one) => listBackups(site, ref, one)))).flat()
  const missing = volids.find((id) => !rows.some((row) => row.volid === id && isUsableBackup(row)))
  if (missing) throw refuse(`The backup ${harmless(missing, 200)} is gone or damaged.`)
}

export const requireRoom = async (
  { proxmox }: JobSite,
  node: string,
  room: readonly Room[],
): Promise<void> => {
  for (const { storage, bytes: needed } of room) {
    const { avail } = await proxmox.nodes.storageStatus(node, storage)
    if (avail === undefined) throw new AppError('unreachable', `${storage} is offline on ${node}.`)
    if (avail < needed)
      throw refuse(
        `${storage} has ${bytes(avail)} free, and about ${bytes(needed)} are needed.`,
        'Make room there, and request it again.',
      )
  }
}
