/**
 * The open jobs of 9eb92bd8. Its own code wrote their rows, in the scene of test/simulate/, and was killed at
 * the begin of the step that names each.
 */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { openDb } from '../../lib/db/db.ts'
import { jobSuite } from '../support/job-scene.ts'
import { recorded } from './upgraded.ts'

const { test, open } = jobSuite('stored jobs')
const stored = JSON.parse(recorded('9eb92bd8', 'open-jobs.json'))

const UNPROVEN = 'An earlier version of Jarvis began this job'
const ENDINGS = {
  'guest_restore_over: Shut down': `${UNPROVEN}.*has not changed 302`,
  'guest_restore_over: Restore over': `is gone or damaged.*is not restored`,
  'guest_update: Snapshot': `${UNPROVEN}.*Nothing was installed`,
  'guest_update: Install': `${UNPROVEN}.*may be updated`,
  'guest_update: Roll back': `${UNPROVEN}.*is not rolled back`,
  'guest_restore: Restore it': 'is restored and stopped',
  'backup_test: Restore a copy': 'works: ',
  'node_update: Install': 'pve is updated',
}

for (const [name, ending] of Object.entries(ENDINGS))
  test(name, async () => {
    const s = await open()
    await s.away(0, async () => {
      const db = await openDb(join(s.scene.machine.data, 'jarvis.db'))
      db.exec(stored[name].join(';'))
      db.close()
    })
    assert.match((await s.ended(1)).text, new RegExp(ending))
    assert.equal(s.tasksOn(302), [])
  })

test.run()
