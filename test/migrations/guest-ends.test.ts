/** Ends of guests that the release with schema 35 has stored. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { silentLog as log } from '../../lib/base/log.ts'
import { createGuestEndStore } from '../../lib/incidents/guest-end-store.ts'

const migration = suite('migration of the ends of guests')

migration('all are kept, and a "clean" end becomes one of unknown cause', async () => {
  const db = await openDb(':memory:')
  const all = readMigrations(join(import.meta.dirname, '../../migrations'))
  migrate(db, all.slice(0, 35))
  db.exec(`insert into guest_ends values
    (101, 1000, 'root@pam', 1, null), (102, 2000, null, 1, 'clean'), (103, 3000, null, 0, 'oom-kill')`)
  migrate(db, all)
  const ends = [...createGuestEndStore({ db, log }).all]
  assert.equal(
    ends.map(([vmid, end]) => [vmid, end.at, end.by, end.shouldRun, end.sign, end.isPending]),
    [
      [101, 1000, 'root@pam', true, undefined, false],
      [102, 2000, undefined, true, undefined, false],
      [103, 3000, undefined, false, 'oom-kill', false],
    ],
  )
  db.close()
})

migration.run()
