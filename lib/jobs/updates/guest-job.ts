/** Updates guests one after the other, and undoes an update that breaks what worked before. */

import { hours } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { textIn } from '../../base/sites.ts'
import { requireSameFilesLeftOut } from '../backups/overwrite.ts'
import { describeHealth, readHealth } from '../judge/health.ts'
import { awaitVerdict, DOUBTS, kindOfFaults, PROVES_MS } from '../judge/verdict.ts'
import { rebootGuest } from '../steps/destroy.ts'
import { guard } from '../steps/guard.ts'
import { holdsIn } from '../steps/holds.ts'
import { repeatable } from '../steps/step.ts'
import type { JobSite, Step } from '../steps/types.ts'
import {
  claimOf,
  nameOfWay,
  snapshotOf,
  takeBackup,
  takeSnapshot,
  type WayBack,
} from '../steps/way-back.ts'
import { defineJob, type JobKind, type JobStep } from '../types.ts'
import { confirmApplication, runUpdater } from './application/run.ts'
import {
  AFTER,
  BACK,
  BEFORE,
  countUpdates,
  DOWNLOAD,
  type GuestsInput,
  type GuestUpdate,
  INSTALL,
  notesOf,
  OLD_IMAGES,
  REBOOT,
  RESTART,
  REVERT_TITLE,
  record,
  saveStage,
  stepName,
} from './guest-notes.ts'
import { conclude, resultsOfUpdate } from './guest-result.ts'
import { createUndo } from './guest-undo.ts'
import { windUpUpdate } from './guest-wind-up.ts'
import { pullImages, type Recreation, recreate } from './images/images.ts'
import { download, install } from './manager.ts'
import { restartOldCode } from './old-code.ts'
import { beginProbation } from './probation/begin.ts'
import { downloadRelease, installRelease } from './release/run.ts'
import {
  isToldBySchedule,
  keepResult,
  resultStep,
  updatesTarget,
  whyNotResumed,
} from './results.ts'
import type { UpdateServices } from './services.ts'
import { listWitnesses } from './witnesses.ts'

/** After that, a rollback would lose more than its approver expected. */
const ROLLS_BACK_MS = hours(6)
/** Its services raise no alarm meanwhile. After that the job fails, and the installation goes on. */
const INSTALLS_MS = hours(2)
/** Their packages restart the daemon, which stops all containers. */
const DOCKER = /^(?:docker(?:-ce|-engine|\.io)?|moby-engine|containerd(?:\.io)?)(?::|$)/
const TOO_LATE = 'the window of the schedule had ended'

type Services = UpdateServices & {
  /** Gives up kept versions if the update would lack room. */
  makeRoom(site: JobSite, guest: GuestUpdate['ref'], step: Step): Promise<void>
}

