/** What a monitor of Uptime Kuma asks, in the settings of a check. Its behaviour: server/model/monitor.js of 2.5. */

import { isIPv6 } from 'node:net'
import type { Protocol } from '../../../base/config/checks.ts'
import { parseJson } from '../../../base/input/json.ts'
import { guessProtocol } from '../protocols.ts'
import { REDIRECTS } from '../run/redirects.ts'
import type { Monitor } from './read.ts'

type Settings = Record<string, unknown>

export const isHttp = ({ type }: Monitor): boolean =>
  type === 'http' || type === 'keyword' || type === 'json-query'

/** A text that is no JSON is returned unchanged, and the check refuses it. */
const parsed = (value: unknown): unknown => {
  try {
    return typeof value === 'string' ? parseJson(value) : value
  } catch {
    return value
  }
}

export const listIn = (value: unknown): unknown[] => [parsed(value || '[]') ?? []].flat()

const withPort = (host: unknown, port: unknown): string =>
  `${isIPv6(String(host)) ? `[${host}]` : host}:${port}`

/** From ranges such as `["200-299", "401"]`; undefined for Kuma's default. */
const statusOf = (m: Monitor): number[] | undefined => {
  const ranges = listIn(m.accepted_statuscodes ?? m.accepted_statuscodes_json)
  if (ranges.every((range) => range === '200-299')) return undefined
  const bounds = ranges.map((range) => String(range).split('-').map(Number))
  const accepted = Array.from({ length: 500 }, (_, i) => 100 + i).filter((code) =>
    bounds.some(([from = 0, to = from]) => code >= from && code <= to),
  )
  // Kuma follows a redirect although its status is accepted; a check would stop there.
  const others = accepted.filter((code) => !REDIRECTS.has(code))
  return m.maxredirects === 0 || others.length === 0 ? accepted : others
}

/** Kuma compares texts, and numbers only by size. Null, a list or an object fails (src/util.ts, evaluateJsonQuery). */
const queryOf = ({ json_path: path, json_path_operator: operator, expected_value }: Monitor) => {
  const value = `(${path || '$'})`
  const expected = JSON.stringify(String(expected_value ?? ''))
  const isPlain = `$type(${value}) in ["string", "number", "boolean"]`
  if (operator === 'contains') return `${isPlain} and $contains($string(${value}), ${expected})`
  if (operator === '!=') return `${isPlain} and $string(${value}) != ${expected}`
  if (/^[<>]=?$/.test(String(operator))) return `$number(${value}) ${operator} $number(${expected})`
  return `$string(${value}) = ${expected}`
}

const headersOf = (m: Monitor): unknown => {
  const given = parsed(m.headers || '{}') ?? {}
  if (typeof given !== 'object') return given
  const headers: Record<string, string> = {}
  if (m.auth_method === 'bearer') headers.Authorization = `Bearer ${m.bearer_token}`
  for (const [name, value] of Object.entries(given)) headers[name] = String(value)
  return Object.keys(headers).length > 0 ? headers : undefined
}

const httpOf = (m: Monitor): Settings => {
  const method = String(m.method ?? 'GET').toUpperCase()
  const body = String(m.body ?? '').trim() || undefined
  const wantsNoWarning = m.expiry_notification !== undefined && !m.expiry_notification
  return {
    http: m.url,
    keyword: m.type === 'keyword' ? m.keyword : undefined,
    invertKeyword: m.type === 'keyword' && m.invert_keyword ? true : undefined,
    json: m.type === 'json-query' ? queryOf(m) : undefined,
    method: method === 'GET' && !body ? undefined : method,
    headers: headersOf(m),
    body,
    login:
      m.auth_method === 'basic'
        ? `${m.basic_auth_user ?? ''}:${m.basic_auth_pass ?? ''}`
        : undefined,
    insecure: m.ignore_tls ? true : undefined,
    warnDays: wantsNoWarning && !m.ignore_tls && /^https/i.test(String(m.url)) ? 0 : undefined,
    status: statusOf(m),
  }
}

/** The one condition that a check can have too. */
export const answerOf = (m: Monitor): unknown => {
  const [only, other] = listIn(m.conditions) as Settings[]
  const isEquality = only?.variable === 'record' && only.operator === 'equals'
  return m.type === 'dns' && isEquality && !other ? only.value : undefined
}

export const serversOf = (m: Monitor): string[] =>
  String(m.dns_resolve_server ?? '1.1.1.1').match(/[^\s,]+/g) ?? []

/** The port of a frozen database still accepts connections, which is all that Kuma asks. */
export const protocolOf = ({ type, port }: Monitor): Protocol | undefined =>
  type === 'port' ? guessProtocol(Number(port)) : undefined

/** Undefined if Jarvis has no check of its type. Settings without a value are undefined. */
export const questionOf = (m: Monitor): Settings | undefined => {
  if (isHttp(m)) return httpOf(m)
  switch (m.type) {
    case 'port':
      return { tcp: withPort(m.hostname, m.port), protocol: protocolOf(m) }
    case 'ping':
      return { ping: m.hostname }
    case 'dns':
      return {
        dns: m.hostname,
        server: withPort(serversOf(m)[0], m.port ?? 53),
        record: m.dns_resolve_type ?? 'A',
        answer: answerOf(m),
      }
    case 'push':
      return { push: true }
    default:
      return undefined
  }
}
