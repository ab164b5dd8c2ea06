/** The TXT record of a DuckDNS domain, which has room for one value at a time. */
import { seconds } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import type { DnsProvider } from './dns.ts'

type Options = { token: () => string; base?: string }

const TIMEOUT_MS = seconds(30)

export const createDuckDns = ({
  token,
  base = 'https://www.duckdns.org',
}: Options): DnsProvider => {
  const update = async (name: string, change: Record<string, string>) => {
    const domain = /([^.]+)\.duckdns\.org$/.exec(name)?.[1]
    if (!domain) throw new AppError('failed', `${clean(name)} is not a name of DuckDNS.`)
    const query = new URLSearchParams({ domains: domain, token: token(), ...change })
    // The URL holds the token, so errors of fetch are not passed on.
    const response = await fetch(`${base}/update?${query}`, {
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }).catch(() => undefined)
    const text = await response?.text().catch(() => '')
    if (!text?.startsWith('OK'))
      throw new AppError('failed', `DuckDNS did not change the record of ${clean(domain)}.`, {
        next: 'Check the token, and that the domain belongs to it.',
      })
  }
  return {
    settleMs: seconds(60),
    set: (name, txt) => update(name, { txt }),
    remove: (name, txt) => update(name, { txt, clear: 'true' }),
  }
}
