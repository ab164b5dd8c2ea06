/** Logins at an OpenID Connect provider. */
import { type AppError, errorText, toAppError } from '../../../lib/base/errors.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { AppContext } from '../../context.ts'
import { record, recordRefusal } from '../../http/audit-log.ts'
import { statusOf } from '../../http/errors.ts'
import { onlyNext } from '../../http/fields.ts'
import { retryAfter } from '../../http/form-errors.ts'
import type { Ctx } from '../../http/respond.ts'
import { route } from '../../http/route.ts'
import { safeNext } from '../../http/safe-redirect.ts'
import { loginForm } from '../login.ts'
import { continueLogin, forgetStep, placeOf, stepIn } from './finish-login.ts'
import { doneMessages } from './settings.ts'
import { goToProvider, providerIn } from './to-provider.ts'

export const beginAtProvider = route(
  {
    method: 'post',
    path: paths.providerLogin(),
    scope: 'none',
    summary: 'Begins a login at the OpenID Connect provider.',
    body: onlyNext,
    types: ['text/html'],
  },
  ({ c, body: { next } }, app) =>
    goToProvider(c, app, { next }).catch((thrown) => showFault(c, app, thrown, next)),
)

export const finishAtProvider = route(
  {
    method: 'get',
    path: paths.providerAnswer(),
    scope: 'none',
    summary: 'Ends a login at the OpenID Connect provider, which sends the browser here.',
    types: ['text/html'],
  },
  async ({ c }, app) => {
    const step = stepIn(c)
    forgetStep(c)
    try {
      return await finish(c, app, step)
    } catch (thrown) {
      recordRefusal(c, app, 'login', toAppError(thrown))
      return showFault(c, app, thrown)
    }
  },
)

const finish = async (c: Ctx, app: AppContext, step: string | undefined) => {
  const provider = providerIn(app)
  const place = placeOf(c)
  const { search: query } = new URL(c.req.url)
  const session = c.get('caller')?.session?.id
  const done = await provider.finish(step, { query, from: place.from, session })
  if (!done.isConnected) {
    const proof = { with: provider.name, next: done.next }
    return continueLogin(c, app, app.auth.loginSteps.proceed(done.who, proof, place))
  }
  record(c, app, 'factor.add', 'done', { factor: provider.name })
  c.set('success', doneMessages.provider)
  return c.redirect(paths.loginSettings(), 303)
}

/** On the login page, or in the settings of somebody who is logged in. */
const showFault = (c: Ctx, app: AppContext, thrown: unknown, next?: string) => {
  const error: AppError = toAppError(thrown)
  if (error.kind === 'broken') throw thrown
  if (error.cause) app.log.warn('login: the provider failed', { why: error.message })
  retryAfter(c, error)
  if (c.get('caller')?.kind !== 'person')
    return loginForm(
      c,
      app,
      { next: safeNext(next), fault: errorText(error) },
      statusOf[error.kind],
    )
  c.set('refusal', error)
  return c.redirect(paths.loginSettings(), 303)
}
