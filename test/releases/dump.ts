/** Turns the rows of a release into SQL, and that SQL into a database again. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { type Db, openDb, removeDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'

export const listRows = (db: Db, table: string, limit = -1): string[] => {
  const columns = db.all<{ name: string }>(`select name from pragma_table_info('${table}')`)
  const values = columns.map((one) => `quote("${one.name}")`).join(" || ',' || ")
  return db
    .all<{ row: string }>(`select ${values} as row from ${table} limit ${limit}`)
    .map(({ row }) => `replace into ${table} values (${row})`)
}

export const writeRelease = async (file: string, schema: number, rows: string[]): Promise<void> => {
  removeDb(file)
  const db = await openDb(file)
  migrate(db, readMigrations(join(import.meta.dirname, '../../migrations')).slice(0, schema))
  db.exec(`pragma foreign_keys = off; begin; ${rows.join(';')}; commit`)
  db.exec('pragma wal_checkpoint(truncate)')
  db.close()
}

/** The tracker of a new scene does not know the numbered writes of the recorded one. */
const dropWrites = (key: string, value: unknown): unknown => (key === 'records' ? {} : value)

export const readPacked = (release: string, file: string) =>
  JSON.parse(
    `${brotliDecompressSync(readFileSync(join(import.meta.dirname, release, file)))}`,
    dropWrites,
  )

/** `copies` has the path and the content in Base64 of each copy of a guest's file. */
export const writeCopies = (data: string, copies: [string, string][]): void => {
  mkdirSync(join(data, 'secrets.file-copies'))
  for (const [path, content] of copies) writeFileSync(join(data, path), content, 'base64')
}
