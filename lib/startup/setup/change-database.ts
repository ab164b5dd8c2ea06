/** Changes the database from the command line, and creates it before the first start. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock } from '../../base/clock.ts'
import { type Db, openDb } from '../../base/db/db.ts'
import { lockFolder } from '../../base/db/lock.ts'
import { migrate, readMigrations } from '../../base/db/migrate.ts'
import { createHostKeys, type HostKeys } from '../../cluster/ssh/host-keys.ts'

type Options = { data: string; root: string; clock: Clock }

/** Works beside a running server. Throws if the database cannot be written. */
export const changeDatabase = async (
  { data, root }: Pick<Options, 'data' | 'root'>,
  change: (db: Db) => void,
): Promise<void> => {
  const file = join(data, 'jarvis.db')
  const lock = existsSync(file) ? undefined : await lockFolder(data, 'setup')
  try {
    const db = await openDb(file)
    try {
      if (lock) migrate(db, readMigrations(join(root, 'migrations')))
      change(db)
    } finally {
      db.close()
    }
  } finally {
    lock?.release()
  }
}

/** A running server reads stored keys at its next connection. */
export const changeHostKeys = (options: Options, change: (keys: HostKeys) => void): Promise<void> =>
  changeDatabase(options, (db) => change(createHostKeys({ db, clock: options.clock })))
