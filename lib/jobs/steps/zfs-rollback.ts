/** Follows a rollback on ZFS that an action has begun outside a job. */
import { minutes } from '../../base/clock.ts'
import { errorText, toAppError } from '../../base/errors.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { finishOrCancel, requireSuccess } from '../../cluster/proxmox/tasks/own-tasks.ts'
import type { Write, WriteOutcome } from '../../cluster/proxmox/types.ts'
import { mayPass, patiently } from '../patience.ts'
import { deleteZfsSnapshots, repeatRollback, whyNotStarted } from './destroy.ts'
import type { ApprovedGuest } from './guest-mark.ts'
import { leaveRunning } from './power.ts'
import type { GuestSettings } from './settings.ts'
import type { JobSite } from './types.ts'
import { findInTheWay } from './zfs-guard.ts'

/** As long as a job waits for the hold of a running `zfs send`. */
const HOLD_MS = minutes(10)

/** `runs`: the guest ran before. `first`: the task that has been started. */
type Begun = {
  guest: ApprovedGuest
  name: string
  runs: boolean
  settings: GuestSettings
  first: Write
  begin(): Promise<Write>
}

/** Tries again as the rollback of an update does. If ZFS refuses to the end, the guest is started again. */
export const finishOnZfs = async (
  site: JobSite,
  { guest, name, runs, settings, first, begin }: Begun,
  { stopped, closing }: { stopped: AbortSignal; closing: AbortSignal },
): Promise<WriteOutcome> => {
  const { proxmox, clock } = site
  const { ref } = guest
  const signal = AbortSignal.any([stopped, closing])
  const approve = (): void => signal.throwIfAborted()
  let outcome = await first.outcome
  let [tasks, refusals] = [1, 0]
  const attempt = async (): Promise<void> => {
    if (refusals > 0) {
      await patiently({ clock, signal, limitMs: HOLD_MS }, async () => {
        const { foreign } = await findInTheWay(site, guest, name)
        await deleteZfsSnapshots(site.ssh!, ref.node, foreign, approve)
      })
      approve()
      tasks++
      outcome = await finishOrCancel(proxmox.tasks, await begin(), stopped, 'operate')
    }
    requireSuccess(outcome)
  }
  try {
    const counter = { get: () => refusals, set: (count: number) => (refusals = count) }
    await repeatRollback(site, ref, name, { attempt, approve, refusals: counter })
    return outcome
  } catch (thrown) {
    if (refusals === 0) return outcome
    const error = toAppError(thrown)
    // A task that has failed for another reason may have left the disks in any state.
    if (refusals < tasks) return { result: 'failed', text: error.message, unknown: mayPass(error) }
    const left = whyNotStarted(settings) ?? (runs ? await startAgain(site, ref, signal) : '')
    return { result: 'failed', text: `${error.message.replace(/\.?$/, '.')} ${left}`.trim() }
  }
}

const startAgain = (site: JobSite, ref: GuestRef, signal: AbortSignal): Promise<string> =>
  leaveRunning(site, { mayAct: () => !signal.aborted }, ref, true).then(
    ({ text }) => text,
    (thrown) => errorText(toAppError(thrown)),
  )
