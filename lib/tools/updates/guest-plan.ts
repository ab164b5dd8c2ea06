/** Reads a guest before its update, and plans the way back. */
import { harmless } from '../../base/sanitize.ts'
import { whyNot } from '../../cluster/proxmox/guest-actions.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import { filesLeftOut, whyNotOver } from '../../jobs/backups/overwrite.ts'
import { planRestore } from '../../jobs/backups/plan.ts'
import { newRunName } from '../../jobs/steps/detached.ts'
import { type Room, requireRoom } from '../../jobs/steps/guard.ts'
import { seeGuest } from '../../jobs/steps/guest-mark.ts'
import { holdsIn } from '../../jobs/steps/holds.ts'
import { reserveOf } from '../../jobs/steps/room.ts'
import { canSnapshot } from '../../jobs/steps/way-back.ts'
import { readZfs, type Zfs } from '../../jobs/steps/zfs.ts'
import { replacedByRestore } from '../../jobs/steps/zfs-guard.ts'
import { whyNoDeletion } from '../../jobs/steps/zfs-losses.ts'
import type { GuestUpdate } from '../../jobs/updates/guest-input.ts'
import { type Package, whyNoUpdate } from '../../jobs/updates/packages.ts'
import type { UpdateResult } from '../../jobs/updates/results.ts'
import { planBackup } from '../backups/plan-backup.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { guestTarget } from '../guests/target.ts'
import { clusterJobsOf } from '../start-job.ts'

const AT_ONCE = 4

/** Throws unless the guest runs and is free. */
export const readGuest = async (context: ToolContext, vmid: number) => {
  const { clusterJobs, site } = clusterJobsOf(context)
  const target = await guestTarget(context, vmid)
  // Its packages cannot be read while a job has it shut down.
  const held = clusterJobs.jobs.whyHeld(holdsIn(site.id, { guests: [target.ref] }))
  if (held) throw held
  const busy = whyNot('shutdown', target.guest)
  if (busy) throw refusal('state', 'conflict', busy)
  return { ...target, ...(await seeGuest(site, target.ref)) }
}
export type GuestToUpdate = Awaited<ReturnType<typeof readGuest>>

export type PreparedGuestUpdate = GuestToUpdate & {
  packages: Package[]
  /** Exactly what is installed; undefined if new package lists may add to it. */
  wanted: Package[] | undefined
  rehearsal?: UpdateResult | undefined
  warnings?: string[] | undefined
  /** Sentences about data that a rollback does not reach, and about containers that are left alone. */
  outside: string[]
  leftAlone: string[]
} & Special

type Special = Pick<GuestUpdate, 'updater' | 'advisories' | 'hasJarvis'>

export const requireNoMajor = ({ label }: GuestToUpdate, packages: readonly Package[]): void => {
  const major = whyNoUpdate(packages)
  if (major) throw refusal('state', 'conflict', `${label} is not updated: ${major}`)
}

export const inBatches = async <T>(
  vmids: number[],
  read: (vmid: number) => Promise<T>,
): Promise<T[]> => {
  const [unique, all] = [[...new Set(vmids)], [] as T[]]
  while (unique.length > 0) all.push(...(await Promise.all(unique.splice(0, AT_ONCE).map(read))))
  return all
}

type Places = { saveTo: string | undefined; storage?: string | undefined; isWayBack: boolean }

/** Throws unless there is room for its backup and for a copy. */
export const planBackupAndCopy = async (
  context: ToolContext,
  guest: GuestToUpdate,
  { saveTo, storage, isWayBack }: Places,
): Promise<{ saveTo: string; room: Room[] }> => {
  const { ref, row, settings } = guest
  const storages = await context.proxmox.nodes.storages(ref.node)
  const plan = await planBackup(context, guest, settings, { storages, storage: saveTo, isWayBack })
  if (plan.whyNot) throw refusal('storage', 'conflict', plan.whyNot)
  // Named as on a backup server, where the size is that of the data.
  const volid = `${plan.store.storage}:backup/${ref.kind === 'lxc' ? 'ct' : 'vm'}/`
  const backup = { volid, at: 0, size: row.disk || plan.size }
  await planRestore(clusterJobsOf(context).site, settings, {
    node: ref.node,
    backup,
    storages,
    storage,
  })
  return { saveTo: plan.store.storage, room: plan.room }
}

/** After a snapshot, all that the guest writes takes new room. Throws unless the reserve is free. */
const planSnapshot = async (
  context: ToolContext,
  { ref, settings }: GuestToUpdate,
): Promise<Room[]> => {
  const disks = disksIn(settings).filter(({ isCdrom }) => !isCdrom)
  const room = (await context.proxmox.nodes.storages(ref.node))
    .filter((row) => disks.some(({ storage }) => storage === row.storage))
    .map((row) => ({ storage: row.storage, bytes: reserveOf(row) }))
  await requireRoom(clusterJobsOf(context).site, ref.node, room)
  return room
}

export type WayPlan = { saveTo: string | undefined; room: Room[]; leftOut: string[]; zfs: Zfs }

/** A snapshot, or else a backup. Throws if neither could undo the update. */
export const planWayBack = async (
  context: ToolContext,
  guest: GuestToUpdate,
  saveTo?: string,
): Promise<WayPlan> => {
  const { site } = clusterJobsOf(context)
  const { ref, settings } = guest
  if (await canSnapshot(site, ref)) {
    const room = await planSnapshot(context, guest)
    return { saveTo: undefined, room, leftOut: [], zfs: await readZfs(site, ref.node, settings) }
  }
  const zfs = await readZfs(site, ref.node, replacedByRestore(ref, settings))
  const why = whyNotOver(settings, settings, ref) ?? whyNoDeletion(zfs)?.message
  const text = `${guest.label} can take no snapshot, and a restore could not undo its update: ${why}`
  if (why) throw refusal('state', 'conflict', text)
  const backup = await planBackupAndCopy(context, guest, { saveTo, isWayBack: true })
  return { ...backup, zfs, leftOut: await filesLeftOut(site, ref, backup.saveTo) }
}

export const describeBinds = ({ settings }: GuestToUpdate): string[] => {
  const binds = disksIn(settings).filter(
    ({ storage, isCdrom, options }) => !storage && !isCdrom && !options.includes('ro=1'),
  )
  const paths = harmless(binds.map(({ volume }) => volume).join(', '), 300)
  return paths ? [`A rollback does not reach ${paths} of its node.`] : []
}

/** Its part of the input of the job. The last argument holds what the approved card has named. */
export const updateOf = (
  planned: GuestToUpdate &
    WayPlan &
    Special & { outside?: string[] } & Pick<GuestUpdate, 'stateBackup'>,
  wanted: Package[] | undefined,
  {
    coversZfs,
    coversOthers,
    coversBackups,
  }: Pick<GuestUpdate, 'coversZfs' | 'coversOthers' | 'coversBackups'>,
): GuestUpdate => {
  const { label, ref, mark, saveTo, room, leftOut, updater, advisories, hasJarvis } = planned
  const outside = [...describeBinds(planned), ...(planned.outside ?? [])]
  return {
    label,
    ref,
    mark,
    saveTo,
    room,
    stateBackup: planned.stateBackup,
    leftOut,
    outside,
    coversZfs,
    coversOthers,
    coversBackups,
    wanted,
    updater,
    advisories,
    hasJarvis,
    run: newRunName(),
  }
}
