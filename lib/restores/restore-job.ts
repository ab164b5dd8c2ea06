/** Restores a backup beside its guest, or over it. */
import { minutes, seconds, sleep } from '../base/clock.ts'
import { AppError, toAppError } from '../base/errors.ts'
import { count, dateTime } from '../base/format.ts'
import { keyOf } from '../base/keys.ts'
import { harmless } from '../base/sanitize.ts'
import { guestRef } from '../base/sites.ts'
import { setPower } from '../job-steps/power.ts'
import type { Settings } from '../job-steps/settings.ts'
import { demandSuccess } from '../job-steps/task.ts'
import type { InSite, JobSite } from '../job-steps/types.ts'
import { writerOf } from '../job-steps/writer.ts'
import { defineJob, type JobStep, type StepContext } from '../jobs/types.ts'
import { disksIn } from '../proxmox/guest-disks.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import type { Vmid } from '../proxmox/types.ts'
import { copyOf, makeCopy, removeCopy } from './copies/copies.ts'
import { type RestorePlan, readSettings } from './plan.ts'
import { isEmptyVm, isolate, pathOf, removeEmptyVm, restoreAs, restoreNew } from './restore.ts'
import { saveState } from './save-state.ts'
import type { JobServices } from './services.ts'
import { RESTORE_MS, startAnew } from './test-job.ts'

const repeatable = <Input>(
  name: string,
  run: JobStep<Input>['run'],
  timeoutMs = RESTORE_MS,
): JobStep<Input> => ({ name, run, timeoutMs, isDone: () => false })

/** `isUnique`: the original exists, so the new guest gets other MAC addresses. */
export type BesideInput = InSite & {
  label: string
  plan: RestorePlan
  vmid: Vmid
  isUnique: boolean
}

/** Throws `failure` with a hint if an empty VM stays. */
const tidyUp = async (site: JobSite, ref: GuestRef, failure: unknown): Promise<void> => {
  const settings = await readSettings(site, ref).catch(() => undefined)
  if (!settings || !isEmptyVm(ref, settings)) return
  await removeEmptyVm(site, ref).catch(() => {
    const { kind, message } = toAppError(failure)
    throw new AppError(kind, message, { next: `Delete the empty VM ${ref.vmid} in Proxmox.` })
  })
}

export const restoreBesideJob = (services: JobServices) =>
  defineJob<BesideInput>({
    kind: 'restore-beside',
    target: ({ site, vmid }) => keyOf('guest', guestRef({ site, vmid })),
    title: ({ label, vmid }) => `Restore of ${label} as ${vmid}`,
    steps: ({ site, label, plan, vmid, isUnique: unique }) => [
      repeatable('Restore it', async (step) => {
        const made = dateTime(plan.backup.at, services.timeZone)
        const description = `Restored by Jarvis from the backup of ${label}, ${made}. Check its addresses before you connect its network cards.`
        await restoreNew(services.siteOf(site), step, plan, { vmid, description, unique }).catch(
          async (thrown) => {
            if (!step.signal.aborted) await tidyUp(services.siteOf(site), { ...plan, vmid }, thrown)
            throw thrown
          },
        )
      }),
      repeatable('Disconnect it', async () => {
        const done = await isolate(services.siteOf(site), { ...plan, vmid })
        return `${vmid} is restored and stopped; ${done}. A static address is still that of the original.`
      }),
    ],
  })

/** Why a restore over this guest would lose what no backup holds, or would be refused. */
export const whyNotOver = (settings: Settings, { kind, vmid }: GuestRef): string | undefined => {
  if (settings.protection === '1') return `${vmid} has Protection on. Switch it off in its options.`
  const unsaved = [
    ...disksIn(settings)
      .filter(({ storage, isBackedUp }) => storage && !isBackedUp)
      .map(({ key }) => key),
    ...Object.keys(settings).filter((key) => key.startsWith('unused')),
  ]
  return kind === 'lxc' && unsaved.length > 0
    ? `Proxmox would delete ${unsaved.join(', ')}, which no backup holds. Include it in backups, or restore beside the guest.`
    : undefined
}

