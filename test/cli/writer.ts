/** Writes to the database of a folder without end, and prints each row number once it is stored. */
import { writeSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../../lib/base/clock.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { lockFolder } from '../../lib/base/db/lock.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { createWriteBuffer } from '../../lib/base/db/write-buffer.ts'
import { createAuth } from '../../lib/safety/accounts/auth.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { createAdmin } from '../../lib/startup/setup/admin.ts'
import { testSecrets } from '../support/secrets.ts'

const write = async (folder: string) => {
  await lockFolder(folder, 'writer')
  const db = await openDb(join(folder, 'jarvis.db'))
  migrate(db, readMigrations(join(import.meta.dirname, '../../migrations')))
  const clock = systemClock
  const auth = createAuth({ db, clock, sessions: { idleHours: 1, absoluteDays: 1 } })
  const admin = createAdmin({
    auth,
    auditLog: createAuditLog({ db, clock }),
    db,
    secrets: testSecrets({ db, clock, data: folder }),
  })
  // Rows that are not reported fill the same log, in transactions of their own.
  const buffer = createWriteBuffer(db, { clock, everyMs: 1, atRows: 5 })
  for (let i = 0; ; i++) {
    const name = `${process.pid}-${i}`
    const { key } = await admin.createToken({ name, scope: 'view' })
    writeSync(1, `${key.id}\n`)
    for (let n = 0; n < 3; n++)
      buffer.add(
        'insert into events (at, kind, severity, subject, payload) values (?, ?, ?, ?, ?)',
        [i, 'test', 0, '', 'x'.repeat(500)],
      )
    if (i % 5 === 0) await new Promise((done) => setImmediate(done))
  }
}

await write(process.argv[2]!)
