/** Release 0.5.0 undid a revert by a rollback. One that it has begun is finished, because the guest may be off until then. */

import { AppError } from '../../../base/errors.ts'
import type { Health } from '../../judge/health.ts'
import { awaitVerdict } from '../../judge/verdict.ts'
import { recall } from '../../steps/step.ts'
import { goBack, hasBegunGoingBack, type WayBack } from '../../steps/way-back.ts'
import { requireGuest } from '../run.ts'
import { KEEP, type TrialRun } from '../types.ts'

export const hasBegunRollback = ({ step, guest }: TrialRun): boolean =>
  hasBegunGoingBack(step, guest.ref)

export const finishRollback = async (run: TrialRun, way: WayBack): Promise<string> => {
  const { site, step } = run
  const guest = requireGuest(run)
  await goBack(site, step, guest, way)
  site.forgetUpdates(guest.ref.vmid)
  const before = recall<Health>(step, KEEP, 'health before')!
  const verdict = await awaitVerdict(site, step, guest.ref, before, { hasBooted: true })
  if (verdict.is !== 'works')
    throw new AppError('failed', `It has not helped, and since the rollback ${verdict.text}.`)
  return `${guest.label} was rolled back for that.`
}
