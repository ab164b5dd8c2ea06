/** One-time links with which an admin lets somebody make an account. */
import { type Clock, days } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { type Account, insertAccount, preparedAccount } from './accounts.ts'
import type { Scope } from './auth.ts'
import { type LoginThrottle, network } from './login-throttle.ts'
import type { Passwords } from './password.ts'
import { fingerprint, newId, newSecret, type Random } from './secret.ts'

export const INVITATION_LIFETIME_MS = days(3)

export type Invitation = {
  id: string
  role: Scope
  madeBy: string
  /** Milliseconds since 1970. */
  madeAt: number
  expiresAt: number
}

export type Invitations = {
  /** The code is for the link and is not stored. */
  create(role: Scope, by: Account): { invitation: Invitation; code: string }
  /** Those that can still be used, newest first. */
  list(): Invitation[]
  /** Undefined if it is unknown, used, expired, or its maker is no admin any more. */
  find(code: string): Invitation | undefined
  /** Throws `not-found`. */
  withdraw(id: string): void
  /**
   * Makes the account. Works once. Throws `unauthorized` (wrong code), `busy` with `retryAfter`,
   * `conflict` (name taken) or `invalid`.
   */
  accept(request: { code: string; name: string; password: string; from: string }): Promise<Account>
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  bus?: Pick<Bus<Events>, 'emit'> | undefined
  random: Random
  passwords: Passwords
  tries: LoginThrottle
}

const SELECT = `select i.id, i.role, a.name as madeBy, i.made_at as madeAt, i.expires_at as expiresAt
  from invitations i join accounts a on a.id = i.made_by and a.role = 'admin'
  where i.expires_at > :now`

export const createInvitations = (options: Options): Invitations => {
  const { db, clock, bus, random, passwords, tries } = options
  const find = (code: string) =>
    db.first<Invitation>(`${SELECT} and i.hash = :hash`, {
      hash: fingerprint(code),
      now: clock.now(),
    })
  const list = () =>
    db.all<Invitation>(`${SELECT} order by i.made_at desc, i.id`, { now: clock.now() })

  /** Counts wrong codes like wrong passwords. */
  const demand = (code: string, from: string) => {
    const keys = [`address ${network(from)}`]
    const count = tries.claim(keys)
    if (find(code)) return tries.clear(keys)
    bus?.emit('session.refused', { from, tries: count })
    throw notValid()
  }

  return {
    create(role, by) {
      const code = newSecret(random)
      const id = newId(random)
      const now = clock.now()
      db.run(
        `insert into invitations (id, hash, role, made_by, made_at, expires_at)
         values (?, ?, ?, ?, ?, ?)`,
        [id, fingerprint(code), role, by.id, now, now + INVITATION_LIFETIME_MS],
      )
      bus?.emit('account.invited', { role, by: by.name, byKind: 'person' })
      return { invitation: find(code)!, code }
    },
    list,
    find,
    withdraw(id) {
      const { changes } = db.run('delete from invitations where id = ?', [id])
      if (changes === 0) throw new AppError('not-found', 'This invitation was used or revoked.')
    },
    async accept({ code, name: typed, password, from }) {
      demand(code, from)
      const name = typed.trim()
      const hash = await preparedAccount(passwords, name, password)
      const account = db.tx(() => {
        // Read again inside the transaction, so that it works once.
        const invitation = find(code)
        if (!invitation) throw notValid()
        db.run('delete from invitations where id = ?', [invitation.id])
        const { role, madeBy } = invitation
        return insertAccount(db, { name, role, by: madeBy }, hash, clock.now())
      })
      const { role, madeBy } = account
      bus?.emit('account.created', {
        name,
        role,
        isConfirmed: true,
        by: madeBy ?? name,
        byKind: 'person',
      })
      return account
    },
  }
}

const notValid = () =>
  new AppError(
    'unauthorized',
    'This invitation is not valid. Each link works once, for three days.',
    {
      next: 'Ask the person who sent it for a new one.',
    },
  )
