/** The restore test of one backup, and the search for the newest backup that passes it. */

import { hours } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { count, dateTime, duration } from '../../base/format.ts'
import type { Left } from '../../base/job.ts'
import { harmless } from '../../base/sanitize.ts'
import { refIn } from '../../base/sites.ts'
import { obeysExcludeFiles } from '../../cluster/backups/restorable.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { StorageRow } from '../../cluster/proxmox/types.ts'
import type { RestoreTest } from '../../cluster/state/past.ts'
import { backupsKey, holdsIn } from '../steps/holds.ts'
import { followUpIn } from '../steps/power.ts'
import { memoryOf, once, recall, repeatable } from '../steps/step.ts'
import type { InSite, JobSite } from '../steps/types.ts'
import { defineJob, type JobKind, type StepContext, type WindUpContext } from '../types.ts'
import { listRunningContainers } from './copies/containers.ts'
import { demandMemory, makeCopy, removeCopyOf, requireCopy, startCopy } from './copies/copies.ts'
import { findDatabaseGuests } from './copies/databases.ts'
import { FailedChecks, insideChecks, tryOut, whyUnchecked } from './copies/try-out.ts'
import { findExcludeFiles } from './exclude-files.ts'
import { foreignBackup, ownerOfBackup, readIdentity } from './ownership.ts'
import { type Backup, planRestore, type RestorePlan, readBackup } from './plan.ts'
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

/** Throws `conflict` if it cannot be tested here, and with the code `bad-backup` if it is unreadable. */
export const planTest = async (
  site: JobSite,
  options: TestOptions,
  backup: Backup,
  storages?: StorageRow[],
): Promise<RestorePlan> => {
  const { original, storage } = options
  const node = backup.node ?? options.node
  const [settings, present] = await Promise.all([
    readBackup(site, node, backup.volid),
    readIdentity(site, original),
  ])
  if (ownerOfBackup(backup.volid, settings, present) !== 'own') throw foreignBackup(original.vmid)
  const plan = await planRestore(site, settings, { node, backup, storages, storage })
  await demandMemory(site, plan)
  return plan
}

export const startAnew = (): string => 'Its copy has been deleted. Start it anew.'

type InJob = { job: number; input: Common }

const record = (
  services: JobServices,
  { job, input }: InJob,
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

/** Throws the error on. Checks that fail without the database of their guest do not blame its backup. */
const excuseBackup = (site: JobSite, { vmid }: GuestRef, thrown: unknown): never => {
  if (!(thrown instanceof FailedChecks)) throw thrown
  const servers = findDatabaseGuests(site, vmid)
  if (servers.length === 0) throw thrown
  const text = `The copy has no network and cannot reach the database in ${servers.join(', ')}, so the backup may be good. ${thrown.message}`
  throw new FailedChecks(text, thrown.checks, false)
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
        const { plan } = await once<Planned>(step, 'planned', async () => ({
          began: services.clock.now(),
          plan: await planTest(siteOf(step), step.input, backup),
        }))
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
        const { original: ref } = step.input
        const lastPassed = services.tests
          .of(step.input.site, ref.vmid)
          .find(({ outcome }) => outcome === 'passed')
        const hasAnswered = lastPassed !== undefined && lastPassed.proof !== 'start'
        const isBroken = 'backups' in step.input
        const containers = isBroken
          ? undefined
          : await listRunningContainers(site, ref, step.signal)
        const original = { ref, isBroken, hasAnswered, containers }
        const tried = await tryOut(site, step, copy(step, backup), checks, original).catch(
          (thrown) => excuseBackup(site, ref, thrown),
        )
        const { watchedMs } = tried
        const skipped = insideChecks(site, ref.vmid)
          .map(({ check }) => check.name)
          .filter((name) => !checks.some(({ check }) => check.name === name))
        const isPartial = tried.proof === 'checks' && skipped.length > 0
        const proof = isPartial ? 'boot' : tried.proof
        const why =
          proof === 'boot' &&
          !tried.isBlind &&
          whyUnchecked(site, step.input.original.vmid, step.input.skip)
        const seen = isPartial
          ? `${tried.text}; left out: ${harmless(skipped.join(', '), 300)}`
          : tried.text
        const found = why ? `${seen}, because ${why}` : seen
        const { began, plan } = planned()
        const tookMs = Math.max(0, services.clock.now() - watchedMs - began)
        const recoverS = Math.round(tookMs / 100) / 10
        const text =
          plan.leftOut.length > 0 ? `${found}; without ${plan.leftOut.join(', ')}` : found
        const excludeFiles = obeysExcludeFiles(backup)
          ? await findExcludeFiles(site, ref, step.signal)
          : undefined
        record(services, step, backup, { outcome: 'passed', proof, recoverS, text, excludeFiles })
        return text
      },
    ],
  ]
}

/** Records the failure of a backup before it is thrown on. */
const recording =
  (services: JobServices, step: StepContext<Common>, backup: Backup) =>
  (thrown: unknown): never => {
    const { code, message: text } = toAppError(thrown)
    const outcome = code === 'bad-backup' ? 'failed' : 'not-run'
    const proof = thrown instanceof FailedChecks ? 'boot' : undefined
    if ((outcome === 'failed' || proof) && !step.signal.aborted)
      record(services, step, backup, { outcome, proof, text })
    throw thrown
  }

