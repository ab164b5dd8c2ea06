/** Name lookup, TCP and TLS for one run of a check. Every socket ends with the run. */
import { constants } from 'node:crypto'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { createConnection, isIP, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import {
  type ConnectionOptions,
  connect as connectTls,
  createSecureContext,
  type SecureContext,
  type TLSSocket,
} from 'node:tls'
import type { Clock } from '../../../base/clock.ts'
import type { Check, CheckResult } from '../types.ts'

export type CheckAttempt = {
  check: Check
  clock: Pick<Clock, 'now'>
  /** Aborted when the run has ended or timed out. */
  signal: AbortSignal
  tunnel: ((signal: AbortSignal) => Promise<Duplex>) | undefined
  /** The IP address of its host. */
  address: string | undefined
  certificate?: CheckResult['certificate']
}

/** `host`: the name that its certificate must have. */
export type Destination = { host: string; address: string; port: number }

const lookups = new Map<string, Promise<string>>()

/** IPv4 if there is one. Each lookup holds a thread of Node, so runs for one name share it. */
export const lookUp = (host: string): Promise<string> => {
  const running =
    lookups.get(host) ??
    lookup(host, { all: true })
      .then((all) => (all.find(({ family }) => family === 4) ?? all[0]!).address)
      .finally(() => lookups.delete(host))
  lookups.set(host, running)
  return running
}

const endingWith = <S extends Duplex>(signal: AbortSignal, socket: S): S => {
  socket.on('error', () => undefined)
  if (signal.aborted) socket.destroy()
  else signal.addEventListener('abort', () => socket.destroy(), { once: true })
  return socket
}

export const connect = async (
  { signal, tunnel }: CheckAttempt,
  { address, port }: Destination,
): Promise<Duplex> => {
  if (tunnel) return endingWith(signal, await tunnel(signal))
  const socket = endingWith(signal, createConnection({ host: address, port }))
  await once(socket, 'connect')
  return socket
}

export const coded = (code: string): Error => Object.assign(new Error(code), { code })

/** Shared, because making a context takes about as long as a handshake. */
const contexts: { usual?: SecureContext; lenient?: SecureContext } = {}

/** Old management cards speak only TLS 1.0, with ciphers that OpenSSL 3 allows only at its level 0. */
export const contextFor = (check: Pick<Check, 'insecure' | 'anyIssuer'>): SecureContext => {
  if (!check.insecure && !check.anyIssuer) {
    contexts.usual ??= createSecureContext()
    return contexts.usual
  }
  contexts.lenient ??= createSecureContext({
    minVersion: 'TLSv1',
    ciphers: 'DEFAULT:@SECLEVEL=0',
    secureOptions: constants.SSL_OP_LEGACY_SERVER_CONNECT,
  })
  return contexts.lenient
}

const TOLD_APART = /^(?:CERT_HAS_EXPIRED|CERT_NOT_YET_VALID|ERR_TLS_CERT_ALTNAME_INVALID)$/
const OUTDATED = /unsupported protocol|protocol version|legacy renegotiation|key too small/

/** Records the dates of the certificate, and only then judges it. Nothing is sent before that. */
const handshake = async (attempt: CheckAttempt, secure: TLSSocket): Promise<TLSSocket> => {
  await once(secure, 'secureConnect').catch((error: Error) => {
    throw coded(OUTDATED.test(error.message) ? 'OUTDATED_TLS' : 'NO_TLS')
  })
  // On Node 20, `getPeerX509Certificate` takes more than twice as long.
  const peer = secure.getPeerCertificate()
  // After a redirect to another host, the first one stays: that is the one of the check.
  if (peer?.valid_to)
    attempt.certificate ??= { from: Date.parse(peer.valid_from), until: Date.parse(peer.valid_to) }
  if (secure.authorized || attempt.check.insecure) return secure
  if (attempt.check.anyIssuer) {
    // OpenSSL reports only one fault of a certificate, which need not be its date.
    if (Date.parse(peer?.valid_to ?? '') < attempt.clock.now()) throw coded('CERT_HAS_EXPIRED')
    return secure
  }
  const reason = String(secure.authorizationError)
  throw coded(TOLD_APART.test(reason) ? reason : 'UNTRUSTED')
}

const tlsOptions = (
  { check }: CheckAttempt,
  { host, address }: Destination,
): ConnectionOptions => ({
  host: address,
  servername: isIP(host) ? undefined : host,
  secureContext: contextFor(check),
  // Node still verifies chain and name. `handshake` judges the result before anything is sent.
  rejectUnauthorized: false,
})

/** `ALPNProtocols`: those that it offers. */
export const connectSecurely = async (
  attempt: CheckAttempt,
  to: Destination,
  ALPNProtocols?: string[],
): Promise<TLSSocket> => {
  const options = { ...tlsOptions(attempt, to), port: to.port, ALPNProtocols }
  const secure = endingWith(attempt.signal, connectTls(options))
  await once(secure, 'connect')
  return handshake(attempt, secure)
}

/** `negotiate`: what is said before TLS begins. */
export const connectAndUpgrade = async (
  attempt: CheckAttempt,
  to: Destination,
  negotiate: (socket: Socket) => Promise<void>,
): Promise<TLSSocket> => {
  const socket = createConnection({ host: to.address, port: to.port }).on('error', () => undefined)
  const end = () => socket.destroy()
  attempt.signal.addEventListener('abort', end, { once: true })
  await once(socket, 'connect')
  await negotiate(socket)
  // Node 20 crashes if a TLS socket and the socket that it wraps are destroyed together.
  attempt.signal.removeEventListener('abort', end)
  const secure = connectTls({ ...tlsOptions(attempt, to), socket })
  return handshake(attempt, endingWith(attempt.signal, secure))
}
