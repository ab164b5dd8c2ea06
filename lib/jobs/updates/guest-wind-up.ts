/** Says in what state an update that ended badly has left its guest, and starts one that it shut down. */

import { toAppError } from '../../base/errors.ts'
import type { FollowUp, Left } from '../../base/job.ts'
import { inspectElsewhere } from '../../cluster/changes/data/inspect.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { REFUSALS, whyNotStarted } from '../steps/destroy.ts'
import { awaitIdle, eventsSince, seeGuest } from '../steps/guest-mark.ts'
import { guestKey } from '../steps/holds.ts'
import { followUpIn, isRunning, leaveRunning } from '../steps/power.ts'
import { isEmptyVm } from '../steps/settings.ts'
import { recall } from '../steps/step.ts'
import type { JobSite } from '../steps/types.ts'
import { listStoppingTasks, nameOfWay, offerRollback, type WayBack } from '../steps/way-back.ts'
import { seeZfs } from '../steps/zfs-guard.ts'
import { isOnZfs, newerAreInTheWay } from '../steps/zfs-losses.ts'
import type { WindUpContext } from '../types.ts'
import {
  AFTER,
  BACK,
  flagsOf,
  type GuestsInput,
  type GuestUpdate,
  INSTALL,
  kindIn,
  notesOf,
  OLD_IMAGES,
  record,
  stepName,
} from './guest-notes.ts'
import { recreationBy } from './images/images.ts'
import { howToRollBack } from './images/own-guest.ts'
import { listEdits, writeTags } from './images/tag-file.ts'
import { resultIn, resultStep } from './results.ts'

type Context = WindUpContext<GuestsInput>

export const windUpUpdate = async (site: JobSite, context: Context): Promise<Left | undefined> => {
  const { job, input } = context
  const stepOf = (name: string) => job.steps.find((step) => step.name === name)
  const open = input.guests.filter(({ ref }) => stepOf(resultStep(ref.vmid))?.state !== 'done')
  const [guest] = open
  if (!guest) return undefined
  const { label, ref } = guest
  const key = guestKey(site.id, ref.vmid)
  const { way, fault, stillBroken, isOnOldImages } = notesOf(context, guest)
  const vmids = open.map((one) => one.ref.vmid)
  const again = followUpIn(site.id, 'Request the update again', 'guest_update', {
    vmids,
    ...flagsOf(kindIn(input)),
  })

  const result = resultIn(context.savedBy(resultStep(ref.vmid)))
  if (result?.outcome === 'rolled-back' && (guest.hasJarvis || isOnOldImages))
    return { key, text: '', isAsBefore: !stillBroken }
  if (result && stillBroken) {
    const search = { vmid: ref.vmid }
    const followUp = followUpIn(site.id, 'Find a backup that works', 'backup_find_working', search)
    return { key, text: '', followUp }
  }
  if (result?.outcome === 'rolled-back') {
    const text = `${label} runs with its old ${kindIn(input)}, and the same update may break it again.`
    return { key, text, isAsBefore: true }
  }
  if (result) return { key, text: '', isAsBefore: true, followUp: again }

  const install = stepName(INSTALL, guest)
  // A step that is tried again forgets that it has begun, and earlier releases did not store that.
  const isUncertain = job.by.continuedBy !== undefined || !guest.mark
  const mayHaveInstalled =
    context.savedBy(install) !== undefined || (isUncertain && stepOf(install)?.attempt !== 0)
  if (!way || !mayHaveInstalled) {
    const text = `Nothing was installed in ${label}.`
    if (stepOf(install)?.attempt && !(await putTagsBack(site, context, guest)))
      return {
        key,
        text: `${text} Its files may name the new tag, so check them before you run docker compose up.`,
      }
    return { key, text, isAsBefore: true, followUp: again }
  }
  const isChecked = !fault && stepOf(stepName(AFTER, guest))?.state === 'done'
  if (guest.hasJarvis && !isChecked) {
    const images = record.of(context, stepName(BACK, guest)).back
      ? 'runs its old images'
      : 'may run new images'
    return {
      key,
      text: `${label} ${images}, and is not seen to work. ${howToRollBack(ref.vmid, nameOfWay(way))}.`,
    }
  }
  return { key, ...(await describeChanged(site, context, guest, { way, fault, isChecked })) }
}

