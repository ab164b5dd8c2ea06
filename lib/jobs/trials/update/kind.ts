/** The kind that updates the packages, the images, the application or the release of a guest. It only has to keep what worked. */

import { hours, seconds } from '../../../base/clock.ts'
import { AppError, toAppError } from '../../../base/errors.ts'
import { count, someOf } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import { describeHealth, readHealth } from '../../judge/health.ts'
import { awaitVerdict, DOUBTS, kindOfFaults, PROVES_MS, type Verdict } from '../../judge/verdict.ts'
import { rebootGuest } from '../../steps/destroy.ts'
import { type DetachedFailure, mayHaveBegun } from '../../steps/detached.ts'
import { readTasks } from '../../steps/guest-mark.ts'
import { taskType } from '../../steps/power.ts'
import { memoryOf, once } from '../../steps/step.ts'
import { ageOnNode, claimOf, nameOfWay } from '../../steps/way-back.ts'
import { confirmApplication, runUpdater } from '../../updates/application/run.ts'
import { countUpdates } from '../../updates/guest-input.ts'
import { pullImages, type Recreation, recreate } from '../../updates/images/images.ts'
import { planOldImages } from '../../updates/images/old-images.ts'
import { download, install } from '../../updates/manager.ts'
import { restartOldCode } from '../../updates/old-code.ts'
import type { Package } from '../../updates/packages.ts'
import { downloadRelease, installRelease } from '../../updates/release/run.ts'
import { listWitnesses } from '../../updates/witnesses.ts'
import { makeRoomForUpdate } from '../../versions/run.ts'
import { FOUND } from '../progress.ts'
import { START, type TrialKind, type TrialRun } from '../types.ts'
import { listWayBack, requireUntouched, secureGuest } from '../whole-guest.ts'
import {
  failUpdate,
  keepsSnapshot,
  planSteps,
  readUpdate,
  record,
  type UpdatePart,
} from './record.ts'
import { conclude, readResult } from './result.ts'
import { judgeReturn, rollBack, undo, whyStays } from './undo.ts'
import { windUp } from './wind-up.ts'

/** After that, a rollback would lose more than its approver expected. */
const ROLLS_BACK_MS = hours(6)
/** Their packages restart the daemon, which stops all containers. */
const DOCKER = /^(?:docker(?:-ce|-engine|\.io)?|moby-engine|containerd(?:\.io)?)(?::|$)/
const TOO_LATE = 'the window of the schedule had ended'

const toFault = (text: string, isUnchanged = false): AppError =>
  new AppError('failed', text, { details: { fault: isUnchanged ? 'unchanged' : 'broken' } })

const isTooLate = ({ site }: TrialRun, { window }: UpdatePart): boolean =>
  site.clock.now() >= (window?.until ?? Infinity)

const fetch = async (run: TrialRun, update: UpdatePart): Promise<string | undefined> => {
  const { services, site, step } = run
  const { ref, label, wanted, isSubset } = update
  await makeRoomForUpdate(site, ref, step).catch((error) =>
    step.log(`Jarvis could not make room for the update. ${toAppError(error).message}`),
  )
  if (update.release) return downloadRelease(site, step, update).then(() => 'Debian 13')
  let packages: Package[]
  if (update.application) packages = await confirmApplication(site, step, update, services.looks)
  else if (update.images) packages = await pullImages(site, step, ref, label, wanted)
  else packages = await download(site, step, ref, label, wanted, { isSubset })
  return packages.length > 0 ? countUpdates(update, packages) : undefined
}

const keep = async (run: TrialRun, update: UpdatePart): Promise<string> => {
  const { site, step } = run
  const { label, ref, window } = update
  const way = await secureGuest(run, update, update.run, async () => {
    const refuse = (why: string) => new AppError('conflict', `${label} is unchanged: ${why}.`)
    const health = await once(step, FOUND, () => readHealth(site, step, ref))
    step.log(`What works: ${describeHealth(health)}.`)
    if (window && health.checks.length === 0) throw refuse('none of its checks passes')
    const witnesses = listWitnesses(site, ref.vmid)
    if (window && !witnesses.some(({ check }) => health.checks.includes(check.name)))
      throw refuse('only checks that accept 404 pass')
    if (isTooLate(run, update)) throw refuse(TOO_LATE)
  })
  record.set(step, 'way', way)
  return nameOfWay(way!)
}

/** The installation goes on also if its job does not, so its probation begins right before it. */
const prepareInstallation = async (
  run: TrialRun,
  update: UpdatePart,
  recreation?: Recreation,
): Promise<void> => {
  const { site, step } = run
  const { label, ref, room = [] } = update
  const { packages, way, before } = readUpdate(step)
  await requireUntouched(run, room, way)
  if (site.clock.now() - way!.at > ROLLS_BACK_MS)
    throw new AppError('conflict', `A rollback of ${label} would now lose over 6 hours of data.`)
  if (update.window && site.isMuted(ref)) throw new AppError('conflict', `${label} has been muted.`)
  const ageMs = await ageOnNode(site, ref.node, way!.at)
  const { checks, dependants = [], units, containers } = before!
  listWayBack(run, way!, update.saveTo ? [] : room, {
    run: update.run,
    packages,
    what: someOf(packages.map(({ name }) => harmless(name, 80))),
    at: site.clock.now() - ageMs,
    hours: update.probationHours,
    hasJarvis: update.hasJarvis,
    oldImages: recreation?.canGoBack ? planOldImages(recreation, before!) : undefined,
    isKept: keepsSnapshot(step, update),
    worked: { checks: [...checks, ...dependants], services: [...units, ...containers] },
  })
}

