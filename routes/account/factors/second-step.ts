/** The second step of a login, and logins with a passkey alone. */
import * as z from 'zod'
import { errorText } from '../../../lib/base/errors.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { Finished } from '../../../lib/safety/accounts/factors/login-steps.ts'
import { secondStepPage } from '../../../views/account/factors/second-step.ts'
import { neverCompress } from '../../compress.ts'
import type { AppContext } from '../../context.ts'
import { recordRefusal } from '../../http/audit-log.ts'
import { statusOf } from '../../http/errors.ts'
import { next, noFields, text } from '../../http/fields.ts'
import { known } from '../../http/form-errors.ts'
import { type Ctx, sendJson, sendPage } from '../../http/respond.ts'
import { type FormMistake, route } from '../../http/route.ts'
import { hourOf, loginForm } from '../login.ts'
import { finishLogin, keepStep, placeOf, rememberField, stepIn } from './finish-login.ts'
import { passkeyScripts, passkeySite, siteForPasskeys } from './passkey-site.ts'
import * as schemas from './schemas.ts'

export const showSecondStep = route(
  {
    method: 'get',
    path: paths.secondStep(),
    scope: 'none',
    summary: 'The form for the second factor, after the password.',
    types: ['text/html'],
  },
  ({ c }, app) => secondForm(c, app) ?? c.redirect(paths.login(), 303),
)

/** Shows the form again, or the login form if the step has expired. */
const again = ({ c, error, typed }: FormMistake, app: AppContext) => {
  const status = statusOf[error.kind] === 429 ? 429 : 401
  const fault = errorText(error)
  return secondForm(c, app, fault, status) ?? loginForm(c, app, { fault, next: typed.next }, status)
}

const outcomes = {
  401: 'Wrong, too old, or used already.',
  429: 'Too many tries; Retry-After says when.',
}

export const takeCode = route(
  {
    method: 'post',
    path: paths.secondStep(),
    scope: 'none',
    summary: 'Opens a session with a code of the authenticator app or a recovery code.',
    body: () => z.strictObject({ code: text(100).default('') }),
    status: 303,
    outcomes,
    again,
  },
  ({ c, body: { code } }, app) =>
    finished(c, app, app.auth.loginSteps.finishWithCode(stepIn(c), code, placeOf(c))),
)

export const passkeyOptions = route(
  {
    method: 'post',
    path: paths.passkeyLoginOptions(),
    scope: 'none',
    summary: 'What a browser needs to use a passkey (WebAuthn).',
    body: noFields,
    response: schemas.passkeyOptions,
  },
  async ({ c }, app) => {
    const site = siteForPasskeys(c, app)
    const { options, step } = await app.auth.loginSteps.passkeyOptions(stepIn(c), site)
    keepStep(c, step)
    return sendJson(c, options)
  },
)

/** Longest answer of a browser, characters. */
const LONGEST_ANSWER = 20_000

export const takePasskey = route(
  {
    method: 'post',
    path: paths.passkeyLogin(),
    scope: 'none',
    summary: 'Opens a session with a passkey: alone, or after the password.',
    body: () =>
      z.strictObject({
        response: text(LONGEST_ANSWER).meta({ description: 'The answer of the browser, as JSON' }),
        remember: rememberField(),
        next: next(),
      }),
    status: 303,
    outcomes,
    again,
  },
  ({ c, body: { response, remember, next } }, app) => {
    const answer = { response, site: siteForPasskeys(c, app), isRemembered: remember === 'on' }
    const login = app.auth.loginSteps.finishWithPasskey(stepIn(c), answer, placeOf(c))
    return finished(c, app, login, next)
  },
)

const finished = async (c: Ctx, app: AppContext, login: Promise<Finished>, next?: string) => {
  const name = app.auth.loginSteps.waiting(stepIn(c))?.name
  const done = await known(login)
  if (done.error) {
    recordRefusal(c, app, 'login', done.error, name)
    throw done.error
  }
  return finishLogin(c, app, { next, ...done.value })
}

/** Undefined if no login waits for its second factor. */
const secondForm = (c: Ctx, app: AppContext, fault?: string, status: 200 | 401 | 429 = 200) => {
  const { loginSteps, secondFactors, passkeys } = app.auth
  const account = loginSteps.waiting(stepIn(c))
  if (!account) return undefined
  neverCompress(c)
  const site = passkeySite(c, app)
  const own = passkeys.list(account.id)
  const isAppLost = secondFactors.isAppLost(account.id)
  const page = secondStepPage({
    ...hourOf(app),
    hasApp: secondFactors.of(account.id).app !== undefined && !isAppLost,
    isAppLost,
    hasPasskeys: 'host' in site && own.some(({ host }) => host === site.host),
    noPasskeys: 'why' in site && own.length > 0 ? site.why : undefined,
    scripts: passkeyScripts(app),
    fault,
  })
  return sendPage(c, app, { ...page, status })
}
