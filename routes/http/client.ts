/**
 * Address, scheme and host name of the client. Forwarded headers count only if they come from a
 * configured or accepted proxy, because anybody can send them.
 */

import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Context } from 'hono'
import { proxyList } from '../../lib/base/address.ts'
import { isLoopbackHost } from '../../lib/safety/certificates/names.ts'
import type { AppContext, HttpEnv } from '../context.ts'

export type HttpClient = {
  /** The address, `local` for the control socket, `unknown` where there is no socket. */
  from: string
  https: boolean
  /** Name or address, with a port if it was typed. */
  host: string
}

type IsProxy = (address: string) => boolean

/** Every proxy tells the scheme and the name. Only some are believed about the address of the visitor. */
export type Proxies = { has: IsProxy; tellsVisitors: IsProxy }

export const proxiesOf = ({ config, auth }: Pick<AppContext, 'config' | 'auth'>): Proxies => {
  const isConfigured = proxyList(config.server.proxies)
  return {
    has: (address) => isConfigured(address) || auth.hosts.hasProxy(address),
    tellsVisitors: (address) => isConfigured(address) || auth.hosts.tellsVisitors(address),
  }
}

/** The other end of the connection, which may be a proxy. */
export const peerOf = (c: Context<HttpEnv>): HttpClient => {
  const url = new URL(c.req.url)
  const socket = c.env?.incoming?.socket as TLSSocket | undefined
  const host = c.req.header('host') ?? url.host
  if (c.env?.local) return { from: 'local', https: false, host }
  const https = socket ? socket.encrypted === true : url.protocol === 'https:'
  return { from: plainAddress(socket?.remoteAddress ?? 'unknown'), https, host }
}

/** Whether a request says that it began as HTTPS. Anybody can say so. */
export const claimsHttps = (c: Context<HttpEnv>): boolean =>
  last(c.req.header('x-forwarded-proto'))?.toLowerCase() === 'https'

/** The client of a request that does not pass through Hono. */
export const clientOfMessage = (
  { socket, headers }: IncomingMessage,
  proxies: Proxies,
): HttpClient => {
  const from = plainAddress(socket.remoteAddress ?? 'unknown')
  const peer = { from, https: (socket as TLSSocket).encrypted === true, host: headers.host ?? '' }
  return seenByProxy(peer, (name) => headers[name]?.toString(), proxies)
}

export const seenByProxy = (
  peer: HttpClient,
  header: (name: string) => string | undefined,
  { has, tellsVisitors }: Proxies,
): HttpClient => {
  if (!has(peer.from)) return peer
  const visitors = tellsVisitors(peer.from) ? header('x-forwarded-for') : undefined
  const proto = last(header('x-forwarded-proto'))
  return {
    from: behind(visitors, tellsVisitors) ?? peer.from,
    https: proto ? proto.toLowerCase() === 'https' : peer.https,
    host: last(header('x-forwarded-host')) ?? peer.host,
  }
}

/** Whether a request names a proxy that it has passed. Anybody can say so. */
export const isForwarded = (header: (name: string) => string | undefined): boolean =>
  ['x-forwarded-for', 'x-forwarded-proto', 'x-real-ip', 'forwarded', 'via'].some(header)

/**
 * Whether others in the network can read a request. It is safe over HTTPS, from this machine, and through an accepted
 * proxy. A request without a socket comes from this process or from the control socket.
 */
export const isExposed = (
  request: IncomingMessage | undefined,
  proxies: Proxies,
  { isContainer }: Pick<AppContext['config'], 'isContainer'>,
): boolean => {
  const { remoteAddress, localAddress, encrypted } = (request?.socket ?? {}) as Partial<TLSSocket>
  if (!request || (remoteAddress === undefined && localAddress === undefined)) return false
  const header = (name: string) => request.headers?.[name]?.toString()
  const from = plainAddress(remoteAddress ?? '')
  if (encrypted || isLoopbackHost(from) || remoteAddress === localAddress) return false
  // Under Docker, all who use the published port may share the address of the proxy.
  if (isForwarded(header)) return !(proxies.has(from) && header('x-forwarded-proto'))
  // A browser that opens the published port as localhost arrives from the gateway. A forged name exposes only its forger.
  return !(isContainer && isLoopbackHost(header('host') ?? ''))
}

/** The nearest address that is not a configured proxy. Everything left of it may be forged. */
const behind = (forwarded: string | undefined, isProxy: IsProxy) =>
  list(forwarded)
    .map(plainAddress)
    .filter((address) => isIP(address))
    .findLast((address) => !isProxy(address))

const list = (header: string | undefined) =>
  (header ?? '')
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')

const last = (header: string | undefined) => list(header).at(-1)

/** Dual-stack sockets report IPv4 clients as `::ffff:192.168.1.7`. */
const plainAddress = (address: string) => address.replace(/^::ffff:(?=\d+\.)/i, '')
