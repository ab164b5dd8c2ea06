/**
 * Changing how an account logs in needs its password, entered in the same session a moment ago: a stolen
 * session alone neither adds a way in nor removes one.
 */
import { type Clock, isWithin, minutes } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { type LoginRequest, type Logins, unconfirmedLogin } from '../login.ts'

export type RecentPasswords = {
  /** Checks the password for a session. Throws `unauthorized`, `busy`, or `forbidden` if it is not confirmed. */
  enter(session: string, proof: Pick<LoginRequest, 'name' | 'password' | 'from'>): Promise<void>
  isEntered(session: string): boolean
  /** Throws `unauthorized` unless the password was entered. */
  demand(session: string): void
}

/** How long a password counts. */
const LASTS = minutes(10)

type Options = { clock: Pick<Clock, 'now'>; logins: Pick<Logins, 'prove'> }

export const createRecentPasswords = ({ clock, logins }: Options): RecentPasswords => {
  /** When it was entered, by session. */
  const entered = new Map<string, number>()
  const isEntered = (session: string) => {
    const at = entered.get(session)
    return at !== undefined && isWithin(at, LASTS, clock.now())
  }
  return {
    isEntered,
    async enter(session, proof) {
      const { isConfirmed } = await logins.prove(proof)
      if (!isConfirmed) throw unconfirmedLogin()
      for (const old of entered.keys()) if (!isEntered(old)) entered.delete(old)
      entered.set(session, clock.now())
    },
    demand(session) {
      if (isEntered(session)) return
      throw new AppError('unauthorized', 'Enter your password first.', {
        next: 'The page Settings, Account, Login asks for it.',
      })
    },
  }
}
