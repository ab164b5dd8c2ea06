/** The holds of single checks, for their pages and for the routes that set them. */
import { keyOf } from '../../lib/base/keys.ts'
import { idOf } from '../../lib/cluster/checks/define.ts'
import type { CheckMaintenance } from '../../views/checks/maintenance.ts'
import type { AppContext } from '../context.ts'

/**
 * Throws `not-found`, unless the name has a hold: that can be ended also after its check has left
 * jarvis.yaml.
 */
export const maintenanceOf = (
  { incidents, checks }: Pick<AppContext, 'incidents' | 'checks'>,
  name: string,
): CheckMaintenance => {
  const id = idOf(keyOf('check', name))
  const own = incidents.mutes.ofChecks().filter(({ object }) => idOf(object) === id)
  return {
    object: own[0]?.object ?? keyOf('check', checks.find(name).check.name),
    hold: own.find(({ repeats }) => !repeats),
    window: own.find(({ repeats }) => repeats)?.repeats,
  }
}
