import { type CheckDefinition, hostAndPort, placeOf, typeOf } from '../config/checks.ts'
import type { Check } from './types.ts'

export const checkOf = (definition: CheckDefinition, origin: Check['origin']): Check => {
  const { host, port } = destinationOf(definition) ?? {}
  const check: Check = { ...definition, type: typeOf(definition), host, port, origin }
  // Stored checks may hold a whole URL here.
  for (const key of ['tcp', 'certificate', 'server'] as const)
    if (check[key]) check[key] = hostAndPort(check[key])
  return check
}

const destinationOf = (
  definition: CheckDefinition,
): { host: string; port?: number } | undefined => {
  const { http, tcp, ping, certificate, server } = definition
  if (ping) return { host: ping }
  if (tcp) return placeOf(tcp)
  if (certificate) return placeOf(certificate, 443)
  if (server) return placeOf(server, 53)
  return http ? destinationOfUrl(new URL(http)) : undefined
}

export const destinationOfUrl = ({ hostname, port, protocol }: URL) => ({
  host: hostname.replace(/^\[|\]$/g, ''),
  port: Number(port || (protocol === 'https:' ? 443 : 80)),
})

/** Names of checks ignore case. */
export const idOf = (name: string): string => name.toLowerCase()
