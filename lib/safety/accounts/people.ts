/**
 * Changes that an admin makes to accounts. Each one is an event: streams and terminals then ask again
 * whether their viewer may still see them.
 */
import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { By } from '../../base/requester.ts'
import type { Account } from './accounts.ts'
import type { Scope } from './auth.ts'
import type { Key, Keys } from './tokens.ts'
import type { UnconfirmedLogins } from './unconfirmed.ts'

export type People = {
  /** Confirms a login. `keep`: the session that stays open although its password changes. */
  confirm(account: Account, by: By, keep?: string): void
  /** Removes an account that is not confirmed, or forgets its new password. */
  refuse(account: Account, by: By): void
  /** Throws `conflict` for the last admin. */
  setRole(account: Account, role: Scope, by: By): void
  /**
   * Ends its sessions and revokes the keys that it made, which are returned. Throws `conflict` for the
   * last admin.
   */
  remove(account: Account, by: By): Key[]
  /** Revokes every key that an account made, and those that these have made. */
  revokeKeysOf(account: Pick<Account, 'name'>, by: By): Key[]
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  bus?: Pick<Bus<Events>, 'emit'> | undefined
  unconfirmed: UnconfirmedLogins
  keys: readonly Keys[]
}

export const createPeople = ({ db, clock, bus, unconfirmed, keys }: Options): People => {
  const revokeKeysOf: People['revokeKeysOf'] = ({ name }, { by, byKind }) =>
    keys
      .flatMap((kind) => kind.madeBy(name).map(({ id }) => ({ kind, id })))
      // One that a token made has ended with that token.
      .map(({ kind, id }) => (kind.isGood(id) ? kind.revoke(id, by, byKind) : kind.byId(id)!))

  const remove: People['remove'] = (account, by) => {
    const { id, name } = account
    const revoked = db.tx(() => {
      demandOtherAdmin(db, account)
      db.run('insert into removed_accounts (name, removed_at, removed_by) values (?, ?, ?)', [
        name,
        clock.now(),
        by.by,
      ])
      db.run('delete from accounts where id = ?', [id])
      return revokeKeysOf(account, by)
    })
    bus?.emit('account.removed', { name, ...by })
    return revoked
  }

  return {
    confirm({ id, name }, by, keep) {
      unconfirmed.confirm(id, keep)
      bus?.emit('account.confirmed', { name, ...by })
    },
    refuse(account, by) {
      if (unconfirmed.isNewAccount(account.id)) return void remove(account, by)
      unconfirmed.refusePassword(account.id)
      bus?.emit('account.refused', { name: account.name, ...by })
    },
    setRole(account, role, by) {
      const { id, name } = account
      db.tx(() => {
        if (role !== 'admin') demandOtherAdmin(db, account)
        db.run('update accounts set role = ? where id = ?', [role, id])
      })
      bus?.emit('account.role', { name, role, ...by })
    },
    remove,
    revokeKeysOf,
  }
}

/** Without an admin, nobody could change settings or approve everything. New accounts do not count yet. */
const demandOtherAdmin = (db: Db, { id, name, role }: Account) => {
  if (role !== 'admin') return
  const other = db.first(
    `select 1 from accounts a where role = 'admin' and id <> ? and not exists (
       select 1 from unconfirmed_logins u where u.account_id = a.id and u.password is null)`,
    [id],
  )
  if (other) return
  throw new AppError('conflict', `${name} is the only admin.`, {
    next: 'Make somebody else an admin first.',
  })
}
