import { siteOfKey, splitKey } from '../../base/sites.ts'
import type { Change } from '../../cluster/changes/types.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import { meaningOf } from '../../incidents/diagnosis/reasons.ts'
import type { Outage, Suspect } from '../../incidents/diagnosis/record.ts'
import type { ServiceStart, TrialRequest } from '../../jobs/trials/types.ts'
import type { ToolContext } from '../define-tool.ts'

export const isReverted = (suspect: Suspect, changes: readonly Change[]): boolean =>
  changes.some(({ id }) => suspect.changes.includes(id) || suspect.smallest?.changes.includes(id))

/** A mistake in a file stays, and a service that relapses has worked after each start so far. */
export const mayEndByItself = (
  { diagnoses: [first], suspects = [] }: Outage,
  isNamed: boolean,
): boolean =>
  !(first && meaningOf(first.reason).seemsToWork) &&
  !suspects.some(({ evidence }) => evidence === 'relapse') &&
  !(isNamed && first?.flaw?.kind === 'bad-config')

/** Lists the outages that blame one of the changes, or the service. */
export const listOutages = (
  context: ToolContext,
  {
    guest,
    changes,
    service,
    script,
  }: Pick<TrialRequest, 'guest' | 'changes' | 'service' | 'script'>,
  starts: readonly ServiceStart[],
): Outage[] =>
  (context.incidents?.active() ?? []).flatMap(({ object, outage }) => {
    if (!outage || siteOfKey(object) !== context.site) return []
    const isHere = splitKey(object).key === machineKey(guest.ref)
    const blamed = outage.diagnoses.flatMap((one) => [
      isHere ? one.service : undefined,
      one.failedNeed?.machine === machineKey(guest.ref) ? one.failedNeed.service : undefined,
    ])
    const isMeant =
      (script && !service && isHere && outage.checks.length > 0) ||
      outage.suspects?.some((one) => isReverted(one, changes)) ||
      blamed.some(
        (one) => one && (service ? [service] : starts).some(({ name }) => name === one.name),
      )
    return isMeant ? outage : []
  })

export const hasCrashed = ({ name }: ServiceOwner, outages: readonly Outage[]): boolean =>
  outages.some(({ diagnoses }) =>
    diagnoses.some((one) => one.cause === 'crashed' && one.service?.name === name),
  )
