/** Rolls a guest back to a snapshot, after saving its present state in a backup. */
import { AppError } from '../../base/errors.ts'
import type { Left } from '../../base/job.ts'
import { harmless } from '../../base/sanitize.ts'
import { refIn } from '../../base/sites.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { SAVED_STATE_NOTE } from '../../cluster/proxmox/storage.ts'
import {
  deleteUpdateSnapshot,
  REFUSALS,
  rollBack,
  shutDown,
  whyNotStarted,
} from '../steps/destroy.ts'
import { type Claim, guard, type Room } from '../steps/guard.ts'
import {
  type ApprovedGuest,
  awaitIdle,
  eventsSince,
  type GuestMark,
  seeGuest,
} from '../steps/guest-mark.ts'
import { guestKey, holdsIn } from '../steps/holds.ts'
import { followUpIn, leaveRunning, startGuest } from '../steps/power.ts'
import { startContainers } from '../steps/start-containers.ts'
import { once, recall, repeatable } from '../steps/step.ts'
import type { InSite, JobSite, Step } from '../steps/types.ts'
import { defineJob, type JobKind, type JobStep, type WindUpContext } from '../types.ts'
import { backUp, requireNoOtherBackup } from './back-up.ts'
import { SAVED_STATE_MS } from './retention.ts'
import type { JobServices } from './services.ts'

export type SavingInput = InSite & {
  label: string
  ref: GuestRef
  /** The guest as it was approved. */
  mark: GuestMark
  snapshot: string
  /** The storage for the backup of the present state, and the room that this backup needs. */
  saveTo: string
  saveRoom: Room[]
  wasRunning: boolean
}

export type RollbackInput = SavingInput & {
  /** The Docker containers that ran before. */
  containers: string[]
  /** The snapshots of later updates that are in the way on ZFS. */
  ofLaterUpdates?: string[]
}

const SHUT_DOWN = 'Shut down the guest'
const SAVE = 'Save the present state'
const CLEAR = 'Delete the snapshots of later updates'
const ROLL_BACK = 'Roll it back'

const findSavedState = (step: Pick<Step, 'savedBy'>): string | undefined =>
  recall<string>(step, SAVE, 'volid')

const describeSavedState = (step: Pick<Step, 'savedBy'>): string => {
  const volid = findSavedState(step)
  return volid ? ` Its state from before is in ${harmless(volid, 200)}.` : ''
}

const approvedIn = ({ label, ref, mark }: SavingInput): ApprovedGuest => ({
  label,
  ref,
  mark,
  coversZfs: true,
})

/** A guest that somebody has started meanwhile has written what the backup lacks. */
const claimOf = (input: SavingInput, backups: string[], room: Room[] = []): Claim => ({
  guest: approvedIn(input),
  notSince: { mark: input.mark, events: ['started'] },
  wayBack: { snapshot: input.snapshot, backups },
  room,
})

/** The job has to call `work.end` at its end. */
const beginWork = (services: JobServices, { site, ref }: SavingInput, { job }: Step): JobSite => {
  services.work.begin(job, site, ref.vmid)
  return services.siteOf(site)
}

/** These steps come before every rollback on request, and leave the guest off. */
export const listSavingSteps = <Input>(
  services: JobServices,
  input: SavingInput,
): JobStep<Input>[] => {
  const { ref, saveTo, saveRoom, wasRunning } = input
  const claim = claimOf(input, [], saveRoom)
  return [
    repeatable(SHUT_DOWN, async (step) => {
      if (wasRunning && !step.saved)
        await requireNoOtherBackup(services.siteOf(input.site), ref.node)
      await shutDown(beginWork(services, input, step), step, claim, { thenStop: true })
    }),
    repeatable(SAVE, async (step) => {
      const site = beginWork(services, input, step)
      await once(step, 'is proven', async () => {
        await guard(site, step, claim)
        return true
      })
      const request = { storage: saveTo, purpose: SAVED_STATE_NOTE, protectMs: SAVED_STATE_MS }
      return harmless((await backUp(services, site, step, ref, request)).volid, 200)
    }),
  ]
}

