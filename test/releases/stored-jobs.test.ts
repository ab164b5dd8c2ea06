/**
 * The open jobs of releases. Their own code wrote their rows, in the scene of test/simulate/, and was killed at
 * the begin of the step that names each.
 */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { insideOf } from '../../lab/world/insides.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { readMigrations } from '../../lib/base/db/migrate.ts'
import { ROOT } from '../simulate/server.ts'
import { jobSuite } from '../support/job-scene.ts'
import { recorded } from './upgraded.ts'

const { test, open } = jobSuite('stored jobs')
const stored = JSON.parse(recorded('9eb92bd8', 'open-jobs.json'))

const OF_JOBS = readMigrations(join(ROOT, 'migrations')).filter(({ version }) =>
  [77, 81].includes(version),
)

/** The rows join a database of today, so they get the migrations of jobs by themselves. */
const insert = async (data: string, rows: string[]): Promise<void> => {
  const db = await openDb(join(data, 'jarvis.db'))
  db.exec(rows.join(';'))
  for (const { sql, step } of OF_JOBS) {
    db.exec(sql)
    step?.(db)
  }
  db.close()
}

const UNPROVEN = 'An earlier version of Jarvis began this job'
const ENDINGS = {
  'guest_restore_over: Shut down': `${UNPROVEN}.*has not changed 302`,
  'guest_restore_over: Restore over': `is gone or damaged.*is not restored`,
  'guest_update: Snapshot': `${UNPROVEN}.*Nothing was installed`,
  'guest_update: Install': `${UNPROVEN}.*may be updated`,
  'guest_update: Roll back': 'its rollback waits for you.*is not rolled back',
  'guest_restore: Restore it': 'is restored and stopped',
  'backup_test: Restore a copy': 'works: ',
  'node_update: Install': 'pve is updated',
}

for (const [name, ending] of Object.entries(ENDINGS))
  test(name, async () => {
    const s = await open()
    await s.away(0, () => insert(s.scene.machine.data, stored[name]))
    assert.match((await s.ended(1)).text, new RegExp(ending))
    assert.equal(s.tasksOn(302), [])
  })

for (const isApk of [true, false])
  test(`an update that has no step for restarts advises one only after apk (${isApk})`, async () => {
    const s = await open()
    await s.away(0, () =>
      insert(s.scene.machine.data, [
        ...stored['guest_update: Install'],
        `update jobs set input = json_set(input, '$.guests[0].isApk', json('${isApk}'))`,
        "update job_steps set state = 'done' where name = 'Install 302'",
      ]),
    )
    const { text } = await s.ended(1)
    assert.match(text, '302 wiki is updated: 3 packages.')
    assert.is(text.endsWith(' apk restarts no services: restart them, or the guest.'), isApk, text)
  })

const UPDATES = JSON.parse(recorded('169498de', 'open-jobs.json'))

for (const [name, { rows, snapshot, data }] of Object.entries(UPDATES))
  test(`an update of 169498de ends without a probation, and without a rollback that saves nothing (${name})`, async () => {
    const s = await open()
    const isBad = data?.isServiceBroken
    await s.away(0, async () => {
      await s.asRoot('POST', '/nodes/pve/lxc/302/snapshot', { snapname: snapshot })
      s.world.guest(302).data = data
      if (isBad) insideOf(s.world.guest(302)).units[0].state = 'failed'
      await insert(s.scene.machine.data, rows)
    })
    const { text, left } = await s.ended(1)
    if (isBad) {
      assert.match(text, 'its rollback waits for you')
      assert.equal(left.followUp.args, { vmid: 302, snapshot, backUp: true })
      return
    }
    assert.match(text, /is updated: 2 packages\.$/)
    assert.equal([s.world.guest(302).snapshots, s.scene.jarvis.probations.all()], [[], []])
  })

test.run()
