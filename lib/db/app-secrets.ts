/** The secrets of authenticator apps are sealed like the texts of edits, so a backup without secrets lacks their key. */
import type { Db } from './db.ts'
import { isSealed, LOST_TEXT, seal, unseal } from './sealed-texts.ts'

type App = { id: number; name: string; secret: Buffer }

export const sealAppSecret = (db: Db, secret: Buffer): Buffer =>
  Buffer.from(seal(db, secret.toString('hex')))

/** Returns undefined if the secret or its key was not in the restored backup. */
export const openAppSecret = (db: Db, stored: Buffer): Buffer | undefined => {
  // libsql returns a blob as an ArrayBuffer.
  const bytes = Buffer.from(stored)
  if (!isSealed(bytes.toString())) return bytes.length > 0 ? bytes : undefined
  const text = unseal(db, bytes.toString())
  return text === LOST_TEXT ? undefined : Buffer.from(text, 'hex')
}

/** The database of a backup can be older than the table. */
const listApps = (db: Db): App[] =>
  db.first(`select 1 from sqlite_schema where name = 'second_factors'`)
    ? db
        .all<App>(
          `select id, name, secret from second_factors join accounts on id = account_id where kind = 'app'`,
        )
        .map((app) => ({ ...app, secret: Buffer.from(app.secret) }))
    : []

const changePlain = (db: Db, change: (secret: Buffer) => Buffer): void => {
  for (const { id, secret } of listApps(db))
    if (secret.length > 0 && !isSealed(secret.toString()))
      db.run(`update second_factors set secret = ? where account_id = ? and kind = 'app'`, [
        change(secret),
        id,
      ])
}

/** Releases up to 0.6.0 stored the secrets as they are. SQL cannot encrypt, so this migration runs at each start. */
export const sealFormerAppSecrets = (db: Db): void => {
  db.exec('pragma secure_delete = on')
  changePlain(db, (secret) => sealAppSecret(db, secret))
  db.exec('pragma secure_delete = off')
}

/** An update backs up before that migration. The row stays, so that the password alone still opens nothing. */
export const removePlainAppSecrets = (copy: Db): void => changePlain(copy, () => Buffer.alloc(0))

export const listAccountsWithLostApp = (db: Db): string[] =>
  listApps(db).flatMap(({ name, secret }) => (openAppSecret(db, secret) ? [] : name))
