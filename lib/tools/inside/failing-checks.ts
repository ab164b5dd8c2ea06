/** Tells a service that runs but no longer works from one that a restart would interrupt. */
import { refIn } from '../../base/sites.ts'
import type { CheckState, ResultCode } from '../../checks/types.ts'
import type { Owner } from '../../cluster/inside/types.ts'
import type { ToolContext } from '../define-tool.ts'

/** A service with an expired certificate or a changed status code still serves its users. */
const OUTAGES: ReadonlySet<ResultCode | undefined> = new Set<ResultCode>([
  'refused',
  'timeout',
  'unreachable',
  'broken',
  'server-error',
  'keyword',
])

const showsOutage = ({ status, last }: CheckState): boolean =>
  status === 'down' && OUTAGES.has(last?.code)

/**
 * Whether a unit or container of a guest has passed a check before, and now fails all of them. A
 * check of the guest whose owner is unknown may be one of them, so it has to fail too.
 */
export const failsAllChecks = (
  { checks, site }: Pick<ToolContext, 'checks' | 'site'>,
  vmid: number,
  { kind, name }: Owner,
): boolean => {
  const related = (checks?.list() ?? [])
    .filter(({ check, isPaused }) => check.guest === refIn(site, vmid) && !isPaused)
    .filter(({ check, owner }) =>
      owner ? owner.kind === kind && owner.name === name : check.port !== undefined,
    )
  return related.some(({ owner, hasPassed }) => owner && hasPassed) && related.every(showsOutage)
}
