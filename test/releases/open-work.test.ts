/**
 * The code of f76933e6 wrote these rows in this scene, and was killed. It left two outages, one of them acknowledged,
 * an update of 302 on probation, a second update in its last check, and a request to stop that guest.
 */

import { spawnSync } from 'node:child_process'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { approve } from '../../cli/drills/owner.ts'
import { hours, minutes } from '../../lib/base/clock.ts'
import { restore } from '../../lib/db/backup.ts'
import { openDb } from '../../lib/db/db.ts'
import { schemaVersion } from '../../lib/db/migrate.ts'
import { ROOT } from '../simulate/server.ts'
import { updateSuite } from '../support/update-scene.ts'
import { writeRelease } from './dump.ts'
import { recorded } from './upgraded.ts'

const { test, open } = updateSuite('the open work of a release')
const { at, wiki, rows } = JSON.parse(recorded('f76933e6', 'open-work.json'))
const SCHEMA = 55

/** The tiny cache forces the unfinished changes onto the disk. */
const DIES_WHILE_MIGRATING = `
import { openDb } from './lib/db/db.ts'
import { migrate, readMigrations } from './lib/db/migrate.ts'
const db = await openDb(process.argv[1])
db.exec('pragma cache_size = 1')
const migrations = readMigrations('migrations')
Object.defineProperty(migrations.at(-1), 'sql', { get: () => process.kill(process.pid, 'SIGKILL') })
migrate(db, migrations)`

const readAll = async (file: string): Promise<string> => {
  const db = await openDb(file)
  const tables = db.all<{ name: string }>(
    "select name from pragma_table_list where type = 'table' and name not like 'sqlite%' order by name",
  )
  const all = [schemaVersion(db), tables.map(({ name }) => db.all(`select * from ${name}`))]
  db.close()
  return JSON.stringify(all)
}

test('all of it ends properly after an interrupted update, and the copy leads back', async () => {
  const t = await open()
  const { scene, world } = t
  const file = join(scene.machine.data, 'jarvis.db')
  let before = ''
  await t.away(at - scene.clock.now() + minutes(1), async () => {
    await writeRelease(file, SCHEMA, rows)
    before = await readAll(file)
    const args = ['--import', 'tsx', '--input-type=module', '-e', DIES_WHILE_MIGRATING, file]
    const { signal, stderr } = spawnSync(process.execPath, args, { cwd: ROOT })
    assert.is(signal, 'SIGKILL', String(stderr))
    assert.ok(statSync(`${file}-wal`).size > 0)
    assert.is(await readAll(file), before)
    Object.assign(world.guest(302), wiki)
    for (const vmid of [101, 303]) t.unit(vmid).conduct = { answers: 500 }
  })
  const { incidents, jobs, probations, safety } = scene.jarvis
  const outages = [101, 303].map(
    (vmid) => incidents.active().find(({ problem }) => problem === `check.down guest/${vmid}`).id,
  )
  const listStates = () => outages.map((id) => incidents.find(id).state)
  const [job] = jobs.open()
  assert.ok(probations.all().length > 0)
  await scene.pass(minutes(2))
  assert.equal(listStates(), ['open', 'dismissed'])

  const { state, text } = await t.ended(job.id)
  assert.equal([state, t.version()], ['done', '3'], text)
  await t.until(() => listStates().every((one) => one === 'resolved'), minutes(20))
  for (const id of outages) assert.is(incidents.find(id).end.cause.who, 'Jarvis')

  const approved = await scene.during(approve(scene.jarvis, safety.approvals.waiting()[0].id))
  assert.ok(await scene.pass(minutes(1), () => t.statusOf() === 'stopped'), approved.text)
  await t.asRoot('POST', '/nodes/pve/lxc/302/status/start')

  assert.ok(t.snapshots().length > 0)
  await t.away(hours(25))
  await t.until(() => scene.jarvis.probations.all().length === 0, minutes(20))
  assert.equal(t.snapshots(), [])

  await t.kill()
  await restore(`${file}.before-${SCHEMA + 1}`, file, SCHEMA)
  assert.is(await readAll(file), before)
})

test.run()
