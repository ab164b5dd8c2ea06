/**
 * Opens TLS connections and verifies the node before anything is sent: by its pinned fingerprint or
 * by the cluster's CA.
 */

import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import tls from 'node:tls'
import { CONNECT_ERRORS, fingerprintOf, type HostAndPort, parsePlace } from '../../base/address.ts'
import { type Clock, systemClock } from '../../base/clock.ts'
import type { NodeAddress } from '../../base/config/connections.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'

/**
 * How a node is verified: by fingerprint if there is one, else by the CA, else by the system's CAs.
 */
export type Trust = { ca?: string | undefined; fingerprint?: string | undefined }

/** Parses the address of a node. Throws `invalid`. */
export const placeOf = (address: string): HostAndPort => {
  const place = parsePlace(address)
  if (place) return place
  throw new AppError('invalid', `"${clean(address)}" is not an address.`, {
    next: 'Write a host or host:port, for example 192.168.1.10 or pve.lan:8006.',
  })
}

export const formatPlace = ({ host, port }: HostAndPort): string =>
  `${isIP(host) === 6 ? `[${host}]` : host}:${port}`

export { fingerprintOf }

/** A certificate as shown by the set-up; `pem` can be stored as CA. */
export type PresentedCertificate = {
  fingerprint: string
  subject: string
  issuer: string
  san: string[]
  /** Milliseconds since 1970. */
  validFrom: number
  validTo: number
  isCa: boolean
  pem: string
}

export type Learned = {
  place: HostAndPort
  leaf: PresentedCertificate
  /** Leaf first, as far as the node sent them. */
  chain: PresentedCertificate[]
  /** The self-signed CA at the end of the chain, if the node sent it. */
  ca?: string | undefined
  /** An authority that this machine trusts has issued it for this host. */
  isVerified: boolean
}

const describe = (raw: Buffer): PresentedCertificate => {
  const x = new X509Certificate(raw)
  return {
    fingerprint: x.fingerprint256,
    subject: x.subject.replaceAll('\n', ', '),
    issuer: x.issuer.replaceAll('\n', ', '),
    san: (x.subjectAltName ?? '').split(', ').filter((s) => s !== ''),
    validFrom: Date.parse(x.validFrom),
    validTo: Date.parse(x.validTo),
    isCa: x.ca,
    pem: x.toString(),
  }
}

const chainOf = (socket: tls.TLSSocket): PresentedCertificate[] => {
  const chain: PresentedCertificate[] = []
  const seen = new Set<string>()
  let next: tls.DetailedPeerCertificate | undefined = socket.getPeerCertificate(true)
  while (next?.raw && !seen.has(next.fingerprint256)) {
    seen.add(next.fingerprint256)
    chain.push(describe(next.raw))
    next = next.issuerCertificate
  }
  return chain
}

/**
 * What all connections to a node share. Proxmox closes many after one request, and reading the CA
 * anew would be a large part of each handshake. A pin needs no root certificates.
 */
export const contextFor = ({ ca, fingerprint }: Trust): tls.SecureContext =>
  tls.createSecureContext({
    minVersion: 'TLSv1.2',
    ...(fingerprint === undefined ? ca && { ca } : { ca: [] }),
  })

export type SocketCallback = (error: Error | null, socket?: tls.TLSSocket) => void

/**
 * Opens a verified connection; a wrong certificate is an AppError `untrusted`. Sessions are never
 * resumed, because they would show no certificate. Returns the raw socket immediately, so that the
 * caller can give up.
 */
