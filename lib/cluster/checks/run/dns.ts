import { Resolver } from 'node:dns/promises'
import { isIP, isIPv6, SocketAddress } from 'node:net'
import { pickDnsName } from '../define.ts'
import type { CheckResult } from '../types.ts'
import type { CheckAttempt } from './connection.ts'

const REFUSALS: Record<string, string> = {
  ENOTFOUND: 'NXDOMAIN',
  ENODATA: 'no such record',
  ESERVFAIL: 'SERVFAIL',
  EREFUSED: 'query refused',
}

/**
 * A closed port uses up all tries at once, and Linux refuses only six packets in a row, then one a
 * second (icmp_ratelimit). With more tries, the run that confirms a failure would wait for time-outs.
 */
const RETRIES = { timeout: 2000, tries: 2 }

/** What Pi-hole and AdGuard Home answer for a name that they block. */
const BLOCKED = ['0.0.0.0', '::']

/** An address, a host name or the text of a TXT record. */
const textOf = (record: unknown): string => {
  if (typeof record === 'string') return record
  if (Array.isArray(record)) return record.join('')
  const { exchange, nsname, name } = record as Record<string, string | undefined>
  return exchange ?? nsname ?? name ?? ''
}

const spelled = (text: string): string =>
  isIPv6(text)
    ? new SocketAddress({ address: text, family: 'ipv6' }).address
    : text.toLowerCase().replace(/\.$/, '')

const judge = (records: readonly string[], expected: string | undefined): CheckResult => {
  if (records.length === 0) return { code: 'no-record', text: 'no such record' }
  if (expected !== undefined && records.map(spelled).includes(spelled(expected)))
    return { code: 'ok', text: 'resolves as expected' }
  if (records.every((record) => BLOCKED.includes(record)))
    return { code: 'no-record', text: 'the name is blocked' }
  return expected === undefined
    ? { code: 'ok', text: 'resolves' }
    : { code: 'no-record', text: 'not the expected answer' }
}

export const askDns = async (attempt: CheckAttempt): Promise<CheckResult> => {
  const { check, signal } = attempt
  const name = pickDnsName(check)
  const { record = 'A', host, port } = check
  const resolver = new Resolver(RETRIES)
  if (host) resolver.setServers([`${isIPv6(host) ? `[${host}]` : host}:${port}`])
  const cancel = () => resolver.cancel()
  signal.addEventListener('abort', cancel, { once: true })
  try {
    const answer = await (isIP(name) ? resolver.reverse(name) : resolver.resolve(name, record))
    return judge([answer].flat().map(textOf), check.answer)
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    // UDP loses packets, so the question is repeated until the time limit of the check.
    if (code === 'ETIMEOUT' && !signal.aborted) return askDns(attempt)
    if (check.uncached && (code === 'ENOTFOUND' || code === 'ENODATA'))
      return { code: 'ok', text: 'resolves' }
    if (code in REFUSALS) return { code: 'no-record', text: REFUSALS[code]! }
    throw error
  } finally {
    signal.removeEventListener('abort', cancel)
  }
}
