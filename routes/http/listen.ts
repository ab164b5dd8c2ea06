/**
 * Listens for HTTP/1.1, and on the same port for HTTPS while there is a certificate. Limits how long a
 * request may take to arrive.
 */
import { createServer as createHttpServer, type IncomingMessage, type Server } from 'node:http'
import { createServer as createHttpsServer, type Server as HttpsServer } from 'node:https'
import { type AddressInfo, isIPv6, type Socket } from 'node:net'
import { hostname } from 'node:os'
// Must run before the adaptor replaces the global Response, or live streams are answered twice.
import '@hono/node-server/utils/response'
import { createAdaptorServer } from '@hono/node-server'
import type { Config } from '../../lib/base/config/config.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { HttpEnv } from '../context.ts'
import { createSockets } from '../terminals/socket.ts'
import { sharePort } from './share-port.ts'
import { addVirtualHosts, type VirtualHostRouter } from './virtual-hosts.ts'

export type RequestHandler = (
  request: Request,
  env?: HttpEnv['Bindings'],
) => Response | Promise<Response>

/** PEM texts. */
export type CertificatePair = { cert: string; key: string }

export type Listening = {
  /** The configured address, or one made of host and port. */
  url: string
  port: number
  /**
   * Answers over https with this certificate from the next connection on; undefined ends https. Jarvis
   * needs no second port, which a container or a firewall would have to open.
   */
  secureWith(pair: CertificatePair | undefined): void
  /** Ends every connection. Close streams before, so that clients get a final event. */
  close(): Promise<void>
}

/** Time limits for receiving a request (slow loris), milliseconds. */
export type RequestTimeouts = { headers: number; request: number; lookEvery: number }

/** Node checks only every 30 s by default, which turns 10 s for the headers into up to 40 s. */
export const usualPatience: RequestTimeouts = { headers: 10_000, request: 30_000, lookEvery: 1000 }

type ListenOptions = {
  patience?: RequestTimeouts | undefined
  hosts?: VirtualHostRouter | undefined
  /** The address of this machine in its network. */
  address?: string | undefined
}

/** Listens. Throws `conflict` if the port is in use and `forbidden` if it needs more rights. */
export const listen = async (
  { server: asked, mode }: Config,
  fetch: RequestHandler,
  { patience = usualPatience, hosts, address }: ListenOptions = {},
): Promise<Listening> => {
  const limits = limitsOf(patience)
  const answering = { fetch: fetch as never, websocket: { server: createSockets() } }
  const server = createAdaptorServer({
    ...answering,
    createServer: createHttpServer,
    serverOptions: limits,
  }) as Server
  ignoreOtherUpgrades(server, 'connection')
  const upgraded = new Set<Socket>()
  if (hosts) addVirtualHosts(server, hosts, upgraded)
  const shared = sharePort(server, patience.headers, (pair) => {
    const serverOptions = { ...pair, ...limits, handshakeTimeout: patience.headers }
    const options = { ...answering, createServer: createHttpsServer, serverOptions }
    const secure = createAdaptorServer(options) as HttpsServer
    ignoreOtherUpgrades(secure, 'secureConnection')
    if (hosts) addVirtualHosts(secure, hosts, upgraded)
    return secure
  })
  await bound(server, asked)
  const { port } = server.address() as AddressInfo
  return {
    url: asked.url ?? `http://${typed(asked.host, mode, address)}:${port}`,
    port,
    secureWith: shared.secureWith,
    close: () =>
      new Promise((done) => {
        server.close(() => done())
        server.closeAllConnections()
        for (const socket of upgraded) socket.destroy()
        shared.close()
      }),
  }
}

/**
 * Removes `Upgrade` headers other than WebSocket, which a server may ignore (RFC 9110, 7.8).
 * Otherwise neither Node nor node-server answers such a request: `curl --http2` waited for ever.
 * The request is parsed again without the header, under the same limits.
 */
const ignoreOtherUpgrades = (
  server: Server | HttpsServer,
  arrival: 'connection' | 'secureConnection',
): void => {
  const [take] = server.listeners('upgrade')
  server.removeAllListeners('upgrade')
  server.on('upgrade', (request, socket, head) => {
    // Elsewhere node-server would drop the answer, and a live stream would stay open without a reader.
    if (request.headers.upgrade?.toLowerCase() === 'websocket' && request.url?.startsWith('/ws/'))
      return take?.call(server, request, socket, head)
    socket.unshift(Buffer.concat([Buffer.from(withoutOffer(request), 'latin1'), head]))
    server.emit(arrival, socket)
  })
}

const withoutOffer = ({ method, url, httpVersion, rawHeaders }: IncomingMessage): string => {
  const lines = [`${method} ${url} HTTP/${httpVersion}`]
  for (let i = 0; i < rawHeaders.length; i += 2)
    if (!/^(connection|upgrade|http2-settings)$/i.test(rawHeaders[i]!))
      lines.push(`${rawHeaders[i]}: ${rawHeaders[i + 1]}`)
  return `${lines.join('\r\n')}\r\n\r\n`
}

/** Bytes. Another site in the same domain can make a browser send 180 cookies of 4 kB. */
const MAX_HEADERS = 768 * 1024

const limitsOf = ({ headers, request, lookEvery }: RequestTimeouts) => ({
  maxHeaderSize: MAX_HEADERS,
  headersTimeout: headers,
  requestTimeout: request,
  connectionsCheckingInterval: lookEvery,
  keepAliveTimeout: 65_000,
})

const bound = (server: Server, { host, port }: Config['server']) =>
  new Promise<void>((done, fail) => {
    server.once('error', (error) => fail(whyNot(error as NodeJS.ErrnoException, host, port)))
    // After a restart all viewers connect at once; Node's default lets only 511 wait.
    server.listen({ port, host, backlog: 4096 }, () => done())
  })

const whyNot = (error: NodeJS.ErrnoException, host: string, port: number) => {
  if (error.code === 'EADDRINUSE')
    return new AppError('conflict', `Port ${port} is in use by another program (${error.code}).`, {
      next: 'Choose another one: JARVIS_PORT=4001.',
    })
  if (error.code === 'EACCES')
    return new AppError('forbidden', `Jarvis may not listen on port ${port}.`, {
      next: 'Ports below 1024 need root. Choose another one.',
    })
  return new AppError('invalid', `Cannot listen on ${host}:${port}: ${error.message}`)
}

/** `0.0.0.0` is no address for a browser, and few routers resolve the host name. The demo opens without a warning. */
const typed = (host: string, mode: Config['mode'], address = hostname()) => {
  if (host === '0.0.0.0' || host === '::') return mode === 'lab' ? 'localhost' : address
  return isIPv6(host) ? `[${host}]` : host
}
