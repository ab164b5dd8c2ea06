/** Tries the update of a container in a copy. The copy has no network, so the original downloads. */

import { AppError, toAppError } from '../../base/errors.ts'
import type { Left } from '../../base/job.ts'
import { harmless } from '../../base/sanitize.ts'
import type { JobResult } from '../../base/sentences/facts.ts'
import { refIn, textIn } from '../../base/sites.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { FOR_REHEARSAL } from '../../cluster/proxmox/storage.ts'
import { backUp, needsProtection } from '../backups/back-up.ts'
import { makeCopy, removeCopyOf, requireCopy, startCopy } from '../backups/copies/copies.ts'
import { insideChecks, tryOut } from '../backups/copies/try-out.ts'
import type { Backup, RestorePlan } from '../backups/plan.ts'
import { demandIsolated, isolate } from '../backups/restore.ts'
import { planTest, startAnew } from '../backups/test-job.ts'
import { describeHealth, type Health, readHealth } from '../judge/health.ts'
import { awaitVerdict } from '../judge/verdict.ts'
import type { ScheduleWindow } from '../schedules/window.ts'
import { deleteOwnBackup } from '../steps/destroy.ts'
import { guestKey, holdsIn } from '../steps/holds.ts'
import { followUpIn, taskType } from '../steps/power.ts'
import { defineRecord } from '../steps/record.ts'
import { pathOf } from '../steps/settings.ts'
import { repeatable } from '../steps/step.ts'
import { runTask } from '../steps/task.ts'
import type { InSite, Step } from '../steps/types.ts'
import { writerOf } from '../steps/writer.ts'
import { defineJob, type JobKind, type JobStep, type WindUpContext } from '../types.ts'
import { sayLeftovers, sayNothingToInstall } from './leftovers.ts'
import { keepLeftovers } from './looks.ts'
import { download, downloadedBy, install, leftBy } from './manager.ts'
import { countPackages, type Package } from './packages.ts'
import { isToldBySchedule, keepResult, resultIn, resultStep, updatesTarget } from './results.ts'
import type { UpdateServices } from './services.ts'

/** `wanted`: only these upgrades, and what they need. */
export type Rehearsed = {
  label: string
  ref: GuestRef
  run: string
  saveTo: string
  wanted?: Package[] | undefined
}
export type RehearsalInput = InSite & {
  label: string
  guests: Rehearsed[]
  /** For the disks of the copies. */
  storage?: string | undefined
  skip: string[]
  /** That of the schedule which has started it. */
  window?: ScheduleWindow | undefined
}

const SAVE = 'Back up'
const DELETE = 'Delete the backup'

/** Each step stores some of these. `volid` is that of the backup, as soon as it exists. */
const record = defineRecord<{
  'is protected': boolean
  volid: string
  backup: Backup
  plan: RestorePlan
  health: Health
  broken: string
}>()

