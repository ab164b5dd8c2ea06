/** Checks the certificate of this server: whether there is one, its names, and when it expires. */

import { days } from '../../../base/clock.ts'
import type { Config } from '../../../base/config/config.ts'
import { configuredHosts } from '../../../safety/certificates/certificates.ts'
import { factsOf, problemsOf } from '../../../safety/certificates/inspect.ts'
import { type StoredCertificate, storedCertificate } from '../../../safety/certificates/stored.ts'
import { bad, type DoctorFinding, ok, warn } from './finding.ts'
import { checkUsedProxy, type ProxyFacts, readProxyFacts, warnOfUnusedProxy } from './proxy.ts'

/** A certificate that is renewed in time never gets this old. */
const SOON_MS = days(14)
/** Time to install a new authority on all devices. */
const AUTHORITY_SOON_MS = days(90)

export const checkCertificate = async (config: Config, now: number): Promise<DoctorFinding[]> => {
  const facts = await readProxyFacts(config)
  const proxy = checkUsedProxy(config.server.proxies, facts, now)
  const stored = storedCertificate(config)
  if (!stored) return [proxy ?? withoutHttps(config, facts)]
  if (!stored.cert)
    return [
      warn('https', 'There is no certificate yet; the running server gets one.', 'jarvis serve'),
    ]
  return [
    certificate(stored.cert, stored.kind, config, now),
    ...(proxy?.state === 'warn' ? [{ ...proxy, name: 'proxy' }] : []),
    ...(stored.authority ? [authority(stored.authority, now)] : []),
  ]
}

const withoutHttps = ({ mode, server }: Config, facts: ProxyFacts): DoctorFinding => {
  const { host, url } = server
  const isLocal = /^(127\.|::1$|localhost$)/.test(host)
  if (url?.startsWith('https:')) return warnOfUnusedProxy(server, facts)
  if (isLocal || mode === 'lab') return ok('https', 'HTTPS is off.')
  return warn(
    'https',
    'It is off, so people can log in only on this machine or through an accepted proxy.',
    'Remove "https: false" from jarvis.yaml',
  )
}

const certificate = (
  cert: string,
  kind: StoredCertificate['kind'],
  { server }: Config,
  now: number,
): DoctorFinding => {
  const { names, validTo, fingerprint } = factsOf(cert)
  const text = `The certificate for ${names.join(', ')} is valid until ${day(validTo)}.`
  // The server renews its own certificate at the start and adds new names.
  if (kind === 'own')
    return ok('https', `${text} Browsers show its SHA-256 fingerprint ${fingerprint}.`)
  const problems = problemsOf(cert, configuredHosts(server), now)
  const fix =
    kind === 'acme' ? 'In the browser: Settings, Server, HTTPS' : 'Renew the files of server.tls'
  if (problems.length > 0) return bad('https', problems.join(' '), fix)
  return validTo - now < SOON_MS ? warn('https', text, fix) : ok('https', text)
}

/** People compare the fingerprint before they trust the authority. */
const authority = (cert: string, now: number): DoctorFinding => {
  const { fingerprint, validTo } = factsOf(cert)
  const text = `Jarvis’ own authority, valid until ${day(validTo)}, has the SHA-256 fingerprint ${fingerprint}.`
  return validTo - now < AUTHORITY_SOON_MS
    ? warn('authority', text, 'In the browser: Settings, Server, HTTPS, Create a new CA')
    : ok('authority', text)
}

const day = (at: number) => new Date(at).toISOString().slice(0, 10)
