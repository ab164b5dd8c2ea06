/** Login and logout. */
import * as z from 'zod'
import { type AppErrorKind, errorText } from '../../lib/base/errors.ts'
import { timeOfDay } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import { type LoginClock, type LoginPage, loginPage } from '../../views/account/login.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext } from '../context.ts'
import { record, recordRefusal } from '../http/audit-log.ts'
import { dropCookie, readCookies } from '../http/cookies.ts'
import { statusOf } from '../http/errors.ts'
import { maybe, next, noFields, text } from '../http/fields.ts'
import { known } from '../http/form-errors.ts'
import { type Ctx, sendPage } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { safeNext } from '../http/safe-redirect.ts'
import { continueLogin, forgetStep, placeOf, rememberField } from './factors/finish-login.ts'
import { passkeyScripts, passkeySite } from './factors/passkey-site.ts'

export const showLogin = route(
  {
    method: 'get',
    path: paths.login(),
    scope: 'none',
    summary: 'The login form.',
    query: () =>
      z.object({
        next: z
          .string()
          .optional()
          .meta({ description: 'The page to open after the login; a path of this site.' }),
      }),
    types: ['text/html'],
  },
  ({ c, query }, app) => {
    const next = safeNext(query.next)
    if (c.get('caller')?.kind === 'person') return c.redirect(next ?? paths.hud(), 303)
    return loginForm(c, app, { next })
  },
)

export const logIn = route(
  {
    method: 'post',
    path: paths.login(),
    scope: 'none',
    summary: 'Opens a session.',
    body: () =>
      z.strictObject({
        name: maybe(LONGEST).meta({ description: 'The account; not needed if there is one' }),
        password: text(LONGEST).default(''),
        remember: rememberField(),
        next: next(),
      }),
    status: 303,
    outcomes: { 401: 'Wrong name or password.', 429: 'Too many tries; Retry-After says when.' },
    again: ({ c, error, typed }, app) => {
      const page = {
        next: safeNext(typed.next),
        name: typed.name,
        isRemembered: typed.remember === 'on',
        fault: errorText(error),
      }
      return loginForm(c, app, page, statusOf[error.kind] === 429 ? 429 : 401)
    },
  },
  async ({ c, body }, app) => {
    const { name, password, next } = body
    const place = placeOf(c)
    const proven = await known(app.auth.logins.prove({ name, password, from: place.from }))
    if (proven.error) {
      recordRefusal(c, app, 'login', proven.error, name)
      throw proven.error
    }
    const proof = { with: 'password', next, isRemembered: body.remember === 'on' }
    return continueLogin(c, app, app.auth.loginSteps.proceed(proven.value, proof, place))
  },
)

export const logOut = route(
  {
    method: 'post',
    path: paths.logout(),
    scope: 'view',
    duringSetup: true,
    summary: 'Ends the session.',
    body: noFields,
    status: 303,
  },
  ({ c, caller: { session } }, app) => {
    if (session) {
      app.auth.sessions.end(session.id)
      record(c, app, 'logout', 'done')
    }
    dropCookie(c, 'session')
    if (readCookies(c, 'writer').length > 0) dropCookie(c, 'writer')
    return c.redirect(paths.login(), 303)
  },
)

/** The size limit of a form, so that a name of any length counts as a failed login. */
const LONGEST = 64 * 1024

/** Begins anew: a login that waits for its second factor is forgotten. */
export const loginForm = (
  c: Ctx,
  app: AppContext,
  more: Partial<LoginPage>,
  status: 200 | (typeof statusOf)[AppErrorKind] = 200,
) => {
  neverCompress(c)
  forgetStep(c)
  const { auth } = app
  const site = passkeySite(c, app)
  const known = auth.passkeys.list()
  const page = loginPage({
    needsName: auth.logins.needsName(),
    rememberedDays: auth.sessions.rememberedDays,
    isNew: auth.welcome.isOpen(),
    provider: auth.provider?.name,
    hasPasskeys: 'host' in site && known.some(({ host }) => host === site.host),
    noPasskeys: 'why' in site && known.length > 0 ? site.why : undefined,
    scripts: passkeyScripts(app),
    ...hourOf(app),
    ...more,
  })
  return sendPage(c, app, { ...page, status })
}

/** The time and date on the login page. */
export const hourOf = ({ clock, config }: Pick<AppContext, 'clock' | 'config'>): LoginClock => {
  const time = timeOfDay(clock.now(), config.timeZone)
  const [hour = '0', minute = '0'] = time.split(':')
  return { time, minute: Number(hour) * 60 + Number(minute) }
}