const stepsOf = (
  services: Services,
  input: GuestsInput,
  guest: GuestUpdate,
): JobStep<GuestsInput>[] => {
  const { label, ref, mark, run, saveTo, room = [], wanted, isSubset = false } = guest
  const { vmid } = ref
  const site = () => services.siteOf(input.site)
  const notes = (step: Step) => notesOf(step, guest)
  const stage = (title: string, work: (step: Step) => Promise<string>): JobStep<GuestsInput> =>
    repeatable(
      stepName(title, guest),
      async (step) =>
        title === DOWNLOAD || notes(step).packages.length > 0 ? work(step) : 'not needed',
      { title, phase: label },
    )
  const silence = ({ job }: Step): void => services.work.begin(job, input.site, vmid)
  const requireRecent = (way: WayBack): void => {
    if (services.clock.now() - way.at > ROLLS_BACK_MS)
      throw new AppError('conflict', `A rollback of ${label} would now lose over 6 hours of data.`)
  }

  const rest = input.guests.slice(input.guests.indexOf(guest) + 1).map((one) => one.label)
  const failedWith = (text: string): AppError =>
    new AppError(
      'failed',
      text,
      rest.length > 0 ? { next: `Not updated: ${rest.join(', ')}.` } : {},
    )

  const isTooLate = (): boolean => services.clock.now() >= (input.window?.until ?? Infinity)

  const fetch = async (step: Step): Promise<string> => {
    await services
      .makeRoom(site(), ref, step)
      .catch((error) =>
        step.log(`Jarvis could not make room for the update. ${toAppError(error).message}`),
      )
    if (input.release) {
      await downloadRelease(site(), step, guest)
      return 'Debian 13'
    }
    if (input.application)
      return countUpdates(input, await confirmApplication(site(), step, guest, services.looks))
    const fetched = await (input.images
      ? pullImages(site(), step, ref, label, wanted)
      : download(site(), step, ref, label, wanted, { isSubset }))
    return countUpdates(input, fetched)
  }

  const noteHealth = async (step: Step): Promise<string> => {
    const health = await readHealth(site(), step, ref)
    if (input.window && health.checks.length === 0)
      throw new AppError('conflict', `${label} is unchanged: none of its checks passes.`)
    const witnesses = listWitnesses(site(), vmid)
    if (input.window && !witnesses.some(({ check }) => health.checks.includes(check.name)))
      throw new AppError('conflict', `${label} is unchanged: only checks that accept 404 pass.`)
    record.set(step, 'health', health)
    return `working: ${describeHealth(health)}`
  }

  const save = async (step: Step): Promise<string> => {
    const snapshot = snapshotOf(run)
    await record.once(step, 'is proven', async () => {
      if (isTooLate()) throw new AppError('conflict', `${label} is unchanged: ${TOO_LATE}.`)
      const left = (await site().proxmox.guests.snapshots(ref)).find(
        ({ name }) => name === snapshot,
      )
      const wayBack = { snapshot: left?.name, backups: [] }
      await guard(site(), step, { guest, notSince: { mark, events: ['stopped'] }, wayBack, room })
      if (saveTo) await requireSameFilesLeftOut(site(), ref, saveTo, guest.leftOut)
      return true
    })
    const way = await (saveTo
      ? takeBackup(services, site(), step, ref, {
          storage: saveTo,
          protectMs: hours(input.probationHours ?? 0),
        })
      : takeSnapshot(site(), step, ref, snapshot))
    record.set(step, 'way', way)
    return nameOfWay(way)
  }

  const installGuarded = async (step: Step): Promise<string> => {
    const { packages, way } = notes(step)
    silence(step)
    const prove = async (recreation?: Recreation): Promise<void> => {
      await guard(site(), step, claimOf(guest, way!, room))
      requireRecent(way!)
      if (input.window && site().isMuted(ref))
        throw new AppError('conflict', `${label} has been muted.`)
      await beginProbation(services, step, input, guest, recreation)
    }
    const change = () => {
      if (input.release) return installRelease(site(), step, guest, prove)
      if (input.application) return runUpdater(site(), step, guest, prove)
      return (input.images ? recreate : install)(site(), step, ref, { run, packages }, prove)
    }
    const failure =
      !step.saved && isTooLate() ? { text: TOO_LATE, isUnchanged: true } : await change()
    if (!failure?.isUnchanged)
      services.looks.setTried({ site: input.site, vmid }, packages, step.job, services.clock.now())
    record.set(step, 'failure', failure)
    return failure?.text ?? countUpdates(input, packages)
  }

  const restart = async (step: Step): Promise<string> => {
    if (notes(step).failure) return 'not needed'
    silence(step)
    if (input.release) {
      record.set(step, 'needsReboot', 'it has a new release')
      return 'left to the reboot'
    }
    // A service that did not come back could no longer be rolled back.
    if (step.whyLapsed()) {
      record.set(step, 'needsReboot', 'its services were not restarted')
      return 'left out'
    }
    const { restarted, failure, needsReboot } = await restartOldCode(site(), step, ref)
    // The check decides on a service that is merely slow, is started again, or lacks something else.
    const kind = failure && (await kindOfFaults(site(), step, ref, notes(step).health!))
    if (kind === 'final') record.set(step, 'broken', failure)
    const hasOldCode = failure && !kind ? 'not all of its services were restarted' : undefined
    record.set(step, 'needsReboot', needsReboot ?? hasOldCode)
    return failure ?? count(restarted.length, 'service')
  }

  const reboot = async (step: Step): Promise<string> => {
    const { fault, needsReboot, way } = notes(step)
    if (fault || !needsReboot || (step.whyLapsed() && !step.saved)) return 'not needed'
    silence(step)
    try {
      await rebootGuest(site(), step, claimOf(guest, way!))
    } catch (thrown) {
      const { message, details } = toAppError(thrown)
      if (!details?.task) throw thrown
      record.set(step, 'broken', `its reboot failed (${message})`)
      return message
    }
    record.set(step, 'is done', true)
    return `because ${needsReboot}`
  }

  const checkAgain = async (step: Step): Promise<string> => {
    const { fault, needsUndo, health, hasRebooted, packages } = notes(step)
    silence(step)
    if (needsUndo && (await kindOfFaults(site(), step, ref, health!)) === 'elsewhere')
      throw failedWith(`The update of ${label} has failed. ${DOUBTS.elsewhere}`)
    if (fault) return 'not needed'
    services.probations.change(run, { awaited: health })
    const verdict = await awaitVerdict(site(), step, ref, health!, {
      hasBooted: hasRebooted,
      hasNewDocker:
        input.application ||
        input.release ||
        (!input.images && packages.some(({ name }) => DOCKER.test(name))),
      holdsMs: PROVES_MS,
    })
    if (verdict.is === 'works') return `working: ${describeHealth(health!)}`
    const { text } = verdict
    step.log(text)
    record.set(step, 'isInDoubt', verdict.is === 'unsure')
    if (verdict.is === 'unsure')
      throw failedWith(`After the update of ${label}, ${text}. ${verdict.doubt}`)
    record.set(step, 'broken', text)
    return text
  }

  const finish = async (step: Step): Promise<string> => {
    if (notes(step).way) await site().lookAgain(keyOf('guest', vmid))
    services.work.end(step.job, vmid)
    const { outcome, text } = await conclude(services, { site: site(), step, input, guest })
    keepResult(services, step, { vmid, outcome, text, packages: notes(step).packages })
    site().forgetUpdates(vmid)
    if (outcome === 'updated' || outcome === 'current' || outcome === 'unverified')
      return rest.length === 0 && input.guests.length > 1
        ? `${text} All ${count(input.guests.length, 'guest')} are done.`
        : text
    throw failedWith(text)
  }

  const undo = createUndo(services, input, guest, failedWith)
  return [
    stage(DOWNLOAD, fetch),
    stage(BEFORE, noteHealth),
    stage(saveStage(guest), save),
    { ...stage(INSTALL, installGuarded), timeoutMs: INSTALLS_MS },
    ...(input.images ? [] : [stage(RESTART, restart)]),
    ...(input.mayReboot && !input.images ? [stage(REBOOT, reboot)] : []),
    stage(AFTER, checkAgain),
    ...(input.images && !guest.hasJarvis
      ? [{ ...stage(OLD_IMAGES, undo.tryOldImages), title: REVERT_TITLE }]
      : []),
    stage(BACK, undo.rollBack),
    repeatable(resultStep(vmid), finish, { title: 'Result', phase: label }),
  ]
}

export const guestUpdateJob = (services: Services): JobKind<GuestsInput> =>
  defineJob<GuestsInput>({
    kind: 'guest-update',
    target: updatesTarget,
    title: ({ site, label }) => textIn(site, `Update of ${label}`),
    holds: ({ site, guests }) =>
      holdsIn(site, {
        guests: guests.map(({ ref }) => ref),
        backupsOf: guests.filter(({ saveTo }) => saveTo).map(({ ref }) => ref.vmid),
      }),
    isPatient: true,
    continuesAfterAbsence: true,
    whyNotContinued: whyNotResumed(services),
    results: resultsOfUpdate,
    reportsItself: isToldBySchedule,
    windUp: (context) => windUpUpdate(services.siteOf(context.input.site), context),
    onEnd({ input, state }) {
      const { site, guests } = input as GuestsInput
      // An installation may have ended without its result.
      if (state !== 'done')
        for (const { ref } of guests) services.siteOf(site).forgetUpdates(ref.vmid)
    },
    steps: (input) => input.guests.flatMap((guest) => stepsOf(services, input, guest)),
  })
