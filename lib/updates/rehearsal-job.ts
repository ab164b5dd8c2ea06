/** Tries the update of a container in a copy. The copy has no network, so the original downloads. */
import { AppError, toAppError } from '../base/errors.ts'
import { taskType } from '../job-steps/power.ts'
import { memoryOf, runTask } from '../job-steps/task.ts'
import type { InSite, Step } from '../job-steps/types.ts'
import { writerOf } from '../job-steps/writer.ts'
import { defineJob, type JobStep } from '../jobs/types.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import { copyOf, makeCopy, removeCopy, requireCopy, startCopy } from '../restores/copies/copies.ts'
import { insideChecks, tryOut } from '../restores/copies/try-out.ts'
import type { Backup, RestorePlan } from '../restores/plan.ts'
import { demandIsolated, isolate, pathOf } from '../restores/restore.ts'
import { saveState } from '../restores/save-state.ts'
import type { JobServices } from '../restores/services.ts'
import { planTest, startAnew } from '../restores/test-job.ts'
import { describeHealth, findBroken, type Health, readHealth } from './health.ts'
import { download, downloadedBy, install, repeatable } from './manager.ts'
import { countPackages } from './packages.ts'
import { keepResult, resultIn, resultStep, updatesTarget } from './results.ts'

export type Rehearsed = { label: string; ref: GuestRef; run: string; saveTo: string }
export type RehearsalInput = InSite & {
  label: string
  guests: Rehearsed[]
  /** For the disks of the copies. */
  storage?: string | undefined
  skip: string[]
}

type Kept = { backup: Backup; health: Health; broken: string }

const stepsOf = (
  services: JobServices,
  input: RehearsalInput,
  guest: Rehearsed,
): JobStep<RehearsalInput>[] => {
  const { label, ref, run, saveTo } = guest
  const { vmid, node } = ref
  const nameOf = (title: string): string => `${title} ${vmid}`
  const [DOWNLOAD, SAVE, BEFORE] = ['Download', 'Back up', 'Check the copy']
  const [INSTALL, AFTER, REBOOT] = ['Install in the copy', 'Check it again', 'Reboot and check it']
  const site = () => services.siteOf(input.site)
  const copy = ({ job }: Step) => requireCopy(services, job, `${vmid}`)
  const kept = <K extends keyof Kept>(step: Step, title: string, key: K) =>
    (step.savedBy(nameOf(title)) as Partial<Kept> | undefined)?.[key]
  const packagesOf = (step: Step) => downloadedBy(step, nameOf(DOWNLOAD))
  const faultOf = (step: Step) =>
    [INSTALL, AFTER, REBOOT].map((title) => kept(step, title, 'broken')).find(Boolean)
  const judged = (step: Step, broken: string | undefined, otherwise: string): string => {
    memoryOf(step, 'broken').set(broken)
    return broken ?? otherwise
  }
  const checks = () => insideChecks(site(), vmid, input.skip)

  const stage = (title: string, work: (step: Step) => Promise<string>) => ({
    ...repeatable<RehearsalInput>(nameOf(title), async (step) =>
      title === DOWNLOAD || (packagesOf(step).length > 0 && !faultOf(step))
        ? work(step)
        : 'not needed',
    ),
    ...{ title, phase: label },
  })

  const findFault = async (step: Step): Promise<string | undefined> => {
    try {
      const health = kept(step, BEFORE, 'health')!
      const broken = await findBroken(site(), step, copy(step), health)
      if (!broken && health.checks.length > 0) await tryOut(site(), step, copy(step), checks())
      return broken
    } catch (thrown) {
      const { code, message } = toAppError(thrown)
      if (code !== 'bad-backup') throw thrown
      return `its checks fail (${message})`
    }
  }

  const finish = async (step: Step): Promise<string> => {
    const left = copyOf(services, step.job, `${vmid}`)
    if (left) await removeCopy(services, left)
    const [packages, fault] = [packagesOf(step), faultOf(step)]
    const health = kept(step, BEFORE, 'health')
    const [outcome, text] = !health
      ? (['current', `${label} is up to date.`] as const)
      : fault
        ? (['broke', `The update would break ${label}: in its copy, ${fault}.`] as const)
        : ([
            'passed',
            `A copy of ${label} works with ${countPackages(packages)} updated: ${describeHealth(health)}.`,
          ] as const)
    keepResult(services, step, { vmid, outcome, text, packages })
    site().forgetUpdates(vmid)
    return text
  }

  return [
    stage(DOWNLOAD, async (step) => countPackages(await download(site(), step, ref, label))),
    stage(SAVE, async (step) => {
      const notes = '{{guestname}}, for the rehearsal of an update by Jarvis'
      memoryOf(step, 'backup').set(await saveState(site(), step, ref, { storage: saveTo, notes }))
      return `to ${saveTo}`
    }),
    stage('Restore a copy', async (step) => {
      const plan = memoryOf<RestorePlan>(step, 'plan')
      const options = { original: ref, node, storage: input.storage, skip: [] }
      if (!plan.get()) plan.set(await planTest(site(), options, kept(step, SAVE, 'backup')!))
      return isolate(site(), await makeCopy(services, site(), step, plan.get()!, `${vmid}`))
    }),
    stage(BEFORE, async (step) => {
      await startCopy(site(), step, copy(step))
      await tryOut(site(), step, copy(step), checks())
      const inside = await readHealth(site(), step, copy(step))
      const health = { ...inside, checks: checks().map(({ check }) => check.name) }
      memoryOf(step, 'health').set(health)
      return `working: ${describeHealth(health)}`
    }),
    stage(INSTALL, async (step) => {
      const failure = await install(site(), step, copy(step), run, packagesOf(step))
      if (failure?.isUnchanged)
        throw new AppError('failed', `Nothing was rehearsed: ${failure.text}.`)
      return judged(step, failure?.text, countPackages(packagesOf(step)))
    }),
    stage(AFTER, async (step) => judged(step, await findFault(step), 'it works')),
    // Only then does every service use the new libraries.
    stage(REBOOT, async (step) => {
      const own = copy(step)
      await demandIsolated(site(), own)
      await runTask(site(), step, { ...own, name: 'reboot', type: taskType(own, 'reboot') }, () =>
        writerOf(site(), own)('POST', `${pathOf(own)}/status/reboot`),
      )
      const fault = await findFault(step)
      return judged(step, fault && `after a reboot, ${fault}`, 'it works')
    }),
    { ...repeatable(resultStep(vmid), finish), title: 'Delete the copy', phase: label },
  ]
}

export const rehearsalJob = (services: JobServices) =>
  defineJob<RehearsalInput>({
    kind: 'update-rehearsal',
    target: updatesTarget,
    title: ({ label }) => `Rehearsal of the update of ${label}`,
    whyNotContinued: startAnew,
    steps: (input) => [
      ...input.guests.flatMap((guest) => stepsOf(services, input, guest)),
      repeatable('Result', async ({ savedBy }) => {
        const results = input.guests.flatMap(
          ({ ref }) => resultIn(savedBy(resultStep(ref.vmid))) ?? [],
        )
        const text = `${results.map((one) => one.text).join(' ')} Nothing was installed in ${input.label}.`
        if (results.some(({ outcome }) => outcome === 'broke')) throw new AppError('failed', text)
        return text
      }),
    ],
  })
