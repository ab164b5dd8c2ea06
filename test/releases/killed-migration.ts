/** An update of Jarvis that dies right before its migrations are committed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import * as assert from 'uvu/assert'
import { openDb } from '../../lib/base/db/db.ts'
import { schemaVersion } from '../../lib/base/db/migrate.ts'
import { root } from '../cli/driver.ts'

/** The tiny cache forces the unfinished changes onto the disk. Only this process can see them there for sure, because any connection that closes later deletes the log. */
const DIES_WHILE_MIGRATING = `
import { statSync } from 'node:fs'
import { openDb } from './lib/base/db/db.ts'
import { migrate, readMigrations } from './lib/base/db/migrate.ts'
const db = await openDb(process.argv[1])
db.exec('pragma cache_size = 1')
const migrations = readMigrations('migrations')
const last = migrations.at(-1)
const { step } = last
last.step = () => {
  step?.(db)
  if (statSync(process.argv[1] + '-wal').size > 0) process.kill(process.pid, 'SIGKILL')
}
migrate(db, migrations)`

export const readAll = async (file: string): Promise<string> => {
  const db = await openDb(file)
  const tables = db.all<{ name: string }>(
    "select name from pragma_table_list where type = 'table' and name not like 'sqlite%' order by name",
  )
  const all = [schemaVersion(db), tables.map(({ name }) => db.all(`select * from ${name}`))]
  db.close()
  return JSON.stringify(all)
}

/** Kills the migration of a database. Returns its content, which must be unchanged. */
export const killMigration = async (file: string): Promise<string> => {
  const before = await readAll(file)
  const args = ['--import', 'tsx', '--input-type=module', '-e', DIES_WHILE_MIGRATING, file]
  const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'ignore', 'inherit'] })
  const [, signal] = await once(child, 'close')
  assert.is(signal, 'SIGKILL')
  assert.is(await readAll(file), before)
  return before
}
