/** Tells which problems the mute of an application covers. Pure. */
import { findByCheck, findByService } from '../cluster/applications/find.ts'
import type { Application } from '../cluster/applications/types.ts'
import { failedServiceOf } from './problems/failed-service.ts'
import { detailOf, type Problem } from './problems/problems.ts'

export type MutableProblem = Pick<Problem, 'kind' | 'object'> &
  Partial<Pick<Problem, 'id' | 'outage'>>

/** Returns the application whose unit or container a repair of the problem would touch. */
export const findRepaired = (
  applications: readonly Application[],
  { id = '', kind, object, outage }: MutableProblem,
): Application | undefined =>
  findByService(
    applications,
    failedServiceOf({ kind, outage, detail: detailOf({ id, kind, object }) }),
  )

/** Lists the applications that have failed. It is empty if a failed check belongs to none of `applications`. */
export const listFailed = (
  applications: readonly Application[],
  part: MutableProblem,
): Application[] => {
  const checks = part.outage?.checks ?? []
  const found =
    checks.length > 0
      ? checks.map((name) => findByCheck(applications, name))
      : [findRepaired(applications, part)]
  return found.every((one) => one !== undefined) ? [...new Set(found)] : []
}
