/** Rewrites the JSON that a column holds. Migrations depend on it, so it must not change what it does. */
import type { Db } from '../db.ts'

export type StoredFields = Record<string, unknown>

/** Calls `change` for each object in the values that contain `sign`, and stores those that it has changed. */
export const rewriteJson = (
  db: Db,
  [table, column]: readonly [table: string, column: string],
  sign: string,
  change: (object: StoredFields) => void,
): void => {
  const keys = db
    .all<{ name: string }>('select name from pragma_table_info(?) where pk', [table])
    .map(({ name }) => name)
  const rows = db.all<Record<string, number | string>>(
    `select ${keys}, ${column} as json from ${table} where instr(${column}, ?) and json_valid(${column})`,
    [sign],
  )
  const visit = (_key: string, value: unknown): unknown => {
    if (typeof value === 'object' && value !== null) change(value as StoredFields)
    return value
  }
  for (const { json, ...row } of rows) {
    const changed = JSON.stringify(JSON.parse(`${json}`, visit))
    if (changed !== json)
      db.run(`update ${table} set ${column} = ? where (${keys}) = (${keys.map(() => '?')})`, [
        changed,
        ...keys.map((key) => row[key]),
      ])
  }
}
