/** Updates, rollbacks and restores of 302 on ZFS, beside tools that take and hold snapshots. */
import * as assert from 'uvu/assert'
import { publishService } from '../../../../lab/world/packages.ts'
import { poolFaultsOf } from '../../../../lab/world/pool-faults.ts'
import { zfsOf } from '../../../../lab/world/zfs.ts'
import { takeForeignSnapshot } from '../../../../lab/world/zfs-volumes.ts'
import { hours, minutes, seconds, sleep } from '../../../../lib/base/clock.ts'
import { jobSuite } from '../../../support/job-scene.ts'
import { actionRow } from '../../../support/test-jarvis.ts'

const { test, open } = jobSuite('jobs on ZFS')
const UPDATE = { vmids: [302], probationHours: 0 }
const DAILY = ['autosnap_2_daily', 'autosnap_1_daily', 'autosnap_0_daily']

const zfs = (s) => zfsOf(s.world.guest(302))
const foreign = (s) => zfs(s).foreign.map(({ name }) => name)
const listed = (s) => s.world.guest(302).snapshots.map(({ name }) => name)
const take = (s, name) => takeForeignSnapshot(s.world, s.world.guest(302), name)
const isBroken = (s) => Boolean(s.world.guest(302).data?.isServiceBroken)
const publishGood = (s) => publishService(s.world.guest(302), {})
const snapshot = async (s, snapname) => {
  await s.asRoot('POST', '/nodes/pve/lxc/302/snapshot', { snapname })
  await s.scene.pass(seconds(2))
}

test('a bad update is rolled back past newer snapshots, and the older ones stay', async () => {
  const s = await open('zfs', 'sanoid')
  s.breakUpdate()
  const { plan } = await s.plan('guest_update', UPDATE)
  assert.match(plan.goes, 'ZFS snapshots that other tools take meanwhile')
  const id = await s.runUntil('Install', 'guest_update', UPDATE)
  take(s, 'syncoid_nas with a space')
  const job = await s.ended(id)
  assert.match(job.text, /is rolled back .* It works again\..* a replication may need it/)
  assert.equal([isBroken(s), foreign(s), listed(s).length], [false, DAILY, 1])
})

test('a snapshot that is taken while Proxmox stops the guest leaves it neither locked nor off', async () => {
  const s = await open('zfs')
  s.breakUpdate()
  const id = await s.runUntil('Roll back', 'guest_update', UPDATE)
  await s.untilTask('vzrollback', 302)
  take(s, 'autosnap_late')
  assert.match((await s.ended(id)).text, 'It works again')
  assert.equal([s.statusOf(), s.world.guest(302).lock, isBroken(s)], ['running', undefined, false])
  assert.is(s.tasksOn().filter((type) => type === 'vzrollback').length, 2)
})

test('a rollback waits for a running send, and deletes nothing if a clone is in the way', async () => {
  for (const [obstacle, expected] of [
    ['held', /It works again/],
    ['cloned', /autosnap_new: it has a clone.* is not rolled back/],
  ]) {
    const s = await open('zfs')
    s.breakUpdate()
    const id = await s.runUntil('Install', 'guest_update', UPDATE)
    for (const name of ['autosnap_free', 'autosnap_new']) take(s, name)
    zfs(s)[obstacle].add('autosnap_new')
    await s.scene.pass(minutes(5))
    assert.equal(foreign(s), ['autosnap_free', 'autosnap_new'])
    zfs(s).held.clear()
    assert.match((await s.ended(id)).text, expected)
  }
})

test('nothing is updated, rolled back or restored on a suspended pool', async () => {
  const s = await open('zfs', { probes: 'all' })
  publishGood(s)
  await snapshot(s, 'first')
  const rollback = { vmid: 302, snapshot: 'first', backUp: false }
  assert.match((await s.plan('guest_rollback', rollback)).plan.undo, 'back it up first')
  poolFaultsOf(s.world.node('pve')).add('suspended')
  const calls = {
    guest_update: UPDATE,
    guest_rollback: rollback,
    guest_restore_over: { vmid: 302 },
  }
  for (const [tool, args] of Object.entries(calls)) {
    const said = await s.plan(tool, args).catch(({ message }) => message)
    assert.match(JSON.stringify(said), 'The ZFS pool rpool on pve is suspended or missing', tool)
  }
})

test('a good update stays good if its snapshot is held, before or during the deletion', async () => {
  for (const isLate of [false, true]) {
    const s = await open('zfs')
    publishGood(s)
    const id = await s.runUntil('Install', 'guest_update', UPDATE)
    if (isLate) await s.untilTask('vzdelsnapshot', 302)
    zfs(s).held.add(listed(s)[0])
    const { state, text } = await s.ended(id)
    assert.match(text, /is updated: .* cannot be deleted yet\. .*held/)
    assert.equal([state, s.world.guest(302).lock, listed(s).length], ['done', undefined, 1])

    zfs(s).held.clear()
    publishGood(s)
    await s.ended((await s.call('guest_update', UPDATE)).data.job)
    assert.equal(listed(s), [])
  }
})

