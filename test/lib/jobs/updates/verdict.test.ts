/** An update is rolled back only for its own fault, and only while little is lost. */

import * as assert from 'uvu/assert'
import { insideOf } from '../../../../lab/world/insides.ts'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { meaningOf, reasons } from '../../../../lib/incidents/diagnosis/reasons.ts'
import { faultsInside, faultsOfChecks } from '../../../../lib/jobs/judge/faults.ts'
import { updateSuite } from '../../../support/update-scene.ts'

const { test, open } = updateSuite('the verdict on an update')

const hasRolledBack = (t) => t.tasksOn().includes('vzrollback')

test('a service that migrates, or idles behind a closed port, gets its time', async () => {
  const t = await open({ probes: 'all' })
  for (const version of ['2+migrates10', '3+idles6'])
    assert.match((await t.update(version)).text, '302 wiki is updated')
  assert.equal(t.scene.alerts, [])
})

test('a worker that crashes during a migration gets its two minutes after that', async () => {
  const t = await open()
  const id = await t.install('2+migrates3')
  for (let crash = 1; crash <= 20; crash++) {
    await t.scene.pass(seconds(10))
    t.unit(302, 2).restarts = crash
  }
  assert.is((await t.ended(id)).state, 'done')
})

test('a slow migration also passes the rehearsal of a schedule', async () => {
  const t = await open()
  t.publish('2+migrates7')
  assert.match(await t.runSchedule(), '302 wiki is updated')
})

test('after 30 minutes the owner decides, and the incident ends when the service is there', async () => {
  const t = await open()
  const job = await t.update('2+migrates36')
  assert.match(job.text, 'It may still be starting. 302 wiki is not rolled back')
  assert.is(job.left.followUp.tool, 'guest_rollback')
  await t.until(() => t.scene.jarvis.jobs.needingAttention().length === 0)
  assert.equal([t.unit().conduct, hasRolledBack(t), t.snapshots().length], [undefined, false, 1])
})

test('a service that only answers with errors is rolled back, unless its retries allow that', async () => {
  const t = await open()
  assert.match((await t.update('2+late0')).text, /is rolled back.*HTTP 500.*It works again/)
  t.scene.jarvis.checks.remove('wiki', 'test')
  await t.addCheck('patient', 302, { retries: 12 })
  const id = await t.install('3', {}, () => Object.assign(t.unit(), { conduct: { answers: 500 } }))
  await t.scene.pass(minutes(9))
  t.unit().conduct = undefined
  assert.is((await t.ended(id)).state, 'done')
})

test('a service that a script stops after a good update causes no rollback', async () => {
  const t = await open({ probes: 'all' })
  for (const [version, stopMinutes, says] of [
    ['2', 4, '302 wiki is updated'],
    ['3', 15, 'Somebody may have stopped it on purpose'],
  ]) {
    const id = await t.install(version)
    await t.scene.pass(seconds(10))
    t.unit().state = 'inactive'
    await t.scene.pass(minutes(stopMinutes))
    t.unit().state = 'active'
    assert.match((await t.ended(id)).text, says)
  }
  assert.not.ok(hasRolledBack(t))
})

test('an update that leaves its service stopped is rolled back', async () => {
  const t = await open({ probes: 'all' })
  const job = await t.update('2', {}, () => Object.assign(t.unit(), { state: 'inactive' }))
  assert.match(job.text, 'is rolled back')
})

test('a unit that has failed together with its database is not rolled back', async () => {
  const t = await open({ probes: 'all' })
  await t.addCheck('db', 303)
  await t.addCheck('shop', 302, { dependsOn: 'db' })
  const { plan } = await t.plan('guest_update', { vmids: [302] })
  assert.match(plan.warnings.join(), '302 wiki depends on db, and a rollback does not undo')
  const id = await t.install('2', {}, () => {
    t.unit(303).conduct = { answers: 503 }
    t.unit().state = 'failed'
  })
  await t.scene.pass(minutes(4))
  t.unit(303).conduct = undefined
  assert.match((await t.ended(id)).text, 'Something that it may need has failed at the same time.')
  assert.not.ok(hasRolledBack(t))
})

test('an update is not blamed while a database that it may need is down', async () => {
  const t = await open({ probes: 'all' })
  const tcp = `${t.world.guest(303).net.ip}:80`
  await t.addCheck('db', 303, { http: undefined, tcp })
  const job = await t.update('2', {}, () => {
    t.unit(303).state = 'inactive'
    t.unit().conduct = { answers: 500 }
  })
  assert.match(job.text, 'db, which it may need, is down too')
  assert.equal([job.left.followUp.tool, hasRolledBack(t)], ['guest_rollback', false])
})

