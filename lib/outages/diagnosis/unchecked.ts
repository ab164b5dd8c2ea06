/** Names the reason for a unit or container that no check watches, from the look into its guest alone. Pure. */

import { days, minutes } from '../../base/clock.ts'
import { downUnitsOf } from '../../cluster/inside/faults.ts'
import { type Inside, LASTS_MS, type Owner } from '../../cluster/inside/types.ts'
import { examinedIn } from '../evidence/target.ts'
import type { Found } from '../evidence/types.ts'
import { diagnoseState } from './diagnose.ts'

/** A slow application opens its ports within this time. */
const OPENS_MS = minutes(5)
/** A service that has run this long without a port has had that port switched off. */
const FORGOTTEN_MS = days(1)

/** Returns undefined while the service works. `wasReported`: it has an open incident. */
export const diagnoseUnchecked = (
  service: Owner,
  inside: Inside,
  wasReported: boolean,
): Found | undefined => {
  const { kind, name } = service
  const unit = kind === 'unit' ? downUnitsOf(inside).find((one) => one.name === name) : undefined
  if (unit) return diagnoseState(service, inside) ?? { reason: 'unproven' }
  const container = inside.containers?.find((one) => kind === 'container' && one.name === name)
  if (container && (container.state !== 'running' || container.isLooping))
    return diagnoseState(service, inside)
  if (container?.health === 'unhealthy') return { reason: 'unhealthy' }
  return wasReported && inside.examined ? diagnoseRecovery(service, inside) : undefined
}

/** A service works again once one process has lasted a minute with its former ports open. */
const diagnoseRecovery = (service: Owner, inside: Inside): Found | undefined => {
  // A look that has run out of time proves nothing.
  const examined = examinedIn(inside, service)
  const ageMs = examined ? inside.at - (examined.startedAt ?? 0) : 0
  const [port] = examined?.closedPorts ?? []
  if (ageMs < LASTS_MS) return { reason: 'on-trial' }
  if (port === undefined || ageMs >= FORGOTTEN_MS) return undefined
  return { reason: ageMs < OPENS_MS ? 'opening' : 'port-closed', detail: String(port) }
}
