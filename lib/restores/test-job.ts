/** The restore test of one backup, and the search for the newest backup that passes it. */
import { hours } from '../base/clock.ts'
import { AppError, toAppError } from '../base/errors.ts'
import { count, dateTime, duration } from '../base/format.ts'
import { keyOf } from '../base/keys.ts'
import { guestRef } from '../base/sites.ts'
import { paths } from '../base/urls.ts'
import { isSameGuest } from '../job-steps/settings.ts'
import { memoryOf } from '../job-steps/task.ts'
import type { InSite, JobSite } from '../job-steps/types.ts'
import { defineJob, type JobStep, type StepContext } from '../jobs/types.ts'
import type { RestoreTest } from '../problems/history.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import {
  copyOf,
  demandMemory,
  makeCopy,
  removeCopy,
  requireCopy,
  startCopy,
} from './copies/copies.ts'
import { insideChecks, tryOut } from './copies/try-out.ts'
import { type Backup, planRestore, type RestorePlan, readBackup, readSettings } from './plan.ts'
import { isolate } from './restore.ts'
import type { JobServices } from './services.ts'

export type TestOptions = {
  original: GuestRef
  /** Where the copy runs. */
  node: string
  storage?: string | undefined
  skip: string[]
}
type Common = InSite & TestOptions & { label: string }
export type TestInput = Common & { backup: Backup }
/** The newest first. */
export type SearchInput = Common & { backups: Backup[] }

export const RESTORE_MS = hours(24)

export const foreignBackup = (vmid: number): AppError =>
  new AppError(
    'conflict',
    `This backup is of another guest with the number ${vmid}: its MAC addresses or its name differ.`,
    {
      next: 'Give each site its own backup storage or namespace. To look at this backup, restore it beside the guest.',
    },
  )

/** Throws `conflict` if it cannot be tested here, and with the code `bad-backup` if it is unreadable. */
export const planTest = async (
  site: JobSite,
  { original, node, storage }: TestOptions,
  backup: Backup,
): Promise<RestorePlan> => {
  const [settings, present] = await Promise.all([
    readBackup(site, node, backup.volid),
    // Its node may be the one that is lost.
    node === original.node ? readSettings(site, original) : undefined,
  ])
  if (present && !isSameGuest(settings, present)) throw foreignBackup(original.vmid)
  const plan = await planRestore(site, settings, { node, backup, storage })
  await demandMemory(site, plan)
  return plan
}

export const testTarget = ({ site, original }: InSite & Pick<TestOptions, 'original'>): string =>
  keyOf('backup', guestRef({ site, vmid: original.vmid }))

export const startAnew = (): string => 'Its copy has been deleted. Start it anew.'

const record = (
  services: JobServices,
  { job, input }: StepContext<Common>,
  backup: Backup,
  test: Omit<RestoreTest, 'at'>,
) => {
  const { site, original } = input
  const known = services.tests
    .of(site, original.vmid)
    .some((t) => t.job === job && t.backup === backup.volid)
  const about = { backup: backup.volid, backupAt: backup.at, at: services.clock.now(), job }
  if (!known) services.tests.add(site, original.vmid, { ...about, ...test })
  services.siteOf(site).cluster.lookAgain()
}

/** What the plan of a test keeps: its time to recover counts from `began`. */
type Planned = { plan: RestorePlan; began: number }
type Phase = (step: StepContext<Common>, backup: Backup, planned: () => Planned) => Promise<string>

/** Each can be repeated after a restart. The slot of the copy is its backup. */
const phasesOf = (services: JobServices): [name: string, run: Phase][] => {
  const siteOf = ({ input }: StepContext<Common>) => services.siteOf(input.site)
  const copy = ({ job }: StepContext<Common>, { volid }: Backup) =>
    requireCopy(services, job, volid)
  return [
    [
      'Restore a copy',
      async (step, backup) => {
        const memory = memoryOf<Planned>(step, 'planned')
        const began = services.clock.now()
        if (!memory.get())
          memory.set({ began, plan: await planTest(siteOf(step), step.input, backup) })
        const { plan } = memory.get()!
        const { vmid } = await makeCopy(services, siteOf(step), step, plan, backup.volid)
        return `${vmid} on ${plan.storages.join(', ')}`
      },
    ],
    ['Disconnect it', (step, backup) => isolate(siteOf(step), copy(step, backup))],
    [
      'Start it',
      async (step, backup) => {
        await startCopy(siteOf(step), step, copy(step, backup))
        return 'started'
      },
    ],
    [
      'Check its services',
      async (step, backup, planned) => {
        const site = siteOf(step)
        const checks = insideChecks(site, step.input.original.vmid, step.input.skip)
        // A search begins with a broken original, whose silence excuses no backup.
        const original = 'backups' in step.input ? undefined : step.input.original
        const tried = await tryOut(site, step, copy(step, backup), checks, original)
        const { proof, at, text: found } = tried
        const { began, plan } = planned()
        const recoverS = Math.round((at - began) / 100) / 10
        const text =
          plan.leftOut.length > 0 ? `${found}; without ${plan.leftOut.join(', ')}` : found
        record(services, step, backup, { outcome: 'passed', proof, recoverS, text })
        return text
      },
    ],
  ]
}

