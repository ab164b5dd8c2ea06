/** Adds and removes passkeys, and connects the account with a person of the provider. */
import * as z from 'zod'
import { paths } from '../../../lib/base/urls.ts'
import { record } from '../../http/audit-log.ts'
import { noFields, text } from '../../http/fields.ts'
import { sendJson } from '../../http/respond.ts'
import { route } from '../../http/route.ts'
import { done as doneSchema } from '../schemas.ts'
import { forgetStep, keepStep, stepIn } from './finish-login.ts'
import { siteForPasskeys } from './passkey-site.ts'
import * as schemas from './schemas.ts'
import { doneAs, own, ownerIn } from './settings.ts'
import { goToProvider, providerIn } from './to-provider.ts'

/** Longest answer of a browser, characters. */
export const LONGEST_ANSWER = 20_000

export const optionsForNew = route(
  {
    method: 'post',
    path: paths.passkeyOptions(),
    ...own,
    summary: 'What a browser needs to make a passkey (WebAuthn).',
    body: noFields,
    response: schemas.passkeyOptions,
  },
  async ({ c }, app) => {
    const site = siteForPasskeys(c, app)
    const { options, step } = await app.auth.factorSettings.passkeyOptions(ownerIn(c, app), site)
    keepStep(c, step)
    return sendJson(c, options)
  },
)

export const add = route(
  {
    method: 'post',
    path: paths.passkeys(),
    ...own,
    summary: 'Stores a new passkey.',
    body: () =>
      z.strictObject({
        name: text(1000).default(''),
        response: text(LONGEST_ANSWER).meta({ description: 'The answer of the browser, as JSON' }),
      }),
    response: doneSchema,
  },
  async ({ c, body, done }, app) => {
    const made = { ...body, site: siteForPasskeys(c, app) }
    const passkey = await app.auth.factorSettings.addPasskey(stepIn(c), ownerIn(c, app), made)
    forgetStep(c)
    record(c, app, 'factor.add', 'done', { factor: 'passkey', name: passkey.name })
    return done(...doneAs('passkey'))
  },
)

export const remove = route(
  {
    method: ['post', 'delete'],
    path: paths.passkey(':id'),
    ...own,
    summary: 'Removes a passkey.',
    params: { id: 'The id of the passkey.' },
    body: noFields,
    response: doneSchema,
  },
  ({ c, params: { id }, done }, app) => {
    const { name } = app.auth.factorSettings.removePasskey(ownerIn(c, app), id)
    record(c, app, 'factor.remove', 'done', { factor: 'passkey', name })
    return done(...doneAs('no-passkey'))
  },
)

export const changeProvider = route(
  {
    method: 'post',
    path: paths.loginSetting('provider'),
    ...own,
    summary: 'Connects the account with a person of the OpenID Connect provider, or ends that.',
    body: () =>
      z.strictObject({
        connect: z.enum(['on', 'off']).meta({ description: 'Connect, or end it' }),
      }),
    response: doneSchema,
    types: ['text/html'],
  },
  ({ c, body, done }, app) => {
    const owner = ownerIn(c, app)
    app.auth.recentPasswords.demand(owner.session)
    const { name, identities } = providerIn(app)
    if (body.connect === 'on') return goToProvider(c, app, { connect: owner })
    identities.disconnect(owner.account.id)
    record(c, app, 'factor.remove', 'done', { factor: name })
    return done(...doneAs('no-provider'))
  },
)
