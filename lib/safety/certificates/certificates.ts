/** The certificate of this server: its own, unless the configuration names another. */

import { mkdirSync, readFileSync } from 'node:fs'
import type { networkInterfaces } from 'node:os'
import { dirname, join } from 'node:path'
import type { Clock } from '../../base/clock.ts'
import type { Config } from '../../base/config/config.ts'
import { AppError } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import { writePrivateFile } from '../../base/private-file.ts'
import { createAcmeCertificate } from './acme/acme-certificate.ts'
import { dnsProvider } from './acme/dns.ts'
import type { PemPair } from './authority.ts'
import { type CertificateFacts, coversHost, factsOf, problemsOf } from './inspect.ts'
import { bareHost, isCovered, isLoopbackHost, machineHosts } from './names.ts'
import { createOwnCertificate } from './own-certificate.ts'
import { createRenewal } from './renewal.ts'
import { acmeSource, type CertificateSource, fileSource, ownSource } from './sources.ts'

/** `own`: from Jarvis' own authority. `files`: of the owner. `acme`: from Let's Encrypt and others. */
export type CertificateKind = 'own' | 'files' | 'acme'

export type HttpsState = {
  kind: CertificateKind
  /** The server answers over https. */
  isOn: boolean
  certificate?: CertificateFacts | undefined
  /** What browsers would refuse, and why the last renewal failed. */
  problems: string[]
  authority?: (CertificateFacts & { domains: string[] }) | undefined
  /** Configured and accepted names for which the authority may not issue certificates. */
  outside: string[]
}

export type Certificates = {
  kind: CertificateKind
  /** The certificate in use; undefined while https is off. */
  current(): PemPair | undefined
  /** Its own certificate is in use, which also stands in until the first one from an ACME server. */
  isOwn(): boolean
  state(): HttpsState
  /** Jarvis' own authority as PEM, without its key; undefined if it is not in use. */
  authority(): string | undefined
  /** `host` if the certificate is valid for it, else a name for which it is, with the same port. */
  hostFor(host: string): string
  /** The URL to open: over https, unless it leads to a proxy or stays on this machine. */
  publicUrl(url: string): string
  /** Adds a host under which the server was reached to its own certificate. */
  reachedAs(host: string, by: 'person' | 'visitor'): Promise<void>
  /** Makes a new authority, which no device trusts yet. */
  replaceAuthority(): Promise<void>
  /** Tries again at once after a failure. */
  renewNow(): Promise<void>
  onChange(listener: (pair: PemPair | undefined) => void): void
  /** Loads the certificate and looks after it from now on. */
  start(): Promise<void>
  close(): void
}

export type CertificateOptions = {
  server: Config['server']
  /** The data folder; the files are in `tls` below it. */
  data: string
  clock: Clock
  log: Log
  /** Host name. */
  machine: string
  networkCards: typeof networkInterfaces
  /** The names that an admin has accepted in the settings. */
  acceptedNames(): string[]
  /** Reads a secret for one use. */
  secret(name: string): string | undefined
}

type ReachedHosts = {
  list(): readonly string[]
  /** Returns false if the host is known, or if visitors have added too many. */
  add(host: string, by: 'person' | 'visitor'): boolean
}

/** Anybody in the network can visit with an invented Host header. */
const MOST_BY_VISITORS = 20
const MOST = 100

/** The hosts under which people have reached the server, which its own certificate has to cover. */
const createReachedHosts = (path: string): ReachedHosts => {
  let hosts = read(path)
  return {
    list: () => hosts,
    add(host, by) {
      if (hosts.includes(host) || hosts.length >= (by === 'person' ? MOST : MOST_BY_VISITORS))
        return false
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
      writePrivateFile(path, `${JSON.stringify({ hosts: [...hosts, host] }, null, 2)}\n`)
      hosts = [...hosts, host]
      return true
    },
  }
}

/** A damaged file counts as empty, because the next visits fill it again. */
const read = (path: string): string[] => {
  try {
    return JSON.parse(readFileSync(path, 'utf8')).hosts.map(String)
  } catch {
    return []
  }
}

