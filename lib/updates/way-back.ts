/** The snapshot or backup that undoes the update of a guest. Each function can be repeated. */
import { AppError, toAppError } from '../base/errors.ts'
import { harmless } from '../base/sanitize.ts'
import { setPower, taskType } from '../job-steps/power.ts'
import { demandSuccess, memoryOf, runTask } from '../job-steps/task.ts'
import type { JobSite, Step } from '../job-steps/types.ts'
import { writerOf } from '../job-steps/writer.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import { copyOf, makeCopy, removeCopy } from '../restores/copies/copies.ts'
import { planRestore, type RestorePlan, readBackup, readSettings } from '../restores/plan.ts'
import { pathOf, restoreAs } from '../restores/restore.ts'
import { whyNotOver } from '../restores/restore-job.ts'
import { saveState } from '../restores/save-state.ts'
import type { JobServices } from '../restores/services.ts'

/** `at`: from when on writes are lost (ms). */
export type WayBack = { at: number } & ({ snapshot: string } | { restore: RestorePlan })

const PREFIX = 'jarvis-update-'

export const nameOfWay = (way: WayBack): string =>
  'snapshot' in way
    ? `the snapshot ${way.snapshot}`
    : `the backup ${harmless(way.restore.backup.volid, 200)}`

export const canSnapshot = async ({ proxmox }: JobSite, ref: GuestRef): Promise<boolean> => {
  const params = { feature: 'snapshot' }
  const answer = await proxmox.get<{ hasFeature?: unknown }>(`${pathOf(ref)}/feature`, params)
  return Boolean(answer.hasFeature)
}

export const takeSnapshot = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  run: string,
): Promise<WayBack> => {
  const { guests } = site.proxmox
  const name = `${PREFIX}${run}`
  const description = `Before the update by Jarvis, job ${step.job}`
  await runTask(site, step, { ...ref, name: 'snapshot', type: taskType(ref, 'snapshot') }, () =>
    guests.snapshot(ref, { name, description }),
  )
  const made = (await guests.snapshots(ref)).find((one) => one.name === name && !one.isIncomplete)
  if (!made) throw new AppError('failed', `${ref.vmid} is not updated: its snapshot is missing.`)
  return { snapshot: name, at: made.at ? made.at * 1000 : site.clock.now() }
}

/** A restore deletes the disks first, so the backup is proven in a copy before it is relied on. */
export const takeBackup = async (
  services: JobServices,
  site: JobSite,
  step: Step,
  ref: GuestRef,
  storage: string,
): Promise<WayBack> => {
  const proven = memoryOf<RestorePlan>(step, 'proven')
  const slot = `${ref.vmid}`
  if (!proven.get()) {
    const notes = '{{guestname}}, before an update by Jarvis'
    const backup = await saveState(site, step, ref, { storage, notes })
    const wanted = { node: ref.node, backup }
    const settings = await readBackup(site, ref.node, backup.volid)
    const over = await planRestore(site, settings, { ...wanted, over: settings })
    const trial = memoryOf<RestorePlan>(step, 'trial')
    if (!trial.get()) trial.set(await planRestore(site, settings, wanted))
    step.report('proves that the backup restores')
    await makeCopy(services, site, step, trial.get()!, slot)
    proven.set(over)
  }
  const copy = copyOf(services, step.job, slot)
  if (copy) await removeCopy(services, copy)
  const restore = proven.get()!
  return { restore, at: restore.backup.at }
}

const restoreOver = async (site: JobSite, step: Step, ref: GuestRef, plan: RestorePlan) => {
  const isOff = memoryOf<boolean>(step, 'off')
  if (!isOff.get()) {
    const refusal = whyNotOver(await readSettings(site, ref), ref)
    if (refusal) throw new AppError('conflict', refusal)
    await setPower(site, step, ref, 'shutdown')
    isOff.set(true)
  }
  await restoreAs(site, step, plan, ref.vmid, { force: 1 })
  if (Object.keys(plan.binds).length === 0) return
  const write = await writerOf(site, plan)('PUT', `${pathOf(ref)}/config`, plan.binds)
  demandSuccess(await write.outcome)
}

/** Leaves the guest running. */
export const goBack = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  way: WayBack,
): Promise<void> => {
  const isBack = memoryOf<boolean>(step, 'back')
  const task = { ...ref, name: 'rollback', type: taskType(ref, 'rollback') }
  try {
    if (!isBack.get())
      await ('snapshot' in way
        ? runTask(site, step, task, () =>
            site.proxmox.guests.rollback(ref, way.snapshot, { signal: step.signal }),
          )
        : restoreOver(site, step, ref, way.restore))
  } catch (thrown) {
    if (step.signal.aborted) throw thrown
    const { kind, message } = toAppError(thrown)
    throw new AppError(kind, `The rollback of ${ref.vmid} failed. ${message}`, {
      next: `Its state from before the update is in ${nameOfWay(way)}.`,
    })
  }
  isBack.set(true)
  await setPower(site, step, ref, 'start')
}

/** Only those that an update has made. */
export const deleteSnapshots = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  which: (name: string) => boolean,
): Promise<void> => {
  const { guests } = site.proxmox
  for (const { name } of await guests.snapshots(ref)) {
    if (!new RegExp(`^${PREFIX}[0-9a-f]{16}$`).test(name) || !which(name)) continue
    const task = { ...ref, name: `delete ${name}`, type: taskType(ref, 'delsnapshot') }
    await runTask(site, step, task, () => guests.deleteSnapshot(ref, name, { signal: step.signal }))
  }
}
