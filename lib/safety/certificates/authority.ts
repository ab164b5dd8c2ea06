/**
 * Makes certificates: Jarvis' own authority, certificates signed by it, and requests for others. The
 * package for it is loaded with the first use.
 */

import { createPrivateKey, KeyObject, randomBytes, webcrypto } from 'node:crypto'
import { isIP } from 'node:net'
import { days } from '../../base/clock.ts'
import { exportsOf } from '../../base/exports-of.ts'
import { type HostNames, PRIVATE_NETWORKS } from './names.ts'

/** A certificate and its private key, both as PEM. */
export type PemPair = { cert: string; key: string }

const AUTHORITY_DAYS = 3650
/** Each new certificate brings a browser's warning back. Apple accepts at most 825 days (support.apple.com/103769). */
const LEAF_DAYS = 800
/** Devices whose clock is behind accept a new certificate too. */
const EARLIER_MS = days(1)

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }

const load = async () => {
  // The package fails without these definitions and does not load them itself.
  await import('reflect-metadata')
  const x509 = exportsOf(await import('@peculiar/x509'))
  x509.cryptoProvider.set(webcrypto as never)
  return x509
}

const newKeys = () => webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])

const keyPem = (key: webcrypto.CryptoKey) =>
  KeyObject.from(key).export({ type: 'pkcs8', format: 'pem' }).toString()

const importKey = (pem: string) =>
  webcrypto.subtle.importKey(
    'pkcs8',
    createPrivateKey(pem).export({ type: 'pkcs8', format: 'der' }),
    ALGORITHM,
    false,
    ['sign'],
  )

const period = (now: number, lasts: number) => ({
  notBefore: new Date(now - EARLIER_MS),
  notAfter: new Date(now + days(lasts)),
})

/** Positive and without a leading zero byte, as RFC 5280 wants it. */
const serialNumber = () => `4${randomBytes(16).toString('hex').slice(1)}`

type AuthorityOptions = {
  /** Shown in the settings of devices: `Jarvis at home (butler)`. */
  name: string
  /** Where it may issue certificates; see `domainsOf`. */
  domains: readonly string[]
  now: number
}

/** An authority that clients accept for these domains and for private addresses only. */
export const createAuthority = async ({
  name,
  domains,
  now,
}: AuthorityOptions): Promise<PemPair> => {
  const x509 = await load()
  const keys = await newKeys()
  const { keyCertSign, cRLSign } = x509.KeyUsageFlags
  const cert = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: [{ CN: [name] }],
    ...period(now, AUTHORITY_DAYS),
    keys: keys as never,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(keyCertSign | cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey as never),
      new x509.Extension('2.5.29.30', true, nameConstraints(domains)),
    ],
  })
  return { cert: `${cert.toString('pem')}\n`, key: keyPem(keys.privateKey) }
}

/** A server certificate for these names, signed by the authority. */
export const issueCertificate = async (
  authority: PemPair,
  { dns, ips }: HostNames,
  now: number,
): Promise<PemPair> => {
  const x509 = await load()
  const keys = await newKeys()
  const issuer = new x509.X509Certificate(authority.cert)
  const cert = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: [{ CN: ['Jarvis'] }],
    issuer: issuer.subject,
    ...period(now, LEAF_DAYS),
    publicKey: keys.publicKey as never,
    signingKey: (await importKey(authority.key)) as never,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(['1.3.6.1.5.5.7.3.1']),
      new x509.SubjectAlternativeNameExtension([
        ...dns.map((value) => ({ type: 'dns' as const, value })),
        ...ips.map((value) => ({ type: 'ip' as const, value })),
      ]),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey as never),
    ],
  })
  return { cert: `${cert.toString('pem')}\n`, key: keyPem(keys.privateKey) }
}

/** A signing request (PKCS #10) for another authority. */
export const createRequest = async (dns: readonly string[]) => {
  const x509 = await load()
  const keys = await newKeys()
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    keys: keys as never,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.SubjectAlternativeNameExtension(
        dns.map((value) => ({ type: 'dns' as const, value })),
      ),
    ],
  })
  return { der: Buffer.from(request.rawData), key: keyPem(keys.privateKey) }
}

/** NameConstraints of RFC 5280, 4.2.1.10, for which the package has no class. */
const nameConstraints = (domains: readonly string[]): Uint8Array<ArrayBuffer> => {
  const subtrees = [
    ...domains.map((domain) => der(0x82, Buffer.from(domain, 'latin1'))),
    ...PRIVATE_NETWORKS.map((network) => der(0x87, addressAndMask(network))),
  ].map((base) => der(0x30, base))
  return new Uint8Array(der(0x30, der(0xa0, ...subtrees)))
}

const der = (tag: number, ...parts: Buffer[]): Buffer => {
  const content = Buffer.concat(parts)
  const { length } = content
  const size =
    length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255]
  return Buffer.concat([Buffer.from([tag, ...size]), content])
}

/** `10.0.0.0/8` as the bytes 0a000000 ff000000. */
const addressAndMask = (network: string): Buffer => {
  const [address = '', bits = ''] = network.split('/')
  const bytes = addressBytes(address)
  const mask = bytes.map(
    (_, i) => 0xff & (0xff00 >> Math.min(8, Math.max(0, Number(bits) - i * 8))),
  )
  return Buffer.concat([bytes, mask])
}

const addressBytes = (address: string): Buffer => {
  if (isIP(address) === 4) return Buffer.from(address.split('.').map(Number))
  const [before = [], after = []] = address
    .split('::')
    .map((part) => part.split(':').filter(Boolean))
  const zeros = Array<string>(8 - before.length - after.length).fill('0')
  const groups = [...before, ...zeros, ...after].map((group) => group.padStart(4, '0'))
  return Buffer.from(groups.join(''), 'hex')
}
