/** The real record of changes in a temporary data folder, with copies of files switched on. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Db, openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { createFileCopies, type FileCopies } from '../../lib/cluster/changes/copies.ts'
import { type ChangeStore, createChangeStore } from '../../lib/cluster/changes/store.ts'

export type BenchRecord = { data: string; db: Db; store: ChangeStore; copies: FileCopies }

export const openRecord = async (): Promise<BenchRecord> => {
  const data = mkdtempSync(join(tmpdir(), 'jarvis-bench-'))
  process.on('exit', () => rmSync(data, { recursive: true, force: true }))
  const db = await openDb(join(data, 'jarvis.db'))
  db.exec('pragma synchronous = off')
  migrate(db, readMigrations(join(import.meta.dirname, '../../migrations')))
  const copies = createFileCopies(data)
  copies.setOn(true)
  return { data, db, copies, store: createChangeStore(db) }
}
