/** Second factors, passkeys and the provider: how they are built, and what `auth` offers of them. */
import type { Clock } from '../../../base/clock.ts'
import type { ProviderSettings } from '../../../base/config/login.ts'
import type { Db } from '../../../base/db/db.ts'
import type { Bus } from '../../../base/event-bus.ts'
import type { Events } from '../../../base/events/types.ts'
import type { Accounts } from '../accounts.ts'
import type { Logins } from '../login.ts'
import type { LoginThrottle } from '../login-throttle.ts'
import type { Passwords } from '../password.ts'
import type { People } from '../people.ts'
import { createIdentities } from '../provider/identities.ts'
import { createProvider, type LoginProvider } from '../provider/provider.ts'
import type { Random } from '../secret.ts'
import type { LoginSessions } from '../sessions.ts'
import type { UnconfirmedLogins } from '../unconfirmed.ts'
import { createFactorSettings, type FactorSettings } from './factor-settings.ts'
import { createLoginSteps, type LoginSteps } from './login-steps.ts'
import { createLostFactors, type LostFactors } from './lost-factors.ts'
import { createPasskeys, type Passkeys } from './passkeys.ts'
import { createRecentPasswords, type RecentPasswords } from './recent-password.ts'
import { createRecoveryCodes, type RecoveryCodes } from './recovery-codes.ts'
import { createSealedSteps } from './sealed-steps.ts'
import { createSecondFactors, type SecondFactors } from './second-factors.ts'

/** What is stored about the factors of accounts. */
export type Factors = {
  secondFactors: SecondFactors
  recoveryCodes: RecoveryCodes
  passkeys: Passkeys
}

type Stored = { db: Db; clock: Pick<Clock, 'now'>; random: Random; passwords: Passwords }

export const createFactors = ({ db, clock, random, passwords }: Stored): Factors => {
  const recoveryCodes = createRecoveryCodes({ db, random, passwords })
  const secondFactors = createSecondFactors({ db, clock, recoveryCodes })
  return { secondFactors, recoveryCodes, passkeys: createPasskeys({ db, clock }) }
}

/** How people log in with factors, and change them. */
export type FactorLogins = {
  loginSteps: LoginSteps
  recentPasswords: RecentPasswords
  factorSettings: FactorSettings
  lostFactors: LostFactors
  /** Undefined if none is configured. */
  provider: LoginProvider | undefined
}

type Options = Stored &
  Factors & {
    bus?: Pick<Bus<Events>, 'emit'> | undefined
    tries: LoginThrottle
    accounts: Accounts
    sessions: LoginSessions
    people: People
    logins: Logins
    unconfirmed: UnconfirmedLogins
    provider?: ProviderSettings | undefined
  }

export const createFactorLogins = ({ provider: settings, ...options }: Options): FactorLogins => {
  const recentPasswords = createRecentPasswords(options)
  return {
    loginSteps: createLoginSteps({ ...options, steps: createSealedSteps(options) }),
    recentPasswords,
    factorSettings: createFactorSettings({
      ...options,
      recentPasswords,
      steps: createSealedSteps(options),
    }),
    lostFactors: createLostFactors(options),
    provider:
      settings &&
      createProvider({
        ...options,
        settings,
        steps: createSealedSteps(options),
        identities: createIdentities({ ...options, settings }),
      }),
  }
}
