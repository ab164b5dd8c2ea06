import { type Clock, minutes } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { Log } from '../../base/log.ts'
import type { Auth } from '../../safety/accounts/auth.ts'

type Options = {
  auth: Pick<Auth, 'tokens'>
  bus: Pick<Bus<Events>, 'onAny'>
  clock: Clock
  log: Log
}

/** Timers do not follow the time of day when it is set, so they are kept short. */
const LONGEST_WAIT_MS = minutes(1)

/**
 * Has each service end the work of those who lost their rights: at once, after each change of an account
 * or a token, and when a token expires. Returns a function that stops it.
 */
export const endWorkWithRights = (
  { auth, bus, clock, log }: Options,
  services: readonly { endWithoutRights(): void }[],
): (() => void) => {
  let cancel: (() => void) | undefined
  const check = () => {
    cancel?.()
    // Read first: a token that expires during the loop would be in neither.
    const next = auth.tokens.nextExpiry() ?? Number.POSITIVE_INFINITY
    for (const service of services)
      try {
        service.endWithoutRights()
      } catch (error) {
        log.error('auth: cannot end the work of a former owner', { reason: messageOf(error) })
      }
    cancel?.()
    cancel = clock.after(Math.min(LONGEST_WAIT_MS, next - clock.now()), check)
  }
  const stopListening = bus.onAny(({ kind }) => {
    if (kind.startsWith('account.') || kind.startsWith('token.')) check()
  })
  cancel = clock.after(0, check)
  return () => {
    stopListening()
    cancel?.()
  }
}
