/** Restores a backup over its guest, after proving the backup and saving the present state. */

import { AppError, toAppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import type { Left } from '../../base/job.ts'
import { harmless } from '../../base/sanitize.ts'
import { refIn } from '../../base/sites.ts'
import { machineKey } from '../../cluster/machine.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { SAVED_STATE_NOTE } from '../../cluster/proxmox/storage.ts'
import { NOTHING } from '../judge/health.ts'
import { awaitVerdict } from '../judge/verdict.ts'
import { restoreTaskName, shutDown } from '../steps/destroy.ts'
import { type Claim, guard, type Room } from '../steps/guard.ts'
import {
  type ApprovedGuest,
  awaitIdle,
  changedKeys,
  eventsSince,
  readTasks,
  seeGuest,
} from '../steps/guest-mark.ts'
import { guestKey, holdsIn } from '../steps/holds.ts'
import { followUpIn, leaveRunning, startGuest } from '../steps/power.ts'
import { type Started, startContainers } from '../steps/start-containers.ts'
import { once, recall, repeatable } from '../steps/step.ts'
import type { InSite, JobSite, Step } from '../steps/types.ts'
import { requireDeletable } from '../steps/zfs-guard.ts'
import { defineJob, type JobKind, type JobStep, type WindUpContext } from '../types.ts'
import { backUp } from './back-up.ts'
import { makeCopy, removeCopyOf } from './copies/copies.ts'
import { insideChecks } from './copies/try-out.ts'
import { IS_WHOLE, requireNotReplaced, requireSameFilesLeftOut, restoreOver } from './overwrite.ts'
import type { RestorePlan } from './plan.ts'
import { SAVED_STATE_MS } from './retention.ts'
import type { JobServices } from './services.ts'

export type OverInput = InSite &
  Omit<ApprovedGuest, 'ref'> & {
    original: GuestRef
    /** For the copy that proves the archive, if there is room for one, and for the restore itself. */
    trial: RestorePlan | undefined
    plan: RestorePlan
    /** The storage for the backup of the present state. Undefined for an empty VM, which has none. */
    saveTo: string | undefined
    saveRoom: Room[]
    /** The files that the card names as lost. */
    leftOut: string[]
    wasRunning: boolean
    /** The Docker containers that ran before. */
    containers: string[]
  }

const SHUT_DOWN = 'Shut down the guest'
const SAVE = 'Save the present state'
const RESTORE = 'Restore over it'

const guestOf = ({ label, original, mark, coversZfs }: OverInput): ApprovedGuest => ({
  label,
  ref: original,
  mark,
  coversZfs,
})

const savedStateOf = (step: Pick<Step, 'savedBy'>): string | undefined =>
  recall<string>(step, SAVE, 'volid')

const whereSaved = (step: Pick<Step, 'savedBy'>): string => {
  const volid = savedStateOf(step)
  return volid ? ` Its state from before is in ${harmless(volid, 200)}.` : ''
}

/** Returns how many checks passed. A backup may be older than a service, so only one that fails counts against it. */
const requireWorking = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  started: Started,
): Promise<number> => {
  const checks = site
    .checksOf(ref.vmid)
    .filter(({ check, last }) => check.type !== 'push' && last?.code !== 'cannot-run')
    .map(({ check }) => check.name)
  const units = site
    .applicationsOf(machineKey(ref))
    .flatMap(({ services }) => services.filter(({ kind }) => kind === 'unit'))
    .map(({ name }) => name)
  const before = { ...NOTHING, units, containers: started.running ?? [] }
  const goal = { services: [], checks, dependants: [], wasDown: true }
  const verdict = await awaitVerdict(site, step, ref, before, { goal, hasBooted: true })
  if (verdict.is === 'works') return checks.length
  const text = `After the restore, ${verdict.text}. ${started.text}`.trim()
  if (verdict.is === 'broken') throw new AppError('failed', text, { code: 'bad-backup' })
  throw new AppError('failed', `${text} ${verdict.doubt}`, { code: 'unsure' })
}