const change = async (run: TrialRun, update: UpdatePart): Promise<string> => {
  const { services, site, step } = run
  const { ref } = update
  const { packages } = readUpdate(step)
  if (!mayHaveBegun(step.saved) && isTooLate(run, update)) throw toFault(TOO_LATE, true)
  const prove = (recreation?: Recreation) => prepareInstallation(run, update, recreation)
  const begin = (): Promise<DetachedFailure | undefined> => {
    if (update.release) return installRelease(site, step, update, prove)
    if (update.application) return runUpdater(site, step, update, prove)
    return (update.images ? recreate : install)(site, step, ref, { ...update, packages }, prove)
  }
  const failure = await begin()
  if (!failure?.isUnchanged)
    services.looks.setTried({ site: site.id, vmid: ref.vmid }, packages, step.job, site.clock.now())
  if (failure) throw toFault(failure.text, failure.isUnchanged)
  return countUpdates(update, packages)
}

const restart = async ({ site, step }: TrialRun, { ref, release }: UpdatePart): Promise<string> => {
  // After a lapse, a service that did not come back could no longer be rolled back.
  if (release || step.whyLapsed()) {
    const why = release ? 'it has a new release' : 'its services were not restarted'
    record.set(step, 'needsReboot', why)
    return 'left to the reboot'
  }
  const { restarted, failure, needsReboot } = await restartOldCode(site, step, ref)
  // The check decides on a service that is merely slow, is started again, or lacks something else.
  const kind = failure && (await kindOfFaults(site, step, ref, readUpdate(step).before!))
  if (failure && kind === 'final') throw toFault(failure)
  const hasOldCode = failure && !kind ? 'not all of its services were restarted' : undefined
  record.set(step, 'needsReboot', needsReboot ?? hasOldCode)
  return failure ?? count(restarted.length, 'service')
}

/** A retry erases the record of its step, but a reboot may go through although its task was cancelled. */
const wasRebooted = async ({ site, step }: TrialRun, { ref }: UpdatePart): Promise<boolean> => {
  const since = readUpdate(step).way!.at
  return (await readTasks(site, ref)).some(
    ({ type, starttime }) => type === taskType(ref, 'reboot') && seconds(starttime) >= since,
  )
}

const start = async (run: TrialRun, update: UpdatePart): Promise<string> => {
  const { site, step } = run
  const restarted = await record.once(step, 'restarted', () => restart(run, update))
  const why = record.get(step, 'needsReboot')
  if (!why && step.attempt > 1) record.set(step, 'has rebooted', await wasRebooted(run, update))
  const mayGoOn = !step.whyLapsed() || memoryOf(step, 'reboot').get()
  if (!why || !update.mayReboot || !mayGoOn) return restarted
  await rebootGuest(site, step, claimOf(update, readUpdate(step).way!)).catch((thrown) => {
    const { message, details } = toAppError(thrown)
    throw details?.task ? toFault(`its reboot failed (${message})`) : thrown
  })
  record.set(step, 'has rebooted', true)
  return `rebooted, because ${why}`
}

/** A doubt ends the job at this step, so that a person can have the guest judged again. */
const judge = async (run: TrialRun, update: UpdatePart): Promise<Verdict | undefined> => {
  const { services, site, step } = run
  const { label, ref, images, application, release } = update
  const { error, needsUndo, before, packages } = readUpdate(step)
  if (needsUndo && (await kindOfFaults(site, step, ref, before!)) === 'elsewhere')
    throw failUpdate(update, `The update of ${label} has failed. ${DOUBTS.elsewhere}`)
  if (error) return undefined
  services.probations.change(update.run, { awaited: before })
  const verdict = await awaitVerdict(site, step, ref, before!, {
    hasBooted: record.of(step, START)['has rebooted'],
    hasNewDocker:
      application || release || (!images && packages.some(({ name }) => DOCKER.test(name))),
    holdsMs: PROVES_MS,
  })
  if (verdict.text) step.log(verdict.text)
  if (verdict.is !== 'unsure') return verdict
  record.set(step, 'isInDoubt', true)
  throw failUpdate(update, `After the update of ${label}, ${verdict.text}. ${verdict.doubt}`)
}

export const updateKind: TrialKind<UpdatePart> = {
  steps: planSteps,
  continuesAfterAbsence: true,
  fetch,
  keep,
  change,
  start,
  // An installation that no longer answers may still run, and a refusal has changed nothing.
  isFault: ({ details }) => details?.fault !== undefined,
  judge,
  whyStays,
  undo,
  rollBack,
  judgeReturn,
  conclude,
  result: readResult,
  windUp,
}
