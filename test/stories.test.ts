/** One update and one restore through the whole server, for `npm test`. Their edge cases are slower tests. */
import * as assert from 'uvu/assert'
import { addBackup } from './simulate/cluster.ts'
import { runJob } from './support/run-job.ts'
import { updateSuite } from './support/update-scene.ts'

const { test, open } = updateSuite('stories')

test('a good update stays, and one that breaks its service is rolled back', async () => {
  const t = await open()
  assert.is((await t.update('2')).state, 'done')
  await t.update('3', {}, () => Object.assign(t.unit(), { state: 'failed' }))
  assert.equal([t.version(), t.unit().state], ['2', 'active'])
})

test('a restore brings the data of the backup back', async () => {
  const { scene, world } = await open()
  world.guest(302).data = { page: 'whole' }
  addBackup(world, world.guest(302), world.now())
  world.guest(302).data = { page: 'damaged' }
  const job = await scene.during(runJob(scene.jarvis, 'guest_restore_over', { vmid: 302 }))
  assert.equal([job.state, world.guest(302).data.page], ['done', 'whole'])
})

test.run()
