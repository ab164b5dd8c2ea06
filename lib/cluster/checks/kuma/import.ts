/** Turns monitors of Uptime Kuma into checks that behave as they did, and says where one does not. */

import { checkShape, LONGEST_S } from '../../../base/config/checks.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { NewCheck } from '../checks.ts'
import { idOf } from '../define.ts'
import { answerOf, isHttp, listIn, protocolOf, questionOf, serversOf } from './question.ts'
import type { Monitor } from './read.ts'

/** Why a monitor was skipped, or how its check differs. */
export type ImportRemark = { name: string; why: string }
export type Import = { checks: NewCheck[]; skipped: ImportRemark[]; differences: ImportRemark[] }

const LONGEST_TIMEOUT_S = 60
/** What a push check allows by default. */
const GRACE_S = 60

/** A monitor is skipped if its check would ask something else. `existing`: the names of checks. */
export const checksOf = (all: readonly Monitor[], existing: readonly string[]): Import => {
  const taken = new Set(existing.map(idOf))
  const byId = new Map(all.map((monitor) => [monitor.id, monitor]))
  const result: Import = { checks: [], skipped: [], differences: [] }
  // Given from the file alone, so that a second import finds the same ones.
  const names = new Set<string>()
  for (const monitor of all.filter(({ type }) => type !== 'group')) {
    const name = freeName(monitor, names)
    names.add(idOf(name))
    const why = taken.has(idOf(name)) ? 'a check of this name exists' : whyNot(monitor, byId)
    const found = why ?? convert(monitor, name)
    if (typeof found === 'string') {
      result.skipped.push({ name, why: found })
      continue
    }
    result.checks.push(found)
    for (const why of differencesOf(monitor, name)) result.differences.push({ name, why })
  }
  return result
}

const nameIn = ({ name, id }: Monitor): string =>
  String(name ?? '')
    .replace(/[\p{C}/\s]+/gu, ' ')
    .replace(/^[^\p{L}\p{N}]+/u, '')
    .slice(0, 60)
    .trim() || `Monitor ${Number(id)}`

const freeName = (monitor: Monitor, names: ReadonlySet<string>): string => {
  const name = nameIn(monitor)
  const withEnd = (end: string): string => `${name.slice(0, 57 - end.length)} (${end})`
  const candidates = [name, withEnd(String(monitor.type).replace(/\W/g, ' ').slice(0, 20))]
  return candidates.find((one) => !names.has(idOf(one))) ?? withEnd(String(names.size + 1))
}

const isPaused = ({ active }: Monitor): boolean => active !== undefined && !active

const isInPausedGroup = (monitor: Monitor, byId: ReadonlyMap<unknown, Monitor>): boolean => {
  const groups = new Set<Monitor>()
  const parentOf = ({ parent }: Monitor) => (parent ? byId.get(parent) : undefined)
  for (let group = parentOf(monitor); group && !groups.has(group); group = parentOf(group))
    groups.add(group)
  return [...groups].some(isPaused)
}

const whyNot = (m: Monitor, byId: ReadonlyMap<unknown, Monitor>): string | undefined => {
  if (!questionOf(m)) return `Jarvis has no check of type ${harmless(String(m.type), 30)}`
  if (isPaused(m)) return 'it is paused'
  if (isInPausedGroup(m, byId)) return 'its group is paused'
  if (m.upside_down) return 'it is inverted'
  if (isHttp(m) && m.auth_method && m.auth_method !== 'basic' && m.auth_method !== 'bearer')
    return `it logs in by ${harmless(String(m.auth_method), 20)}`
  if (isHttp(m) && m.proxy_id) return 'it uses a proxy'
  if (m.type === 'port' && m.expected_tls_alert && m.expected_tls_alert !== 'none')
    return 'it expects a TLS alert'
  return listIn(m.conditions).length > 0 && !answerOf(m) ? 'it has conditions' : undefined
}

const intervalOf = (given: unknown): number => Math.max(5, Math.round(Number(given)))

/** Kuma waits for 80 % of the interval if a monitor has no timeout. */
const timeoutOf = (m: Monitor): number =>
  Math.ceil(Number(m.timeout)) || (isHttp(m) ? Math.ceil(0.8 * Number(m.interval ?? 60)) : 10)

const timingOf = (m: Monitor): Record<string, number> => {
  const everySeconds = intervalOf(m.interval ?? 60)
  const timing = { everySeconds, timeoutSeconds: Math.min(LONGEST_TIMEOUT_S, timeoutOf(m)) }
  const retries = Number(m.maxretries)
  if (!(retries > 0)) return timing
  const retrySeconds = intervalOf(m.retry_interval || everySeconds)
  if (m.type !== 'push') return { ...timing, retries, retrySeconds }
  return { ...timing, graceSeconds: Math.min(LONGEST_S, Math.max(GRACE_S, retries * retrySeconds)) }
}

const convert = (m: Monitor, name: string): NewCheck | string => {
  const settings = Object.entries({ name, ...questionOf(m), ...timingOf(m) })
  const given = Object.fromEntries(settings.filter(([, value]) => value !== undefined))
  const { data, error } = checkShape.safeParse(given)
  if (error) return `${error.issues[0]?.path[0]?.toString()}: ${error.issues[0]?.message}`
  const token = m.type === 'push' && /^[\w-]{10,64}$/.exec(String(m.push_token))?.[0]
  return { definition: data, token: token || undefined }
}

const differencesOf = (m: Monitor, name: string): string[] => {
  const stopsAtRedirects = isHttp(m) && m.maxredirects === 0
  const candidates: [applies: unknown, why: string][] = [
    [name !== nameIn(m), 'another monitor has its name, so it got this one'],
    [
      isHttp(m) && timeoutOf(m) > LONGEST_TIMEOUT_S,
      `it waits ${LONGEST_TIMEOUT_S} s for an answer, not ${timeoutOf(m)} s`,
    ],
    [stopsAtRedirects, 'it follows a redirect unless its status is accepted'],
    [isHttp(m) && m.cache_bust, 'it adds nothing to the URL to get past a cache'],
    [
      protocolOf(m),
      'it expects an answer in the usual protocol of its port, not only a connection',
    ],
    [m.ip_family === 'ipv6', 'it uses IPv4 if the host has such an address'],
    [m.type === 'dns' && serversOf(m).length > 1, 'it asks only the first of its DNS servers'],
    [
      m.type === 'port' &&
        m.expiry_notification &&
        /^(?:secure|starttls)$/.test(`${m.smtp_security}`),
      'it ignores the certificate; add a certificate check for the same port',
    ],
    [
      m.type === 'push' && Number(m.maxretries) > 0,
      'its retries are its grace time, and a reported failure counts at once',
    ],
    [
      m.type === 'json-query' && m.retry_only_on_status_code_failure && Number(m.maxretries) > 0,
      'its retries also apply when the query fails',
    ],
  ]
  return candidates.filter(([applies]) => applies).map(([, why]) => why)
}
