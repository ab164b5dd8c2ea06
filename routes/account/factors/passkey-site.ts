/** Whether passkeys work at the address that the browser shows, and what would help if not. */
import { isIP } from 'node:net'
import { AppError } from '../../../lib/base/errors.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { PasskeySite } from '../../../lib/safety/accounts/factors/web-authn.ts'
import type { AppContext } from '../../context.ts'
import type { Ctx } from '../../http/respond.ts'
import { assetsOf } from '../../http/static-files.ts'

type App = Pick<AppContext, 'config'>

/**
 * The site for passkeys, or why there is none. The address comes from the setting `server.url`, else from the
 * Host header, which the guard has checked.
 */
export const passkeySite = (c: Ctx, app: App): PasskeySite | { why: string } => {
  const configured = outerAddress(app)
  // An address with http leads on to HTTPS, and the browser signs for the address that it shows.
  const outer = c.get('client').https && configured?.protocol === 'http:' ? undefined : configured
  const { origin, protocol, hostname, port } = addressOf(c, outer)
  const isLocal = hostname === 'localhost' || hostname.endsWith('.localhost')
  if (isLocal || (protocol === 'https:' && !isAddress(hostname)))
    return { host: hostname, origins: [origin] }
  const what = isAddress(hostname) ? 'a host name' : 'https'
  const better = isLoopback(hostname) ? `http://localhost:${port || 80}` : outer?.origin
  const isBetter = better !== undefined && better !== origin
  return {
    why: `Passkeys need ${what}. ${isBetter ? `Open ${better} for them.` : `See ${paths.manual('install', 'tls-and-proxies')}.`}`,
  }
}

const outerAddress = ({ config }: App) =>
  config.server.url === undefined ? undefined : new URL(config.server.url)

/** A proxy may change the Host header; the Origin of a form still names the configured address. */
const addressOf = (c: Ctx, outer: URL | undefined): URL => {
  const { https, host } = c.get('client')
  const isOuter = outer && (outer.host === host || outer.origin === c.req.header('origin'))
  return isOuter ? outer : new URL(`${https ? 'https' : 'http'}://${host}`)
}

const isAddress = (hostname: string) => isIP(hostname.replace(/^\[|\]$/g, '')) > 0
const isLoopback = (hostname: string) => /^127\./.test(hostname) || hostname === '[::1]'

/** The address of Jarvis as the browser shows it, without a path. */
export const siteOrigin = (c: Ctx, app: App): string => addressOf(c, outerAddress(app)).origin

/** The same; throws `conflict` where passkeys do not work. */
export const siteForPasskeys = (c: Ctx, app: App): PasskeySite => {
  const site = passkeySite(c, app)
  if ('why' in site) throw new AppError('conflict', site.why)
  return site
}

/** The scripts of pages with passkeys, in this order. */
export const passkeyScripts = ({ config }: App): string[] =>
  ['webauthn.js', 'passkeys.js'].map(assetsOf(config.root).url)
