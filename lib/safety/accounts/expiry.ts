/** When a connection that outlives its request has to check its caller again. */
import type { Clock } from '../../base/clock.ts'
import type { Auth, Caller } from './auth.ts'

export type Expiring = Pick<Auth, 'sessions' | 'tokens' | 'wallKeys'>

/** Milliseconds since 1970; undefined if it never expires, or has ended already. */
const expiryOf = (auth: Expiring, { session, token, kind }: Caller): number | undefined => {
  if (session) return auth.sessions.expiryOf(session.id)
  const keys = kind === 'wall' ? auth.wallKeys : auth.tokens
  return (token && keys.list().find(({ id }) => id === token.id)?.expiresAt) ?? undefined
}

/**
 * Returns a function that gives the milliseconds until the session or key of a caller expires, at most
 * `most`. It reads the database again only then, because use extends a session.
 */
export const timeLeftOf = (auth: Expiring, clock: Pick<Clock, 'now'>, caller: Caller) => {
  let expiry = 0
  return (most: number): number => {
    if (expiry <= clock.now()) expiry = expiryOf(auth, caller) ?? Infinity
    return Math.max(0, Math.min(most, expiry - clock.now()))
  }
}

export type TimeLeft = ReturnType<typeof timeLeftOf>
