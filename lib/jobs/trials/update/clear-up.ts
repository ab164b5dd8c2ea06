/** Which snapshots go at the end of an update, and what becomes of its probation. */

import { toAppError } from '../../../base/errors.ts'
import { dateTime } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { BEFORE_UPDATE, storageOf } from '../../../cluster/proxmox/storage.ts'
import { ownerOfBackup, readIdentity } from '../../backups/ownership.ts'
import { type Backup, readBackup } from '../../backups/plan.ts'
import { deleteBackup, HAD_NEWER, UPDATE_SNAPSHOT } from '../../steps/destroy.ts'
import { listBackups } from '../../steps/guard.ts'
import type { JobSite, Step } from '../../steps/types.ts'
import { deleteSnapshots, nameOfWay } from '../../steps/way-back.ts'
import type { Judged } from '../../updates/application/run.ts'
import { endOf, isOpen, keepsOldImages } from '../../updates/probation/store.ts'
import { ROLL_BACK, type TrialRun } from '../types.ts'
import { keepsSnapshot, readUpdate, record, type UpdatePart } from './record.ts'

/** Sentences: `left` says where its state from before is, `staying` what could not be deleted. */
export type Cleared = { left: string; staying: string[] }

/**
 * `newest` is the backup of this update, which a copy has proved. It stays, as do the protected backups
 * and those that are `needed` by a probation. Returns a sentence for each backup that could not be deleted.
 */
const deleteEarlierBackups = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  { newest, needed }: { newest: Backup; needed: readonly string[] },
): Promise<string[]> => {
  const earlier = (await listBackups(site, ref, storageOf(newest.volid)))
    .filter(
      ({ notes, ctime }) => notes?.includes(BEFORE_UPDATE) && ctime && ctime * 1000 < newest.at,
    )
    .filter((row) => !row.protected && !needed.includes(row.volid))
  if (earlier.length === 0) return []
  const identity = await readIdentity(site, ref)
  const staying: string[] = []
  for (const { volid } of earlier) {
    try {
      const archive = await readBackup(site, ref.node, volid)
      if (ownerOfBackup(volid, archive, identity) !== 'own') continue
      await deleteBackup(site, step, ref, { volid, staying: [newest.volid] })
      step.log(`The earlier backup ${harmless(volid, 200)} is deleted.`)
    } catch (thrown) {
      step.signal.throwIfAborted()
      const why = harmless(toAppError(thrown).message, 300).replace(/\.$/, '')
      staying.push(`The earlier backup ${harmless(volid, 200)} is not deleted yet. ${why}.`)
    }
  }
  return staying
}

/** Only for an update that has its way back. Can be repeated. `judged`: the verdict on an updater. */
export const clearUp = async (
  { services: { probations, clock, timeZone }, site, step }: TrialRun,
  update: UpdatePart,
  judged: Judged | undefined,
): Promise<Cleared> => {
  const { run, ref, mark } = update
  const notes = readUpdate(step)
  const { needsUndo, afterwards, isRolledBack } = notes
  const stillBroken = afterwards?.text
  const fault = notes.fault !== undefined
  // An updater that has failed may be half done, so all snapshots stay.
  const isUnproven = !fault && judged?.outcome === 'failed'
  const way = notes.way!
  const all = probations.of(site.id, ref.vmid)
  const probation = fault ? undefined : all.find((one) => one.run === run && one.hours > 0)
  const isKept = fault
    ? stillBroken || record.of(step, ROLL_BACK)[HAD_NEWER] || (needsUndo && !isRolledBack)
    : isUnproven || keepsSnapshot(step, update)
  const hasLapsed = step.whyLapsed() !== undefined
  const own = 'snapshot' in way && !isKept && !probation && !hasLapsed ? [way.snapshot] : []

  const replacesEarlier = !fault && !hasLapsed && !isUnproven
  const earlier: string[] = []
  for (const name of Object.keys(replacesEarlier ? (mark?.snapshots ?? {}) : {})) {
    const its = all.find((one) => one.snapshot === name && !one.isRolledBack)
    // What has failed since that update was not checked by this one.
    if (its && (its.isHeld || clock.now() < endOf(its)))
      probations.change(its.run, { isKept: false })
    else if (UPDATE_SNAPSHOT.test(name)) earlier.push(name)
  }
  const staying = await deleteSnapshots(site, step, ref, [...own, ...earlier])

  const deleted = staying.length === 0 ? [...own, ...earlier] : []
  for (const one of all) {
    const hasLostSnapshot = deleted.includes(one.snapshot ?? '')
    if (hasLostSnapshot) probations.change(one.run, { snapshot: undefined })
    // The versions of a rolled-back update are no longer held once they have worked in this guest.
    const isRedone =
      replacesEarlier &&
      one.isRolledBack &&
      (hasLostSnapshot || !one.snapshot) &&
      one.packages.every((had) =>
        notes.packages.some(({ name, to }) => name === had.name && to === had.to),
      )
    if (isRedone || (hasLostSnapshot && !one.isHeld && !keepsOldImages(one)))
      probations.remove(one.run)
  }
  if (replacesEarlier && update.coversBackups && 'restore' in way) {
    const needed = all.filter(isOpen).flatMap(({ backup }) => backup ?? [])
    const newest = way.restore.backup
    staying.push(...(await deleteEarlierBackups(site, step, ref, { newest, needed })))
  }
  if (isUnproven) probations.change(run, { isKept: true })
  if (fault && !needsUndo) probations.remove(run)
  else if (!stillBroken)
    probations.change(run, { hasWorked: true, awaited: undefined, isHeld: false })
  const until = probation
    ? ` It is on probation until ${dateTime(endOf(probation), timeZone)}.`
    : ''
  const isToldWhere = own.length === 0 && (isKept || !probation || 'restore' in way)
  const where = isToldWhere ? ` Its state from before is in ${nameOfWay(way)}.` : ''
  return { left: `${until}${where}`, staying }
}
