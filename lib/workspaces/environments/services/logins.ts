/**
 * Carries a login of Jarvis over to the host name of one service: a one-time ticket in a URL becomes a
 * cookie there. Neither opens Jarvis or another service. Both are kept in memory only.
 */
import { randomBytes } from 'node:crypto'
import { type Clock, isWithin, seconds } from '../../../base/clock.ts'
import type { Caller } from '../../../safety/accounts/auth.ts'

/** `service`: the `key` of a hosted service. `next`: the path to open after the login. */
type Login = { service: string; caller: Caller; next: string }

export type ServiceLogins = {
  /** Returns a ticket that is valid once, for 30 s. */
  issue(login: Login): string
  /** Undefined if the ticket was used, has expired or is for another service. */
  redeem(ticket: string, service: string): { cookie: string; next: string } | undefined
  /** The person behind a cookie. Check that the session is still open. */
  find(cookie: string, service: string): Caller | undefined
}

const TICKET_MS = seconds(30)
const MAX_KEPT = 2000

export const createServiceLogins = (clock: Pick<Clock, 'now'>): ServiceLogins => {
  const tickets = new Map<string, Login & { at: number }>()
  const cookies = new Map<string, Login>()
  return {
    issue: (login) => keep(tickets, { ...login, at: clock.now() }),
    redeem(ticket, service) {
      const login = tickets.get(ticket)
      tickets.delete(ticket)
      if (login?.service !== service || !isWithin(login.at, TICKET_MS, clock.now()))
        return undefined
      return { cookie: keep(cookies, login), next: login.next }
    },
    find(cookie, service) {
      const login = cookies.get(cookie)
      return login?.service === service ? login.caller : undefined
    },
  }
}

/** Stores a value under a new secret, and drops the oldest if there are too many. */
const keep = <T>(kept: Map<string, T>, value: T): string => {
  const secret = randomBytes(32).toString('base64url')
  kept.set(secret, value)
  const [oldest = ''] = kept.keys()
  if (kept.size > MAX_KEPT) kept.delete(oldest)
  return secret
}
