/** The error of the service that an incident is about. */

import { type SiteId, splitKey } from '../base/sites.ts'
import type { Insides } from '../cluster/inside/types.ts'
import { findError } from './diagnosis/errors/decisive-line.ts'
import { examinedIn } from './diagnosis/evidence/target.ts'
import { isReported, type WithOutage } from './diagnosis/record.ts'
import { failedServiceOf } from './problems/failed-service.ts'
import type { Problem } from './problems/problems.ts'

type Sites = { find(site: SiteId): { insides?: Pick<Insides, 'of'> | undefined } | undefined }

/** Returns the decisive line or two of the last look into the guest. */
export const readServiceError = (sites: Sites, problem: Problem | undefined): readonly string[] => {
  if (!problem) return []
  const { site, key } = splitKey(problem.object)
  const other = problem.outage?.diagnoses[0]?.errorIn
  const inside = sites.find(site)?.insides?.of(other?.machine ?? key)
  const service = examinedIn(inside, other?.service ?? failedServiceOf(problem))
  return findError(service, inside, problem.outage?.passedAt, isReported(problem))?.lines ?? []
}

export const quoteError = (
  lines: readonly string[],
  { outage }: WithOutage,
): string | undefined => {
  if (lines.length === 0) return undefined
  const other = outage?.diagnoses[0]?.errorIn
  const log = other ? `The log of ${other.name}` : 'Its log'
  return `${log} says: ${lines.map((line) => `"${line}"`).join(' and ')}`
}
