/** Up to 0.6.0, others in the network could read the cookie of a session. */
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { root } from '../cli/driver.ts'
import { dbOf } from '../releases/upgraded.ts'

test('the update from 0.6.0 ends its sessions', async () => {
  const db = await dbOf('237ead13')
  assert.is(db.all('select id from sessions').length, 1)
  migrate(db, readMigrations(join(root, 'migrations')))
  assert.equal(db.all('select id from sessions'), [])
  db.close()
})

test.run()
