/** Reads what a certificate says, and finds what browsers would refuse. */
import { X509Certificate } from 'node:crypto'
import { bareHost } from './names.ts'

/** Times in milliseconds since 1970. */
export type CertificateFacts = {
  /** Names and addresses it is valid for. */
  names: string[]
  issuer: string
  validFrom: number
  validTo: number
  /** SHA-256, as `AB:CD:…`. */
  fingerprint: string
}

const BLOCK = /-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g

/** All certificates of a PEM text, in its order. Throws if one cannot be read. */
const certificatesIn = (pem: string) =>
  (pem.match(BLOCK) ?? []).map((one) => new X509Certificate(one))

/** The first certificate of a PEM text. */
export const factsOf = (pem: string): CertificateFacts => {
  const [cert] = certificatesIn(pem)
  if (!cert) throw new Error('there is no certificate')
  return {
    names: (cert.subjectAltName ?? '').split(', ').flatMap(nameIn),
    issuer: /^CN=(.+)$/m.exec(cert.issuer)?.[1] ?? cert.issuer.replaceAll('\n', ', '),
    validFrom: Date.parse(cert.validFrom),
    validTo: Date.parse(cert.validTo),
    fingerprint: cert.fingerprint256,
  }
}

const nameIn = (entry: string): string[] => {
  const name = /^(?:DNS|IP Address):(.+)$/.exec(entry)?.[1]
  return name ? [shortAddress(name)] : []
}

/** Node prints `0:0:0:0:0:0:0:1` where everybody writes `::1`. */
const shortAddress = (name: string) =>
  name.includes(':') ? new URL(`http://[${name}]`).hostname.slice(1, -1) : name.toLowerCase()

/** Whether a certificate with these names is valid for a host; `*.home` covers one label. */
export const coversHost = (names: readonly string[], host: string): boolean => {
  const name = shortAddress(bareHost(host))
  return names.includes(name) || names.includes(name.replace(/^[^.]+/, '*'))
}

/** What is wrong with a certificate that is served for these hosts. Empty if browsers accept it. */
export const problemsOf = (pem: string, hosts: readonly string[], now: number): string[] => {
  const { names, validFrom, validTo } = factsOf(pem)
  const day = (at: number) => new Date(at).toISOString().slice(0, 10)
  const missing = hosts.filter((host) => !coversHost(names, host))
  return [
    ...(validTo <= now ? [`It expired on ${day(validTo)}.`] : []),
    ...(validFrom > now ? [`It is valid only from ${day(validFrom)}; check the clock.`] : []),
    ...(missing.length > 0 ? [`It is not valid for ${missing.join(', ')}.`] : []),
    ...(lacksChain(pem) ? ['The intermediate certificate is missing: use fullchain.pem.'] : []),
  ]
}

/**
 * Public authorities sign with an intermediate certificate, which the server has to send, and say where it
 * can be downloaded. Phones and curl do not download it.
 */
const lacksChain = (pem: string): boolean => {
  const chain = certificatesIn(pem)
  const last = chain.at(-1)!
  const isSigned = chain.slice(1).every((issuer, i) => chain[i]!.checkIssued(issuer))
  const hasIssuerElsewhere = chain.length === 1 && /CA Issuers/.test(last.infoAccess ?? '')
  return !isSigned || hasIssuerElsewhere
}
