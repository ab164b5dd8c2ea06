/** Says in what state an update that ended badly has left its guest, and starts one that it shut down. */

import { toAppError } from '../../../base/errors.ts'
import type { FollowUp, Left } from '../../../base/job.ts'
import { inspectElsewhere } from '../../../cluster/changes/data/inspect.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { REFUSALS, whyNotStarted } from '../../steps/destroy.ts'
import { mayHaveBegun } from '../../steps/detached.ts'
import { awaitIdle, eventsSince, seeGuest } from '../../steps/guest-mark.ts'
import { guestKey } from '../../steps/holds.ts'
import { followUpIn, isRunning, leaveRunning } from '../../steps/power.ts'
import { isEmptyVm } from '../../steps/settings.ts'
import { recall } from '../../steps/step.ts'
import type { JobSite } from '../../steps/types.ts'
import { listStoppingTasks, nameOfWay, offerRollback, type WayBack } from '../../steps/way-back.ts'
import { seeZfs } from '../../steps/zfs-guard.ts'
import { isOnZfs, newerAreInTheWay } from '../../steps/zfs-losses.ts'
import type { WindUpContext } from '../../types.ts'
import { flagsOf, kindIn } from '../../updates/guest-input.ts'
import { recreationBy } from '../../updates/images/images.ts'
import { howToRollBack } from '../../updates/images/own-guest.ts'
import { listEdits, writeTags } from '../../updates/images/tag-file.ts'
import { resultIn } from '../../updates/results.ts'
import { CHANGE, CHECK, type EndedRun, RESULT, RETURN, ROLL_BACK } from '../types.ts'
import { planSteps, readUpdate, record, type UpdatePart } from './record.ts'

type Context = WindUpContext<unknown>

export const windUp = async (
  run: EndedRun,
  update: UpdatePart,
  context: Context,
): Promise<Left> => {
  const { site, step } = run
  const { label, ref } = update
  const key = guestKey(site.id, ref.vmid)
  const { way, packages, verdict, afterwards, isRolledBack } = readUpdate(step)
  const again = followUpIn(site.id, 'Request the update again', 'guest_update', {
    vmids: [update, ...update.rest].map((one) => one.ref.vmid),
    ...flagsOf(kindIn(update)),
  })

  const result = resultIn(step.savedBy(RESULT))
  if (result && result.outcome !== 'updated') {
    if (!afterwards) return { key, text: '', isAsBefore: true, followUp: again }
    if (!isRolledBack) return { key, text: '', isAsBefore: afterwards.is === 'works' }
    const text = `${label} runs with its old ${kindIn(update)}, and the same update may break it again.`
    if (afterwards.is === 'works') return { key, text, isAsBefore: true }
    const search = { vmid: ref.vmid }
    const followUp = followUpIn(site.id, 'Find a backup that works', 'backup_find_working', search)
    return { key, text: '', followUp }
  }

  const { by, steps } = context.job
  const wasTried = steps.find(({ name }) => name === planSteps(update)[CHANGE]?.name)?.attempt
  // A step that is tried again forgets that it has begun.
  if (!way || !(mayHaveBegun(step.savedBy(CHANGE)) || (wasTried && by.continuedBy))) {
    const text = `Nothing was installed in ${label}.`
    // Jarvis may have died between the change of a tag and its installation.
    const edits = wasTried ? listEdits(packages[0]) : []
    const putBack = () => writeTags(site, ref, edits, 'old').catch(() => undefined)
    if (edits.length === 0 || (context.mayAct() && (await putBack())?.size === 0))
      return { key, text, isAsBefore: true, followUp: again }
    const advice = 'Its files may name the new tag, so check them before you run docker compose up.'
    return { key, text: `${text} ${advice}` }
  }
  if (!update.hasJarvis || verdict?.is === 'works')
    return { key, ...(await describeChanged(run, update, context, way)) }
  const images = record.of(step, RETURN).back ? 'runs its old images' : 'may run new images'
  const advice = howToRollBack(ref.vmid, nameOfWay(way))
  return { key, text: `${label} ${images}, and is not seen to work. ${advice}.` }
}

/** On ZFS, a snapshot that the owner has taken in Proxmox since keeps "Roll it back" from working. */
const describeNewer = async (site: JobSite, ref: GuestRef, way: WayBack): Promise<string[]> => {
  if (!('snapshot' in way)) return []
  const newer = (await site.proxmox.guests.snapshots(ref))
    .filter(({ name, at = 0 }) => name !== way.snapshot && at * 1000 >= way.at)
    .map(({ name }) => name)
  if (newer.length === 0) return []
  const isZfs = await seeZfs(site, ref).then(isOnZfs, () => true)
  return isZfs ? [newerAreInTheWay(newer).message] : []
}

