/** Each way in which the world can differ from an approval by the time an update installs or rolls back. */
import * as assert from 'uvu/assert'
import { owner } from '../../../../cli/drills/owner.ts'
import { setAilment } from '../../../../lab/world/ailments.ts'
import { days, hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { BACKUPS } from '../../../simulate/cluster.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open } = jobSuite('guards of an update', { probes: 'all' })
const UPDATE = ['guest_update', { vmids: [302], probationHours: 0 }]

const stop = async ({ scene, ended }, id) => {
  scene.jarvis.stop.press({ by: 'alice', from: '' })
  await ended(id)
  await scene.pass(seconds(30))
  scene.jarvis.stop.release({ by: 'alice', from: '', kind: 'person' })
}

test('a day after its snapshot it installs nothing, and cannot be tried again', async () => {
  const s = await open()
  const id = await s.runUntil('Snapshot', ...UPDATE)
  await s.untilTask('vzsnapshot', 302)
  await s.away(days(1))
  const job = await s.ended(id)
  assert.match(job.text, /not running for 24.h.*Nothing was installed in 302/)
  assert.not.ok(s.world.guest(302).data?.isUpdated)
  assert.equal([s.scene.jarvis.jobs.canRetry(job), job.left.followUp.tool], [false, 'guest_update'])
})

test('after many short absences, it installs nothing behind a snapshot that has grown old', async () => {
  const s = await open()
  const id = await s.killAt('Install', ...UPDATE)
  for (let n = 0; n < 7; n++) await s.away(minutes(55))
  assert.match((await s.ended(id)).text, /would now lose over 6 hours.*Nothing was installed/)
})

test('without its snapshot it installs nothing', async () => {
  const s = await open()
  const id = await s.killAt('Install', ...UPDATE)
  await s.away(0, async () => s.world.guest(302).snapshots.splice(0))
  assert.match((await s.ended(id)).text, /no longer exists.*Nothing was installed/)
})

test('after an absence, a broken update is not rolled back unasked, and one button does it', async () => {
  const s = await open()
  s.breakUpdate()
  const id = await s.runUntil('Check after', ...UPDATE)
  await s.away(hours(2))
  const { text, left } = await s.ended(id)
  assert.match(text, /not running for 2.h.*is not rolled back, although .*has failed/)
  assert.not.ok(s.tasksOn().includes('vzrollback'))
  const { state, data } = await s.call(left.followUp.tool, left.followUp.args)
  assert.is(state, 'done')
  assert.is((await s.ended(data.job)).state, 'done')
  assert.not.ok(s.world.guest(302).data?.isServiceBroken)
})

test('after an absence, a good update keeps its snapshot', async () => {
  const s = await open()
  const id = await s.runUntil('Check after', ...UPDATE)
  await s.away(hours(2))
  assert.match((await s.ended(id)).text, /is updated.*Its state from before is in the snapshot/)
  assert.is(s.world.guest(302).snapshots.length, 1)
})

test('many short absences allow no rollback over hours', async () => {
  const s = await open()
  s.breakUpdate()
  const id = await s.runUntil('Check after', ...UPDATE)
  for (let n = 0; n < 7; n++) await s.away(minutes(55))
  assert.match((await s.ended(id)).text, /written in 6.h.*so it waits for you/)
})

test('a guest that its owner shuts down is neither rolled back nor started', async () => {
  const s = await open()
  const id = await s.runUntil('Check after', ...UPDATE)
  await s.away(0, () => s.owner('stop'))
  assert.match((await s.ended(id)).text, 'was shut down outside this job')
  assert.equal([s.statusOf(), s.tasksOn()], ['stopped', ['vzsnapshot']])
})

test('a guest that its owner has rolled back is not called updated', async () => {
  const s = await open()
  const id = await s.runUntil('Check after', ...UPDATE)
  const [{ name }] = s.world.guest(302).snapshots
  const path = `/nodes/pve/lxc/302/snapshot/${name}/rollback`
  await s.away(0, () => s.asRoot('POST', path, { start: '1' }))
  assert.match((await s.ended(id)).text, 'was replaced outside this job')
})

test('a slow node and a full disk of Jarvis only delay the rollback', async () => {
  const s = await open()
  s.breakUpdate()
  const { machine, network, pass } = s.scene
  const id = await s.runUntil('Check after', ...UPDATE)
  machine.isFull = true
  await pass(minutes(4))
  machine.isFull = false
  for (const node of ['agent1', 'Home', 'pve']) network.faults.delays.set(node, seconds(60))
  await pass(minutes(4))
  network.faults.delays.clear()
  assert.match((await s.ended(id)).text, /is rolled back .* It works again/)
})

test('a backup that locks the guest between the guard and the rollback only delays it', async () => {
  const s = await open()
  s.breakUpdate()
  const id = await s.runUntil('Check after', ...UPDATE)
  const { guests } = s.scene.jarvis.sites.home.proxmox
  const { rollback } = guests
  guests.rollback = (...call) => {
    guests.rollback = rollback
    s.world.guest(302).lock = 'backup'
    s.scene.clock.after(minutes(2), () => delete s.world.guest(302).lock)
    return rollback(...call)
  }
  assert.match((await s.ended(id)).text, /is rolled back .* It works again/)
})

test('a clock that jumps forward cuts no wait short, and one that jumps back prolongs none', async () => {
  const s = await open()
  for (const jumpMs of [hours(1), -hours(2)]) {
    const id = await s.runUntil('Check its services', 'backup_test', { vmid: 303 })
    const began = s.scene.clock.now()
    await s.scene.pass(seconds(5))
    s.scene.machine.clockOffMs += jumpMs
    assert.is((await s.ended(id)).state, 'done')
    const tookMs = s.scene.clock.now() - began
    assert.ok(tookMs >= seconds(20) && tookMs < minutes(1), `${tookMs}`)
  }
})

test('after STOP in its snapshot or in the deletion of that, it can be tried again', async () => {
  for (const type of ['vzsnapshot', 'vzdelsnapshot']) {
    const s = await open()
    const id = await s.runUntil('Download', ...UPDATE)
    await s.untilTask(type, 302)
    await stop(s, id)
    s.scene.jarvis.jobs.retry(id, owner)
    const { state, text } = await s.ended(id)
    assert.equal([state, s.world.guest(302).snapshots], ['done', []], text)
  }
})

test('the backup of a VM needs room, although Proxmox reports no use of its disks', async () => {
  const s = await open()
  s.world.storage('local-lvm').type = 'lvm'
  const storage = s.world.storage(BACKUPS)
  storage.used = storage.total - 2 ** 20
  const { text } = await s.call('guest_update', { vmids: [101], saveTo: BACKUPS })
  assert.match(text, /has .* free, but the backup needs about/)
})

test('a node is not updated or rebooted days after its approval', async () => {
  for (const [step, left] of [
    ['Download', 'Nothing was installed on pve'],
    ['Verify', 'pve is updated, and still needs its reboot'],
  ]) {
    const s = await open()
    setAilment(s.world.node('pve'), 'updates-waiting', true)
    const id = await s.killAt(step, 'node_update', { nodes: ['pve'] })
    await s.away(days(3))
    assert.match((await s.ended(id)).text, new RegExp(`not running for 3.d.*${left}`))
  }
})

test.run()
