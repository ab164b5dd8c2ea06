/** A rollback first saves what it would discard, or waits for the owner. */
import * as assert from 'uvu/assert'
import { seconds } from '../../../lib/base/clock.ts'
import { jobSuite } from '../../support/job-scene.ts'

const { test, open } = jobSuite('the backup before a rollback')
const UPDATE = { vmids: [302], probationHours: 0 }

const isBroken = (t) => Boolean(t.world.guest(302).data?.isServiceBroken)
const listTasks = (t) => t.tasksOn().filter((type) => /shutdown|dump|rollback/.test(type))
const fillBackupStorages = (t) => {
  for (const storage of t.world.storages)
    if (storage.content.includes('backup')) storage.full = true
}
const SAVED_FIRST = ['vzshutdown', 'vzdump', 'vzrollback']

test('the automatic rollback shuts the guest down, backs it up and names that backup', async () => {
  const t = await open()
  t.breakUpdate()
  const { text } = await t.ended(await t.runUntil('Install', 'guest_update', UPDATE))
  assert.match(text, /It works again\. What it had written since then is in the backup \S+vzdump/)
  assert.equal([listTasks(t), isBroken(t), t.statusOf()], [SAVED_FIRST, false, 'running'])
})

test('a kill during that backup leads to no second backup and no second rollback', async () => {
  const t = await open()
  t.breakUpdate()
  const id = await t.killAt('Roll back', 'guest_update', UPDATE)
  await t.away(seconds(1))
  await t.untilTask('vzdump', 302)
  await t.away(seconds(1))
  assert.match((await t.ended(id)).text, 'It works again')
  assert.equal(listTasks(t), SAVED_FIRST)
})

for (const when of ['before', 'during'])
  test(`a storage that is full ${when} the update leaves the rollback to the owner`, async () => {
    const t = await open()
    t.breakUpdate()
    if (when === 'before') {
      fillBackupStorages(t)
      const { plan } = await t.plan('guest_update', UPDATE)
      assert.match(plan.warnings.join(), 'could not back 302 wiki up before a rollback')
    }
    const id = await t.runUntil('Install', 'guest_update', UPDATE)
    fillBackupStorages(t)
    const { text, left } = await t.ended(id)
    assert.match(text, 'cannot back 302 wiki up first, so its rollback waits for you')
    assert.equal(
      [listTasks(t), t.statusOf(), left.followUp.tool],
      [[], 'running', 'guest_rollback'],
    )
  })

test('a rollback on request backs up first unless it is told not to', async () => {
  const t = await open()
  await t.call('guest_snapshot', { vmid: 302, name: 'good' })
  const { data } = await t.call('guest_rollback', { vmid: 302, snapshot: 'good' })
  assert.is((await t.ended(data.job)).state, 'done')
  assert.equal(listTasks(t), SAVED_FIRST)
})

test.run()
