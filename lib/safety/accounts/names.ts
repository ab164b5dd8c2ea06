/**
 * Names of accounts, tokens and wall keys. The audit log tells requesters apart by them, so a name that
 * reads like another one is taken.
 */

import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import { withoutInvisible } from '../../base/invisible.ts'

/** Names that the audit log gives to others than people, tokens and wall keys. */
const RESERVED = /^(jarvis|somebody|command[ ._-]?line|the file stop|chat \(.*\))$/

/** As people read it: without case, invisible characters, and other notations of the same letters. */
const asRead = (name: string) => withoutInvisible(name.normalize('NFKC')).trim().toLowerCase()

export const isReserved = (name: string): boolean => RESERVED.test(asRead(name))

const isAmong = (db: Db, names: string, name: string) =>
  db.all<{ name: string }>(`select name from ${names}`).some((row) => asRead(row.name) === name)

/** Throws `conflict` if the name of a new account is taken. */
export const demandFreeName = (db: Db, name: string): void => {
  const wanted = asRead(name)
  if (isAmong(db, 'accounts', wanted))
    throw new AppError('conflict', `There is already an account named ${name}.`)
  const next = 'Choose another name, so that the audit log stays clear.'
  if (RESERVED.test(wanted))
    throw new AppError('conflict', `The name ${name} is reserved for Jarvis itself.`, { next })
  if (isAmong(db, 'removed_accounts', wanted))
    throw new AppError('conflict', `A removed account was named ${name}.`, { next })
  if (isAmong(db, 'keys where revoked_at is null', wanted))
    throw new AppError('conflict', `A token or wall key is named ${name}.`, { next })
}

/** Throws `conflict` if a token or wall key would carry the name of somebody else. */
export const demandOwnName = (db: Db, name: string): void => {
  const wanted = asRead(name)
  const isPerson = isAmong(db, 'accounts', wanted) || isAmong(db, 'removed_accounts', wanted)
  if (!isPerson && !RESERVED.test(wanted)) return
  throw new AppError(
    'conflict',
    isPerson ? `A person is named ${name}.` : `The name ${name} is reserved.`,
    {
      next: 'Name it after the client that uses it, for example grafana or kitchen tablet.',
      details: { field: 'name' },
    },
  )
}
