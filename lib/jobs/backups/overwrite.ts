/** Replaces a guest with a backup: what forbids that, what it would lose, and the restore itself. */
import { AppError } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import { type ConfiguredDisk, disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { requireSuccess } from '../../cluster/proxmox/tasks/own-tasks.ts'
import { overwrite } from '../steps/destroy.ts'
import type { Claim } from '../steps/guard.ts'
import { type ApprovedGuest, eventsSince, readTasks } from '../steps/guest-mark.ts'
import { type GuestSettings, pathOf } from '../steps/settings.ts'
import { memoryOf } from '../steps/step.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { writerOf } from '../steps/writer.ts'
import type { RestorePlan } from './plan.ts'
import { restoreParams } from './restore.ts'

const placeOf = ({ key, options }: ConfiguredDisk): string =>
  `${key} ${options.find((option) => option.startsWith('mp='))}`

/**
 * Why a restore of `archive` would lose a volume, or be refused. Over a container, Proxmox deletes all
 * volumes, and leaves those empty that the archive lacks (pve-container, `create_vm`).
 */
export const whyNotOver = (
  present: GuestSettings,
  archive: GuestSettings,
  { kind, vmid }: GuestRef,
): string | undefined => {
  if (present.protection === '1') return `${vmid} has Protection on. Switch it off in its options.`
  if (kind !== 'lxc') return undefined
  const volumes = disksIn(present).filter(({ storage }) => storage)
  const unsaved = [
    ...volumes.filter(({ isBackedUp }) => !isBackedUp).map(({ key }) => key),
    ...Object.keys(present).filter((key) => key.startsWith('unused')),
  ]
  if (unsaved.length > 0)
    return `Proxmox would delete ${unsaved.join(', ')}, which no backup holds. Restore beside the guest.`
  const archived = disksIn(archive).filter(({ isBackedUp }) => isBackedUp)
  const lacking = volumes.filter((disk) => !archived.map(placeOf).includes(placeOf(disk)))
  return lacking.length > 0
    ? `Proxmox would delete ${lacking.map(({ key }) => key).join(', ')}, which this backup does not hold. Choose a backup that does, or restore beside the guest.`
    : undefined
}

/** The files of a container that a backup to this storage leaves out, as phrases for a card. */
export const filesLeftOut = async (
  { proxmox }: JobSite,
  { node, kind }: GuestRef,
  storage: string,
): Promise<string[]> => {
  if (kind !== 'lxc') return []
  const [{ excluded }, configs] = await Promise.all([
    proxmox.nodes.backupDefaults(node, storage),
    proxmox.storages(),
  ])
  const type = configs.find((one) => one.storage === storage)?.type
  return [
    ...(excluded ? [`${harmless(excluded, 500)} (exclude-path of vzdump.conf)`] : []),
    ...(type === 'pbs' ? ['the paths that are listed in a .pxarexclude file'] : []),
  ]
}

/** `named`: what `filesLeftOut` said for the card. */
export const requireSameFilesLeftOut = async (
  site: JobSite,
  ref: GuestRef,
  storage: string,
  named: readonly string[] = [],
): Promise<void> => {
  const more = (await filesLeftOut(site, ref, storage)).filter((one) => !named.includes(one))
  if (more.length > 0)
    throw new AppError('conflict', `Backups of ${ref.vmid} now leave out ${more.join(', ')}.`)
}

/** Throws if somebody else has replaced the guest. `own`: how often the job has. */
export const requireNotReplaced = async (
  site: JobSite,
  { label, ref, mark }: ApprovedGuest,
  own: 0 | 1,
): Promise<void> => {
  const events = mark ? eventsSince(mark, await readTasks(site, ref)) : []
  if (events.filter((event) => event === 'replaced').length > own)
    throw new AppError('conflict', `${label} was replaced outside this job.`)
}

/** The step keeps this name once the guest is whole. */
export const IS_WHOLE = 'is whole'

/** Can be repeated. Leaves the guest shut down. */
export const restoreOver = async (
  site: JobSite,
  step: Step,
  claim: Claim,
  plan: RestorePlan,
): Promise<void> => {
  const isWhole = memoryOf<boolean>(step, IS_WHOLE)
  if (isWhole.get()) return
  const hasBinds = Object.keys(plan.binds).length > 0
  // Protection comes back with the archive, and then forbids attaching anything.
  const liftsProtection = hasBinds && plan.isProtected === true
  const params = { ...restoreParams(plan), protection: liftsProtection ? 0 : undefined }
  await overwrite(site, step, claim, { asRoot: plan.asRoot, params })
  await requireNotReplaced(site, claim.guest, 1)
  const configure = async (settings: GuestSettings): Promise<void> => {
    const write = await writerOf(site, plan)('PUT', `${pathOf(claim.guest.ref)}/config`, settings)
    requireSuccess(await write.outcome)
  }
  const isAttached = memoryOf<boolean>(step, 'is attached')
  if (hasBinds && !isAttached.get()) await configure(plan.binds)
  isAttached.set(true)
  if (liftsProtection) await configure({ protection: '1' })
  isWhole.set(true)
}
