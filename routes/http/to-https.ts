/**
 * Keeps passwords, sessions and tokens that can change something off a connection that others can read. What only
 * reads stays on plain HTTP, because a tablet of 2013 does not know today's TLS, and a script trusts no new authority.
 */
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { isWall } from '../cluster/wall.ts'
import type { AppContext } from '../context.ts'
import type { CallerIdentity } from './caller.ts'
import { isForwarded, peerOf } from './client.ts'
import { isSafe, isStream } from './origin.ts'
import { type Ctx, formOf } from './respond.ts'
import type { Route } from './route.ts'

/** For a request that others can read, returns a redirect or an error, or undefined if it may go on. */
export const demandHttps = async (
  c: Ctx,
  app: Pick<AppContext, 'certificates' | 'config'>,
  { caller, by }: CallerIdentity,
  route: Route | undefined,
): Promise<Response | AppError | undefined> => {
  // A token that its account limits today gets its rights back with that account.
  const onlyReads = by === 'bearer' && caller?.scope === 'view' && !caller.limitedBy
  if (caller && by !== 'wall' && !onlyReads) return refuseToken(c, app)
  // The open routes take a password or give a session, whatever token comes with the request.
  if (onlyReads && route?.scope !== 'none') return undefined
  if (route?.onHttp || isWall(c.req.path) || (by === 'wall' && route?.wall)) return undefined
  const isVisit =
    isSafe(c.req.method) && formOf(c) === 'html' && !isStream(c) && !c.req.header('hx-request')
  if (!isVisit) return route?.scope === 'none' ? refuseVisit(c, app) : undefined
  if (!app.certificates.current() || mayComeThroughProxy(c)) return refuseVisit(c, app)
  // The browser is to meet the final certificate, because each new one brings its warning back.
  await app.certificates.reachedAs(c.get('client').host, 'visitor')
  const { pathname, search } = new URL(c.req.url)
  return c.redirect(findSecureOrigin(c, app) + pathname + search, 307)
}

/** Https answers on the same port as http; where none was typed, that is 80. */
export const originOverHttps = (c: Ctx, host = c.get('client').host): string =>
  c.get('client').https || /:\d+$/.test(host) ? `https://${host}` : `https://${host}:80`

/** The own certificate gets the name from the address bar, while another one has its fixed names. */
const findSecureOrigin = (c: Ctx, { certificates }: Pick<AppContext, 'certificates'>): string => {
  const { host } = c.get('client')
  return originOverHttps(c, certificates.isOwn() ? host : certificates.hostFor(host))
}

/**
 * A proxy may speak HTTPS with the browser and HTTP with Jarvis, and a redirect would then lead back here for ever.
 * Browsers send Sec-Fetch-Site only over HTTPS and to localhost, and a proxy has a port of its own.
 */
const mayComeThroughProxy = (c: Ctx): boolean =>
  isForwarded((name) => c.req.header(name)) ||
  c.req.header('sec-fetch-site') !== undefined ||
  findTypedPort(c) !== c.env?.incoming?.socket?.localPort

const findTypedPort = (c: Ctx): number => Number(/:(\d+)$/.exec(c.get('client').host)?.[1] ?? 80)

const refuseToken = (c: Ctx, app: Pick<AppContext, 'certificates' | 'config'>): AppError =>
  new AppError(
    'forbidden',
    'Only a token with the scope "view" works over plain HTTP, which others in your network can read.',
    { next: adviseOnHttps(c, app) },
  )

const refuseVisit = (c: Ctx, app: Pick<AppContext, 'certificates' | 'config'>): AppError =>
  new AppError(
    'forbidden',
    'Jarvis takes no login over plain HTTP, which others in your network can read.',
    {
      next: adviseOnHttps(c, app),
    },
  )

/** It names no address of Jarvis to somebody behind a proxy, who may be anybody on the Internet. */
const adviseOnHttps = (c: Ctx, app: Pick<AppContext, 'certificates' | 'config'>): string => {
  const { certificates, config } = app
  if (config.server.https === false)
    return 'Remove "https: false" from jarvis.yaml, or list your reverse proxy in JARVIS_PROXIES. Then restart Jarvis.'
  if (!certificates.current())
    return 'Jarvis has no certificate. Run "jarvis doctor" on its machine to see why.'
  const direct = `Use ${findSecureOrigin(c, app)}.`
  if (!mayComeThroughProxy(c))
    return certificates.isOwn()
      ? `${direct} The page ${paths.trust()} has its certificate.`
      : direct
  const port = c.env?.incoming?.socket?.localPort
  const accept = `open https://ADDRESS:${port} with the IP address of Jarvis, log in, and accept the proxy ${peerOf(c).from} under Settings, Server, Names and proxies. The proxy must send X-Forwarded-Proto.`
  return isForwarded((name) => c.req.header(name))
    ? `You come through a reverse proxy that Jarvis does not trust yet. To change that, ${accept}`
    : `${direct} If you use a reverse proxy, ${accept}`
}
