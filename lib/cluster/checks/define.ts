import { type CheckDefinition, hostAndPort, placeOf, typeOf } from '../../base/config/checks.ts'
import { keyOf } from '../../base/keys.ts'
import type { Check } from './types.ts'

export const checkOf = (definition: CheckDefinition, origin: Check['origin']): Check => {
  const { host, port } = destinationOf(definition) ?? {}
  const check: Check = { ...definition, type: typeOf(definition), host, port, origin }
  // Stored checks may hold a whole URL here.
  for (const key of ['tcp', 'certificate', 'server'] as const)
    if (check[key]) check[key] = hostAndPort(check[key])
  return check
}

/** Returns the key of the guest or node on which its service runs. */
export const machineOf = ({ guest, node }: Pick<Check, 'guest' | 'node'>): string | undefined => {
  if (guest !== undefined) return keyOf('guest', guest)
  return node === undefined ? undefined : keyOf('node', node)
}

const destinationOf = (
  definition: CheckDefinition,
): { host: string; port?: number } | undefined => {
  const { http, tcp, ping, certificate, server, connectTo } = definition
  if (ping) return { host: ping }
  if (tcp) return placeOf(tcp)
  if (certificate) return placeOf(certificate, 443)
  if (server) return placeOf(server, 53)
  if (!http) return undefined
  const { host, port } = destinationOfUrl(new URL(http))
  return { host: connectTo ?? host, port }
}

export const destinationOfUrl = ({ hostname, port, protocol }: URL) => ({
  host: hostname.replace(/^\[|\]$/g, ''),
  port: Number(port || (protocol === 'https:' ? 443 : 80)),
})

/** No cache holds a name that nobody has asked for, so the resolver has to ask its upstream. */
export const pickDnsName = ({ dns = '', uncached }: Check): string =>
  uncached ? `jarvis-${crypto.randomUUID().slice(0, 8)}.${dns}` : dns

/** Names of checks ignore case. */
export const idOf = (name: string): string => name.toLowerCase()