const stepsOf = (services: JobServices, input: OverInput): JobStep<OverInput>[] => {
  const { label, original, mark, trial, plan, saveTo, wasRunning } = input
  const { room } = plan
  const guest = guestOf(input)
  const begin = ({ job }: Step): JobSite => {
    services.work.begin(job, input.site, original.vmid)
    return services.siteOf(input.site)
  }
  const asApproved: Claim = {
    guest,
    notSince: { mark, events: ['started', 'stopped'] },
    wayBack: { backups: [plan.backup.volid] },
    room: [...room, ...input.saveRoom],
  }
  /** If it has run since the approval, its saved state may be out of date, or somebody uses it. */
  const stillOff = (step: Step): Claim => ({
    guest,
    notSince: { mark, events: ['started'] },
    wayBack: { backups: [plan.backup.volid, savedStateOf(step) ?? []].flat() },
    room,
  })
  return [
    repeatable('Prove that the backup restores', async (step) => {
      if (!trial) return 'skipped, because there is no room for a copy'
      await makeCopy(services, services.siteOf(input.site), step, trial)
      return undefined
    }),
    repeatable('Delete that copy', ({ job }) => removeCopyOf(services, job)),
    repeatable(SHUT_DOWN, async (step) => {
      const site = begin(step)
      if (!step.saved) await requireDeletable(site, guest)
      await shutDown(site, step, asApproved)
    }),
    repeatable(SAVE, async (step) => {
      if (!saveTo) return 'it is empty'
      const site = begin(step)
      await once(step, 'is proven', async () => {
        await guard(site, step, stillOff(step))
        await requireSameFilesLeftOut(site, original, saveTo, input.leftOut)
        return true
      })
      const request = { storage: saveTo, purpose: SAVED_STATE_NOTE, protectMs: SAVED_STATE_MS }
      return harmless((await backUp(services, site, step, original, request)).volid, 200)
    }),
    repeatable(RESTORE, (step) => restoreOver(begin(step), step, stillOff(step), plan)),
    repeatable('Start it', async (step) => {
      const site = begin(step)
      await requireNotReplaced(site, guest, 1)
      if (!wasRunning) return 'it was off'
      const events = mark ? eventsSince(mark, await readTasks(site, original)) : []
      if (events.includes('started') && events[0] === 'stopped')
        throw new AppError('conflict', `${label} was started and shut down outside this job.`)
      return startGuest(site, step, original)
    }),
    repeatable('Check its services', async (step) => {
      const site = begin(step)
      await requireNotReplaced(site, guest, 1)
      const started = await startContainers(site, step.signal, original, input.containers)
      const { text, isDown } = started
      if (isDown) throw new AppError('failed', text, { code: 'bad-backup' })
      const passed = wasRunning ? await requireWorking(site, step, original, started) : 0
      await requireNotReplaced(site, guest, 1)
      const checks = passed > 0 ? `${count(passed, 'check')} passed` : 'No service was checked'
      return `${label} is restored.${whereSaved(step)} ${checks}. ${text}`.trim()
    }),
  ]
}

const windUp = async (site: JobSite, context: WindUpContext<OverInput>): Promise<Left> => {
  const { label, original, mark, plan, wasRunning } = context.input
  const { vmid } = original
  // Only checks can tell which backup works.
  const search =
    insideChecks(site, vmid).length > 0
      ? followUpIn(site.id, 'Find a backup that works', 'backup_find_working', { vmid })
      : undefined
  const next =
    context.error.code === 'bad-backup' || context.error.code === 'unsure'
      ? search
      : followUpIn(site.id, 'Request the restore again', 'guest_restore_over', {
          vmid,
          backup: plan.backup.volid,
        })
  const untouched = { text: `Jarvis has not changed ${label}.`, isAsBefore: true, followUp: next }
  if (context.savedBy(SHUT_DOWN) === undefined) return untouched

  await awaitIdle(site, original)
  const seen = await seeGuest(site, original).catch((thrown) => {
    if (toAppError(thrown).kind !== 'not-found') throw thrown
  })
  const hasBegun = recall(context, RESTORE, restoreTaskName(original)) !== undefined
  const isWhole = recall(context, RESTORE, IS_WHOLE) === true
  const back = { vmid, backup: savedStateOf(context) ?? plan.backup.volid }
  if (!seen && !hasBegun) return untouched
  if (!seen)
    return {
      text: `${label} no longer exists.${whereSaved(context)}`,
      followUp: followUpIn(site.id, 'Bring it back', 'guest_restore', { ...back, node: plan.node }),
    }

  const events = mark ? eventsSince(mark, seen.tasks) : []
  const replacements = events.filter((event) => event === 'replaced').length
  const isSame = mark && changedKeys(mark, seen.mark).length === 0
  const isIntact = isWhole || !hasBegun || (isSame && replacements === 0 && !seen.settings.lock)
  if (!isIntact)
    return {
      text: `${label} is incomplete, and must not be started.${whereSaved(context)}`,
      followUp: followUpIn(site.id, 'Restore that state', 'guest_restore_over', back),
    }
  const isLeftAlone =
    mark !== undefined && replacements === Number(isWhole) && !events.includes('started')
  const power = wasRunning ? await leaveRunning(site, context, original, isLeftAlone) : undefined
  const state = isWhole
    ? `is restored.${whereSaved(context)}`
    : 'is not restored, and its disks are untouched.'
  return {
    text: `${label} ${state} ${power?.text ?? ''}`.trim(),
    isAsBefore: !isWhole && !power?.followUp,
    followUp: power?.followUp ?? next,
  }
}

export const restoreOverJob = (services: JobServices): JobKind<OverInput> =>
  defineJob<OverInput>({
    kind: 'restore-over',
    target: ({ site, original }) => guestKey(site, original.vmid),
    title: ({ site, label }) => `Restore over ${refIn(site, label)}`,
    holds: ({ site, original }) =>
      holdsIn(site, { guests: [original], backupsOf: [original.vmid] }),
    isPatient: true,
    continuesAfterAbsence: true,
    whyNotContinued: () => 'Its approval was for one attempt. Request the restore again.',
    windUp: (context) => windUp(services.siteOf(context.input.site), context),
    steps: (input) => stepsOf(services, input),
  })
