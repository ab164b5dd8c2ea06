/** Finds the application to which a part belongs, among those of one machine. Pure. */
import type { Owner } from '../cluster/inside/types.ts'
import type { Application } from './types.ts'

export const findByService = (
  applications: readonly Application[] | undefined,
  service: Owner | undefined,
): Application | undefined =>
  applications?.find(({ services }) =>
    services.some(({ kind, name }) => kind === service?.kind && name === service.name),
  )

export const findByCheck = (
  applications: readonly Application[] | undefined,
  check: string,
): Application | undefined => applications?.find(({ checks }) => checks.includes(check))
