/** A rollback first saves what it would discard, or waits for the owner. */
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { AppError } from '../../../lib/base/errors.ts'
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

test('a guest that ignores its shutdown is switched off, saved and rolled back', async () => {
  for (const tool of ['guest_update', 'guest_rollback']) {
    const t = await open()
    t.breakUpdate()
    t.world.guest(302).ignoresShutdown = true
    await t.call('guest_snapshot', { vmid: 302, name: 'good' })
    const args = tool === 'guest_update' ? UPDATE : { vmid: 302, snapshot: 'good' }
    await t.ended((await t.call(tool, args)).data.job)
    assert.equal([listTasks(t), t.statusOf()], [SAVED_FIRST, 'running'], tool)
  }
})

test('a guest that its owner has started since the shutdown is not rolled back', async () => {
  const t = await open()
  t.breakUpdate()
  const id = await t.runUntil('Install', 'guest_update', UPDATE)
  await t.untilTask('vzshutdown', 302)
  await t.away(minutes(2), () => t.owner('start'))
  assert.match((await t.ended(id)).text, 'was started outside this job')
  assert.equal([t.tasksOn().includes('vzrollback'), t.statusOf()], [false, 'running'])
})

test('nor is one without snapshots restored, if it has run since its backup', async () => {
  const t = await open('folder')
  t.breakUpdate(303)
  const id = await t.runUntil('Install', 'guest_update', { ...UPDATE, vmids: [303] })
  assert.ok(
    await t.scene.pass(minutes(30), () => t.tasksOn(303).slice(-2).join() === 'vzshutdown,vzdump'),
  )
  await t.away(minutes(10), async () => {
    await t.owner('start', 303)
    await t.scene.pass(minutes(1))
    await t.owner('stop', 303)
    await t.scene.pass(minutes(1))
  })
  assert.match((await t.ended(id)).text, 'was started outside this job')
  assert.not.ok(t.tasksOn(303).includes('vzrestore'))
})

test('a guest keeps running while another backup holds the lock of its node', async () => {
  for (const tool of ['guest_update', 'guest_rollback']) {
    const t = await open()
    t.breakUpdate()
    await t.call('guest_snapshot', { vmid: 302, name: 'good' })
    const { nodes } = t.scene.jarvis.proxmox
    const list = nodes.tasks
    const nightly = { upid: 'UPID:nightly', type: 'vzdump', id: '', starttime: 1 }
    nodes.tasks = async (node, filter, options) =>
      filter?.type === 'vzdump' && !filter.vmid ? [nightly] : list(node, filter, options)
    const args = tool === 'guest_update' ? UPDATE : { vmid: 302, snapshot: 'good' }
    const { left } = await t.ended((await t.call(tool, args)).data.job)
    assert.equal([listTasks(t), left.followUp.tool], [[], 'guest_rollback'], tool)
  }
})

test('files that vzdump.conf leaves out make the rollback wait for the owner', async () => {
  const t = await open('excluded')
  t.breakUpdate()
  const { text } = await t.ended(await t.runUntil('Install', 'guest_update', UPDATE))
  assert.match(text, /so its rollback waits for you\. Its backups leave out \//)
  assert.equal(listTasks(t), [])
})

test('a guest that runs during its backup is not rolled back long afterwards', async () => {
  const t = await open()
  t.breakUpdate()
  const { clusterJobs } = t.scene.jarvis
  const { start } = clusterJobs
  clusterJobs.start = (name, input, by) => {
    input.guests[0].stateBackup.staysOn = true
    return start(name, input, by)
  }
  const id = await t.runUntil('Install', 'guest_update', UPDATE)
  await t.untilTask('vzdump', 302)
  await t.away(minutes(15), () => t.owner('stop'))
  assert.match((await t.ended(id)).text, 'A rollback would lose')
  assert.equal([listTasks(t), t.statusOf()], [['vzdump'], 'stopped'])
})

test('a backup storage that does not answer keeps nobody from a rollback', async () => {
  const t = await open()
  await t.call('guest_snapshot', { vmid: 302, name: 'good' })
  t.scene.jarvis.proxmox.nodes.backupDefaults = async () => {
    throw new AppError('timeout', 'The storage does not answer.')
  }
  const { plan, whyNot } = await t.plan('guest_rollback', { vmid: 302, snapshot: 'good' })
  assert.match(plan.warnings.join(), 'cannot back it up first, so that loss is final. The storage')
  assert.is(whyNot, undefined)
})

test.run()
