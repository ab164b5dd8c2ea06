/** Changes host keys in the database, and creates the database before the first start. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock } from '../base/clock.ts'
import { openDb } from '../db/db.ts'
import { lockFolder } from '../db/lock.ts'
import { migrate, readMigrations } from '../db/migrate.ts'
import { createHostKeys, type HostKeys } from '../ssh/host-keys.ts'

type Options = { data: string; root: string; clock: Clock }

/**
 * Works beside a running server, which reads stored keys at its next connection. Throws if the
 * database cannot be written.
 */
export const changeHostKeys = async (
  { data, root, clock }: Options,
  change: (keys: HostKeys) => void,
): Promise<void> => {
  const file = join(data, 'jarvis.db')
  const lock = existsSync(file) ? undefined : await lockFolder(data, 'setup')
  try {
    const db = await openDb(file)
    try {
      if (lock) migrate(db, readMigrations(join(root, 'migrations')))
      change(createHostKeys({ db, clock }))
    } finally {
      db.close()
    }
  } finally {
    lock?.release()
  }
}