test('a restart that fails while the database is away causes no rollback', async () => {
  const t = await open({ probes: 'all' })
  await t.addCheck('db', 303)
  await t.addCheck('shop', 302, { dependsOn: 'db' })
  t.publish('2')
  const id = await t.runUntil('Restart services', 'guest_update', { vmids: [302] }, () => {
    t.unit(303).conduct = { answers: 503 }
    t.unit().isBroken = true
  })
  await t.scene.pass(minutes(1))
  t.unit(303).conduct = undefined
  t.unit().state = 'active'
  assert.is((await t.ended(id)).state, 'done')
})

test('neither a lost share nor a firewall on the way is the fault of the update', async () => {
  for (const [fault, says] of [
    [(inside) => Object.assign(inside, { firewall: 'outside' }), 'Nothing is seen to fail inside'],
    [
      (inside) => {
        inside.unmounted.add('/srv/data')
        inside.units[0].state = 'failed'
      },
      'the mount /srv/data has failed',
    ],
  ]) {
    const t = await open({ probes: 'all' })
    assert.match((await t.update('2', {}, () => fault(insideOf(t.world.guest(302))))).text, says)
    assert.not.ok(hasRolledBack(t))
  }
})

test('a device that is gone for a while neither blames the update nor counts as working', async () => {
  const t = await open()
  const id = await t.install('2', {}, () =>
    Object.assign(t.unit(), { lacks: '/dev/ttyUSB0', conduct: { answers: 500 } }),
  )
  await t.scene.pass(minutes(5))
  assert.is(t.scene.jarvis.jobs.find(id).state, 'running')
  Object.assign(t.unit(), { lacks: undefined, conduct: undefined })
  assert.equal([(await t.ended(id)).state, hasRolledBack(t)], ['done', false])
})

test('of the reasons outside a service, only those that an update can cause blame it', () => {
  const state = { check: { name: 'a' }, last: { code: 'refused' } }
  const blaming = reasons
    .filter((reason) => !['crashed', 'hangs', 'unknown'].includes(meaningOf(reason).cause))
    .filter(
      (reason) =>
        faultsOfChecks([state], { checks: ['a'] }, () => ({ reason }))[0].kind === 'broken',
    )
  assert.equal(blaming.sort(), [
    'cannot-save',
    'local-only',
    'missed-address',
    'needs-failed',
    'neighbour-failed',
    'no-docker',
    'no-such-unit',
    'refuses-clients',
    'removed',
    'unpublished',
  ])
})

test('a unit without a port that the update has removed is a fault', async () => {
  const t = await open()
  const job = await t.update('2', {}, () => insideOf(t.world.guest(302)).units.splice(2, 1))
  assert.match(job.text, 'cron.service no longer exists')
  assert.ok(hasRolledBack(t))
})

test('an update is not called good while a guest that depends on it fails', async () => {
  const t = await open()
  await t.addCheck('shop', 303, { dependsOn: 'wiki' })
  const job = await t.update('2', {}, () =>
    Object.assign(t.unit(303), { conduct: { answers: 500 } }),
  )
  assert.match(job.text, 'the check shop, which depends on it, fails')
  assert.equal([job.left.followUp.tool, hasRolledBack(t)], ['guest_rollback', false])
})

test('a worker that crashes every ten seconds is rolled back, and one that did so once is not', async () => {
  const t = await open()
  const worker = t.unit(302, 2)
  assert.is((await t.update('2', {}, () => Object.assign(worker, { restarts: 1 }))).state, 'done')
  const id = await t.install('3')
  for (let crash = 0; crash < 15; crash++) {
    await t.scene.pass(seconds(10))
    worker.restarts += 1
  }
  assert.match((await t.ended(id)).text, /is rolled back.*cron.service keeps restarting/)
})

test('a rollback of more than ten minutes waits for a click, whatever the clock of Jarvis says', async () => {
  const t = await open({ probes: 'all' })
  t.breakUpdate()
  const id = await t.killAt('Check after', 'guest_update', { vmids: [302] })
  await t.away(minutes(12), () => Object.assign(t.scene.machine, { clockOffMs: -minutes(11) }))
  const job = await t.ended(id)
  assert.match(job.text, /would lose what 302 wiki has written in 12.min.*, so it waits for you/)
  assert.equal([job.left.followUp.tool, hasRolledBack(t)], ['guest_rollback', false])
})