/** Jarvis may have died between the change of a tag and its installation. Returns whether the files are as before. */
const putTagsBack = async (
  site: JobSite,
  context: Context,
  guest: GuestUpdate,
): Promise<boolean> => {
  const edits = listEdits(notesOf(context, guest).packages[0])
  if (edits.length === 0) return true
  if (!context.mayAct()) return false
  const refusals = await writeTags(site, guest.ref, edits, 'old').catch(() => undefined)
  return refusals?.size === 0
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

type Progress = { way: WayBack; fault: string | undefined; isChecked: boolean }

const describeChanged = async (
  site: JobSite,
  context: Context,
  guest: GuestUpdate,
  { way, fault, isChecked }: Progress,
): Promise<Left> => {
  const { label, ref, mark } = guest
  const where = `Its state from before the update is in ${nameOfWay(way)}.`
  await awaitIdle(site, ref)
  const seen = await seeGuest(site, ref).catch((thrown) => {
    if (toAppError(thrown).kind !== 'not-found') throw thrown
  })
  const rollback = offerRollback(site.id, guest.ref.vmid, way)
  const moved =
    !seen && (await site.proxmox.cluster.resources()).guests.find(({ vmid }) => vmid === ref.vmid)
  if (moved)
    return {
      text: `${label} is on ${moved.node} now, and is not checked. ${where}`,
      followUp: rollback,
    }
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
    return { text: `${label} is locked or incomplete. ${where}`, followUp: rollback }

  const back = stepName(BACK, guest)
  const ofRollback = record.of(context, back)
  const isBack = ofRollback.back === true
  const events = mark ? eventsSince(mark, seen.tasks) : []
  const replacements = events.filter((event) => event === 'replaced').length
  const wasRefused = !isBack && replacements === 0 && ofRollback[REFUSALS] !== undefined
  const mixed = wasRefused && !(await isRunning(site, ref)) && whyNotStarted(seen.settings)
  if (mixed)
    return {
      text: `${label} is not rolled back, and is shut down. ${mixed} ${where}`,
      followUp: rollback,
    }
  // Only the rollback shuts a guest down, and the owner may have done so after it.
  const hasStopped = listStoppingTasks(ref).some((task) => recall(context, back, task))
  const isOffByJob = hasStopped && !ofRollback['is started']
  const isSafe = mark !== undefined && isOffByJob && replacements === Number(isBack)
  const power = await leaveRunning(site, context, ref, isSafe)
  if (replacements > Number(isBack))
    return { text: `${label} has been replaced since. ${power.text}`, followUp: power.followUp }
  if (isBack)
    return {
      text: `${label} is rolled back, but its services are not checked. ${power.text}`,
      followUp: power.followUp,
    }
  if (isChecked) {
    const text = `${label} is updated, and its checks have passed. ${power.text}`
    return { text, isAsBefore: !power.followUp, followUp: power.followUp }
  }
  const unjudged = record.of(context, stepName(AFTER, guest)).isInDoubt
    ? 'is not rolled back, because the update may not be at fault'
    : 'may be updated, but its services are not checked'
  const state = fault ? `is not rolled back, although ${fault}` : unjudged
  const hasOldImages = record.of(context, stepName(OLD_IMAGES, guest)).back
  const text = [
    `${label} ${state}.`,
    ...(hasOldImages
      ? ['It has gone back to its old images, and is not seen to work with them.']
      : []),
    power.text,
    where,
    ...(await describeNewer(site, ref, way)),
  ].join(' ')
  // Neither way back reaches data that the update has migrated outside the guest.
  const isBarred = fault && (await inspectElsewhere(site, ref, way.at ?? 0)).loss
  const wayBack = isBarred ? undefined : (offerOldImages(site, context, guest) ?? rollback)
  return { text, followUp: power.followUp ?? wayBack }
}

/** They lose nothing, so they come before the rollback unless the job has tried them. */
const offerOldImages = (
  { id }: JobSite,
  context: Context,
  guest: GuestUpdate,
): FollowUp | undefined => {
  const hasTried = context.savedBy(stepName(OLD_IMAGES, guest)) !== undefined
  if (hasTried || !recreationBy(context, stepName(INSTALL, guest))?.canGoBack) return undefined
  const args = { vmid: guest.ref.vmid, job: context.job.id }
  return followUpIn(id, 'Revert to the old images', 'guest_update_revert', args)
}