/** Throws unless the backup of those steps exists, and still holds all that the guest has written. */
export const requireSavedState = async (
  services: JobServices,
  input: SavingInput,
  step: Step,
): Promise<void> => {
  const site = beginWork(services, input, step)
  await once(step, 'is proven', async () => {
    await guard(site, step, claimOf(input, [findSavedState(step)!]))
    return true
  })
}

const listSteps = (services: JobServices, input: RollbackInput): JobStep<RollbackInput>[] => {
  const { label, ref, mark, snapshot, wasRunning, ofLaterUpdates = [] } = input
  const begin = (step: Step): JobSite => beginWork(services, input, step)
  const deleteLater = async (step: Step): Promise<void> => {
    await requireSavedState(services, input, step)
    for (const name of ofLaterUpdates) await deleteUpdateSnapshot(begin(step), step, ref, name)
  }
  const staying = Object.entries(mark.snapshots).filter(([name]) => !ofLaterUpdates.includes(name))
  const withoutLater = { ...input, mark: { ...mark, snapshots: Object.fromEntries(staying) } }
  return [
    ...listSavingSteps<RollbackInput>(services, input),
    ...(ofLaterUpdates.length > 0 ? [repeatable<RollbackInput>(CLEAR, deleteLater)] : []),
    repeatable(ROLL_BACK, (step) => {
      const cleared = {
        ...claimOf(input, [findSavedState(step)!]),
        guest: approvedIn(withoutLater),
      }
      return rollBack(begin(step), step, cleared, { snapshot, start: false })
    }),
    repeatable('Start it', async (step) => {
      const site = begin(step)
      await awaitIdle(site, ref)
      if (wasRunning) await startGuest(site, step, ref)
      const { text, isDown } = await startContainers(site, step.signal, ref, input.containers)
      if (isDown) throw new AppError('failed', text)
      return `${label} is back at the snapshot ${snapshot}.${describeSavedState(step)} ${text}`.trim()
    }),
  ]
}

const windUp = async (site: JobSite, context: WindUpContext<RollbackInput>): Promise<Left> => {
  const { label, ref, mark, snapshot, wasRunning } = context.input
  const args = { vmid: ref.vmid, snapshot, backUp: true }
  const again = followUpIn(site.id, 'Request the rollback again', 'guest_rollback', args)
  if (context.savedBy(SHUT_DOWN) === undefined)
    return { text: `Jarvis has not changed ${label}.`, isAsBefore: true, followUp: again }

  await awaitIdle(site, ref)
  const { settings, tasks } = await seeGuest(site, ref)
  const events = eventsSince(mark, tasks)
  const saved = describeSavedState(context)
  const hasBegun = recall(context, ROLL_BACK, 'rollback') !== undefined
  const isBack = hasBegun && events.includes('replaced')
  const wasRefused = recall(context, ROLL_BACK, REFUSALS) !== undefined
  const mayBeHalfDone = settings.lock !== undefined || (wasRefused && whyNotStarted(settings))
  if (hasBegun && !isBack && mayBeHalfDone)
    return { text: `${label} may be partly rolled back, so it stays off.${saved}`, followUp: again }

  const isLeftAlone = !events.includes('started') && (isBack || !events.includes('replaced'))
  const power = wasRunning ? await leaveRunning(site, context, ref, isLeftAlone) : undefined
  const state = isBack ? `is rolled back.${saved}` : 'is not rolled back.'
  return {
    text: `${label} ${state} ${power?.text ?? ''}`.trim(),
    isAsBefore: !isBack && !power?.followUp,
    followUp: power?.followUp ?? (isBack ? undefined : again),
  }
}

export const rollbackJob = (services: JobServices): JobKind<RollbackInput> =>
  defineJob<RollbackInput>({
    kind: 'rollback',
    target: ({ site, ref }) => guestKey(site, ref.vmid),
    title: ({ site, label }) => `Rollback of ${refIn(site, label)}`,
    holds: ({ site, ref }) => holdsIn(site, { guests: [ref], backupsOf: [ref.vmid] }),
    isPatient: true,
    continuesAfterAbsence: true,
    whyNotContinued: () => 'Its approval was for one attempt. Request the rollback again.',
    windUp: (context) => windUp(services.siteOf(context.input.site), context),
    steps: (input) => listSteps(services, input),
  })
