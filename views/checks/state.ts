/** Words, sign and JSON for the state of a check. */
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import type { Check, CheckHour, CheckState } from '../../lib/cluster/checks/types.ts'
import type { ClusterSnapshot, GuestState } from '../../lib/cluster/state/types.ts'
import type { StateSign } from '../components/icons.ts'
import { iso, isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { PanelData } from '../panels/types.ts'
import { responseSeconds, uptimeOf } from './uptime.ts'

export type ShownCheck = CheckState & { day: readonly CheckHour[] }

export type Status = 'up' | 'down' | 'flapping' | 'retrying' | 'pending' | 'maintenance' | 'paused'
export type JudgedCheck = ShownCheck & {
  is: Status
  guest: GuestState | undefined
  /** Why its last result no longer counts. */
  reason?: string
}

export const signs: Record<Status, StateSign> = {
  down: 'failed',
  flapping: 'attention',
  retrying: 'attention',
  pending: 'unknown',
  maintenance: 'off',
  paused: 'off',
  up: 'well',
}
const ORDER = Object.keys(signs)
const PLANNED_WORDS = { reboot: 'node is restarting', shutdown: 'node is shut down' }

export const typeWords: Record<Check['type'], string> = {
  http: 'HTTP',
  tcp: 'TCP port',
  ping: 'Ping',
  dns: 'DNS',
  certificate: 'Certificate',
  push: 'Push',
}

export const PROTOCOL_WORDS: Record<NonNullable<Check['protocol']>, string> = {
  redis: 'Redis',
  mqtt: 'MQTT',
  mysql: 'MySQL or MariaDB',
  postgres: 'PostgreSQL',
  greeting: 'a greeting, as in SMTP, IMAP or FTP',
}

export const nameProtocol = ({ type, protocol }: Check): string => {
  if (protocol === 'greeting') return 'TCP greeting'
  return protocol ? PROTOCOL_WORDS[protocol] : typeWords[type]
}

/** A check that has not passed since its guest went down or out of sight is not up. */
const overruledBy = (
  { condition, why, since }: GuestState,
  { check, status, last, isRetrying }: CheckState,
): { status: 'down' | 'pending'; reason: string } | undefined => {
  const hasPassedSince = last?.code === 'ok' && last.at > since
  if ((status !== 'up' && !isRetrying) || check.type === 'push' || hasPassedSince) return undefined
  if (condition === 'stopped' || condition === 'paused')
    return { status: 'down', reason: `guest is ${condition}` }
  return why === 'node lost' ? { status: 'pending', reason: 'node is offline' } : undefined
}

/** The worst first; with a filter by site, only the checks of its guests and nodes. */
export const judged = ({ guests, nodes }: ClusterSnapshot, extra: PanelData): JudgedCheck[] => {
  const checks = extra.checks?.() ?? []
  if (checks.length === 0) return []
  const byRef = new Map(guests.map((guest) => [guestRef(guest), guest]))
  const byName = new Map(nodes.map((node) => [node.name, node]))
  // A guest that is left alone has no problem, but it still has its incident.
  const reported = [...(extra.problems ?? []), ...(extra.incidents?.open ?? [])]
  const alarmed = new Set(reported.flatMap((one) => (one.severity === 'crit' ? one.object : [])))
  return checks
    .map((state): JudgedCheck => {
      const guest = byRef.get(state.check.guest ?? '')
      if (state.isPaused) return { ...state, guest, is: 'paused' }
      if (state.isInMaintenance) return { ...state, guest, is: 'maintenance' }
      const { planned } = byName.get(guest?.node ?? state.check.node ?? '') ?? {}
      const hasFailed = guest && alarmed.has(keyOf('guest', guestRef(guest)))
      const overruled = guest && overruledBy(guest, state)
      if (planned && !hasFailed && (overruled || state.status !== 'up' || state.isRetrying))
        return { ...state, guest, is: 'maintenance', reason: PLANNED_WORDS[planned] }
      const isIntended = guest && (guest.condition === 'stopped' || guest.lock) && !hasFailed
      const status = overruled?.status ?? state.status
      const is = status === 'down' && isIntended ? 'maintenance' : status
      if (overruled) return { ...state, guest, is, since: guest.since, reason: overruled.reason }
      if (state.isRetrying) return { ...state, guest, is: 'retrying' }
      return { ...state, guest, is: is === 'up' && state.isFlapping ? 'flapping' : is }
    })
    .filter(
      ({ guest, check }) =>
        guest || !extra.asked?.site || nodes.some(({ name }) => name === check.node),
    )
    .sort((a, b) => ORDER.indexOf(a.is) - ORDER.indexOf(b.is))
}

/** `up`, `down: connection refused`, `guest is stopped`. */
export const statusText = ({ is, last, guest, reason, isInMaintenance }: JudgedCheck): string => {
  if (is === 'maintenance' && isInMaintenance) return 'in maintenance'
  if (is === 'maintenance')
    return reason ?? (guest?.lock ? `guest is locked (${shown(guest.lock)})` : 'guest is stopped')
  if (is === 'up' || is === 'flapping' || is === 'paused') return is
  if (reason) return `${is}: ${reason}`
  return last ? `${is}: ${shown(last.text)}` : is
}

/** `3 up, 1 down` */
export const summaryOf = (checks: readonly JudgedCheck[]): string =>
  ORDER.flatMap((status) => {
    const n = checks.filter(({ is }) => is === status).length
    return n > 0 ? `${n} ${status === 'maintenance' ? 'in maintenance' : status}` : []
  }).join(', ')

/** What it asks. The query of a URL is left out, because it may hold a key. */
export const targetOf = ({ http, tcp, ping, dns, certificate, server }: Check): string =>
  http?.replace(/[?#].*/s, '') ??
  tcp ??
  ping ??
  certificate ??
  (dns && server ? `${dns} at ${server}` : (dns ?? ''))

/** The checks of environments are reached through SSH, so a browser cannot open their address. */
export const linkOf = (check: Check): string | undefined =>
  check.http && check.origin !== 'environment' ? targetOf(check) : undefined

export const checkJson = ({ check, is, since, last, day, owner, dueAt }: JudgedCheck) => ({
  name: check.name,
  type: check.type,
  target: targetOf(check),
  protocol: check.protocol ?? null,
  connectTo: check.connectTo ?? null,
  uncached: check.uncached ?? false,
  guest: check.guest ?? null,
  node: check.node ?? null,
  origin: check.origin,
  everySeconds: check.everySeconds,
  schedule: check.schedule ?? null,
  due: isoOr(dueAt),
  status: is,
  since: iso(since),
  checked: isoOr(last?.at),
  result: last?.code ?? null,
  text: last ? shown(last.text) : null,
  responseS: responseSeconds(last?.ms),
  uptime24h: uptimeOf(day) ?? null,
  certificateExpires: isoOr(last?.certificate?.until),
  runBy: owner ?? null,
})
