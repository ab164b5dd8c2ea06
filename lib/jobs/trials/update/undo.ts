/** The two ways back of a bad update: its old images, which lose nothing, and the rollback of the whole guest. */
import { AppError } from '../../../base/errors.ts'
import { someOf } from '../../../base/format.ts'
import {
  adviseRestore,
  describeLoss,
  describeUnrecorded,
  findEmptyStart,
  inspectData,
  inspectElsewhere,
} from '../../../cluster/changes/data/inspect.ts'
import { awaitVerdict, PROVES_MS, type Verdict } from '../../judge/verdict.ts'
import { goBack } from '../../steps/way-back.ts'
import { listServices } from '../../updates/guest-services.ts'
import { recreationBy } from '../../updates/images/images.ts'
import { describeGoingBack, recreateOld } from '../../updates/images/old-images.ts'
import { ON_OLD_IMAGES } from '../../updates/probation/store.ts'
import { CHANGE, ROLL_BACK, type TrialRun } from '../types.ts'
import { requireUntouched } from '../whole-guest.ts'
import { failUpdate, readUpdate, record, type UpdatePart } from './record.ts'
import { saveState } from './save-state.ts'

const requireUnmuted = ({ site }: TrialRun, { label, ref, window }: UpdatePart): void => {
  if (window && site.isMuted(ref))
    throw new AppError('conflict', `${label} has been muted, so its rollback waits for you.`)
}

/** Packages belong to no single service, so only a guest with one service has no others. */
const listOthers = ({ step }: TrialRun, { images }: UpdatePart): string[] => {
  const all = listServices(readUpdate(step).before!)
  if (!images) return all.length > 1 ? all : []
  const members = recreationBy(step, CHANGE)?.members ?? []
  return all.filter((name) => !members.includes(name))
}

/** The guest of Jarvis has no rollback, so its job ends if the old images cannot return. */
const requireRollback = (update: UpdatePart, clause: string | undefined): void => {
  if (clause && update.hasJarvis)
    throw failUpdate(update, `${update.label} could not go back to its old images: ${clause}.`)
}

export const whyStays = async (run: TrialRun, update: UpdatePart): Promise<string | undefined> => {
  const { site, step } = run
  const { ref, hasJarvis } = update
  if (record.get(step, 'found data')) return undefined
  const { expected = [], canGoBack } = recreationBy(step, CHANGE) ?? {}
  if (!hasJarvis && listOthers(run, update).length === 0) return 'not needed'
  if (!hasJarvis && !canGoBack) return 'not possible with these tags'
  requireUnmuted(run, update)
  const going = describeGoingBack({ site, ref }, expected, readUpdate(step).way?.at)
  going.failing = going.services
  const { loss, unrecorded, found } = await inspectData(site, ref, going, { readsAll: true })
  const doubt = unrecorded.length > 0 ? describeUnrecorded(unrecorded) : undefined
  const obstacle = loss ? describeLoss(loss) : doubt
  requireRollback(update, obstacle)
  if (!obstacle) record.set(step, 'found data', found)
  return obstacle
}

export const undo = async (run: TrialRun, update: UpdatePart): Promise<undefined> => {
  const { services, site, step } = run
  const { packages, way } = readUpdate(step)
  const { args = [], expected = [] } = recreationBy(step, CHANGE) ?? {}
  const images = { run: update.run, packages, args, expected }
  const prove = () => requireUntouched(run, [], way)
  const failure = await recreateOld(site, step, update.ref, images, prove)
  requireRollback(update, failure)
  record.set(step, 'not back', failure)
  record.set(step, 'back', !failure)
  if (!failure && !update.hasJarvis)
    services.probations.change(update.run, { ...ON_OLD_IMAGES, revertedAt: site.clock.now() })
}

/** Throws if the rollback would lose more than its approval has said, or could not reach the data. */
const requireUnattended = async (run: TrialRun, update: UpdatePart, at: number): Promise<void> => {
  const { label, ref } = update
  requireUnmuted(run, update)
  const others = listOthers(run, update)
  if (others.length > 0 && !update.coversOthers) {
    const text = `A rollback of ${label} would also lose the latest writes of ${someOf(others)}. The approval did not say so, so it waits for you.`
    const next = 'Save and approve the schedule again to allow such rollbacks.'
    throw new AppError('conflict', text, update.window ? { next } : {})
  }
  const { loss, unread } = await inspectElsewhere(run.site, ref, at)
  if (loss?.elsewhere) {
    const text = `Jarvis has not rolled ${label} back, because ${describeLoss(loss)}.`
    throw new AppError('conflict', text, { next: adviseRestore(loss.elsewhere) })
  }
  if (unread.length === 0) return
  const text = `The rollback of ${label} waits for you. ${describeUnrecorded(unread)}.`
  throw new AppError('conflict', text)
}

export const rollBack = async (run: TrialRun, update: UpdatePart): Promise<void> => {
  const { site, step } = run
  const way = readUpdate(step).way!
  if (!step.saved) await requireUnattended(run, update, way.at)
  await goBack(site, step, update, way, await saveState(run, update, way))
}

export const judgeReturn = async (
  { services, site, step }: TrialRun,
  update: UpdatePart,
  stage: string,
): Promise<Verdict> => {
  const { ref, run } = update
  const failure = record.get(step, 'not back')
  if (failure) return { is: 'broken', text: failure }
  const { before } = readUpdate(step)
  const hasBooted = stage === ROLL_BACK
  const isLast = hasBooted || update.hasJarvis
  if (isLast)
    services.probations.change(run, { isRolledBack: true, isHeld: false, awaited: before })
  const options = isLast ? { hasBooted } : { holdsMs: PROVES_MS }
  const verdict = await awaitVerdict(site, step, ref, before!, options)
  if (verdict.is === 'unsure' && !isLast)
    throw failUpdate(update, `With its old images, ${verdict.text}. ${verdict.doubt}`)
  if (verdict.is !== 'works') return verdict
  const loss = await findEmptyStart(site, ref, record.get(step, 'found data') ?? {})
  return loss ? { is: 'broken', text: describeLoss(loss) } : verdict
}
