/** Finds the recent changes of an application that is reported as broken, whatever its starts and checks have proved. Pure. */

import { days } from '../../../base/clock.ts'
import { isKeyOf } from '../../../base/keys.ts'
import type { TimeSpan } from '../../../cluster/changes/types.ts'
import type { ServiceOwner } from '../../../cluster/inside/types.ts'
import { isSameService } from '../evidence/target.ts'
import type { OutageScene } from '../scene.ts'
import { ROUNDING_MS } from './inquiry.ts'
import { listOpenChanges } from './open-changes.ts'
import type { Candidate } from './types.ts'

/** A change of Friday evening may be noticed only on Monday. */
const RECENT_MS = days(3)

export const listRecentSuspects = (
  { machine, at }: { machine: string; at: number },
  services: readonly ServiceOwner[],
  scene: OutageScene,
): Candidate[] => {
  const { changes } = scene
  const survey = changes?.surveyOf(machine)
  if (!changes || !survey) return []
  const isOwnRepair = (change: TimeSpan): boolean => scene.isOwnRepair?.(machine, change) === true
  return survey.services
    .filter((known) => services.some((one) => isSameService(one, known)))
    .flatMap((known) =>
      listOpenChanges({
        service: { ...known, provedAt: at - RECENT_MS },
        survey,
        changes: changes.of(machine).filter((change) => !isOwnRepair(change)),
        copies: changes.copies,
        passedAt: at,
        doubtsChecks: true,
        error: '',
        flaw: undefined,
        closedPorts: [],
      }),
    )
    .filter(({ isOwn, earliest }) => isOwn && earliest <= at + ROUNDING_MS)
    .map(({ earliest, ...change }) => ({
      ...change,
      machine,
      evidence: 'nearby',
      isOfService: isKeyOf('node', machine) || undefined,
    }))
}
