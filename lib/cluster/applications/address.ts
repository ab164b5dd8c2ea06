/** Finds the URL under which people open an application. Pure. */
import { squeeze } from '../checks/names.ts'
import { HTTPS_PORTS, isService, mayBeHttp } from '../checks/proposals.ts'
import type { Check } from '../checks/types.ts'
import type { Inside } from '../inside/types.ts'
import { namesContainer, namesMachine } from '../inside/upstreams.ts'
import type { VirtualHost } from '../inside/virtual-hosts.ts'
import { isJoined } from './choices.ts'
import type { Application } from './types.ts'

/** `isLocal`: its proxy runs on the machine of the application. */
export type ProxiedSite = VirtualHost & { isLocal: boolean }

export type AddressContext = {
  /** The IP address and the name of its machine. */
  address: string | undefined
  machineName: string | undefined
  inside: Inside | undefined
  checks: readonly Check[]
  /** The sites of all proxies of its site. */
  sites: readonly ProxiedSite[]
}

/** Only the web's own schemes make a link, and a link shows no login. */
export const toWebAddress = (text: string): string | undefined => {
  const url = URL.canParse(text) ? new URL(text) : undefined
  const isWeb = url && /^https?:$/.test(url.protocol) && !url.username && !url.password
  return isWeb ? url.href : undefined
}

/** Portainer, and Proxmox Backup Server, have TLS on their own ports. */
const TLS_PORTS = [...HTTPS_PORTS, 9443, 8007]
const DNS_PORT = 53

const toUrl = (host: string, port: number): string | undefined =>
  toWebAddress(
    `${TLS_PORTS.includes(port) ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${port}/`,
  )

const listPorts = ({ services }: Application, { inside }: AddressContext) =>
  (inside?.ports ?? []).filter(({ owner }) => services.some(({ name }) => name === owner?.name))

const leadsTo = (site: ProxiedSite, application: Application, around: AddressContext): boolean => {
  if (!site.upstream) return false
  const { host, port } = site.upstream
  const { isLocal } = site
  const isContainer = application.services.some(
    ({ kind, name }) => kind === 'container' && namesContainer(host, name),
  )
  if (isLocal && isContainer) return true
  const isOfMachine = namesMachine(host, {
    address: around.address,
    name: around.machineName,
    isLocal,
  })
  const ports = [...listPorts(application, around), ...around.checks].map((one) => one.port)
  return isOfMachine && ports.includes(port)
}

const isNamedAfter = (host: string, { name, foundName = name }: Application): boolean =>
  squeeze(host.split('.')[0]!) === squeeze(foundName)

const findSite = (application: Application, around: AddressContext): string | undefined => {
  const leading = around.sites.filter((one) => leadsTo(one, application, around))
  const isNamed = ({ name }: ProxiedSite): boolean => isNamedAfter(name, application)
  const site =
    leading.find(isNamed) ??
    leading[0] ??
    around.sites.find((one) => one.isLocal && !one.upstream && isNamed(one))
  return site && toUrl(site.name, site.ports[0]!)
}

/** A proxy has the checks of the sites that it passes on, and those are not its own page. */
const findChecked = ({ checks, sites }: AddressContext): string | undefined => {
  const urls = checks
    .flatMap(({ http }) => (http ? new URL(http) : []))
    .filter(({ hostname }) => !sites.some(({ name, upstream }) => upstream && name === hostname))
  const url = urls.find(({ hostname }) => /^[a-z]/.test(hostname)) ?? urls[0]
  // The path of a check is often that of an API, and its query may hold a key.
  return url && toWebAddress(url.origin)
}

const findPort = (application: Application, around: AddressContext): string | undefined => {
  const { address, checks, sites } = around
  const otherPorts = [
    DNS_PORT,
    ...checks.map(({ port }) => port),
    ...sites.flatMap(({ isLocal, upstream, ports }) => (isLocal && upstream ? ports : [])),
  ]
  const hasSites = sites.some(({ isLocal, upstream }) => isLocal && upstream)
  const [port] = listPorts(application, around)
    .filter((one) => isService(one) && mayBeHttp(one))
    .map((one) => one.port)
    .filter((one) => !otherPorts.includes(one) && !(hasSites && one === 80))
    .sort((a, b) => a - b)
  return address && port ? toUrl(address, port) : undefined
}

const findPage = (application: Application, around: AddressContext): string | undefined =>
  findSite(application, around) ?? findChecked(around) ?? findPort(application, around)

/** Prefers the owner's entry, then a site of his proxy, then the address of a check, and then an open port. What he has joined comes last. */
export const findAddress = (
  application: Application,
  around: AddressContext,
): string | undefined => {
  const services = application.services.filter((one) => !isJoined(application, one))
  const checks = around.checks.filter(({ name }) => !isJoined(application, { kind: 'check', name }))
  return (
    application.address ??
    findPage({ ...application, services }, { ...around, checks }) ??
    (application.joined && findPage(application, around))
  )
}