export type OverInput = InSite & {
  label: string
  original: GuestRef
  /** For the copy that proves the archive, and for the restore itself. */
  trial: RestorePlan
  plan: RestorePlan
  /** The storage for the backup of the present state. */
  saveTo: string
  wasRunning: boolean
}

const SAVE = 'Save the present state'
const CHECKS_MS = minutes(3)

const overSteps = (services: JobServices, input: OverInput): JobStep<OverInput>[] => {
  const { original, trial, plan, saveTo, wasRunning } = input
  const begin = ({ job }: StepContext<OverInput>) => {
    services.work.begin(job, input.site, original.vmid)
    return services.siteOf(input.site)
  }
  const savedState = (step: StepContext<OverInput>): string =>
    harmless((step.savedBy(SAVE) as { volid?: string } | undefined)?.volid, 200)
  return [
    repeatable('Prove that the backup restores', async (step) => {
      await makeCopy(services, services.siteOf(input.site), step, trial)
    }),
    repeatable('Delete that copy', async ({ job }) => {
      const copy = copyOf(services, job)
      if (copy) await removeCopy(services, copy)
    }),
    repeatable('Shut down the guest', (step) => setPower(begin(step), step, original, 'shutdown')),
    repeatable(SAVE, async (step) => {
      const site = begin(step)
      const what = { storage: saveTo, notes: '{{guestname}}, before a restore by Jarvis' }
      const backup = await saveState(site, step, original, what).catch(async (thrown) => {
        if (wasRunning && !step.signal.aborted) await setPower(site, step, original, 'start')
        throw thrown
      })
      return harmless(backup.volid, 200)
    }),
    repeatable('Restore over it', async (step) => {
      const site = begin(step)
      const refusal = !step.saved && whyNotOver(await readSettings(site, original), original)
      if (refusal) throw new AppError('conflict', refusal)
      await restoreAs(site, step, plan, original.vmid, { force: 1 }).catch(async (thrown) => {
        // Proxmox may have refused before it deleted anything.
        if (wasRunning && !step.signal.aborted)
          await setPower(site, step, original, 'start').catch(() => undefined)
        const { kind, message } = toAppError(thrown)
        const next = `Its state from before is in ${savedState(step)}.`
        throw step.signal.aborted ? thrown : new AppError(kind, message, { next })
      })
      if (Object.keys(plan.binds).length === 0) return
      const write = await writerOf(site, plan)('PUT', `${pathOf(original)}/config`, plan.binds)
      demandSuccess(await write.outcome)
    }),
    repeatable('Start it', async (step) => {
      if (!wasRunning) return 'it was off'
      return setPower(begin(step), step, original, 'start')
    }),
    repeatable('Check its services', async (step) => {
      const site = begin(step)
      const restored = `${input.label} is restored. Its state from before is in ${savedState(step)}.`
      for (const end = services.clock.now() + CHECKS_MS; wasRunning; ) {
        const checks = (await site.runChecks(original.vmid)).filter(
          ({ check }) => check.type !== 'push',
        )
        const failing = checks.filter(({ last }) => last?.code !== 'ok')
        if (failing.length === 0)
          return checks.length > 0
            ? `${restored} ${count(checks.length, 'check')} passed.`
            : restored
        const names = failing.map(({ check }) => harmless(check.name)).join(', ')
        if (services.clock.now() > end)
          throw new AppError('failed', `${restored} Still failing: ${names}.`)
        step.report(`waits for ${names}`)
        await sleep(services.clock, seconds(2), step.signal)
      }
      return restored
    }),
  ]
}

export const restoreOverJob = (services: JobServices) =>
  defineJob<OverInput>({
    kind: 'restore-over',
    target: ({ site, original: { vmid } }) => keyOf('guest', guestRef({ site, vmid })),
    title: ({ label }) => `Restore over ${label}`,
    // The guest may have run since its state was saved, and the approval was for then.
    whyNotContinued: startAnew,
    steps: (input) => overSteps(services, input),
  })
