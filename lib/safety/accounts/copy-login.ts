/** Copies an account's password, second factors and sessions into another database of the same version. */
import { openAppSecret, sealAppSecret } from '../../base/db/app-secrets.ts'
import type { Db, SqlValue } from '../../base/db/db.ts'

type Row = Record<string, SqlValue>

const TABLES = ['sessions', 'second_factors', 'recovery_codes', 'passkeys', 'unconfirmed_logins']

const insertRow = (db: Db, table: string, row: Row): void => {
  const columns = Object.keys(row)
  // libsql returns a blob as an ArrayBuffer, which it cannot bind.
  const values = Object.values(row).map((value) =>
    value instanceof ArrayBuffer ? Buffer.from(value) : value,
  )
  db.run(
    `insert into ${table} (${columns.join()}) values (${columns.map(() => '?').join()})`,
    values,
  )
}

/** Each data folder has its own key. */
const sealAnew = (from: Db, to: Db, row: Row): Row => {
  const secret = row.secret && openAppSecret(from, row.secret as Buffer)
  return secret ? { ...row, secret: sealAppSecret(to, secret) } : row
}

/** Replaces an account of the same name. The copy dates from `now`, so it has a first day of its own. */
export const copyLogin = (from: Db, to: Db, name: string, now: number): void => {
  const { id, ...account } = from.first<Row>(
    'select id, name, password, role, password_at from accounts where name = ?',
    [name],
  )!
  to.tx(() => {
    to.run(
      `insert into accounts (name, password, role, created_at, password_at)
       values (:name, :password, :role, :now, :password_at)
       on conflict (name) do update set password = :password, role = :role,
         created_at = :now, password_at = :password_at`,
      { ...account, now },
    )
    const copy = to.first<{ id: number }>('select id from accounts where name = ?', [name])!
    for (const table of TABLES) {
      to.run(`delete from ${table} where account_id = ?`, [copy.id])
      for (const row of from.all<Row>(`select * from ${table} where account_id = ?`, [id]))
        insertRow(to, table, { ...sealAnew(from, to, row), account_id: copy.id })
    }
  })
}