test('a schedule of an earlier release leaves out a guest with foreign snapshots until it is approved anew', async () => {
  const s = await open('zfs', 'sanoid')
  publishGood(s)
  const { schedules } = s.scene.jarvis.clusterJobs
  const hour = new Date(s.scene.clock.now()).getUTCHours()
  const args = {
    day: 'daily',
    hour,
    hours: 3,
    packages: 'all',
    images: false,
    waitDays: 0,
    reboot: false,
    probationHours: 24,
  }
  schedules.set(undefined, { ...args, approvedBy: 'owner', approvedAt: s.scene.clock.now() })
  assert.ok(await s.scene.pass(hours(4), () => schedules.runOf(undefined)?.report !== undefined))
  assert.match(schedules.runOf(undefined).report.text, 'Save and approve the schedule again')
  assert.not.ok(s.world.guest(302).data?.isUpdated)

  await s.call('guest_update_schedule', {
    ...args,
    hour: new Date(s.scene.clock.now()).getUTCHours(),
  })
  assert.ok(await s.scene.pass(hours(1), () => s.world.guest(302).data?.isUpdated))
})

test('the card of a rollback names the newer foreign snapshots, which then go', async () => {
  const s = await open('zfs', 'sanoid')
  await snapshot(s, 'before')
  take(s, 'autosnap_hourly')
  const args = { vmid: 302, snapshot: 'before', backUp: false }
  const { plan } = await s.plan('guest_rollback', args)
  assert.match(plan.goes, /1 ZFS snapshot that Proxmox does not list, from .* \(autosnap_hourly\)/)
  assert.not.ok(plan.checked.includes('It is the newest snapshot'))
  assert.match((await s.call('guest_rollback', args)).text, 'is back at the snapshot before')
  assert.equal(foreign(s), DAILY)
})

test('a snapshot that the owner takes in Proxmox while the card is made is not taken for a foreign one', async () => {
  const s = await open('zfs')
  await snapshot(s, 'before')
  const { snapshots } = s.world.guest(302)
  const state = zfs(s)
  const { held } = state
  // The script of the reading asks for the holds, so this is the moment in which it runs.
  Object.defineProperty(state, 'held', {
    get() {
      if (snapshots.length === 1)
        snapshots.push({ ...snapshots[0], name: 'late', at: s.world.now() })
      return held
    },
  })
  const { whyNot } = await s.plan('guest_rollback', {
    vmid: 302,
    snapshot: 'before',
    backUp: false,
  })
  assert.match(whyNot, 'in Proxmox: late.')
})

test('what ZFS would refuse gets no approval', async () => {
  const s = await open('zfs', 'sanoid', 'token')
  for (const name of ['first', 'second']) await snapshot(s, name)
  const whyNot = async (tool, args) => (await s.plan(tool, { vmid: 302, ...args })).whyNot
  assert.match(await whyNot('guest_rollback', { snapshot: 'first' }), 'in Proxmox: second.')
  assert.is(await whyNot('guest_rollback', { snapshot: 'second' }), undefined)
  zfs(s).cloned.add(DAILY[0])
  assert.match(await whyNot('guest_restore_over', {}), 'it has a clone')
})

test('a rollback that fails does not say that the guest is back', async () => {
  const s = await open('zfs')
  await snapshot(s, 'before')
  const called = s.call('guest_rollback', { vmid: 302, snapshot: 'before', backUp: false })
  const { start } = s.scene.cluster.tasks
  s.scene.cluster.tasks.start = (request) => {
    take(s, 'autosnap_late')
    return start(request)
  }
  const { state, text } = await called
  assert.is(state, 'failed')
  assert.match(text, 'not most recent snapshot')
  assert.not.match(text, 'is back at')
})

const ROLLBACK = ['guest_rollback', { vmid: 302, snapshot: 'before', backUp: false }]
const stateOf = (s) => [s.statusOf(), s.world.guest(302).lock]
/** Another tool takes a snapshot while Proxmox stops the guest, for so many rollbacks. */
const interfere = (s, times, then = () => {}) => {
  const { tasks } = s.scene.cluster
  const { start } = tasks
  let left = times
  tasks.start = (request) => {
    if (request.type === 'vzrollback' && left-- > 0)
      s.scene.clock.after(seconds(1), () => {
        take(s, 'autosnap_late')
        then()
      })
    return start(request)
  }
}
/** The action may outlast its request. */
const rollBack = async (s) => {
  const { id } = await s.call(...ROLLBACK)
  const row = () => actionRow(s.scene.jarvis.db, id)
  assert.ok(await s.scene.pass(minutes(15), () => row().state !== 'running'))
  return row()
}

