/** The comparison with the baseline by which a trial is planned. */
import { COMPARE_BASELINE } from '../../../cluster/changes/baseline/compare-script.ts'
import { listProvedStarts, parseComparison } from '../../../cluster/changes/baseline/comparisons.ts'
import { type ContainerView, listContainers } from '../../../cluster/changes/baseline/containers.ts'
import type { Comparison } from '../../../cluster/changes/baseline/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { refuseFor, runScript } from '../run.ts'
import type { InGuest, TrialRequest } from '../types.ts'

/** The scripts of the result see those of these paths that lie in containers. `rw` stops these containers. */
export const reaching = <At extends InGuest>(
  at: At,
  paths: readonly string[],
  mode: ContainerView['mode'],
): At => ({ ...at, containers: { names: listContainers(paths), mode } })

/** It goes by the same baseline as the incident that has offered the step. */
export const compareNow = async (request: TrialRequest): Promise<Comparison> => {
  const { site, guest, service } = request
  const key = machineKey(guest.ref)
  const { services = [], lagMs } = site.changes.surveyOf(key) ?? {}
  const own = services.filter(({ name }) => name === service?.name)
  const [start = 0] = listProvedStarts({ services: own, lagMs })
  const isOfStart = guest.ref.kind === 'node' && !service
  const ofStart = isOfStart ? site.changes.startComparisons?.last(guest.ref.node) : undefined
  const since = (ofStart ?? site.changes.surveyor?.comparisons.of(key))?.since ?? start
  const output = await runScript(
    reaching(request, request.differences ?? [], 'ro'),
    COMPARE_BASELINE,
    [`${since}`],
  )
  const comparison = parseComparison(output, since, site.clock.now())
  if (!comparison) throw refuseFor('no-baseline', '')
  return comparison
}

/** The next look shows what still differs. */
export const expireComparison = ({ site, guest }: InGuest): void =>
  site.changes.surveyor?.comparisons.expire(machineKey(guest.ref))