const resultOf = (services: JobServices, { job, input }: InJob, backup: Backup) =>
  services.tests
    .of(input.site, input.original.vmid)
    .find((t) => t.job === job && t.backup === backup.volid)

const works = (services: JobServices, { at }: Backup, test: RestoreTest | undefined): string =>
  `The backup of ${dateTime(at, services.timeZone)} ${test?.proof === 'checks' ? 'works' : 'restores'}: ${test?.text}. Time to recover: ${duration(test?.recoverS)}.`

/** A cancellation is no result. */
const windUp = async (
  services: JobServices,
  { job, input, error, isCancelled }: WindUpContext<Common>,
  backups: readonly Backup[],
): Promise<Left> => {
  const inJob = { job: job.id, input }
  const untested = backups.find((backup) => !resultOf(services, inJob, backup))
  if (untested && !isCancelled)
    record(services, inJob, untested, { outcome: 'not-run', text: error.message })
  const { original, storage, skip } = input
  const node = untested?.node ?? input.node
  const args = { vmid: original.vmid, backup: untested?.volid, node, storage, skip }
  const again = untested && followUpIn(input.site, 'Test it again', 'backup_test', args)
  if (!(error instanceof FailedChecks)) return { text: '', isAsBefore: true, followUp: again }
  const fewer = { ...args, backup: backups[0]?.volid, skip: [...skip, ...error.checks] }
  const followUp = followUpIn(input.site, 'Test without the failing checks', 'backup_test', fewer)
  return { text: '', isAsBefore: true, followUp }
}

const onCopy = {
  target: ({ site, original }: Common) => backupsKey(site, original.vmid),
  holds: ({ site, original, node }: Common) =>
    holdsIn(site, { backupsOf: [original.vmid], onNodes: [node] }),
  isPatient: true,
  whyNotContinued: startAnew,
}

export const restoreTestJob = (services: JobServices): JobKind<TestInput> =>
  defineJob<TestInput>({
    ...onCopy,
    kind: 'restore-test',
    title: ({ site, label }) => `Restore test of ${refIn(site, label)}`,
    windUp: (context) => windUp(services, context, [context.input.backup]),
    reportsItself({ id, input }, code) {
      const { site, original } = input as TestInput
      const last = services.tests.latest(site).get(original.vmid)
      const isCutOff = last?.outcome === 'not-run' && last.proof === 'boot'
      return (code === 'bad-backup' || isCutOff) && last?.job === id
    },
    steps: ({ backup }) => [
      ...phasesOf(services).map(([name, run]) =>
        repeatable<TestInput>(name, (step) => {
          const planned = () => recall<Planned>(step, 'Restore a copy', 'planned')!
          return run(step, backup, planned).catch(recording(services, step, backup))
        }),
      ),
      repeatable('Delete the copy', async (step) => {
        await removeCopyOf(services, step.job, backup.volid)
        return works(services, backup, resultOf(services, step, backup))
      }),
    ],
  })

export const backupSearchJob = (services: JobServices): JobKind<SearchInput> => {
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
      if (toAppError(thrown).code !== 'bad-backup' && !(thrown instanceof FailedChecks))
        throw thrown
    }
    await removeCopyOf(services, step.job, backup.volid)
    const result = resultOf(services, step, backup)
    step.report('tested', { hasFailed: result?.outcome !== 'passed' })
    return `${result?.outcome}: ${result?.text}`
  }
  const conclude = async (step: StepContext<SearchInput>): Promise<string> => {
    const { backups } = step.input
    const found = passed(step)
    const cutOff = backups
      .map((one) => resultOf(services, step, one))
      .find((test) => test?.outcome === 'not-run')
    if (!found)
      throw new AppError(
        'failed',
        cutOff?.text ?? `None of the newest ${count(backups.length, 'backup')} works.`,
        {
          next: 'Test an older one, or leave out a check that needs the network.',
        },
      )
    const lost = count(Math.ceil((services.clock.now() - found.at) / hours(1)), 'hour')
    return `${works(services, found, resultOf(services, step, found))} A restore loses up to ${lost} of data.`
  }
  return defineJob<SearchInput>({
    ...onCopy,
    kind: 'backup-search',
    holds: ({ site, original, node, backups }) =>
      holdsIn(site, {
        backupsOf: [original.vmid],
        onNodes: [...new Set(backups.map((one) => one.node ?? node))],
      }),
    title: ({ site, label }) => `Search for a working backup of ${refIn(site, label)}`,
    windUp: (context) => windUp(services, context, context.input.backups),
    // The incident of the service tells its result.
    reportsItself: ({ by }) => by.runbook === true,
    steps: ({ backups }) => [
      ...backups.map((backup, i) =>
        repeatable<SearchInput>(`Test backup ${i + 1}`, (step) => attempt(step, backup), {
          title: `Test the backup of ${dateTime(backup.at, services.timeZone)}`,
        }),
      ),
      repeatable('Result', conclude),
    ],
  })
}
