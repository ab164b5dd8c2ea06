import { groupByObject } from '../outages/evidence/failing-checks.ts'
import { isListedIn } from '../outages/evidence/groups.ts'
import type { Evidence, Scene } from '../problems/types.ts'

/**
 * Whether only checks in maintenance keep an outage open. Their holds name them, while the incident belongs
 * to their guest or host. Without its `evidence`, all failing checks of the object count.
 */
export const isOutageInMaintenance = (
  scene: Scene,
  object: string,
  evidence: Evidence[] = [],
): boolean => {
  const checks = (scene.checks ?? []).map((state) =>
    state.isInMaintenance && state.wasDown ? { ...state, status: 'down' as const } : state,
  )
  const all = groupByObject({ ...scene, checks }).get(object) ?? []
  const own = all.filter((state) => isListedIn({ evidence }, state))
  const states = own.length > 0 ? own : all
  return states.length > 0 && states.every(({ isInMaintenance }) => isInMaintenance)
}
