import { Resolver } from 'node:dns/promises'
import { isIP, isIPv6 } from 'node:net'
import type { Result } from '../types.ts'
import type { Attempt } from './connection.ts'

const REFUSALS: Record<string, string> = {
  ENOTFOUND: 'NXDOMAIN',
  ENODATA: 'no such record',
  ESERVFAIL: 'SERVFAIL',
  EREFUSED: 'query refused',
}

/** UDP loses packets, so the question is repeated until the time limit of the check. */
const RETRIES = { timeout: 2000, tries: 6 }

export const askDns = async ({ check, signal }: Attempt): Promise<Result> => {
  const { dns: name = '', record = 'A', host, port } = check
  const resolver = new Resolver(RETRIES)
  if (host) resolver.setServers([`${isIPv6(host) ? `[${host}]` : host}:${port}`])
  signal.addEventListener('abort', () => resolver.cancel(), { once: true })
  try {
    const answer = await (isIP(name) ? resolver.reverse(name) : resolver.resolve(name, record))
    return [answer].flat().length > 0
      ? { code: 'ok', text: 'resolves' }
      : { code: 'no-record', text: 'no such record' }
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    if (code === 'ETIMEOUT') return { code: 'timeout', text: 'no answer' }
    if (code in REFUSALS) return { code: 'no-record', text: REFUSALS[code]! }
    throw error
  }
}