/** Records a failure before it is thrown on. Cancel, STOP and a restart are no result. */
const recording =
  (services: JobServices, step: StepContext<Common>, backup: Backup) =>
  (thrown: unknown): never => {
    const { code, message: text } = toAppError(thrown)
    if (!step.signal.aborted)
      record(services, step, backup, {
        outcome: code === 'bad-backup' ? 'failed' : 'not-run',
        text,
      })
    throw thrown
  }

const resultOf = (services: JobServices, { job, input }: StepContext<Common>, backup: Backup) =>
  services.tests
    .of(input.site, input.original.vmid)
    .find((t) => t.job === job && t.backup === backup.volid)

const removeOwn = async (services: JobServices, job: number, { volid }: Backup): Promise<void> => {
  const copy = copyOf(services, job, volid)
  if (copy) await removeCopy(services, copy)
}

const works = (services: JobServices, { at }: Backup, test: RestoreTest | undefined): string =>
  `The backup of ${dateTime(at, services.timeZone)} works: ${test?.text}. Time to recover: ${duration(test?.recoverS)}.`

export const restoreTestJob = (services: JobServices) =>
  defineJob<TestInput>({
    kind: 'restore-test',
    target: testTarget,
    title: ({ label }) => `Restore test of ${label}`,
    whyNotContinued: startAnew,
    steps: ({ backup }) => [
      ...phasesOf(services).map(
        ([name, run]): JobStep<TestInput> => ({
          name,
          timeoutMs: RESTORE_MS,
          isDone: () => false,
          run(step) {
            const planned = () => (step.savedBy('Restore a copy') as { planned: Planned }).planned
            return run(step, backup, planned).catch(recording(services, step, backup))
          },
        }),
      ),
      {
        name: 'Delete the copy',
        isDone: () => false,
        async run(step) {
          await removeOwn(services, step.job, backup)
          return works(services, backup, resultOf(services, step, backup))
        },
      },
    ],
  })

export const backupSearchJob = (services: JobServices) => {
  const passed = (step: StepContext<SearchInput>) =>
    step.input.backups.find((backup) => resultOf(services, step, backup)?.outcome === 'passed')
  const attempt = async (step: StepContext<SearchInput>, backup: Backup): Promise<string> => {
    if (!resultOf(services, step, backup) && passed(step)) return 'not needed'
    const planned = () => memoryOf<Planned>(step, 'planned').get()!
    try {
      for (const [name, run] of resultOf(services, step, backup) ? [] : phasesOf(services)) {
        step.report(name)
        await run(step, backup, planned).catch(recording(services, step, backup))
      }
    } catch (thrown) {
      if (toAppError(thrown).code !== 'bad-backup') throw thrown
    }
    await removeOwn(services, step.job, backup)
    const result = resultOf(services, step, backup)
    return `${result?.outcome}: ${result?.text}`
  }
  const conclude = async (step: StepContext<SearchInput>): Promise<string> => {
    const { site, original, backups } = step.input
    const found = passed(step)
    if (!found)
      throw new AppError('failed', `None of the newest ${count(backups.length, 'backup')} works.`, {
        next: 'Test an older one, or leave out a check that needs the network.',
      })
    const lost = count(Math.ceil((services.clock.now() - found.at) / hours(1)), 'hour')
    const page = paths.guestBackups(guestRef({ site, vmid: original.vmid }))
    return `${works(services, found, resultOf(services, step, found))} A restore loses up to ${lost} of data. See ${page}`
  }
  return defineJob<SearchInput>({
    kind: 'backup-search',
    target: testTarget,
    title: ({ label }) => `Search for a working backup of ${label}`,
    whyNotContinued: startAnew,
    steps: ({ backups }) => [
      ...backups.map(
        (backup, i): JobStep<SearchInput> => ({
          name: `Test backup ${i + 1}`,
          title: `Test the backup of ${dateTime(backup.at, services.timeZone)}`,
          timeoutMs: RESTORE_MS,
          isDone: () => false,
          run: (step) => attempt(step, backup),
        }),
      ),
      { name: 'Result', isDone: () => false, run: conclude },
    ],
  })
}
