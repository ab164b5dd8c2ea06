/** Changes what is asked for after the password: an authenticator app, a passkey, recovery codes. */
import * as z from 'zod'
import { paths } from '../../../lib/base/urls.ts'
import { qrCode } from '../../../lib/safety/accounts/factors/qr-code.ts'
import { appLink, base32 } from '../../../lib/safety/accounts/factors/totp.ts'
import { appSetUpPage } from '../../../views/account/factors/authenticator-app.ts'
import { recoveryCodesPage } from '../../../views/account/factors/recovery-codes.ts'
import { neverCompress } from '../../compress.ts'
import type { AppContext } from '../../context.ts'
import { record } from '../../http/audit-log.ts'
import { maybe, noFields, text } from '../../http/fields.ts'
import { known } from '../../http/form-errors.ts'
import {
  type Ctx,
  formOf,
  type JsonOf,
  sendJson,
  sendPage,
  sendUndeclaredJson,
} from '../../http/respond.ts'
import { route } from '../../http/route.ts'
import { asOwnPassword } from '../demand-password.ts'
import { done as doneSchema } from '../schemas.ts'
import { forgetStep, keepStep, stepIn } from './finish-login.ts'
import * as schemas from './schemas.ts'
import { doneAs, doneMessages, own, ownerIn } from './settings.ts'

export const enterPassword = route(
  {
    method: 'post',
    path: paths.loginSetting('password'),
    ...own,
    summary: 'Allows changes to how the person logs in, for ten minutes.',
    body: () =>
      z.strictObject({
        password: text(10_000).default(''),
        username: maybe(10_000).meta({ description: 'For password managers; not read' }),
      }),
    response: doneSchema,
    outcomes: { 401: 'The password is wrong.', 429: 'Too many tries.' },
  },
  async ({ c, caller, body: { password }, done }, app) => {
    const { account, session } = ownerIn(c, app)
    const proof = { name: account.name, password, from: caller.from }
    const entered = await known(app.auth.recentPasswords.enter(session, proof))
    if (!entered.error) return done(...doneAs('password'))
    record(c, app, 'password.check', 'refused')
    throw asOwnPassword(entered.error, 'password')
  },
)

const ask = () =>
  z.strictObject({ ask: z.enum(['on', 'off']).meta({ description: 'Set it up, or remove it' }) })

export const changeApp = route(
  {
    method: 'post',
    path: paths.loginSetting('app'),
    ...own,
    summary: 'Begins to set up an authenticator app, or removes it.',
    body: ask,
    response: doneSchema,
  },
  ({ c, body, done }, app) => {
    const owner = ownerIn(c, app)
    const { factorSettings } = app.auth
    if (body.ask === 'on') {
      keepStep(c, factorSettings.beginApp(owner))
      return done(paths.loginSetting('app'), { json: () => ({ done: false }) })
    }
    factorSettings.remove(owner, 'app')
    record(c, app, 'factor.remove', 'done', { factor: 'authenticator app' })
    return done(...doneAs('no-app'))
  },
)

export const showApp = route(
  {
    method: 'get',
    path: paths.loginSetting('app'),
    ...own,
    summary: 'The secret for an authenticator app, until the app is confirmed.',
    response: schemas.appSecret,
    types: ['text/html'],
  },
  async ({ c }, app) => (await appForm(c, app)) ?? c.redirect(paths.loginSettings(), 303),
)

/** Undefined if no app is being set up. */
const appForm = async (c: Ctx, app: AppContext) => {
  const { account } = ownerIn(c, app)
  const secret = app.auth.factorSettings.secretIn(stepIn(c), account)
  if (!secret) return undefined
  neverCompress(c)
  const link = appLink(account.name, secret)
  const json: JsonOf<typeof schemas.appSecret> = { secret: base32(secret), link }
  if (formOf(c) !== 'html') return sendUndeclaredJson(c, json)
  const page = appSetUpPage({ link, secret: base32(secret), qr: await qrCode(link) })
  return sendPage(c, app, page)
}

export const confirmApp = route(
  {
    method: 'post',
    path: paths.loginSetting('app/confirm'),
    ...own,
    summary: 'Takes the first code of an authenticator app, and asks for one after each password.',
    body: () => z.strictObject({ code: text(100).default('') }),
    response: schemas.recoveryCodes,
    types: ['text/html'],
  },
  async ({ c, body: { code } }, app) => {
    const { factorSettings } = app.auth
    const codes = await factorSettings.finishApp(stepIn(c), ownerIn(c, app), code)
    forgetStep(c)
    record(c, app, 'factor.add', 'done', { factor: 'authenticator app' })
    return showCodes(c, app, codes, 'app')
  },
)

export const askForPasskey = route(
  {
    method: 'post',
    path: paths.loginSetting('second-passkey'),
    ...own,
    summary: 'Sets whether a passkey is asked for after the password.',
    body: ask,
    response: () => z.union([schemas.recoveryCodes(), doneSchema()]),
    types: ['text/html'],
  },
  async ({ c, body, done }, app) => {
    const owner = ownerIn(c, app)
    const { factorSettings } = app.auth
    const factor = 'passkey after the password'
    if (body.ask === 'on') {
      const codes = await factorSettings.askForPasskey(owner)
      record(c, app, 'factor.add', 'done', { factor })
      return showCodes(c, app, codes, 'second-passkey')
    }
    factorSettings.remove(owner, 'passkey')
    record(c, app, 'factor.remove', 'done', { factor })
    return done(...doneAs('no-second-passkey'))
  },
)

export const makeCodes = route(
  {
    method: 'post',
    path: paths.loginSetting('codes'),
    ...own,
    summary: 'Replaces the recovery codes. They are shown only once.',
    body: noFields,
    response: schemas.recoveryCodes,
    types: ['text/html'],
  },
  async ({ c }, app) => {
    const codes = await app.auth.factorSettings.newRecoveryCodes(ownerIn(c, app))
    record(c, app, 'factor.add', 'done', { factor: 'recovery codes' })
    return showCodes(c, app, codes)
  },
)

/** Shows new codes; without any, the settings with the result. */
const showCodes = (
  c: Ctx<JsonOf<typeof schemas.recoveryCodes>>,
  app: AppContext,
  codes: string[] | undefined,
  result?: string,
) => {
  neverCompress(c)
  if (formOf(c) !== 'html') return sendJson(c, { codes: codes ?? [] })
  c.set('success', result && doneMessages[result])
  if (!codes) return c.redirect(paths.loginSettings(), 303)
  const { name: account } = ownerIn(c, app).account
  return sendPage(c, app, { ...recoveryCodesPage({ account, codes }), status: 201 })
}
