/** Empty databases of the newest schema. A copy takes a fiftieth of the time of all migrations. */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type Db, openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'

let template: Promise<string> | undefined
let copies = 0

const makeTemplate = async (): Promise<string> => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-databases-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  const db = await openDb(join(folder, 'template.db'))
  db.tx(() => migrate(db, readMigrations(join(import.meta.dirname, '../../migrations'))))
  db.close()
  return db.file
}

const templateFile = () => (template ??= makeTemplate())

/** Puts an empty database at `file`, unless there is one. */
export const prepareDb = async (file: string): Promise<void> => {
  if (existsSync(file)) return
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
  copyFileSync(await templateFile(), file)
}

/** Opens `file`, by default a new one that ends with the process. Writes do not wait for the disk. */
export const openTestDb = async (file?: string): Promise<Db> => {
  const path = file ?? join(dirname(await templateFile()), `${++copies}.db`)
  await prepareDb(path)
  const db = await openDb(path)
  db.exec('pragma synchronous = off')
  return db
}
