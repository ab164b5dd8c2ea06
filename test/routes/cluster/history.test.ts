/** One job or cause is one row, with its result first. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { readFeed } from '../../../routes/cluster/history.ts'
import { extraOf } from '../../../routes/cluster/panel-data.ts'
import { historyOf } from '../../../views/panels/history.ts'
import { jarvis } from '../../../views/panels/jarvis.ts'
import { tasks } from '../../../views/panels/tasks.ts'
import { jobSuite } from '../../support/job-scene.ts'

const { test, open } = jobSuite('the history')

const rowsOf = (app, since, openOnly = false) =>
  historyOf(readFeed(app, openOnly))
    .filter(({ at }) => at >= since)
    .map(({ text }) => text)
const modelOf = (panel, app) => panel.model(app.cluster.snapshot(), extraOf(app, true))

test('a restore test and an update that is rolled back are one row each, also for viewers', async () => {
  const { scene, call, ended, breakUpdate } = await open()
  const since = scene.clock.now()
  await ended((await call('backup_test', { vmid: 302 })).data.job)
  breakUpdate()
  await ended((await call('guest_update', { vmids: [302] })).data.job)
  await scene.pass(minutes(1))
  const { name } = scene.world.guest(302)
  const [, tested] = rowsOf(scene.jarvis, since)
  assert.match(tested, new RegExp(`^Restore test of 302 ${name} is done. The backup .* works: `))
  const rows = [
    `The update of 3 packages in ${name} did not work, so Jarvis rolled it back. Everything works again. alice asked for it.`,
    tested,
  ]
  assert.equal(rowsOf(scene.jarvis, since), rows)
  assert.equal(rowsOf(scene.jarvis, since, true), rows)
  assert.match(
    modelOf(jarvis, scene.jarvis).rows.find(({ id }) => id === 'jarvis-last').is,
    rows[0],
  )
  const copies = modelOf(tasks, scene.jarvis).rows.filter(({ object }) => object > 900_000)
  assert.equal([...new Set(copies.map(({ subject }) => subject))], ['test copy'])
})

test.run()
