/** The URLs at which jobs report to their push checks, in the forms of Uptime Kuma and Healthchecks. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { PushReport } from '../../lib/cluster/checks/types.ts'
import type { AppContext } from '../context.ts'
import { type Ctx, type JsonOf, sendJson } from '../http/respond.ts'
import { route } from '../http/route.ts'
import * as schemas from './schemas.ts'

const token = 'From the page of the check.'

const described = {
  method: ['get', 'post', 'put'],
  scope: 'none',
  onHttp: true,
  taints: false,
  // Jobs send their whole log. It is never read, so its size does not matter.
  limits: { body: 'handler' },
  query: () =>
    z.object({
      status: z
        .string()
        .default('up')
        .meta({ description: 'up or 0; anything else is a failure.' }),
    }),
  response: schemas.pushed,
  outcomes: { 404: 'No push check has this URL.' },
} as const

const reportOf = (status: string): PushReport =>
  status === 'up' || status === '0' ? 'success' : 'failure'

/** The endings are those of `uuid_urls` in hc/api/urls.py of Healthchecks. */
const reportIn = (ending: string, status: string): PushReport => {
  if (ending === 'start' || ending === 'log') return 'progress'
  if (ending === 'fail') return 'failure'
  if (/^\d+$/.test(ending) && Number(ending) <= 255)
    return Number(ending) === 0 ? reportOf(status) : 'failure'
  throw new AppError('not-found', 'A push URL cannot end like this.', {
    next: 'Add nothing, an exit code from 0 to 255, fail, start or log.',
  })
}

const answer = (
  c: Ctx<JsonOf<typeof schemas.pushed>>,
  { checks }: AppContext,
  token: string,
  report: PushReport,
): Response => {
  if (checks.push(token, report)) return sendJson(c, { ok: true })
  throw new AppError('not-found', 'No push check has this URL.')
}

export const push = route(
  {
    ...described,
    path: paths.checkPush(':token'),
    params: { token },
    summary: 'A job reports to its push check that it has run.',
  },
  ({ c, params, query }, app) => answer(c, app, params.token, reportOf(query.status)),
)

export const pushWithResult = route(
  {
    ...described,
    path: `${paths.checkPush(':token')}/:result`,
    params: { token, result: 'An exit code from 0 to 255, or fail; start and log change nothing.' },
    summary: 'A job reports to its push check how it has ended.',
  },
  ({ c, params, query }, app) =>
    answer(c, app, params.token, reportIn(params.result, query.status)),
)
