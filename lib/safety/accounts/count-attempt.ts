/** Counts attempts to log in, whatever is to be proven, as wrong passwords are counted. */
import { toAppError } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { LoginThrottle } from './login-throttle.ts'

export type AttemptCounter = {
  tries: LoginThrottle
  bus?: Pick<Bus<Events>, 'emit'> | undefined
}

/**
 * The result of the check. Counts before it, and clears the count if it succeeds. Throws `busy` during a
 * delay, and what the check throws.
 */
export const countAttempt = async <T>(
  { tries, bus }: AttemptCounter,
  { keys, from }: { keys: string[]; from: string },
  check: () => Promise<T>,
): Promise<T> => {
  const count = tries.claim(keys)
  try {
    const result = await check()
    tries.clear(keys)
    return result
  } catch (thrown) {
    const { kind } = toAppError(thrown)
    if (kind === 'unauthorized' || kind === 'forbidden')
      bus?.emit('session.refused', { from, tries: count })
    throw thrown
  }
}
