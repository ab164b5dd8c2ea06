/** The services of an environment on its pages, and the link that logs a person in to one. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { paths, SERVICE_LOGIN } from '../../lib/base/urls.ts'
import type { Environment } from '../../lib/workspaces/environments/build/store.ts'
import { serviceDomainOf } from '../../lib/workspaces/environments/services/host-names.ts'
import {
  type HostedService,
  servicesOf,
} from '../../lib/workspaces/environments/services/hosted-services.ts'
import { type HostedServiceRow, openingPage } from '../../views/environments/services.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { baseOf } from '../http/public-url.ts'
import { type Ctx, sendPage } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { safeNext } from '../http/safe-redirect.ts'

/** With the scheme and the port of Jarvis itself. */
const originOf = (c: Ctx, app: AppContext, { label }: HostedService): string => {
  const url = new URL(baseOf(c, app))
  url.hostname = `${label}.${serviceDomainOf(app.config.server)}`
  return url.origin
}

/** The services of an environment with their addresses and their last health check. */
export const serviceRows = (
  c: Ctx,
  app: AppContext,
  environment: Environment,
): HostedServiceRow[] =>
  servicesOf(environment).map((service) => ({
    service,
    url: service.expose === 'none' ? undefined : originOf(c, app, service),
    health: app.environments?.services.healthOf(service),
  }))

export const openService = route(
  {
    method: 'get',
    path: paths.environmentService(':name', ':service'),
    scope: 'operate',
    person: true,
    summary: 'Logs the browser in to a service of an environment, and leads it there.',
    params: { name: 'The name of the environment.', service: 'The name of the service.' },
    query: () =>
      z.object({ next: z.string().optional().meta({ description: 'A path of the service.' }) }),
    types: ['text/html'],
    outcomes: { 404: 'There is no such service, or it is not exposed.' },
  },
  ({ c, caller, params, query }, app) => {
    const services = app.environments?.services
    const service = services?.find(`${params.service}-${params.name}`)
    if (!services || service?.name !== params.service)
      throw new AppError('not-found', `${params.name} exposes no service ${params.service}.`)
    const next = safeNext(query.next) ?? '/'
    const ticket = services.logins.issue({ service: service.key, caller, next })
    record(c, app, 'environment-service.open', 'done', params)
    const href = `${originOf(c, app, service)}${SERVICE_LOGIN}?ticket=${ticket}`
    // After the login form, `form-action 'self'` would block a redirect to another host.
    c.header('Refresh', `0; url=${href}`)
    c.header('Cache-Control', 'no-transform')
    return sendPage(c, app, openingPage(service, href))
  },
)
