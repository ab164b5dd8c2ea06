/** Which snapshots go at the end of an update, and what becomes of its probation. */
import { dateTime } from '../../../base/format.ts'
import { UPDATE_SNAPSHOT } from '../../steps/destroy.ts'
import type { Step } from '../../steps/types.ts'
import { deleteSnapshots, nameOfWay } from '../../steps/way-back.ts'
import type { Judged } from '../application/run.ts'
import { type GuestsInput, type GuestUpdate, notesOf } from '../guest-notes.ts'
import type { UpdateServices } from '../services.ts'
import { keepsSnapshot } from './begin.ts'
import { deleteEarlierBackups } from './earlier-backups.ts'
import { endOf, isOpen, keepsOldImages } from './store.ts'

/** Sentences: `left` says where its state from before is, `staying` what could not be deleted. */
export type Cleared = { left: string; staying: string[] }

/** Only for an update that has its way back. Can be repeated. `judged`: the verdict on an updater. */
export const clearUp = async (
  { probations, clock, timeZone, siteOf }: UpdateServices,
  step: Step,
  input: GuestsInput,
  guest: GuestUpdate,
  judged: Judged | undefined,
): Promise<Cleared> => {
  const { run, ref, mark } = guest
  const notes = notesOf(step, guest)
  const { needsUndo, stillBroken, hadNewer, isOnOldImages } = notes
  const fault = notes.fault !== undefined
  // An updater that has failed may be half done, so all snapshots stay.
  const isUnproven = !fault && judged?.outcome === 'failed'
  const way = notes.way!
  const all = probations.of(input.site, ref.vmid)
  const probation = fault ? undefined : all.find((one) => one.run === run && one.hours > 0)
  const isKept = fault
    ? Boolean(stillBroken) || hadNewer || isOnOldImages || (needsUndo && guest.hasJarvis === true)
    : isUnproven || keepsSnapshot(input, guest, notes.health!)
  const hasLapsed = step.whyLapsed() !== undefined
  const own = 'snapshot' in way && !isKept && !probation && !hasLapsed ? [way.snapshot] : []

  const replacesEarlier = !fault && !hasLapsed && !isUnproven
  const earlier: string[] = []
  for (const name of Object.keys(replacesEarlier ? (mark?.snapshots ?? {}) : {})) {
    const its = all.find(({ snapshot, isRolledBack }) => snapshot === name && !isRolledBack)
    // What has failed since that update was not checked by this one.
    if (its && (its.isHeld || clock.now() < endOf(its)))
      probations.change(its.run, { isKept: false })
    else if (UPDATE_SNAPSHOT.test(name)) earlier.push(name)
  }
  const site = siteOf(input.site)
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
  if (replacesEarlier && guest.coversBackups && 'restore' in way) {
    const needed = all.filter(isOpen).flatMap(({ backup }) => backup ?? [])
    const newest = way.restore.backup
    staying.push(...(await deleteEarlierBackups(site, step, ref, { newest, needed })))
  }
  if (isUnproven) probations.change(run, { isKept })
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
