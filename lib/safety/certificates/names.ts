/** The names and addresses that Jarvis has at home, and the part of the name space they lie in. */
import { BlockList, isIP } from 'node:net'
import type { networkInterfaces } from 'node:os'

/** Lower case, without brackets and trailing dots. */
export type HostNames = { dns: string[]; ips: string[] }

/** Networks that the internet does not route, as `address/bits`; 100.64.0.0/10 is used by VPNs. */
export const PRIVATE_NETWORKS = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '100.64.0.0/10',
  'fc00::/7',
  'fe80::/10',
  '::1/128',
] as const

const isDnsName = (name: string) =>
  name.length <= 253 &&
  /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$/.test(name)

export const withoutWildcard = (name: string) => name.replace(/^\*\./, '')

/** Removes port, brackets and trailing dot of a Host header or a typed name. */
export const bareHost = (host: string): string => {
  const name = host.toLowerCase().trim()
  const bracketed = /^\[(.+)\](:\d*)?$/.exec(name)?.[1]
  return bracketed ?? (isIP(name) ? name : name.replace(/:\d*$/, '').replace(/\.$/, ''))
}

/** Whether a name or address, with or without a port, leads only to the machine that uses it. */
export const isLoopbackHost = (host: string): boolean =>
  /^(?:(?:.+\.)?localhost|127\.[\d.]+|::1)$/.test(bareHost(host))

/** Sorts hosts into names and addresses. Drops duplicates and what cannot stand in a certificate. */
export const hostNames = (hosts: readonly string[]): HostNames => {
  const all = [...new Set(hosts.map(bareHost))]
  return {
    dns: all.filter((name) => isIP(name) === 0 && isDnsName(withoutWildcard(name))),
    ips: all.filter((name) => isIP(name) > 0),
  }
}

/** The names of this machine and the addresses of its network cards, except link-local ones. */
export const machineHosts = (machine: string, cards: ReturnType<typeof networkInterfaces>) => {
  const short = machine.split('.')[0]!
  const addresses = Object.values(cards)
    .flatMap((card) => card ?? [])
    .map(({ address }) => address)
    .filter((address) => !/^(fe80:|169\.254\.)/i.test(address))
  return ['localhost', machine, short, `${short}.local`, '127.0.0.1', '::1', ...addresses]
}

const privateNetworks = new BlockList()
for (const network of PRIVATE_NETWORKS) {
  const [address = '', bits] = network.split('/')
  privateNetworks.addSubnet(address, Number(bits), address.includes(':') ? 'ipv6' : 'ipv4')
}

/** Whether a text is an address in one of `PRIVATE_NETWORKS`. */
export const isPrivateAddress = (text: string): boolean =>
  isIP(text) > 0 && privateNetworks.check(text, isIP(text) === 6 ? 'ipv6' : 'ipv4')

/** Whether an authority for these domains may issue a certificate for the host. */
export const isCovered = (host: string, domains: readonly string[]): boolean =>
  isIP(host) > 0
    ? isPrivateAddress(host)
    : domains.some((domain) => host === domain || host.endsWith(`.${domain}`))
