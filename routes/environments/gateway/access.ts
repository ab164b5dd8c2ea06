/** Who may reach a service. */
import type { IncomingMessage } from 'node:http'
import { AppError } from '../../../lib/base/errors.ts'
import type { Auth, Caller } from '../../../lib/safety/accounts/auth.ts'
import { isPrivateAddress } from '../../../lib/safety/certificates/names.ts'
import type { HostedService } from '../../../lib/workspaces/environments/services/hosted-services.ts'
import type { ServiceLogins } from '../../../lib/workspaces/environments/services/logins.ts'
import { cookieName, cookieValues } from '../../http/cookies.ts'
import { isOwnOrigin } from '../../http/origin.ts'
import type { GatewayExchange } from './forward.ts'

type Options = {
  auth: Pick<Auth, 'holds'>
  logins: ServiceLogins
  isProxy(address: string): boolean
}

/**
 * Returns the person who is logged in, or undefined where no login is needed. Throws `unauthorized`
 * if a login would help, else `forbidden`.
 */
export const admit = (
  exchange: GatewayExchange,
  service: HostedService,
  { auth, logins, isProxy }: Options,
): Caller | undefined => {
  const { request, client, isWebSocket } = exchange
  if (isWebSocket && !service.websocket)
    throw new AppError('forbidden', 'WebSockets are switched off for this service.')
  if (service.expose === 'public') {
    if (client.https) return undefined
    throw new AppError('forbidden', 'A public service answers only over HTTPS.')
  }
  if (isFromAnotherSite(exchange))
    throw new AppError('forbidden', 'Other sites may link to this service, but not use it.')
  if (service.expose === 'lan' && isFromLan(request, isProxy)) return undefined
  const caller = cookieValues(request.headers.cookie, cookieName('service', client))
    .map((cookie) => logins.find(cookie, service.key))
    .find((one) => one && auth.holds(one))
  if (caller && !exchange.isExposed) return caller
  throw new AppError('unauthorized', 'This service needs a login at Jarvis.', {
    next: 'Open it in a browser, or reload its page.',
  })
}

/** SameSite does not keep services apart: for a browser, all hosts of a domain are one site. */
const isFromAnotherSite = ({ request: { headers, method }, client }: GatewayExchange): boolean => {
  const site = headers['sec-fetch-site']
  if (site === 'same-origin' || site === 'none') return false
  if (site !== undefined) return method !== 'GET' || headers['sec-fetch-dest'] !== 'document'
  return headers.origin !== undefined && !isOwnOrigin(headers.origin, client)
}

const SIGNS_OF_A_PROXY = /^(forwarded|via|x-forwarded-.*|x-real-ip)$/

/** A proxy has a private address too, so it must be a known one, and name only private clients. */
const isFromLan = ({ socket, headers }: IncomingMessage, isProxy: Options['isProxy']): boolean => {
  const peer = socket.remoteAddress ?? ''
  if (isProxy(peer)) return `${headers['x-forwarded-for']}`.split(/ *, */).every(isPrivateAddress)
  return isPrivateAddress(peer) && !Object.keys(headers).some((name) => SIGNS_OF_A_PROXY.test(name))
}
