/** Explains why a certificate was rejected, with the expected and the shown one. */
import { X509Certificate } from 'node:crypto'
import type { HostAndPort } from '../../base/address.ts'
import type { Clock } from '../../base/clock.ts'
import type { NodeAddress } from '../../base/config/connections.ts'
import { AppError } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import { formatPlace, learnCertificate, type PresentedCertificate, type Trust } from './tls.ts'

/** OpenSSL codes for "not signed by the given CA". */
const unknownCaCodes = new Set([
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'CERT_SIGNATURE_FAILURE',
  'INVALID_CA',
  'CERT_UNTRUSTED',
])

/** The code of a failed TLS verification; undefined for other errors. */
export const verificationCode = (error: unknown): string | undefined => {
  const code = (error as { code?: unknown } | null)?.code
  if (typeof code !== 'string') return undefined
  return unknownCaCodes.has(code) ||
    code.startsWith('CERT_') ||
    code === 'ERR_TLS_CERT_ALTNAME_INVALID'
    ? code
    : undefined
}

/** The error for a failed verification. Reads the certificate again to include its fingerprint. */
export const untrusted = async (
  node: NodeAddress,
  place: HostAndPort,
  trust: Trust,
  code: string,
  clock: Clock,
): Promise<AppError> => {
  const shown = await learnCertificate(formatPlace(place), { clock }).catch(() => undefined)
  const leaf = shown?.leaf
  const at = `${node.name} (${formatPlace(place)})`
  const shownText = leaf
    ? `${leaf.fingerprint} (${clean(leaf.subject)})`
    : 'one that cannot be read'
  const details = { code, got: leaf?.fingerprint ?? '', expected: caFingerprint(trust.ca) ?? '' }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return new AppError(
      'untrusted',
      `${at} shows a certificate for other names: ${clean(leaf?.san.join(', ') ?? 'unknown')}; fingerprint ${shownText}.`,
      {
        next: `Use one of these names as the node's address, or pin the fingerprint in jarvis.yaml.`,
        details,
      },
    )
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID')
    return new AppError(
      'untrusted',
      `${at} shows ${validityProblem(code, leaf)}; fingerprint ${shownText}.`,
      {
        next: 'Renew it on the node with pvecm updatecerts --force, and check the clocks of both machines.',
        details,
      },
    )
  return new AppError(
    'untrusted',
    `${at} shows a certificate that ${trust.ca ? `the CA ${details.expected} did not sign` : 'no known CA has signed'}: got ${shownText}.`,
    {
      next: 'Compare with pvenode cert info on the node. With a certificate of your own or after a new cluster CA, run jarvis setup again; if nothing was changed, another machine may be answering in its place.',
      details,
    },
  )
}

const validityProblem = (code: string, leaf: PresentedCertificate | undefined) =>
  code === 'CERT_NOT_YET_VALID'
    ? `a certificate that is not valid before ${day(leaf?.validFrom)}`
    : `an expired certificate (valid until ${day(leaf?.validTo)})`

const day = (at: number | undefined) =>
  at === undefined || Number.isNaN(at) ? 'an unknown day' : new Date(at).toISOString().slice(0, 10)

const caFingerprint = (pem: string | undefined): string | undefined => {
  try {
    return pem ? new X509Certificate(pem).fingerprint256 : undefined
  } catch {
    return undefined
  }
}
