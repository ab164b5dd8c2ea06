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

const ERROR = /\b(?:error|fatal|panic|exception|cannot|denied|failed)\b/i

/** Selects the last lines of a log. If none of them reports an error, the last line that does comes first. */
export const selectLogLines = (log: readonly string[], most: number): string[] => {
  const last = log.slice(Math.max(0, log.length - most))
  const error = log.findLast((line) => ERROR.test(line))
  return !error || most === 0 || last.includes(error) ? last : [error, ...last.slice(1)]
}
