/** Keeps work on one application apart from the problems of its neighbours. Pure. */
import { findByCheck, findByService, listByName } from '../cluster/applications/find.ts'
import type { Application } from '../cluster/applications/types.ts'
import { failedServiceOf } from './problems/failed-service.ts'
import type { Problem } from './problems/problems.ts'

type Fault = Pick<Problem, 'kind' | 'detail' | 'outage'>

/** The list is empty for a problem of the whole machine. */
export const listFailing = (applications: readonly Application[], fault: Fault): Application[] => {
  const { diagnoses = [], checks = [] } = fault.outage ?? {}
  const services = [failedServiceOf(fault), ...diagnoses.map(({ service }) => service)]
  return [
    ...services.flatMap((service) => findByService(applications, service) ?? []),
    ...checks.flatMap((check) => findByCheck(applications, check) ?? []),
  ]
}

/** `name` is that of an application, a unit or a container. Work on a database counts for its users. */
export const isOfOtherApplication = (
  applications: readonly Application[],
  fault: Fault,
  name: string | undefined,
): boolean => {
  if (!name) return false
  const owners = applications.filter(({ services }) =>
    services.some((one) => [name, `${name}.service`].includes(one.name)),
  )
  const meant = [...owners, ...listByName(applications, name)]
  const involved = listFailing(applications, fault).flatMap(({ id, needs }) => [id, ...needs])
  return meant.length > 0 && involved.length > 0 && !meant.some(({ id }) => involved.includes(id))
}
