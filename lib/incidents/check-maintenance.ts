import { groupByObject } from './diagnosis/evidence/failing-checks.ts'
import { isListedIn } from './diagnosis/evidence/groups.ts'
import type { WithOutage } from './diagnosis/record.ts'
import type { Scene } from './problems/types.ts'

/**
 * Whether only checks in maintenance keep an outage open. Their holds name them, while the incident belongs
 * to their guest or host. Without its record, all failing checks of the object count.
 */
export const isOutageInMaintenance = (
  scene: Scene,
  object: string,
  problem: WithOutage,
): boolean => {
  const checks = (scene.checks ?? []).map((state) =>
    state.isInMaintenance && state.wasDown ? { ...state, status: 'down' as const } : state,
  )
  const all = groupByObject({ ...scene, checks }).get(object) ?? []
  const own = all.filter((state) => isListedIn(problem, state))
  const states = own.length > 0 ? own : all
  return states.length > 0 && states.every(({ isInMaintenance }) => isInMaintenance)
}
