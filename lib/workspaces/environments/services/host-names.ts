/** The host names of services: `<service>-<environment>.<domain>`. */
import { isIP } from 'node:net'
import { hostOf } from '../../../base/address.ts'
import type { Config } from '../../../base/config/config.ts'
import { AppError } from '../../../base/errors.ts'
import type { EnvironmentService, ResolvedEnvironment } from '../files/schema.ts'

type Named = Pick<ResolvedEnvironment, 'name' | 'services'>

/** Browsers resolve every name below `localhost` to their own machine (RFC 6761, 6.3). */
const LOCAL_DOMAIN = 'env.localhost'
/** RFC 1035, 2.3.4. */
const MAX_LABEL = 63

/** The configured domain, else `env.` before the host name of `url`, else `env.localhost`. */
export const serviceDomainOf = (
  server: Pick<Config['server'], 'serviceDomain' | 'url'>,
): string => {
  if (server.serviceDomain) return server.serviceDomain
  const host = server.url && hostOf(new URL(server.url).host)
  return host && !isIP(host) ? `env.${host}` : LOCAL_DOMAIN
}

/** `web-blog`: one label, because a wildcard certificate covers no more. */
export const labelOf = (environment: Pick<Named, 'name'>, service: EnvironmentService): string =>
  `${service.name}-${environment.name}`

/** The services that have a host name. */
const exposedIn = ({ services }: Named): EnvironmentService[] =>
  services.filter(({ expose }) => expose !== 'none')

/** Throws `conflict` if a service of a new environment could not be served. */
export const requireRoutable = (wanted: Named, others: Named[], hasHttps: boolean): void => {
  const next = 'Rename the service or the environment.'
  for (const service of exposedIn(wanted)) {
    const label = labelOf(wanted, service)
    if (label.length > MAX_LABEL)
      throw new AppError('conflict', `${label} is too long for a host name.`, { next })
    const owner = others.find((other) => exposedIn(other).some((s) => labelOf(other, s) === label))
    if (owner)
      throw new AppError('conflict', `The host name ${label} belongs to ${owner.name}.`, { next })
    if (service.expose === 'public' && !hasHttps)
      throw new AppError('conflict', `The service ${service.name} is public, which needs HTTPS.`, {
        next: 'Use expose: login, or set server.url to the https address of Jarvis.',
      })
  }
}
