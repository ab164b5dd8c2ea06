/**
 * Keys for API clients (`jv_…`, with a scope) and wall screens (`jw_…`, read-only). Shown once and
 * stored as a hash; revoked keys keep who revoked them and when.
 */

import { type Clock, days, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { clean } from '../../base/log.ts'
import { accountOf, type RequesterKind } from '../../base/requester.ts'
import type { Caller, Scope } from './auth.ts'
import { demandOwnName } from './names.ts'
import { lesser } from './scopes.ts'
import { fingerprint, ignoreErrors, newId, newSecret, type Random } from './secret.ts'

export type Key = {
  id: string
  name: string
  /** At most the present role of its account. */
  scope: Scope
  /** The scope that it was made with; it has it again when its account has that role again. */
  grantedScope: Scope
  /** The person who made it, or the token that made it; null if the command line did. */
  account: string | null
  /** The id of the token with which it ends. */
  parent: string | null
  madeAt: number
  madeBy: string
  makerKind: RequesterKind
  /**
   * The machine whose taint and limits it shares, because that machine made it: the id of a token, or
   * `command line`. Null: it has its own.
   */
  family: string | null
  /** 1 for a wall key that opens only the status page. */
  statusOnly: 0 | 1
  expiresAt: number | null
  usedAt: number | null
  usedFrom: string | null
  revokedAt: number | null
  revokedBy: string | null
}

export type NewKey = {
  name: string
  scope: Scope
  by: string
  /** `person` unless said. */
  byKind?: RequesterKind | undefined
  family?: string | undefined
  statusOnly?: boolean | undefined
  /** For whom a machine makes it. It gets no more rights and no longer life than they have. */
  owner?: Pick<Caller, 'kind' | 'name' | 'token'> | undefined
  /** Milliseconds since 1970; undefined = never expires. */
  expiresAt?: number | undefined
}

export type Keys = {
  /** Throws `invalid` (name, expiry) or `conflict` (a valid key or a person has this name). */
  create(request: NewKey): { key: Key; secret: string }
  /** The key of a secret, unless revoked or expired. Records its use once a minute. */
  find(secret: string, from: string): Key | undefined
  isGood(id: string): boolean
  /** Also one that is revoked or expired. */
  byId(id: string): Key | undefined
  /** When the next valid key expires. */
  nextExpiry(): number | undefined
  /** All keys including revoked and expired ones, newest first. */
  list(): Key[]
  /** By id, or by the name of a valid key; with the keys that it made. Throws `not-found`. */
  revoke(idOrName: string, by: string, byKind?: RequesterKind): Key & { children: Key[] }
  /** Valid keys that a person made, and those that these have made. */
  madeBy(account: string): Key[]
  sweep(): void
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  bus?: Pick<Bus<Events>, 'emit'> | undefined
  random: Random
  kind: 'token' | 'wall'
}

const PREFIX = { token: 'jv_', wall: 'jw_' }
const WORD = { token: 'token', wall: 'wall key' }
const RECORD_USE_EVERY = minutes(1)
const KEEP_REVOKED = days(90)

const SCOPE = `case (select role from accounts where name = keys.account)
  when 'view' then 'view' when 'operate' then iif(scope = 'admin', 'operate', scope) else scope end`
const COLUMNS = `id, name, ${SCOPE} as scope, scope as grantedScope, account, parent, made_at as madeAt, made_by as madeBy, maker_kind as makerKind,
  family, status_only as statusOnly, expires_at as expiresAt, used_at as usedAt, used_from as usedFrom, revoked_at as revokedAt, revoked_by as revokedBy`
const GOOD = 'kind = :kind and revoked_at is null and (expires_at is null or expires_at > :now)'

export const createKeys = ({ db, clock, bus, random, kind }: Options): Keys => {
  const at = () => ({ kind, now: clock.now() })
  const validKeyBy = (column: 'id' | 'name' | 'hash', value: string | Buffer, of = kind) =>
    db.first<Key>(`select ${COLUMNS} from keys where ${column} = :value and ${GOOD}`, {
      value,
      ...at(),
      kind: of,
    })
  const byId = (id: string) => db.first<Key>(`select ${COLUMNS} from keys where id = ?`, [id])
  const limitsOf = ({ scope, expiresAt, by, byKind = 'person', owner }: NewKey) => {
    if (!owner?.token) {
      const account = owner ? accountOf(owner) : byKind === 'person' ? by : undefined
      return { scope, expiresAt, account }
    }
    const parent = validKeyBy('id', owner.token.id, 'token')
    if (!parent) throw new AppError('unauthorized', 'This token is revoked or expired.')
    const ends = [expiresAt, parent.expiresAt].filter((end) => typeof end === 'number')
    return {
      scope: lesser(scope, parent.scope),
      expiresAt: ends.length > 0 ? Math.min(...ends) : undefined,
      account: parent.account ?? undefined,
      parent: parent.id,
    }
  }
  const recordUse = ({ id, usedAt }: Key, from: string) => {
    if (usedAt !== null && clock.now() - usedAt < RECORD_USE_EVERY) return
    ignoreErrors(() =>
      db.run('update keys set used_at = ?, used_from = ? where id = ?', [clock.now(), from, id]),
    )
  }

  return {
    create(request) {
      const name = validName(request, clock.now())
      demandOwnName(db, name)
      const { by, byKind = 'person' } = request
      const secret = PREFIX[kind] + newSecret(random)
      const id = newId(random)
      const key = db.tx(() => {
        if (validKeyBy('name', name))
          throw new AppError('conflict', `There is already a ${WORD[kind]} named ${name}.`, {
            next: 'Revoke it first, or choose another name.',
          })
        insertKey(db, {
          ...request,
          ...limitsOf(request),
          id,
          kind,
          name,
          byKind,
          hash: fingerprint(secret),
          now: clock.now(),
        })
        return validKeyBy('id', id)!
      })
      bus?.emit('token.created', { name, scope: key.scope, by, byKind })
      return { key, secret }
    },
    find(secret, from) {
      if (!secret.startsWith(PREFIX[kind])) return undefined
      const key = validKeyBy('hash', fingerprint(secret))
      if (key) recordUse(key, from)
      return key
    },
    isGood: (id) => validKeyBy('id', id) !== undefined,
    byId,
    nextExpiry: () =>
      db.first<{ at: number | null }>(`select min(expires_at) as at from keys where ${GOOD}`, at())
        ?.at ?? undefined,
    list: () =>
      db.all<Key>(`select ${COLUMNS} from keys where kind = ? order by made_at desc, id`, [kind]),
    revoke(idOrName, by, byKind = 'person') {
      const key = validKeyBy('id', idOrName) ?? validKeyBy('name', idOrName)
      if (!key)
        throw new AppError(
          'not-found',
          `There is no ${WORD[kind]} ${clean(idOrName).slice(0, 64)}.`,
        )
      const revoked = { revokedAt: clock.now(), revokedBy: by }
      const children = db.all<Key>(
        `with recursive line (id) as (
           select :id union select k.id from keys k join line on k.parent = line.id)
         select ${COLUMNS} from keys where id in line and id <> :id and revoked_at is null`,
        { id: key.id },
      )
      db.tx(() => {
        for (const { id } of [key, ...children])
          db.run('update keys set revoked_at = ?, revoked_by = ? where id = ?', [
            revoked.revokedAt,
            by,
            id,
          ])
      })
      for (const { name } of [key, ...children]) bus?.emit('token.revoked', { name, by, byKind })
      return { ...key, ...revoked, children: children.map((child) => ({ ...child, ...revoked })) }
    },
    madeBy: (account) =>
      db.all<Key>(`select ${COLUMNS} from keys where ${GOOD} and account = :account`, {
        account,
        ...at(),
      }),
    sweep: () =>
      void db.run(
        'delete from keys where kind = :kind and (revoked_at < :old or expires_at < :old)',
        { kind, old: clock.now() - KEEP_REVOKED },
      ),
  }
}

type KeyRow = NewKey & {
  id: string
  kind: Options['kind']
  hash: Buffer
  now: number
  account: string | undefined
  parent?: string
}

const insertKey = (db: Db, { id, kind, name, hash, scope, now, ...more }: KeyRow) =>
  db.run(
    `insert into keys
       (id, kind, name, hash, scope, made_at, made_by, maker_kind, family, expires_at, account, parent, status_only)
     values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
    [
      ...[id, kind, name, hash, scope, now, more.by, more.byKind, more.family, more.expiresAt],
      ...[more.account, more.parent, more.statusOnly ? 1 : 0],
    ],
  )

const validName = ({ name, expiresAt }: NewKey, now: number): string => {
  const tidy = clean(name).trim()
  if (tidy === '' || tidy.length > 64)
    throw new AppError('invalid', 'The name must have 1 to 64 characters.', {
      next: 'Name it after the client that uses it, for example grafana or kitchen tablet.',
      details: { field: 'name' },
    })
  if (expiresAt !== undefined && !(expiresAt > now))
    throw new AppError('invalid', 'The expiry is in the past.', { details: { field: 'expires' } })
  return tidy
}
