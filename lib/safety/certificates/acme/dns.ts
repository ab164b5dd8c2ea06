/** Sets the TXT records that prove control over a name: at a DNS provider, or by a program of the owner. */
import { createCloudflare } from './cloudflare.ts'
import { createDuckDns } from './duckdns.ts'
import { createProgram } from './program.ts'

export type DnsProvider = {
  /** Sets a TXT record; it may replace others of the same name. Throws `failed`. */
  set(name: string, value: string): Promise<void>
  remove(name: string, value: string): Promise<void>
  /** How long until all name servers of the provider know a new record, milliseconds. */
  settleMs: number
}

/** `dns`: a provider, or the path of a program. `secret` reads the token of the provider for one use. */
export const dnsProvider = (dns: string, secret: (name: string) => string): DnsProvider => {
  if (dns === 'cloudflare') return createCloudflare({ token: () => secret('cloudflare-token') })
  if (dns === 'duckdns') return createDuckDns({ token: () => secret('duckdns-token') })
  return createProgram(dns)
}
