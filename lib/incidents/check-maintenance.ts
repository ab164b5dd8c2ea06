import { outagesIn } from '../problems/outages.ts'
import type { Scene } from '../problems/types.ts'

/**
 * Whether only checks in maintenance keep the outage of an object open. Their holds name them, while the
 * incident belongs to their guest or host.
 */
export const isOutageInMaintenance = (scene: Scene, object: string): boolean => {
  const checks = (scene.checks ?? []).map((state) =>
    state.isInMaintenance && state.wasDown ? { ...state, status: 'down' as const } : state,
  )
  const states = outagesIn({ ...scene, checks }).get(object)
  return states?.every(({ isInMaintenance }) => isInMaintenance) ?? false
}