test('guest_rollback tries again after a late snapshot, and waits while that is being sent', async () => {
  const s = await open('zfs')
  await snapshot(s, 'before')
  assert.match((await s.plan(...ROLLBACK)).plan.goes, 'that other tools take until then')
  interfere(s, 1, () => {
    zfs(s).held.add('autosnap_late')
    s.scene.clock.after(minutes(1), () => zfs(s).held.clear())
  })
  assert.match((await rollBack(s)).text, 'is back at the snapshot before and is running')
  assert.equal([stateOf(s), foreign(s)], [['running', undefined], []])
})

test('between two attempts of guest_rollback on a slow node, only the failed task is reported', async () => {
  const s = await open('zfs')
  await snapshot(s, 'before')
  const { bus, ssh } = s.scene.jarvis
  const opened = []
  bus.on('incident.opened', ({ target, text }) => target === 'guest/302' && opened.push(text))
  const { exec } = ssh
  let unlocks = 0
  ssh.exec = async (...args) => {
    if (JSON.stringify(args).includes('unlock')) {
      unlocks++
      await sleep(s.scene.clock, minutes(1))
    }
    return exec(...args)
  }
  interfere(s, 1)
  assert.match((await rollBack(s)).text, 'is back at the snapshot before and is running')
  assert.equal([unlocks, opened], [1, ['Rollback of 302 wiki failed.']])
})

test('if ZFS keeps refusing guest_rollback, the guest runs again and is not rolled back', async () => {
  for (const isCloned of [false, true]) {
    const s = await open('zfs')
    await snapshot(s, 'before')
    interfere(s, 9, () => isCloned && zfs(s).cloned.add('autosnap_late'))
    const { state, text } = await rollBack(s)
    assert.match(text, isCloned ? 'it has a clone' : 'more recent snapshots')
    assert.match(text, 'is running, and is not rolled back to before')
    assert.equal([state, stateOf(s)], ['failed', ['running', undefined]])
  }
})

test('a guest of which only some disks may be rolled back is unlocked, but not started', async () => {
  const update = async (s) => {
    s.breakUpdate()
    const job = await s.ended((await s.call('guest_update', UPDATE)).data.job)
    assert.is(job.left.followUp.tool, 'guest_rollback')
    return job
  }
  for (const act of [rollBack, update]) {
    const s = await open('zfs')
    const { volid } = s.world.guest(302).disk
    s.world.guest(302).own.mp0 = `${volid.replace(/\d+$/, '7')},mp=/data,backup=1,size=1G`
    await snapshot(s, 'before')
    interfere(s, 9)
    assert.match((await act(s)).text, 'Some of its disks may be rolled back')
    assert.equal(stateOf(s), ['stopped', undefined])
  }
})

test('the incident says that a snapshot of the owner is in the way of the rollback', async () => {
  const s = await open('zfs')
  s.breakUpdate()
  const id = await s.runUntil('Install', 'guest_update', UPDATE)
  await snapshot(s, 'mine')
  assert.match(
    (await s.ended(id)).text,
    /is not rolled back.*delete the newer ones in Proxmox: mine/,
  )
})

test('the card of a restore names the snapshots and properties that go with the volumes', async () => {
  const s = await open('zfs', 'sanoid', 'token')
  zfs(s).properties[s.world.guest(302).disk.volid] = ['recordsize', 'com.sun:auto-snapshot']
  const { goes } = (await s.plan('guest_restore_over', { vmid: 302 })).plan
  assert.match(goes, '3 ZFS snapshots that Proxmox does not list, the oldest from 2026-06-07')
  assert.match(goes, 'the ZFS properties com.sun:auto-snapshot, recordsize')
  assert.match(goes, 'new names')
})

test('an update that can only be undone from a backup names them too, and what it does not reach', async () => {
  const s = await open('zfs', 'sanoid', 'token')
  s.world.guest(302).own.mp0 = '/srv/wiki,mp=/wiki'
  s.breakUpdate()
  assert.match((await s.plan('guest_update', UPDATE)).plan.goes, 'loses for good 3 ZFS snapshots')
  const schedule = await s.plan('guest_update_schedule', { day: 'daily' })
  assert.match(JSON.stringify(schedule.plan.listings), '302 wiki: it can take no snapshot')
  const job = await s.ended((await s.call('guest_update', UPDATE)).data.job)
  assert.match(job.text, /It works again\..* A rollback does not reach \/srv\/wiki of its node\./)
})

test.run()
