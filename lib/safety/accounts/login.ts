/**
 * Checks passwords. Wrong attempts count for the account and the address. From places where the
 * account has logged in before they are counted separately, so that a stranger's guesses do not
 * lock the owner out.
 */

import { type Clock, days } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { type Account, type Accounts, storedPassword, storePassword } from './accounts.ts'
import type { SecondFactors } from './factors/second-factors.ts'
import { type LoginThrottle, network } from './login-throttle.ts'
import { demandGoodPassword, type Passwords } from './password.ts'
import { ignoreErrors } from './secret.ts'
import type { LoginSessions } from './sessions.ts'
import type { UnconfirmedLogins } from './unconfirmed.ts'

export type LoginRequest = {
  /** Optional if there is only one account. */
  name?: string | undefined
  password: string
  from: string
  browser: string
  isRemembered?: boolean | undefined
}

/** The account of somebody who has proved to be its owner. */
export type Proven = Account & {
  /** False: with a password or an account that waits for a confirmation. It may approve nothing. */
  isConfirmed: boolean
}

export type OpenedSession = { account: Account; session: { id: string; secret: string } }

export type Logins = {
  /** Checks a password. Throws `unauthorized`, or `busy` with `retryAfter` (seconds). */
  prove(who: Pick<LoginRequest, 'name' | 'password' | 'from'>): Promise<Proven>
  /** Opens a session for somebody who has proved who they are. */
  enter(
    who: Proven,
    place: Pick<LoginRequest, 'from' | 'browser' | 'isRemembered'> & { with?: string },
  ): OpenedSession
  /** `prove`, then `enter`. Throws `unauthorized` for accounts with a second factor. */
  open(login: LoginRequest): Promise<OpenedSession>
  /**
   * Checks the old password like a login; ends the other sessions of the account. Throws `forbidden`
   * for an unconfirmed login.
   */
  changePassword(change: {
    name: string
    current: string
    next: string
    from: string
    keep?: string | undefined
  }): Promise<{ ended: number }>
  /** Whether the login form needs a field for the name. */
  needsName(): boolean
  sweep(): void
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  bus?: Pick<Bus<Events>, 'emit'> | undefined
  passwords: Passwords
  tries: LoginThrottle
  accounts: Accounts
  sessions: LoginSessions
  unconfirmed: UnconfirmedLogins
  secondFactors: Pick<SecondFactors, 'isAsked'>
}

const REMEMBER_PLACES_MS = days(90)

export const createLogins = (options: Options): Logins => {
  const { db, clock, bus, passwords, tries, accounts, sessions, unconfirmed, secondFactors } =
    options

  const matching = async (account: Account | undefined, password: string, name: string) => {
    if (await passwords.matches(password, storedPassword(db, name)))
      return { isConfirmed: !account || !unconfirmed.isNewAccount(account.id) }
    const other = account && unconfirmed.passwordOf(account.id)
    return other && (await passwords.matches(password, other)) ? { isConfirmed: false } : undefined
  }

  /** The attempt is counted first, and cleared if the password was right. */
  const prove: Logins['prove'] = async ({ name: typed, password, from }) => {
    const name = typed?.trim() || onlyAccountName(accounts)
    const keys = throttleKeys(db, name, from)
    const count = tries.claim(keys)
    const match = await matching(accounts.find(name), password, name)
    // Read again: it may have been removed meanwhile.
    const account = accounts.find(name)
    if (!match || !account) {
      bus?.emit('session.refused', { from, tries: count })
      throw new AppError('unauthorized', 'Wrong name or password.')
    }
    tries.clear(keys)
    if (match.isConfirmed && passwords.isOld(storedPassword(db, name) ?? ''))
      storePassword(db, account, await passwords.hash(password), account.passwordAt)
    return { ...account, ...match }
  }

  const enter: Logins['enter'] = ({ isConfirmed, ...account }, place) => {
    const { from, browser, isRemembered, with: proof = 'password' } = place
    ignoreErrors(() => rememberPlace(db, account, from, clock.now()))
    const isUnconfirmed = !isConfirmed
    const who = { accountId: account.id, address: from, browser, isUnconfirmed, isRemembered }
    const session = sessions.open(who)
    bus?.emit('session.opened', { account: account.name, from, with: proof })
    return { account, session }
  }

  return {
    prove,
    enter,
    async open(login) {
      const who = await prove(login)
      if (!secondFactors.isAsked(who.id)) return enter(who, login)
      throw new AppError('unauthorized', 'This account also needs its second factor.', {
        next: 'Log in on the login page.',
      })
    },
    async changePassword({ name, current, next, from, keep }) {
      await demandGoodPassword(next, name)
      const account = await prove({ name, password: current, from })
      if (!account.isConfirmed) throw unconfirmedLogin()
      storePassword(db, account, await passwords.hash(next), clock.now())
      unconfirmed.forgetPassword(account.id)
      const ended = sessions.endOthers(account.id, keep)
      const by = { by: account.name, byKind: 'person' } as const
      bus?.emit('account.password', { name: account.name, isConfirmed: true, ...by })
      return { ended }
    },
    needsName: () => accounts.list().length > 1,
    sweep: () =>
      void db.run('delete from login_places where seen_at < ?', [clock.now() - REMEMBER_PLACES_MS]),
  }
}

/** The error for what an unconfirmed login may not do. */
export const unconfirmedLogin = (): AppError =>
  new AppError(
    'forbidden',
    'This login is not confirmed yet, so it can view and run actions, but not approve.',
    {
      next: 'A person who is logged in elsewhere can confirm it; otherwise it takes 24 hours.',
    },
  )

const onlyAccountName = (accounts: Accounts) => {
  const all = accounts.list()
  return all.length === 1 ? all[0]!.name : ''
}

/** The counters of attempts for an account from an address. */
export const throttleKeys = (db: Db, name: string, from: string): string[] => {
  const account = `account ${name.toLowerCase().slice(0, 40)}`
  const place = network(from)
  const known = db.first(
    `select 1 from login_places p join accounts a on a.id = p.account_id
     where a.name = ? and p.network = ?`,
    [name, place],
  )
  return [`address ${place}`, known ? `${account} at ${place}` : account]
}

const rememberPlace = (db: Db, { id }: Account, from: string, now: number) =>
  db.run(
    `insert into login_places (account_id, network, seen_at) values (?, ?, ?)
     on conflict (account_id, network) do update set seen_at = excluded.seen_at`,
    [id, network(from), now],
  )