const stepsOf = (
  services: UpdateServices,
  input: RehearsalInput,
  guest: Rehearsed,
): JobStep<RehearsalInput>[] => {
  const { label, ref, run, saveTo, wanted } = guest
  const { vmid, node } = ref
  const nameOf = (title: string): string => `${title} ${vmid}`
  const [DOWNLOAD, BEFORE] = ['Download', 'Check the copy']
  const [INSTALL, AFTER, REBOOT] = ['Install in the copy', 'Check it again', 'Reboot and check it']
  const site = () => services.siteOf(input.site)
  const copy = ({ job }: Step) => requireCopy(services, job, `${vmid}`)
  const kept = (step: Step, title: string) => record.of(step, nameOf(title))
  const packagesOf = (step: Step) => downloadedBy(step, nameOf(DOWNLOAD))
  const faultOf = (step: Step) =>
    [INSTALL, AFTER, REBOOT].map((title) => kept(step, title).broken).find(Boolean)
  const judged = (step: Step, broken: string | undefined, otherwise: string): string => {
    record.set(step, 'broken', broken)
    return broken ?? otherwise
  }
  const checks = () => insideChecks(site(), vmid, input.skip)

  const stage = (title: string, work: (step: Step) => Promise<string>) =>
    repeatable<RehearsalInput>(
      nameOf(title),
      async (step) =>
        title === DOWNLOAD || (packagesOf(step).length > 0 && !faultOf(step))
          ? work(step)
          : 'not needed',
      { title, phase: label },
    )

  const findFault = async (step: Step): Promise<string | undefined> => {
    try {
      const health = kept(step, BEFORE).health!
      const verdict = await awaitVerdict(site(), step, copy(step), health)
      if (verdict.is === 'works' && health.checks.length > 0)
        await tryOut(site(), step, copy(step), checks())
      return verdict.text
    } catch (thrown) {
      const { code, message } = toAppError(thrown)
      if (code !== 'bad-backup') throw thrown
      return `its checks fail (${message})`
    }
  }

  /** Those of a schedule would fill the storage, or push the owner's out of the retention. */
  const deleteBackup = async (step: Step): Promise<string> => {
    const { volid } = kept(step, SAVE).backup!
    const isProtectedByJob = kept(step, SAVE)['is protected'] === true
    const isGone = await deleteOwnBackup(site(), step, ref, { volid, isProtectedByJob })
    return isGone ? `from ${saveTo}` : 'It stays, because someone has protected it.'
  }

  const finish = async (step: Step): Promise<string> => {
    await removeCopyOf(services, step.job, `${vmid}`)
    const [packages, fault] = [packagesOf(step), faultOf(step)]
    const health = kept(step, BEFORE).health
    const where = { site: input.site, vmid }
    const left = keepLeftovers(services.looks, where, packages, leftBy(step, nameOf(DOWNLOAD)))
    const [outcome, verdict] = !health
      ? (['current', sayNothingToInstall(label, left)] as const)
      : fault
        ? (['broke', `The update would break ${label}: in its copy, ${fault}.`] as const)
        : ([
            'passed',
            `A copy of ${label} works with ${countPackages(packages)} updated: ${describeHealth(health)}.`,
          ] as const)
    const text = [verdict, ...sayLeftovers(left, input.window !== undefined)].join(' ')
    if (fault) services.looks.setTried(where, packages, step.job, services.clock.now())
    keepResult(services, step, { vmid, outcome, text, packages })
    site().forgetUpdates(vmid)
    return text
  }

  return [
    stage(DOWNLOAD, async (step) =>
      countPackages(
        await download(site(), step, ref, label, wanted, { isSubset: wanted !== undefined }),
      ),
    ),
    stage(SAVE, async (step) => {
      const isProtected = await record.once(step, 'is protected', () =>
        needsProtection(site(), ref, saveTo, { isWayBack: false }),
      )
      const purpose = FOR_REHEARSAL
      const request = { storage: saveTo, purpose, protectMs: isProtected ? 0 : undefined }
      record.set(step, 'backup', await backUp(services, site(), step, ref, request))
      return `to ${saveTo}`
    }),
    stage('Restore a copy', async (step) => {
      const options = { original: ref, node, storage: input.storage, skip: [] }
      const backup = kept(step, SAVE).backup!
      const plan = await record.once(step, 'plan', () => planTest(site(), options, backup))
      return isolate(site(), await makeCopy(services, site(), step, plan, `${vmid}`))
    }),
    ...(input.window ? [stage(DELETE, deleteBackup)] : []),
    stage(BEFORE, async (step) => {
      await startCopy(site(), step, copy(step))
      await tryOut(site(), step, copy(step), checks())
      const inside = await readHealth(site(), step, copy(step))
      const health = { ...inside, checks: checks().map(({ check }) => check.name) }
      record.set(step, 'health', health)
      return `working: ${describeHealth(health)}`
    }),
    stage(INSTALL, async (step) => {
      const own = copy(step)
      const what = { run, packages: packagesOf(step) }
      const failure = await install(site(), step, own, what, () => demandIsolated(site(), own))
      if (failure?.isUnchanged)
        throw new AppError('failed', `Nothing was rehearsed: ${failure.text}.`)
      return judged(step, failure?.text, countPackages(packagesOf(step)))
    }),
    stage(AFTER, async (step) => judged(step, await findFault(step), 'it works')),
    // Only then does every service use the new libraries.
    stage(REBOOT, async (step) => {
      const own = copy(step)
      await demandIsolated(site(), own)
      const task = { ...own, name: 'reboot', type: taskType(own, 'reboot') }
      await runTask(site(), step, task, {
        begin: () => writerOf(site(), own)('POST', `${pathOf(own)}/status/reboot`),
      })
      const fault = await findFault(step)
      return judged(step, fault && `after a reboot, ${fault}`, 'it works')
    }),
    repeatable(resultStep(vmid), finish, { title: 'Delete the copy', phase: label }),
  ]
}

const windUp = async (context: WindUpContext<RehearsalInput>): Promise<Left> => {
  const { job, input, savedBy } = context
  const { site, guests, storage, skip } = input
  const resultOf = ({ ref }: Rehearsed) => resultIn(savedBy(resultStep(ref.vmid)))
  const vmids = guests.filter((guest) => !resultOf(guest)).map(({ ref }) => ref.vmid)
  const vmid = vmids[0] ?? guests.find((guest) => resultOf(guest)?.outcome === 'broke')?.ref.vmid
  const key = vmid === undefined ? undefined : guestKey(site, vmid)
  if (vmids.length === 0) return { key, text: '', isAsBefore: true }
  const isDeleted = job.steps.some(
    ({ name, state }) => name === `${DELETE} ${vmid}` && state === 'done',
  )
  const volid = isDeleted ? undefined : record.of(context, `${SAVE} ${vmid}`).volid
  const stays = volid ? ` Its backup ${harmless(volid, 200)} stays.` : ''
  return {
    key,
    text: `Nothing was installed in ${input.label}.${stays}`,
    isAsBefore: true,
    followUp: followUpIn(site, 'Rehearse it again', 'guest_update_rehearse', {
      vmids,
      storage,
      skip,
    }),
  }
}

export const rehearsalJob = (services: UpdateServices): JobKind<RehearsalInput> =>
  defineJob<RehearsalInput>({
    kind: 'update-rehearsal',
    target: updatesTarget,
    title: ({ site, label }) => textIn(site, `Rehearsal of the update of ${label}`),
    holds({ site, guests }) {
      const refs = guests.map(({ ref }) => ref)
      return holdsIn(site, { guests: refs, backupsOf: refs.map(({ vmid }) => vmid) })
    },
    isPatient: true,
    windUp,
    results: ({ site, guests }, { savedBy }) =>
      guests.flatMap(({ ref, label }): JobResult | [] => {
        const subject = refIn(site, label)
        const { outcome } = resultIn(savedBy(resultStep(ref.vmid))) ?? {}
        if (outcome === 'passed' || outcome === 'broke')
          return { subject, outcome: `rehearsal-${outcome}` }
        return outcome === 'current' ? { subject, outcome } : []
      }),
    reportsItself: isToldBySchedule,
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
