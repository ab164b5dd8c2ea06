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

const listPlainApps = (db: Db): App[] =>
  listApps(db).filter(({ secret }) => secret.length > 0 && !isSealed(secret.toString()))

const OF_APP = `where account_id = ? and kind = 'app'`

/** Releases up to 0.6.0 stored the secrets as they are. SQL cannot encrypt, so this migration runs at each start. */
export const sealFormerAppSecrets = (db: Db): void => {
  db.exec('pragma secure_delete = on')
  for (const { id, secret } of listPlainApps(db))
    db.run(`update second_factors set secret = ? ${OF_APP}`, [sealAppSecret(db, secret), id])
  db.exec('pragma secure_delete = off')
}

/**
 * An update backs up before that migration. The row stays, so that a second factor is still asked for. Release 0.6.0
 * would compute codes from the empty secret, as anybody can, so every time step is marked as used.
 */
export const removePlainAppSecrets = (copy: Db): void => {
  for (const { id } of listPlainApps(copy))
    copy.run(`update second_factors set secret = x'', last_step = 9e15 ${OF_APP}`, [id])
}

export const listAccountsWithLostApp = (db: Db): string[] =>
  listApps(db).flatMap(({ name, secret }) => (openAppSecret(db, secret) ? [] : name))
