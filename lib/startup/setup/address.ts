/**
 * Checks an address before the set-up connects to it. The form makes this machine open connections,
 * so link-local and cloud metadata addresses are refused.
 */
import { lookup as lookUp } from 'node:dns/promises'
import { BlockList, isIP } from 'node:net'
import type { HostAndPort } from '../../base/address.ts'
import { AppError } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import { placeOf } from '../../cluster/proxmox/tls.ts'

/** Resolves a host name to all its addresses. */
export type HostResolver = (host: string) => Promise<string[]>

const systemLookup: HostResolver = async (host) =>
  (await lookUp(host, { all: true })).map(({ address }) => address)

/**
 * Networks without Proxmox nodes: "this network", link-local (cloud metadata services), multicast.
 */
const refused = new BlockList()
for (const [net, bits] of [
  ['0.0.0.0', 8],
  ['169.254.0.0', 16],
  ['224.0.0.0', 3],
] as const)
  refused.addSubnet(net, bits, 'ipv4')
for (const [net, bits] of [
  ['::', 128],
  ['fe80::', 10],
  ['ff00::', 8],
] as const)
  refused.addSubnet(net, bits, 'ipv6')
// Metadata services outside the link-local networks: Azure, Alibaba, AWS over IPv6.
for (const address of ['168.63.129.16', '100.100.100.200']) refused.addAddress(address, 'ipv4')
refused.addAddress('fd00:ec2::254', 'ipv6')

/** Loopback is allowed: Jarvis may run on a node. */
const isRefused = (address: string): boolean => {
  const bare = address.split('%')[0]!
  // BlockList also checks the IPv4 address inside ::ffff:a.b.c.d (tested on Node 20).
  return refused.check(bare, isIP(bare) === 6 ? 'ipv6' : 'ipv4')
}

const NAME = /^[a-z0-9_]([a-z0-9_-]{0,62})(\.[a-z0-9_]([a-z0-9_-]{0,62}))*\.?$/i

/**
 * Parses and checks an address. Throws `invalid` for text that is not an address, `forbidden` for
 * refused networks, `unreachable` for unknown names. If the name resolves to another address
 * afterwards, that machine gets only a TLS handshake: nothing is sent before the certificate is
 * confirmed.
 */
export const demandNode = async (
  address: string,
  lookup: HostResolver = systemLookup,
): Promise<HostAndPort> => {
  const place = placeOf(address)
  const { host, port } = place
  if (!isIP(host) && !NAME.test(host))
    throw new AppError('invalid', `"${clean(address).slice(0, 100)}" is not an address.`, {
      next: 'Enter a host or host:port, for example 192.168.1.10 or pve.lan:8006.',
    })
  if (port < 1024 && port !== 443)
    throw new AppError('forbidden', `Port ${port} is not a port of Proxmox.`, {
      next: 'Proxmox uses 8006. Behind a reverse proxy, 443 and ports from 1024 on are allowed.',
    })
  const addresses = isIP(host) ? [host] : await resolve(host, lookup)
  if (addresses.some(isRefused))
    throw new AppError('forbidden', `${host} cannot be a Proxmox node.`, {
      next: 'Link-local, multicast and metadata addresses are refused. Use the address of the node’s web page.',
    })
  return place
}

const resolve = async (host: string, lookup: HostResolver): Promise<string[]> => {
  try {
    return await lookup(host)
  } catch (cause) {
    throw new AppError('unreachable', `The name ${host} cannot be resolved.`, {
      cause,
      next: 'Check the spelling, or use the IP address.',
    })
  }
}
