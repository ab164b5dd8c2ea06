import type { Owner } from '../cluster/inside/types.ts'
import type { Problem } from './problems.ts'

/** The unit or Docker container that a problem of a guest is about. */
export const failedServiceOf = ({
  kind,
  detail,
  outage,
}: Pick<Problem, 'kind' | 'detail' | 'outage'>): Owner | undefined => {
  if (detail && kind === 'guest.unit-failed') return { kind: 'unit', name: detail }
  if (detail && (kind === 'guest.docker-down' || kind === 'guest.docker-loop'))
    return { kind: 'container', name: detail }
  return outage?.diagnoses[0]?.service
}
