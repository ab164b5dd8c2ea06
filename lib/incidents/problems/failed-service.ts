import { isOfProxmox } from '../../cluster/inside/node-units.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import { findFailed } from '../diagnosis/service-kinds.ts'
import type { Problem } from './problems.ts'

/** The unit or Docker container that a problem of a guest is about. */
export const failedServiceOf = ({
  kind,
  detail,
  outage,
}: Pick<Problem, 'kind' | 'detail' | 'outage'>): ServiceOwner | undefined => {
  const failed = findFailed(kind)
  // No look examines the units of Proxmox.
  if (kind === 'service.failed' && isOfProxmox(detail ?? '')) return undefined
  if (detail && failed) return { kind: failed === 'unit' ? 'unit' : 'container', name: detail }
  return outage?.diagnoses[0]?.service
}