export const openTrusted = (
  node: NodeAddress,
  place: HostAndPort,
  trust: Trust & { context: tls.SecureContext },
  done: SocketCallback,
): tls.TLSSocket => {
  // An unreadable fingerprint must match nothing, instead of falling back to a CA.
  const pin = trust.fingerprint === undefined ? undefined : fingerprintOf(trust.fingerprint)
  const socket = tls.connect({
    ...tlsOptions(place),
    secureContext: trust.context,
    // A pinned certificate is compared below, before the socket is passed on.
    ...(pin !== undefined
      ? { rejectUnauthorized: false }
      : {
          rejectUnauthorized: true,
          ...(trust.ca ? { ca: trust.ca } : {}),
          checkServerIdentity: (host, cert) => checkNames(node, host, cert),
        }),
  })
  let told = false
  const tell: SocketCallback = (error, opened) => {
    if (told) return
    told = true
    done(error, opened)
  }
  socket.once('secureConnect', () => {
    if (pin === undefined) return tell(null, socket)
    const shown = socket.getPeerCertificate().fingerprint256
    if (shown !== pin) {
      socket.destroy()
      return tell(wrongPin(node, place, pin, shown))
    }
    tell(null, socket)
  })
  socket.on('error', (error) => tell(error))
  socket.once('close', () => tell(new Error('the connection was closed during the handshake')))
  return socket
}

const tlsOptions = ({ host, port }: HostAndPort) => ({
  host,
  port,
  // SNI allows only names (RFC 6066); Node warns about addresses.
  ...(isIP(host) ? {} : { servername: host }),
  minVersion: 'TLSv1.2' as const,
})

/** The certificate may be issued for the address or for the node's name. */
const checkNames = (node: NodeAddress, host: string, cert: tls.PeerCertificate) => {
  const wrong = tls.checkServerIdentity(host, cert)
  return wrong && tls.checkServerIdentity(node.name, cert) ? wrong : undefined
}

const wrongPin = (node: NodeAddress, place: HostAndPort, pin: string, shown: string | undefined) =>
  new AppError(
    'untrusted',
    `${node.name} (${formatPlace(place)}) shows another certificate than the accepted one: expected ${pin || 'an unreadable pin'}, got ${shown ?? 'none'}.`,
    {
      next: 'If the node renewed its certificate, compare the fingerprint on the node (pvenode cert info) and store the new one with jarvis setup. If not, another machine may be answering in its place.',
      details: { expected: pin, got: shown ?? '' },
    },
  )

const describeFailure = (error: NodeJS.ErrnoException): string =>
  CONNECT_ERRORS[error.code ?? ''] ?? `shows no certificate: ${messageOf(error)}`

export type LearnOptions = { timeout?: number; clock?: Clock; signal?: AbortSignal | undefined }

/**
 * Reads the certificate of a node for the set-up and closes the connection. Sends nothing and
 * trusts nothing: a person compares the fingerprint. Throws `unreachable`, `timeout` or `invalid`.
 */
export const learnCertificate = (
  address: string,
  { timeout = 5000, clock = systemClock, signal }: LearnOptions = {},
): Promise<Learned> => {
  const place = placeOf(address)
  return new Promise((resolve, reject) => {
    // Deliberately unverified: the socket is destroyed without reading or writing.
    const socket = tls.connect({ ...tlsOptions(place), rejectUnauthorized: false })
    const end = (settle: () => void) => {
      cancel()
      signal?.removeEventListener('abort', stop)
      socket.destroy()
      settle()
    }
    const fail = (kind: 'unreachable' | 'timeout', says: string) =>
      end(() =>
        reject(
          new AppError(kind, `${formatPlace(place)} ${clean(says)}.`, {
            next: 'Check the address and port (8006), and that the node is on.',
          }),
        ),
      )
    const stop = () => end(() => reject(signal?.reason))
    const cancel = clock.after(timeout, () =>
      fail('timeout', `does not answer within ${timeout / 1000} s`),
    )
    if (signal?.aborted) return stop()
    signal?.addEventListener('abort', stop, { once: true })
    socket.once('error', (error) => fail('unreachable', describeFailure(error)))
    socket.once('secureConnect', () => {
      const chain = chainOf(socket)
      const leaf = chain[0]
      if (!leaf) return fail('unreachable', 'shows a certificate that cannot be read')
      const ca = chain.find((c) => c.isCa && c.issuer === c.subject)?.pem
      end(() => resolve({ place, leaf, chain, ca, isVerified: socket.authorized }))
    })
  })
}
