/**
 * Authentication: accounts, browser sessions, API tokens, wall keys and the welcome code of the
 * first start. All secrets are stored as hashes.
 */

import type { Clock } from '../../base/clock.ts'
import type { ProviderSettings } from '../../base/config/login.ts'
import type { Db } from '../../base/db/db.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { Scope } from '../../base/requester.ts'
import { type AcceptedHosts, createAcceptedHosts } from './accepted-hosts.ts'
import { type Accounts, createAccounts } from './accounts.ts'
import {
  createFactorLogins,
  createFactors,
  type FactorLogins,
  type Factors,
} from './factors/factors.ts'
import { createWelcome, type Welcome } from './first-account.ts'
import { createInvitations, type Invitations } from './invitations.ts'
import { createLogins, type Logins } from './login.ts'
import { createLoginThrottle } from './login-throttle.ts'
import { type Cost, createPasswords } from './password.ts'
import { createPeople, type People } from './people.ts'
import { createRights, type Rights } from './rights.ts'
import { covers } from './scopes.ts'
import { type Random, strongRandom } from './secret.ts'
import { createSessions, type LoginSessions } from './sessions.ts'
import { createKeys, type Keys } from './tokens.ts'
import { createUnconfirmedLogins, type UnconfirmedLogins } from './unconfirmed.ts'
import { createWriters, type Writers } from './writers.ts'

export { covers, type Scope }

/** Who makes a request. `from`: the address, or `local` for the control socket. */
export type Caller = {
  kind: 'person' | 'machine' | 'wall'
  name: string
  scope: Scope
  from: string
  session?: { id: string } | undefined
  /** `family`: the machine whose taint and limits it shares; see lib/safety/accounts/tokens.ts. */
  token?: { id: string; family?: string | null | undefined } | undefined
  /** The account whose role is lower than the scope that its token was made with. */
  limitedBy?: string | undefined
  /**
   * A person decides only about approvals with a higher id. Undefined: about none, as all machines
   * and logins that are not confirmed yet.
   */
  approvesAfter?: number | undefined
  /** Whether its HTTP request has been answered with a time-out. No action may begin after that. */
  hasTimedOut?: (() => boolean) | undefined
}

/**
 * The caller for a person, from an account or a session. Until the login is confirmed
 * (`approvesAfter` null), an admin has the rights of the role operate.
 */
export const personCaller = (
  who: { name: string; role: Scope; approvesAfter: number | null },
  place: Pick<Caller, 'from' | 'session'>,
): Caller => ({
  kind: 'person',
  name: who.name,
  scope: who.approvesAfter === null && who.role === 'admin' ? 'operate' : who.role,
  ...place,
  approvesAfter: who.approvesAfter ?? undefined,
})

export type Auth = Factors &
  FactorLogins & {
    accounts: Accounts
    logins: Logins
    sessions: LoginSessions
    writers: Writers
    tokens: Keys
    wallKeys: Keys
    welcome: Welcome
    unconfirmed: UnconfirmedLogins
    people: People
    invitations: Invitations
    rights: Rights
    hosts: AcceptedHosts
    /**
     * Whether the caller's session or key is still valid and has the same rights. Streams and sockets
     * check this regularly, because they outlive their request.
     */
    holds(caller: Caller): boolean
    /** Deletes expired sessions, old login attempts and keys revoked 90 days ago. */
    sweep(): void
  }

export type AuthOptions = {
  db: Db
  clock: Pick<Clock, 'now' | 'monotonic'>
  bus?: Pick<Bus<Events>, 'emit'> | undefined
  sessions: { idleHours: number; absoluteDays: number }
  /** An OpenID Connect provider; undefined = logins only here. */
  provider?: ProviderSettings | undefined
  random?: Random | undefined
  /** Cost of a password hash; only tests lower it. */
  cost?: Cost | undefined
}

export const createAuth = (options: AuthOptions): Auth => {
  const { db, clock, bus, random = strongRandom } = options
  const passwords = createPasswords(random, options.cost)
  const throttle = createLoginThrottle({ db, clock })
  const sessions = createSessions({ db, clock, random, limits: options.sessions })
  const unconfirmed = createUnconfirmedLogins({ db, clock })
  const accounts = createAccounts({ db, clock, passwords, sessions, unconfirmed })
  const tokens = createKeys({ db, clock, bus, random, kind: 'token' })
  const wallKeys = createKeys({ db, clock, bus, random, kind: 'wall' })
  const factors = createFactors({ db, clock, random, passwords })
  const shared = { db, clock, bus, passwords, tries: throttle, accounts, random }
  const logins = createLogins({ ...shared, ...factors, sessions, unconfirmed })
  const welcome = createWelcome(shared)
  const people = createPeople({ db, clock, bus, unconfirmed, keys: [tokens, wallKeys] })
  const { provider } = options
  const forFactors = { ...shared, ...factors, sessions, unconfirmed, people, logins, provider }

  return {
    ...factors,
    ...createFactorLogins(forFactors),
    accounts,
    logins,
    sessions,
    writers: createWriters(db, accounts),
    tokens,
    wallKeys,
    welcome,
    unconfirmed,
    people,
    invitations: createInvitations({ ...shared, random }),
    hosts: createAcceptedHosts(db, clock),
    rights: createRights({ clock, accounts, tokens }),
    holds({ session, token, kind, scope, from }) {
      if (session) {
        const now = sessions.get(session.id)
        return (
          now !== undefined &&
          covers(personCaller({ ...now, name: now.account }, { from }).scope, scope)
        )
      }
      if (!token) return true
      const keys = kind === 'wall' ? wallKeys : tokens
      return keys.isGood(token.id) && covers(keys.byId(token.id)!.scope, scope)
    },
    sweep() {
      sessions.sweep()
      throttle.sweep()
      tokens.sweep()
      wallKeys.sweep()
      logins.sweep()
      unconfirmed.count()
    },
  }
}
