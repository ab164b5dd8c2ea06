/** Finds the application to which a part belongs, among those of one machine. Pure. */
import { harmless, nameOf } from '../../base/sanitize.ts'
import { withParts } from '../checks/names.ts'
import type { ServiceOwner } from '../inside/types.ts'
import type { Application } from './types.ts'

export const findByService = (
  applications: readonly Application[] | undefined,
  service: ServiceOwner | undefined,
): Application | undefined =>
  applications?.find(({ services }) =>
    services.some(({ kind, name }) => kind === service?.kind && name === service.name),
  )

export const findByCheck = (
  applications: readonly Application[] | undefined,
  check: string,
): Application | undefined => applications?.find(({ checks }) => checks.includes(check))

const toLetters = (name: string): string => name.toLowerCase().replace(/[\s._-]/g, '')

/** An id or an exact name wins over a loose spelling, such as "node red" for Node-RED. */
export const listByName = <One extends Application>(
  applications: readonly One[],
  said: string,
): One[] => {
  const exact = applications.filter(({ id, name }) =>
    [id.toLowerCase(), name.toLowerCase()].includes(said.toLowerCase()),
  )
  return exact.length > 0
    ? exact
    : applications.filter(({ name }) => toLetters(name) === toLetters(said))
}

/** Returns `Mosquitto` for the only unit of that application, and `Immich (immich_redis)` for one of several parts. */
export const nameService = (
  applications: readonly Application[] | undefined,
  service: ServiceOwner,
): string | undefined => {
  const application = findByService(applications, service)
  if (!application) return undefined
  const isOnly = application.services.length === 1
  return withParts(harmless(application.name), isOnly ? [] : [nameOf(service.name)])
}
