import type { MiddlewareHandler } from 'hono'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { HttpEnv } from '../context.ts'
import { isSafe } from '../http/origin.ts'

/** Without a cluster, only login, set-up and STOP are available. */
export const onlySetup = (): MiddlewareHandler<HttpEnv> => async (c, next) => {
  const route = c.get('route')
  if (route && (route.scope === 'none' || route.duringSetup)) return next()
  if (isSafe(c.req.method)) return c.redirect(paths.setup(), 303)
  throw new AppError('conflict', 'There is no cluster yet.', {
    next: `Set it up first: ${paths.setup()}`,
  })
}
