/** `/settings/https`: shows the certificate, and starts over with a new authority. */

import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import { extrasPage } from '../../views/account/extras.ts'
import { joinParts } from '../../views/account/parts.ts'
import { type HttpsPage, httpsPage, httpsText } from '../../views/certificates/https-settings.ts'
import { hostsPart } from '../account/hosts.ts'
import { secretsPart } from '../account/secrets.ts'
import type { AppContext } from '../context.ts'
import { type RouteAuditAction, record } from '../http/audit-log.ts'
import { noFields } from '../http/fields.ts'
import type { Ctx } from '../http/respond.ts'
import { type Done, pageTypes, route } from '../http/route.ts'

const doneMessages: Record<string, string> = {
  authority: 'There is a new authority. Install it on each device.',
  renew: 'The certificate was checked again.',
}

const modelOf = (c: Ctx, app: AppContext): HttpsPage => ({
  ...app.certificates.state(),
  timeZone: app.config.timeZone,
  trustUrl: `http://${c.get('client').host}${paths.trust()}`,
})

const state = () =>
  z.strictObject({
    on: z.boolean(),
    kind: z.enum(['own', 'files', 'acme']),
    names: z.array(z.string()),
    validTo: z.string().nullable(),
    authority: z.string().nullable().meta({ description: 'SHA-256 fingerprint' }),
    problems: z.array(z.string()),
  })

const asJson = ({ isOn, kind, certificate, authority, problems }: HttpsPage) => ({
  on: isOn,
  kind,
  names: certificate?.names ?? [],
  validTo: certificate ? new Date(certificate.validTo).toISOString() : null,
  authority: authority?.fingerprint ?? null,
  problems,
})

export const showHttps = route(
  {
    method: 'get',
    path: paths.https(),
    scope: 'admin',
    duringSetup: true,
    summary: 'Whether https is on, and the state of the certificate.',
    response: state,
    types: pageTypes,
  },
  ({ c, send }, app) => {
    // Visitors may have used up their share of the names.
    void app.certificates.reachedAs(c.get('client').host, 'person')
    const model = modelOf(c, app)
    return send({
      html: () =>
        joinParts([
          httpsPage(model),
          hostsPart(c, app),
          ...(app.config.mode === 'setup' ? [] : [secretsPart(app), extrasPage()]),
        ]),
      text: () => httpsText(model),
      json: () => asJson(model),
    })
  },
)

/** Common options of the forms on the page. */
const change = (what: Parameters<typeof paths.httpsAction>[0]) =>
  ({
    method: 'post',
    path: paths.httpsAction(what),
    scope: 'admin',
    person: 'Only a person changes how Jarvis is reached.',
    duringSetup: true,
    response: state,
    outcomes: { 409: 'Jarvis uses another certificate.' },
  }) as const

const answer = (
  c: Ctx,
  app: AppContext,
  done: string,
  action: RouteAuditAction,
): [string, Done<ReturnType<typeof asJson>>] => {
  record(c, app, action, 'done')
  return [paths.https(), { says: doneMessages[done], json: () => asJson(modelOf(c, app)) }]
}

export const replaceAuthority = route(
  {
    ...change('authority'),
    summary: 'Makes a new authority. Every device has to trust it again.',
    body: () => z.strictObject({ sure: z.literal('yes', 'tick the box first') }),
  },
  async ({ c, done }, app) => {
    await app.certificates.replaceAuthority()
    return done(...answer(c, app, 'authority', 'https.authority'))
  },
)

export const renewCertificate = route(
  {
    ...change('renew'),
    summary: 'Tries again at once to get a certificate by ACME.',
    body: noFields,
  },
  async ({ c, done }, app) => {
    // An order takes minutes; the page shows its result.
    void app.certificates.renewNow()
    return done(...answer(c, app, 'renew', 'https.renew'))
  },
)

export const httpsPart = (c: Ctx, app: AppContext) => httpsPage(modelOf(c, app))
