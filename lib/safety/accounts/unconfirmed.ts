/**
 * Logins that were made on the command line without the password of an account: a new account, or a
 * new password after a forgotten one. They approve nothing until 24 hours have passed or a person
 * has confirmed them, so that no program with a shell approves its own requests.
 */
import { type Clock, hours } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import { type Account, storePassword } from './accounts.ts'
import { ignoreErrors } from './secret.ts'

export const CONFIRMATION_WAIT_MS = hours(24)

export type UnconfirmedLogin = {
  account: string
  accountId: number
  /** The account is new, or it has a new password besides the old one. */
  what: 'account' | 'password'
  /** Milliseconds since 1970. */
  madeAt: number
  /** Milliseconds until it may approve. */
  leftMs: number
}

export type UnconfirmedLogins = {
  list(): UnconfirmedLogin[]
  /** Marks a new account. Call it in the transaction that creates the account. */
  addAccount(account: Pick<Account, 'id'>): void
  /**
   * Stores a new password. The old one keeps working until the new one is confirmed, so that its
   * owner can refuse the change.
   */
  addPassword(account: Pick<Account, 'id'>, hash: string): void
  /** The hash of a password that is not confirmed yet. */
  passwordOf(accountId: number): string | undefined
  isNewAccount(accountId: number): boolean
  /** When the login was made that waits for its confirmation; undefined if none does. */
  since(accountId: number): number | undefined
  /** A new password replaces the old one and ends the sessions opened with it, except `keep`. */
  confirm(accountId: number, keep?: string): void
  /** Forgets the new password and ends the sessions opened with it. Throws `not-found`. */
  refusePassword(accountId: number): void
  /** The same, if there is one: the owner has set another password. A new account goes on waiting. */
  forgetPassword(accountId: number): void
  /** Stores how much of the waits has passed, and confirms those that are over. */
  count(): void
}

type Options = { db: Db; clock: Pick<Clock, 'now' | 'monotonic'> }

type Row = {
  account_id: number
  password: string | null
  made_at: number
  approves_after: number
}

export const createUnconfirmedLogins = ({ db, clock }: Options): UnconfirmedLogins => {
  // Only the time in which the server runs counts: nobody can see and refuse a login while it is off.
  let countedAt = clock.monotonic()
  const rowOf = (accountId: number) =>
    db.first<Row>('select * from unconfirmed_logins where account_id = ?', [accountId])

  const insert = ({ id }: Pick<Account, 'id'>, hash: string | null) => {
    count()
    db.run(
      `insert or replace into unconfirmed_logins (account_id, password, made_at, left_ms)
       values (?, ?, ?, ?)`,
      [id, hash, clock.now(), CONFIRMATION_WAIT_MS],
    )
  }

  const count = () => {
    const passed = clock.monotonic() - countedAt
    db.run('update unconfirmed_logins set left_ms = left_ms - ?', [Math.floor(passed)])
    countedAt += passed
    for (const row of db.all<Row>('select * from unconfirmed_logins where left_ms <= 0'))
      accept(db, row, { now: clock.now() })
  }

  const list = () => waitingLogins(db, clock.monotonic() - countedAt)

  const forgetPassword = (accountId: number) =>
    db.tx(() => {
      db.run('delete from unconfirmed_logins where account_id = ? and password is not null', [
        accountId,
      ])
      db.run('delete from sessions where account_id = ? and unconfirmed = 1', [accountId])
    })

  return {
    list() {
      const all = list()
      if (all.every(({ leftMs }) => leftMs > 0)) return all
      ignoreErrors(count)
      return list()
    },
    addAccount: (account) => insert(account, null),
    addPassword(account, hash) {
      db.tx(() => {
        db.run('delete from sessions where account_id = ? and unconfirmed = 1', [account.id])
        // An account that is not confirmed has no password that could vouch for another one.
        const isNew = rowOf(account.id)?.password === null
        if (isNew) storePassword(db, account, hash, clock.now())
        insert(account, isNew ? null : hash)
      })
    },
    passwordOf: (accountId) => rowOf(accountId)?.password ?? undefined,
    isNewAccount: (accountId) => rowOf(accountId)?.password === null,
    since: (accountId) => rowOf(accountId)?.made_at,
    confirm(accountId, keep) {
      const { password } = demand(rowOf(accountId))
      db.tx(() => {
        // Written again, so that the login decides only about requests from now on.
        insert({ id: accountId }, password)
        accept(db, rowOf(accountId)!, { now: clock.now(), keep })
      })
    },
    refusePassword(accountId) {
      demand(rowOf(accountId))
      forgetPassword(accountId)
    },
    forgetPassword,
    count,
  }
}

/** `passedMs`: since the waits were last counted. */
const waitingLogins = (db: Db, passedMs: number): UnconfirmedLogin[] =>
  db
    .all<Omit<UnconfirmedLogin, 'what'> & { what: number }>(
      `select a.name as account, a.id as accountId, u.password is null as what,
         u.made_at as madeAt, u.left_ms as leftMs
       from unconfirmed_logins u join accounts a on a.id = u.account_id order by u.made_at, a.id`,
    )
    .map((row) => ({
      ...row,
      what: row.what ? 'account' : 'password',
      leftMs: Math.max(0, row.leftMs - passedMs),
    }))

/** A new password becomes the only one, and the sessions of the old one end, except `keep`. */
const accept = (
  db: Db,
  { account_id: id, password, approves_after }: Row,
  { now, keep = '' }: { now: number; keep?: string | undefined },
) =>
  db.tx(() => {
    db.run('delete from unconfirmed_logins where account_id = ?', [id])
    db.run('update accounts set approves_after = ? where id = ?', [approves_after, id])
    if (password !== null) {
      storePassword(db, { id }, password, now)
      db.run('delete from sessions where account_id = ? and unconfirmed = 0 and id <> ?', [
        id,
        keep,
      ])
    }
    db.run('update sessions set unconfirmed = 0 where account_id = ?', [id])
  })

const demand = (row: Row | undefined): Row => {
  if (row) return row
  throw new AppError('not-found', 'This login does not wait for a confirmation any more.')
}
