/** A former version that finds no data begins anew and passes its checks, so a trial compares the data before and after it. */
import type { AppError } from '../../../base/errors.ts'
import { capitalised } from '../../../base/format.ts'
import {
  adviseRestore,
  type DataRollback,
  describeDoubt,
  describeLoss,
  type FoundData,
  findEmptyStart,
  inspectData,
} from '../../../cluster/changes/data/inspect.ts'
import type { Loss } from '../../../cluster/changes/data/types.ts'
import type { Verdict } from '../../judge/verdict.ts'
import { defineRecord } from '../../steps/record.ts'
import type { Step } from '../../steps/types.ts'
import { refuse } from '../run.ts'
import { KEEP, type TrialRun } from '../types.ts'

const record = defineRecord<{ 'found data': FoundData; 'doubtful data': string }>()

/** The rule `moved-data` makes the snapshot or backup of the guest the next step, and those lack the data outside the guest. */
export const refuseLoss = (loss: Loss): AppError => {
  const text = `${capitalised(describeLoss(loss))}.`
  if (!loss.elsewhere) return refuse('moved-data', text)
  return refuse('data-elsewhere', `${text} ${adviseRestore(loss.elsewhere)}`)
}

/** It belongs to the step that keeps, and notes the data for `judgeData`. */
export const requireUsableData = async (
  { site, guest, step }: TrialRun,
  going: DataRollback,
): Promise<void> => {
  await record.once(step, 'found data', async () => {
    const { loss, doubtful, found } = await inspectData(site, guest.ref, going, { readsAll: true })
    if (loss) throw refuseLoss(loss)
    if (doubtful) record.set(step, 'doubtful data', doubtful)
    return found
  })
}

/** No check tells a start without that data from one with it, so only the owner can. */
export const recallDoubtfulData = (saved: Pick<Step, 'savedBy'>): string | undefined =>
  record.of(saved, KEEP)['doubtful data']

export const judgeData = async (
  { site, guest, step }: TrialRun,
  verdict: Verdict,
): Promise<Verdict> => {
  const found = record.of(step, KEEP)['found data']
  const loss = found && verdict.is !== 'broken' && (await findEmptyStart(site, guest.ref, found))
  if (loss) return { is: 'broken', text: describeLoss(loss) }
  const doubtful = verdict.is === 'works' && recallDoubtfulData(step)
  if (!doubtful) return verdict
  return { is: 'unsure', text: 'the application runs', doubt: describeDoubt(doubtful) }
}