const describeChanged = async (
  run: EndedRun,
  update: UpdatePart,
  context: Context,
  way: WayBack,
): Promise<Left> => {
  const { site, step } = run
  const { label, ref, mark } = update
  const { fault, verdict } = readUpdate(step)
  const isChecked = verdict?.is === 'works'
  const where = `Its state from before the update is in ${nameOfWay(way)}.`
  await awaitIdle(site, ref)
  const seen = await seeGuest(site, ref).catch((thrown) => {
    if (toAppError(thrown).kind !== 'not-found') throw thrown
  })
  const rollback = offerRollback(site.id, ref.vmid, way)
  const toRollBack = (text: string): Left => ({ text: `${text} ${where}`, followUp: rollback })
  const moved =
    !seen && (await site.proxmox.cluster.resources()).guests.find(({ vmid }) => vmid === ref.vmid)
  if (moved) return toRollBack(`${label} is on ${moved.node} now, and is not checked.`)
  if (!seen && 'snapshot' in way) return { text: `${label} is no longer on ${ref.node}.` }
  if (!seen) {
    const args = { vmid: ref.vmid, backup: 'restore' in way && way.restore.backup.volid }
    const followUp = followUpIn(site.id, 'Bring it back', 'guest_restore', args)
    return { text: `${label} no longer exists. ${where}`, followUp }
  }
  if (isChecked && seen.settings.lock === 'snapshot-delete')
    return {
      text: `${label} is updated, and its checks have passed. The deletion of its snapshot has left it locked.`,
      followUp: followUpIn(site.id, 'Unlock it', 'guest_unlock', { vmid: ref.vmid }),
    }
  if (seen.settings.lock || isEmptyVm(ref, seen.settings))
    return toRollBack(`${label} is locked or incomplete.`)

  const ofRollback = record.of(step, ROLL_BACK)
  const isBack = ofRollback.back === true
  const events = mark ? eventsSince(mark, seen.tasks) : []
  const replacements = events.filter((event) => event === 'replaced').length
  const wasRefused = !isBack && replacements === 0 && ofRollback[REFUSALS] !== undefined
  const mixed = wasRefused && !(await isRunning(site, ref)) && whyNotStarted(seen.settings)
  if (mixed) return toRollBack(`${label} is not rolled back, and is shut down. ${mixed}`)
  // Only the rollback shuts a guest down, and the owner may have done so after it.
  const hasStopped = listStoppingTasks(ref).some((task) => recall(step, ROLL_BACK, task))
  const isOffByJob = hasStopped && !ofRollback['is started']
  const isSafe = mark !== undefined && isOffByJob && replacements === Number(isBack)
  const power = await leaveRunning(site, context, ref, isSafe)
  const withPower = (text: string): Left => ({ ...power, text: `${label} ${text}. ${power.text}` })
  if (replacements > Number(isBack)) return withPower('has been replaced since')
  if (isBack) return withPower('is rolled back, but its services are not checked')
  if (isChecked)
    return { ...withPower('is updated, and its checks have passed'), isAsBefore: !power.followUp }
  let state = record.of(step, CHECK).isInDoubt
    ? 'is not rolled back, because the update may not be at fault'
    : 'may be updated, but its services are not checked'
  if (fault) state = `is not rolled back, although ${fault}`
  if (record.of(step, RETURN).back)
    state += '. It has gone back to its old images, and is not seen to work with them'
  const text = [withPower(state).text, where, ...(await describeNewer(site, ref, way))].join(' ')
  // Neither way back reaches data that the update has migrated outside the guest.
  const isBarred = fault && (await inspectElsewhere(site, ref, way.at ?? 0)).loss
  const wayBack = isBarred ? undefined : (offerOldImages(run, ref) ?? rollback)
  return { text, followUp: power.followUp ?? wayBack }
}

/** They lose nothing, so they come before the rollback unless the job has tried them. */
const offerOldImages = ({ site, step }: EndedRun, { vmid }: GuestRef): FollowUp | undefined =>
  recreationBy(step, CHANGE)?.canGoBack && !record.of(step, RETURN)['found data']
    ? followUpIn(site.id, 'Revert to the old images', 'guest_update_revert', {
        vmid,
        job: step.job,
      })
    : undefined
