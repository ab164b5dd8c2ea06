/** The steps that undo a bad update within its job: the old images, and the rollback of the whole guest. */
import { AppError } from '../../base/errors.ts'
import { someOf } from '../../base/format.ts'
import {
  adviseRestore,
  describeLoss,
  describeUnrecorded,
  findEmptyStart,
  inspectData,
  inspectElsewhere,
} from '../../cluster/changes/data/inspect.ts'
import { awaitVerdict, PROVES_MS } from '../judge/verdict.ts'
import { guard } from '../steps/guard.ts'
import type { Step } from '../steps/types.ts'
import { claimOf, goBack, hasBegunGoingBack } from '../steps/way-back.ts'
import {
  type GuestsInput,
  type GuestUpdate,
  INSTALL,
  notesOf,
  record,
  stepName,
} from './guest-notes.ts'
import { listServices } from './guest-services.ts'
import { recreationBy } from './images/images.ts'
import { describeGoingBack, recreateOld } from './images/old-images.ts'
import { ON_OLD_IMAGES } from './probation/store.ts'
import { saveState } from './save-state.ts'
import type { UpdateServices } from './services.ts'

type Undo = Record<'tryOldImages' | 'rollBack', (step: Step) => Promise<string>>

export const createUndo = (
  services: UpdateServices,
  input: GuestsInput,
  guest: GuestUpdate,
  failedWith: (text: string) => AppError,
): Undo => {
  const { label, ref, run } = guest
  const { probations } = services
  const site = () => services.siteOf(input.site)
  const findRecreation = (step: Step) => recreationBy(step, stepName(INSTALL, guest))

  const begin = (step: Step): void => {
    services.work.begin(step.job, input.site, ref.vmid)
    if (!step.saved && input.window && site().isMuted(ref))
      throw new AppError('conflict', `${label} has been muted, so its rollback waits for you.`)
  }

  /** Packages belong to no single service, so only a guest with one service has no others. */
  const listOthers = (step: Step): string[] => {
    const all = listServices(notesOf(step, guest).health!)
    if (!input.images) return all.length > 1 ? all : []
    const members = findRecreation(step)?.members ?? []
    return all.filter((name) => !members.includes(name))
  }

  /** Returns a clause if that fails. */
  const restoreImages = async (step: Step): Promise<string | undefined> => {
    const { packages, way } = notesOf(step, guest)
    const { args = [], expected = [] } = findRecreation(step) ?? {}
    if (!record.get(step, 'found data')) {
      const going = describeGoingBack({ site: site(), ref }, expected, way?.at)
      going.failing = going.services
      const { loss, unrecorded, found } = await inspectData(site(), ref, going, { readsAll: true })
      if (loss) return describeLoss(loss)
      // A job of an earlier release may have begun to go back, and has to finish that.
      if (unrecorded.length > 0 && !step.saved) return describeUnrecorded(unrecorded)
      record.set(step, 'found data', found)
    }
    return recreateOld(site(), step, ref, { run, packages, args, expected }, () =>
      guard(site(), step, claimOf(guest, way!)),
    )
  }

  /** Returns a clause if the old images have begun anew. */
  const describeEmptyStart = async (step: Step): Promise<string | undefined> => {
    const loss = await findEmptyStart(site(), ref, record.get(step, 'found data') ?? {})
    return loss && describeLoss(loss)
  }

  const tryOldImages = async (step: Step): Promise<string> => {
    const { needsUndo, health } = notesOf(step, guest)
    if (!needsUndo || listOthers(step).length === 0) return 'not needed'
    if (!findRecreation(step)?.canGoBack) return 'not possible with these tags'
    begin(step)
    const failure = await restoreImages(step)
    if (failure) return failure
    record.set(step, 'back', true)
    probations.change(run, { ...ON_OLD_IMAGES, revertedAt: site().clock.now() })
    const verdict = await awaitVerdict(site(), step, ref, health!, { holdsMs: PROVES_MS })
    if (verdict.is === 'unsure')
      throw failedWith(`With its old images, ${verdict.text}. ${verdict.doubt}`)
    const fault = verdict.text ?? (await describeEmptyStart(step))
    record.set(step, 'has helped', fault === undefined)
    return fault ?? 'its services work again'
  }

  const requireOthersCovered = (step: Step): void => {
    const others = listOthers(step)
    if (guest.coversOthers || step.saved || others.length === 0) return
    const text = `A rollback of ${label} would also lose the latest writes of ${someOf(others)}. The approval did not say so, so it waits for you.`
    const next = 'Save and approve the schedule again to allow such rollbacks.'
    throw new AppError('conflict', text, input.window ? { next } : {})
  }

  const requireDataWithin = async (step: Step, at = 0): Promise<void> => {
    if (step.saved) return
    const { loss, unread } = await inspectElsewhere(site(), ref, at)
    if (loss?.elsewhere) {
      const text = `Jarvis has not rolled ${label} back, because ${describeLoss(loss)}.`
      throw new AppError('conflict', text, { next: adviseRestore(loss.elsewhere) })
    }
    if (unread.length === 0) return
    const text = `The rollback of ${label} waits for you. ${describeUnrecorded(unread)}.`
    throw new AppError('conflict', text)
  }

  const rollBack = async (step: Step): Promise<string> => {
    const { needsUndo, isOnOldImages, way, health } = notesOf(step, guest)
    if (!needsUndo || isOnOldImages) return 'not needed'
    begin(step)
    if (guest.hasJarvis) {
      const failure = await restoreImages(step)
      if (failure) throw failedWith(`${label} could not go back to its old images: ${failure}.`)
      record.set(step, 'back', true)
    } else {
      requireOthersCovered(step)
      await requireDataWithin(step, way?.at)
      // An earlier release may have begun the rollback without a backup, and the guest may be off until its end.
      const isUnsaved = !guest.stateBackup && hasBegunGoingBack(step, ref)
      const claim = isUnsaved ? undefined : await saveState(services, site(), step, guest, way!)
      await goBack(site(), step, guest, way!, claim)
    }
    probations.change(run, { isRolledBack: true, isHeld: false, awaited: health })
    const verdict = await awaitVerdict(site(), step, ref, health!, { hasBooted: !guest.hasJarvis })
    const fault = verdict.text ?? (await describeEmptyStart(step))
    record.set(step, 'stillBroken', fault)
    return fault ?? 'its services work again'
  }

  return { tryOldImages, rollBack }
}