export const createCertificates = (options: CertificateOptions): Certificates => {
  const { server, data, clock, log, machine, networkCards } = options
  const folder = join(data, 'tls')
  const kind = server.tls ? 'files' : server.acme ? 'acme' : 'own'
  const own = createOwnCertificate({ folder, now: clock.now, machine })
  const reached = createReachedHosts(join(folder, 'settings.json'))
  const configured = configuredHosts(server)
  const services = server.serviceDomain ? [`*.${server.serviceDomain}`] : []
  const named = () => [...new Set([...configured, ...services, ...options.acceptedNames()])]
  const hosts = () => [
    ...new Set([...machineHosts(machine, networkCards()), ...named(), ...reached.list()]),
  ]
  const ofOwn = ownSource(own, () => (server.https === false ? undefined : hosts()))
  const source = configuredSource(options, folder, ofOwn) ?? ofOwn
  const renewal = createRenewal({ source, clock, log })
  const { served } = renewal
  const names = () => (served() ? factsOf(served()!.cert).names : [])

  const isOwn = () => served() !== undefined && served()?.cert === ofOwn.current()?.cert

  const hostFor = (host: string) => {
    const name = names().find((one) => !/^\*|^localhost$|^[\d.]+$|:/.test(one))
    if (coversHost(names(), host) || !name) return host
    return name + (/:\d+$/.exec(host)?.[0] ?? '')
  }

  return {
    kind,
    current: served,
    onChange: renewal.onChange,
    isOwn,
    authority: () => (isOwn() ? own.authority()?.cert : undefined),
    state() {
      const pair = served()
      const authority = isOwn() ? own.authority() : undefined
      const problem = source.problem()
      const wanted = isOwn() ? [] : configured
      return {
        kind,
        isOn: pair !== undefined,
        certificate: pair && factsOf(pair.cert),
        problems: [
          ...(pair ? problemsOf(pair.cert, wanted, clock.now()) : []),
          ...(authority ? problemsOf(authority.cert, [], clock.now()).map(blameAuthority) : []),
          ...(problem ? [problem] : []),
        ],
        authority: authority && { ...factsOf(authority.cert), domains: authority.domains },
        outside: authority ? named().filter((host) => !isCovered(host, authority.domains)) : [],
      }
    },
    hostFor,
    publicUrl(url) {
      if (!served() || !url.startsWith('http:')) return url
      const { host } = new URL(url)
      if (!isOwn()) return `https://${hostFor(host)}`
      return isLoopbackHost(host) || leadsToProxy(server, url) ? url : `https://${host}`
    },
    async reachedAs(host, by) {
      if (!isOwn() || coversHost(names(), host)) return
      const name = bareHost(host)
      if (name.startsWith('*')) return
      const domains = own.authority()?.domains ?? []
      if (isCovered(name, domains) && reached.add(name, by)) await renewal.look()
    },
    async replaceAuthority() {
      if (kind !== 'own') throw new AppError('conflict', 'Jarvis uses another certificate.')
      await own.replace(hosts())
      await renewal.look()
    },
    renewNow: () => renewal.look({ now: true }),
    async start() {
      // An order from an ACME server must not delay the start.
      if (kind === 'acme' && !source.current()) await ofOwn.renew()
      const first = renewal.look()
      if (kind !== 'acme') await first
      renewal.start()
    },
    close: renewal.close,
  }
}

/** An authority that was made under a wrong clock stays wrong, while the certificate is renewed by itself. */
const blameAuthority = (problem: string): string =>
  `No device can trust the authority. ${problem} If the clock is right, create a new authority.`

/** Jarvis has one port, so a configured address with another port is that of a proxy. */
export const leadsToProxy = (
  server: Pick<Config['server'], 'url' | 'port'>,
  url: string,
): boolean => {
  const { origin, port, protocol } = new URL(url)
  if (!server.url || new URL(server.url).origin !== origin) return false
  return Number(port || (protocol === 'https:' ? 443 : 80)) !== server.port
}

/** The names that people use, from `server.url` and `server.hosts`. */
export const configuredHosts = ({
  hosts,
  url,
}: Pick<Config['server'], 'hosts' | 'url'>): string[] => [
  ...new Set([...hosts, ...(url ? [new URL(url).host] : [])].map(bareHost)),
]

/** Undefined if the configuration names neither files nor an ACME server. */
const configuredSource = (
  options: CertificateOptions,
  folder: string,
  own: CertificateSource,
): CertificateSource | undefined => {
  const { server, clock, secret } = options
  if (server.tls) return fileSource(server.tls)
  if (!server.acme) return undefined
  const { dns, ...settings } = server.acme
  const provider = dnsProvider(dns, (name) => {
    const token = secret(name)
    if (token) return token
    throw new AppError('conflict', `There is no ${name}.`, { next: `jarvis secret set ${name}` })
  })
  return acmeSource(createAcmeCertificate({ folder, clock, settings, dns: provider }), own)
}
