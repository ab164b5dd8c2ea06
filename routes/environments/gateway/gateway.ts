/**
 * Answers all requests for the host names of services, before the site sees them. No page of Jarvis
 * exists under such a name, and no service under a name of Jarvis.
 */
import type { ServerResponse } from 'node:http'
import { addAbortSignal } from 'node:stream'
import { seconds, sleep } from '../../../lib/base/clock.ts'
import { AppError, errorText, toAppError } from '../../../lib/base/errors.ts'
import { paths, SERVICE_LOGIN } from '../../../lib/base/urls.ts'
import type { Caller } from '../../../lib/safety/accounts/auth.ts'
import { configuredHosts } from '../../../lib/safety/certificates/certificates.ts'
import { bareHost } from '../../../lib/safety/certificates/names.ts'
import { serviceDomainOf } from '../../../lib/workspaces/environments/services/host-names.ts'
import type {
  HostedService,
  HostedServices,
} from '../../../lib/workspaces/environments/services/hosted-services.ts'
import type { AppContext } from '../../context.ts'
import { clientOfMessage, isExposed, proxiesOf } from '../../http/client.ts'
import { cookieLine } from '../../http/cookies.ts'
import { statusOf } from '../../http/errors.ts'
import type { VirtualHostRouter } from '../../http/virtual-hosts.ts'
import { admit } from './access.ts'
import { forward, type GatewayExchange } from './forward.ts'

type Options = Pick<AppContext, 'config' | 'auth' | 'clock' | 'log' | 'environments'> & {
  /** Where people log in. */
  address(): string
}
type Context = Options & { services: HostedServices; isProxy(address: string): boolean }

/** How soon a stream or a WebSocket ends after its login. */
const RECHECK_MS = seconds(10)
const OWN_HEADERS = {
  'cache-control': 'no-store',
  'content-type': 'text/plain; charset=utf-8',
  'x-content-type-options': 'nosniff',
}

/** Undefined if this server has no environments. */
export const createGateway = (options: Options): VirtualHostRouter | undefined => {
  const { config, environments } = options
  if (!environments) return undefined
  const suffix = `.${serviceDomainOf(config.server)}`
  const ownNames = configuredHosts(config.server)
  const proxies = proxiesOf(options)
  const context = { ...options, services: environments.services, isProxy: proxies.tellsVisitors }
  return (request) => {
    const client = clientOfMessage(request, proxies)
    const name = bareHost(client.host)
    if (!name.endsWith(suffix) || ownNames.includes(name)) return undefined
    return (response, isWebSocket) =>
      void answer(
        context,
        { request, response, client, isWebSocket, isExposed: isExposed(request, proxies, config) },
        name.slice(0, -suffix.length),
      )
  }
}

const answer = async (
  context: Context,
  exchange: GatewayExchange,
  label: string,
): Promise<void> => {
  const { services } = context
  const { request, response } = exchange
  let service: HostedService | undefined
  try {
    service = services.find(label)
    if (!service || !request.url?.startsWith('/'))
      throw new AppError('not-found', 'There is no service at this address.')
    if (request.url.startsWith(`${SERVICE_LOGIN}?`)) return logIn(context, exchange, service)
    const caller = admit(exchange, service, { ...context, logins: services.logins })
    await relay(context, exchange, service, caller)
  } catch (thrown) {
    if (response.headersSent || request.socket.destroyed) response.destroy()
    else refuse(context, exchange, toAppError(thrown), service)
  }
}

const logIn = ({ services }: Context, exchange: GatewayExchange, service: HostedService): void => {
  const { request, response, client } = exchange
  const ticket = new URLSearchParams(request.url?.slice(SERVICE_LOGIN.length)).get('ticket')
  const login = services.logins.redeem(ticket ?? '', service.key)
  if (exchange.isExposed)
    throw new AppError('forbidden', 'Jarvis takes no login over plain HTTP.', {
      next: 'Open Jarvis over HTTPS, and then the service from its environment.',
    })
  if (!login)
    throw new AppError('forbidden', 'This link was used or has expired.', {
      next: 'Open the service again from its environment in Jarvis.',
    })
  response.setHeader('set-cookie', cookieLine('service', login.cookie, client))
  redirect(response, login.next)
}

const relay = async (
  { services, auth, clock }: Context,
  exchange: GatewayExchange,
  service: HostedService,
  caller: Caller | undefined,
): Promise<void> => {
  const { request, response } = exchange
  const signal = whenClosed(exchange)
  const watch = async () => {
    do {
      services.recordUse(service)
      await sleep(clock, RECHECK_MS, signal)
    } while (!caller || auth.holds(caller))
  }
  const cut = () => signal.aborted || request.socket.destroy()
  watch().then(cut, cut)
  const tunnel = await services.connect(service, signal).catch((thrown) => {
    throw asGatewayError(toAppError(thrown), caller)
  })
  tunnel.on('error', () => response.writableFinished || response.destroy())
  await forward(exchange, addAbortSignal(signal, tunnel))
}

/** A pipelined response that still waits for its turn does not close with its connection. */
const whenClosed = ({ request: { socket }, response }: GatewayExchange): AbortSignal => {
  const closed = new AbortController()
  const close = () => {
    socket.off('close', close)
    closed.abort()
  }
  socket.once('close', close)
  response.once('close', close)
  return closed.signal
}

/** Errors of SSH name addresses and keys, and a refused key must not look like a missing login. */
const asGatewayError = (error: AppError, caller: Caller | undefined): AppError =>
  new AppError(
    error.kind === 'unreachable' || error.kind === 'busy' ? error.kind : 'failed',
    caller
      ? errorText(error)
      : 'The service is not responding. See its page in Jarvis for the reason.',
  )

const refuse = (
  { address, log }: Context,
  { request, response }: GatewayExchange,
  error: AppError,
  service: HostedService | undefined,
): void => {
  const isVisit = request.method === 'GET' && request.headers.accept?.includes('text/html')
  if (service && isVisit && error.kind === 'unauthorized') {
    const path = paths.environmentService(service.environment.name, service.name, request.url)
    redirect(response, address().replace(/\/+$/, '') + path)
    return
  }
  if (error.kind === 'broken') log.error('services: a request broke', { reason: error.message })
  const text = error.kind === 'broken' ? 'Internal error. See the log of Jarvis.' : errorText(error)
  response.writeHead(statusOf[error.kind], OWN_HEADERS).end(`${text}\n`)
}

const redirect = (response: ServerResponse, location: string): void =>
  void response.writeHead(303, { ...OWN_HEADERS, location }).end()
