/** Name lookup, TCP and TLS for one run of a check. Every socket ends with the run. */
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { createConnection, isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import type { Check, Result } from '../types.ts'

export type Attempt = {
  check: Check
  /** Aborted when the run has ended or timed out. */
  signal: AbortSignal
  tunnel: ((signal: AbortSignal) => Promise<Duplex>) | undefined
  /** The IP address of its host. */
  address: string | undefined
  certificate?: Result['certificate']
}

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
  { signal, tunnel, address }: Attempt,
  port: number,
): Promise<Duplex> => {
  if (tunnel) return endingWith(signal, await tunnel(signal))
  const socket = endingWith(signal, createConnection({ host: address ?? '', port }))
  await once(socket, 'connect')
  return socket
}

const coded = (code: string): Error => Object.assign(new Error(code), { code })

const TOLD_APART = /^(?:CERT_HAS_EXPIRED|CERT_NOT_YET_VALID|ERR_TLS_CERT_ALTNAME_INVALID)$/

/**
 * Records the dates of the certificate, and only then judges it. Nothing is sent before that. It opens its
 * own connection: Node 20 crashes if a TLS socket and the socket that it wraps are destroyed together.
 */
export const connectSecurely = async (attempt: Attempt, port: number): Promise<Duplex> => {
  const { host = '', insecure } = attempt.check
  const name = isIP(host) ? {} : { servername: host }
  // Node still verifies chain and name. `authorized` is tested below, so that the dates can be read first.
  const options = { host: attempt.address ?? '', port, ...name, rejectUnauthorized: false }
  const secure = endingWith(attempt.signal, connectTls(options))
  await once(secure, 'connect')
  await once(secure, 'secureConnect').catch(() => {
    throw coded('NO_TLS')
  })
  const { valid_from: from, valid_to: until } = secure.getPeerCertificate()
  if (until) attempt.certificate = { from: Date.parse(from), until: Date.parse(until) }
  if (secure.authorized || insecure) return secure
  const reason = String(secure.authorizationError)
  throw coded(TOLD_APART.test(reason) ? reason : 'UNTRUSTED')
}