test('a late rollback from a backup waits for a click too', async () => {
  const t = await open('folder', { probes: 'all' })
  t.breakUpdate(303)
  const id = await t.killAt('Check after', 'guest_update', { vmids: [303] })
  await t.away(minutes(12))
  assert.match((await t.ended(id)).text, 'so it waits for you')
  assert.not.ok(t.tasksOn(303).includes('vzshutdown'))
})

test('a service that never works for 30 seconds in a row is not called good', async () => {
  const t = await open()
  const id = await t.install('2')
  for (let turn = 0; turn < 6; turn++) {
    await t.scene.pass(seconds(15))
    t.unit().conduct = turn % 2 ? undefined : { answers: 500 }
  }
  assert.is(t.scene.jarvis.jobs.find(id).state, 'running')
})

test('Proxmox starts the guest if Jarvis dies in the rollback, and the cards warn of that', async () => {
  const t = await open()
  t.breakUpdate()
  for (const [tool, args] of [
    ['guest_update', { vmids: [302] }],
    ['guest_update_schedule', { day: 'sunday' }],
  ])
    assert.match((await t.plan(tool, args)).plan.warnings.join(), 'set JARVIS_RUNS_IN first')
  await t.runUntil('Roll back', 'guest_update', { vmids: [302] })
  await t.untilTask('vzrollback', 302)
  await t.kill()
  await t.scene.pass(minutes(5))
  assert.is(t.statusOf(), 'running')
})

test('a guest that boots slowly after its rollback is not reported as broken', async () => {
  const t = await open()
  t.breakUpdate()
  const id = await t.runUntil('Roll back', 'guest_update', { vmids: [302] })
  await t.until(() => t.statusOf() === 'running' && !t.world.guest(302).data?.isServiceBroken)
  t.unit().state = 'inactive'
  await t.scene.pass(minutes(4))
  t.unit().state = 'active'
  assert.match((await t.ended(id)).text, 'It works again.')
})

test('a guest that moves during its check keeps its button', async () => {
  const t = await open()
  const job = await t.update('2', {}, () => Object.assign(t.world.guest(302), { node: 'agent1' }))
  assert.match(
    job.text,
    /^302 has left pve during its check. 302 wiki is on agent1 now.*jarvis-update-/,
  )
  assert.is(job.left.followUp.tool, 'guest_rollback')
})

test('the schedule skips a muted guest and one whose check flaps', async () => {
  const t = await open({ probes: 'all' })
  await t.addCheck('photos', 303)
  const photos = () => t.scene.jarvis.checks.list().find(({ check }) => check.name === 'photos')
  while (!photos().isFlapping) {
    insideOf(t.world.guest(303)).firewall = 'outside'
    await t.until(() => photos().status === 'down')
    insideOf(t.world.guest(303)).firewall = undefined
    await t.until(() => photos().status === 'up')
  }
  const until = t.scene.clock.now() + hours(8)
  t.scene.jarvis.incidents.mutes.add({ object: 'guest/302', until, reason: 'a move', madeBy: 'a' })
  for (const vmid of [302, 303]) t.publish('2', vmid)
  const text = await t.runSchedule()
  assert.match(text, '302 wiki: it is muted.')
  assert.match(text, '303 photos: its check photos is flapping.')
  assert.equal([t.version(), t.version(303)], ['1.0', '1.0'])
})

test('a dependant that flaps takes no part', async () => {
  const t = await open()
  await t.addCheck('shop', 303, { dependsOn: 'wiki' })
  const shop = () => t.scene.jarvis.checks.list().find(({ check }) => check.name === 'shop')
  const block = (firewall) => Object.assign(insideOf(t.world.guest(303)), { firewall })
  while (!shop().isFlapping) {
    block('outside')
    await t.until(() => shop().status === 'down')
    block(undefined)
    await t.until(() => shop().status === 'up')
  }
  assert.is((await t.update('2', {}, () => block('outside'))).state, 'done')
})

test('a mount that was lost before the update excuses nothing', () => {
  const before = { units: [], containers: [], ports: [], badMounts: ['/old'] }
  assert.equal(faultsInside({ silentShares: ['/old', '/new'] }, before, []), [
    { kind: 'elsewhere', text: 'the mount /new has failed', of: undefined },
  ])
})

test.run()
