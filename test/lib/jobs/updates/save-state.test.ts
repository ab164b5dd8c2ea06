/** A rollback first saves what it would discard, or waits for the owner. */
import * as assert from 'uvu/assert'
import { addPbsStorage } from '../../../../lab/pbs/storage.ts'
import { createPbsWorld } from '../../../../lab/pbs/world.ts'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { secretNameOf } from '../../../../lib/incidents/alerts/secret-fields.ts'
import { jobSuite } from '../../../support/job-scene.ts'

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

/** The owner gets the usual alerts, and the next update is a bad one. */
const openWatched = async () => {
  const t = await open()
  const { alerts, secrets } = t.scene.jarvis
  const topics = ['critical', 'warning', 'failure']
  const channel = alerts.add({ kind: 'webhook', name: 'phone', settings: {}, topics }, 'test')
  secrets.set(secretNameOf(channel), 'https://alerts.invalid/hook', 'test')
  t.breakUpdate()
  return t
}
const listDowntimes = (t) =>
  t.scene.alerts.filter(({ subject }) => /off for a backup/.test(subject))

test('the alert about the rollback names that backup too', async () => {
  const t = await openWatched()
  await t.ended(await t.runUntil('Install', 'guest_update', UPDATE))
  const isNamed = () => t.scene.alerts.some(({ text }) => /is in the backup \S+vzdump/.test(text))
  assert.ok(await t.scene.pass(minutes(10), isNamed))
})

test('the owner hears at once of a slow backup, which ends after 30 minutes despite a kill', async () => {
  const t = await openWatched()
  const { tasks } = t.scene.cluster
  const { start } = tasks
  tasks.start = (request) => {
    const crawl = (work) => request.run({ ...work, take: () => work.take(hours(20)) })
    return start(request.type === 'vzdump' ? { ...request, run: crawl } : request)
  }
  const id = await t.runUntil('Install', 'guest_update', UPDATE)
  await t.untilTask('vzdump', 302)
  await t.scene.pass(minutes(1))
  assert.equal(
    [listDowntimes(t).map(({ topic }) => topic), t.statusOf()],
    [['critical'], 'stopped'],
  )
  await t.away(minutes(20))
  await t.scene.pass(minutes(11))
  const { text, left } = t.scene.jarvis.jobs.find(id)
  assert.match(text, 'its rollback waits for you. The backup had not ended after 30 minutes')
  assert.equal(
    [listTasks(t), t.statusOf(), left.followUp.tool, listDowntimes(t).length],
    [['vzshutdown', 'vzdump'], 'running', 'guest_rollback', 1],
  )
})

test('a .pxarexclude file makes the rollback wait, if the backup goes to a backup server', async () => {
  for (const files of [{}, { '/srv/.pxarexclude': { text: '*', at: 0 } }]) {
    const t = await open()
    fillBackupStorages(t)
    addPbsStorage(
      t.world,
      createPbsWorld(() => Math.floor(t.scene.clock.now() / 1000)),
    )
    const guest = t.world.guest(302)
    guest.data = { ...guest.data, files: { ...guest.data?.files, ...files } }
    t.breakUpdate()
    const { text } = await t.ended(await t.runUntil('Install', 'guest_update', UPDATE))
    const isWhole = Object.keys(files).length === 0
    assert.match(text, isWhole ? 'is in the backup pbs:' : 'is listed in /srv/.pxarexclude')
    assert.equal(listTasks(t), isWhole ? SAVED_FIRST : [])
  }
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
