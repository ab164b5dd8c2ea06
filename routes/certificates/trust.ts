/** `/trust`: helps a device to trust Jarvis' own certificate. Open to everybody, because nothing is secret. */
import { hostname } from 'node:os'
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { mobileConfig } from '../../lib/safety/certificates/mobileconfig.ts'
import { bareHost, isCovered } from '../../lib/safety/certificates/names.ts'
import { type TrustPage, trustPage, trustText } from '../../views/certificates/trust.ts'
import type { AppContext } from '../context.ts'
import { type Ctx, sendJson } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { assetsOf } from '../http/static-files.ts'
import { originOverHttps } from '../http/to-https.ts'

const open = { scope: 'none', onHttp: true, duringSetup: true } as const

/** No answer here depends on who asks, so that a person does not have to log in on a new device first. */
const modelOf = (c: Ctx, { certificates, config }: AppContext): TrustPage => {
  const { https, host } = c.get('client')
  void certificates.reachedAs(host, 'visitor')
  const state = certificates.state()
  return {
    authority: state?.isOn ? state.authority : undefined,
    isOn: state?.isOn ?? false,
    isSecure: https,
    elsewhere: elsewhereFor(host, certificates),
    origin: originOverHttps(c),
    userAgent: c.req.header('user-agent') ?? '',
    script: assetsOf(config.root).url('trust.js'),
  }
}

/** The same page under a name that the authority may sign, if it may not sign this one. */
const elsewhereFor = (host: string, certificates: AppContext['certificates']) => {
  const domains = certificates.state().authority?.domains
  if (!certificates.current() || !domains || isCovered(bareHost(host), domains)) return undefined
  return `http://${certificates.hostFor(host)}${paths.trust()}`
}

export const showTrust = route(
  {
    ...open,
    method: 'get',
    path: paths.trust(),
    summary: 'How a device comes to trust the certificate of Jarvis.',
    response: () =>
      z.strictObject({
        https: z.boolean(),
        fingerprint: z.string().nullable().meta({ description: 'SHA-256 of the authority' }),
        domains: z.array(z.string()),
      }),
    types: pageTypes,
  },
  ({ c, send }, app) => {
    const model = modelOf(c, app)
    const { host } = c.get('client')
    return send({
      html: () => trustPage(model),
      text: () => trustText(model, `http://${host}`),
      json: () => ({
        https: model.isOn,
        fingerprint: model.authority?.fingerprint ?? null,
        domains: model.authority?.domains ?? [],
      }),
    })
  },
)

export const checkTrust = route(
  {
    ...open,
    method: 'get',
    path: paths.trustCheck(),
    summary: 'Answers if the device trusts the certificate; else the connection fails before.',
    response: () => z.strictObject({ trusted: z.boolean() }),
  },
  ({ c }) => {
    // The page that asks came over plain http, which is another origin.
    c.header('Access-Control-Allow-Origin', `http://${c.get('client').host}`)
    return sendJson(c, { trusted: c.get('client').https })
  },
)

const types = {
  crt: 'application/x-x509-ca-cert',
  mobileconfig: 'application/x-apple-aspen-config',
} as const

/** The authority for download: as PEM, and as a profile for Apple's devices. */
export const authorityFiles = (['crt', 'mobileconfig'] as const).map((as) =>
  route(
    {
      ...open,
      method: 'get',
      path: paths.authorityFile(as),
      summary: `The certificate of Jarvis’ own authority as ${as === 'crt' ? 'PEM' : 'a profile for iPhone, iPad and Mac'}.`,
      outcomes: { 404: 'There is no such authority in use.' },
    },
    async ({ c }, { certificates }) => {
      await certificates.reachedAs(c.get('client').host, 'visitor')
      const pem = certificates.authority()
      if (!pem) throw new AppError('not-found', 'Jarvis has no authority of its own in use.')
      const body = as === 'crt' ? pem : mobileConfig(pem, `Jarvis (${hostname()})`)
      // Safari offers to install a profile only if it is not sent as an attachment.
      const disposition = `${as === 'crt' ? 'attachment' : 'inline'}; filename="jarvis.${as}"`
      return c.body(body, 200, { 'Content-Type': types[as], 'Content-Disposition': disposition })
    },
  ),
)
