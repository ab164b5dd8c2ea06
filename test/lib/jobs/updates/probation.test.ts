/** The day after an update. */
import * as assert from 'uvu/assert'
import { approve, owner } from '../../../../cli/drills/owner.ts'
import { insideOf } from '../../../../lab/world/insides.ts'
import { zfsOf } from '../../../../lab/world/zfs.ts'
import { days, hours, minutes } from '../../../../lib/base/clock.ts'
import { listUpdateSuspects } from '../../../../lib/incidents/diagnosis/suspects/updates.ts'
import { fullStorageOf, isSeenToWork } from '../../../../lib/jobs/updates/probation/ending.ts'
import { countFailure, deriveState } from '../../../../lib/jobs/updates/probation/state.ts'
import { holderOf, needsProtection } from '../../../../lib/jobs/updates/probation/store.ts'
import { updatesIn } from '../../../../routes/updates/waiting.ts'
import { updateSuite } from '../../../support/update-scene.ts'

const { test, open } = updateSuite('the probation of an update')

const buttonsOf = (problem) => [problem?.step?.button?.text, problem?.step?.otherButton?.text]
const offerOf = (problem) => buttonsOf(problem).find((text) => text?.startsWith('Roll back'))
const namedIn = ({ evidence }) => evidence.find(({ label }) => label === 'Recent update')?.value

/** The rollback is offered only after a restart has not helped. */
const restartInVain = async (t, id = 'check.down') => {
  await t.until(() => t.problem(id)?.step?.button)
  if (!offerOf(t.problem(id))) t.scene.jarvis.runbooks.start(t.problem(id).incident, owner)
  await t.until(() => offerOf(t.problem(id)))
}

const pressRollBack = async (t, id = 'check.down') => {
  const { jarvis } = t.scene
  await restartInVain(t, id)
  const problem = t.problem(id)
  const plan = jarvis.runbooks.planFor(problem, 'roll-back-update')
  const job = jarvis.runbooks.start(problem.incident, owner, plan)
  await t.until(() => jarvis.safety.approvals.waiting().length > 0)
  await t.scene.during(approve(jarvis, jarvis.safety.approvals.waiting()[0].id))
  return t.ended(job.id)
}

/** Jarvis is off for that time, and then runs for a quarter of an hour. */
const later = async (t, ms, meanwhile) => {
  await t.away(ms, meanwhile)
  await t.scene.pass(minutes(15))
}

const fill = (t) => {
  const storage = t.world.storage('local-lvm')
  storage.used = storage.total * 0.97
}

test('the snapshot stays for a day, whatever the clock of Jarvis says', async () => {
  const t = await open()
  assert.match((await t.update('2')).text, /It is on probation until .*11/)
  await later(t, hours(23), () => Object.assign(t.scene.machine, { clockOffMs: days(2) }))
  assert.is(t.snapshots().length, 1)
  await later(t, hours(1), () => Object.assign(t.scene.machine, { clockOffMs: -days(2) }))
  assert.equal([t.snapshots(), t.scene.jarvis.probations.all()], [[], []])
})

test('a late failure names the update, keeps its way back, and holds the version', async () => {
  const t = await open()
  await t.addCheck('photos', 303)
  await t.update('2+late10')
  await t.until(() => t.scene.alerts.length > 0)
  assert.match(t.scene.alerts[0].text, /302 wiki got an update of app at \d/)
  await restartInVain(t)
  await t.until(() => /Roll back the update \(loses \d+ min\)/.test(t.scene.alerts.at(-1).text))
  await later(t, hours(30))
  assert.is(offerOf(t.problem('check.down')), 'Roll back the update (loses 31 h)')
  const [{ snapshot }] = t.scene.jarvis.probations.all()
  const card = (await t.plan('guest_rollback', { vmid: 302, snapshot })).plan
  assert.match(
    card.summary,
    /backs the guest up to cluster-backup\. This undoes the update of app\./,
  )
  assert.is((await pressRollBack(t)).state, 'done')
  assert.is(t.version(), '1.0')
  await t.scene.pass(minutes(1))
  assert.is(
    updatesIn(t.scene.jarvis)[0].guests.find(({ vmid }) => vmid === 302).last.outcome,
    'rolled-back',
  )

  t.publish('2+late10', 303)
  assert.match(await t.runSchedule(), /303 photos: app .*may have broken 302 wiki/)
  assert.equal([t.version(), t.version(303)], ['1.0', '1.0'])
  const { plan } = await t.plan('guest_update', { vmids: [303] })
  assert.match(plan.warnings.join(), 'a version that may have broken 302 wiki')
})

test('after the second crash, the snapshot stays and the version is held until a person decides', async () => {
  const t = await open()
  await t.update('2')
  const warnings = () => t.scene.alerts.filter(({ subject }) => /keeps failing/.test(subject))
  for (const expected of [0, 1, 1]) {
    await later(t, hours(3))
    Object.assign(t.unit(302, 0), { state: 'failed' })
    await t.until(() => t.problem('check.down') ?? t.problem('guest.unit-failed'))
    await t.until(() => t.unit(302, 0).state === 'active' && !t.problem('check.down'))
    await t.scene.pass(minutes(2))
    assert.is(warnings().length, expected)
  }
  await later(t, days(40))
  const [{ state, isHeld }] = updatesIn(t.scene.jarvis)[0].probations
  assert.equal([state, isHeld, t.snapshots().length], ['unstable', true, 1])
  await t.ended(await t.runUntil('Delete', 'guest_update_accept', { vmid: 302 }))
  assert.equal([t.snapshots(), t.scene.jarvis.probations.all()], [[], []])
})

test('its flags give one state, and a long outage counts once', () => {
  const worked = { hasWorked: true }
  for (const [flags, isSuspected, state] of [
    [{}, false, 'unproven'],
    [{}, true, 'suspected'],
    [{ ...worked, failures: 1 }, false, 'watched'],
    [{ ...worked, failures: 2 }, false, 'unstable'],
    [{ ...worked, failures: 2 }, true, 'suspected'],
    [{ ...worked, failures: 2, isOnOldImages: true }, false, 'watched'],
    [{ ...worked, failures: 2, isOver: true }, true, 'over'],
    [{ ...worked, isOver: true, isRolledBack: true }, true, 'rolled-back'],
  ])
    assert.is(deriveState(flags, isSuspected), state, JSON.stringify(flags))
  const probation = { ...worked }
  for (let at = 0; at < hours(3); at += minutes(2))
    Object.assign(probation, countFailure(probation, at, at))
  assert.is(probation.failures, 1)
  assert.is(countFailure(probation, hours(4), 0).failures, 1, 'the suspicion has only paused')
  assert.is(countFailure(probation, hours(4), hours(4)).failures, 2)
})

test('a replaced check ends a probation, and a probation protects only its own backup', () => {
  const site = {
    allChecks: () => [],
    checksOf: () => [{ check: { name: 'new' }, last: { code: 'ok' } }],
    cluster: { guest: () => ({ condition: 'running' }) },
  }
  assert.ok(isSeenToWork(site, { worked: { checks: ['old'] } }))
  const probation = { at: days(1), hours: 24, backup: 'local:backup/b' }
  assert.equal(
    [days(1), days(2)].map((until) => needsProtection(probation, until)),
    [false, true],
  )
})

test('a guest that depends on it offers the rollback of the updated one', async () => {
  const t = await open()
  await t.addCheck('shop', 303, { dependsOn: 'wiki' })
  await t.update('2')
  const unit = t.unit(303)
  unit.onStart = () => Object.assign(unit, { conduct: { answers: 500 } })
  unit.onStart()
  await restartInVain(t, 'check.down guest/303')
  assert.match(
    offerOf(t.problem('check.down')),
    /^Roll back the update of 302 wiki \(loses \d+ min\)$/,
  )
  await pressRollBack(t)
  assert.equal([t.version(), t.tasksOn(303)], ['1.0', []])
})

test('a unit without a check keeps the snapshot and gets the button too', async () => {
  const t = await open()
  await t.update('2')
  await later(t, days(2), () => {
    Object.assign(t.unit(302, 2), { state: 'failed', isBroken: true })
    fill(t)
  })
  await t.until(() => offerOf(t.problem('guest.unit-failed')))
  assert.is(t.snapshots().length, 1)
})

test('a failure that a firewall explains offers no rollback and holds nothing', async () => {
  const t = await open({ probes: 'all' })
  await t.update('2')
  insideOf(t.world.guest(302)).firewall = 'outside'
  await t.scene.pass(minutes(6))
  assert.ok(namedIn(t.problem('check.down')))
  assert.not.ok(offerOf(t.problem('check.down')))
  assert.not.ok(t.scene.jarvis.probations.all()[0].isHeld)
})

test('a full storage takes the snapshot of a guest that works, and says so', async () => {
  const t = await open()
  await t.update('2')
  await t.scene.pass(minutes(10))
  fill(t)
  await t.until(() => t.snapshots().length === 0, minutes(3))
  await t.until(() =>
    t.scene.alerts.some(({ subject }) => /loses its snapshot early/.test(subject)),
  )
})

test('a full storage takes neither a kept snapshot nor that of a guest that fails', async () => {
  for (const [version, args] of [
    ['2', { keepSnapshot: true }],
    ['2+late2', {}],
  ]) {
    const t = await open({ probes: 'all' })
    await t.update(version, args)
    await later(t, days(2), () => fill(t))
    assert.is(t.snapshots().length, 1)
  }
})

test('a failing check that is paused does not pass for health', async () => {
  const t = await open()
  await t.update('2+late2')
  t.scene.jarvis.checks.setPaused('wiki', true)
  await later(t, days(2))
  assert.is(t.snapshots().length, 1)
})

test('after the owner has deleted the snapshot, a failure says so and offers no rollback', async () => {
  const t = await open({ probes: 'all' })
  await t.update('2+late5')
  await t.asRoot('DELETE', `/nodes/pve/lxc/302/snapshot/${t.snapshots()[0]}`)
  await t.until(() => t.problem('check.down'))
  assert.match(namedIn(t.problem('check.down')), 'It can no longer be rolled back')
  assert.not.ok(offerOf(t.problem('check.down')))
})

test('a second update keeps the first snapshot, and both can be undone on ZFS', async () => {
  const t = await open('zfs')
  await t.update('2+late8')
  await t.update('3+late8')
  t.breakUpdate()
  await t.ended(await t.runUntil('Roll back', 'guest_update', { vmids: [302] }))
  assert.is(t.snapshots().length, 2)
  await pressRollBack(t)
  assert.is(t.version(), '2+late8')
  await t.until(() => t.snapshots().length === 1 && t.scene.jarvis.jobs.open().length === 0)
  await pressRollBack(t)
  assert.is(t.version(), '1.0')
})

test('on ZFS, the older of two updates can be rolled back at once', async () => {
  for (const backUp of [true, false]) {
    const t = await open('zfs')
    await t.update('2')
    await t.update('3')
    const [older, newer] = t.snapshots()
    const args = { vmid: 302, snapshot: older, backUp }
    assert.match((await t.plan('guest_rollback', args)).plan.goes, newer)
    await t.call('guest_rollback', args)
    await t.until(() => t.scene.jarvis.probations.all().every((one) => one.isRolledBack))
    assert.equal([t.version(), t.snapshots()], ['1.0', [older]])
  }
})

test('a rollback counts at once, and its row goes when the same version has worked', async () => {
  const t = await open()
  await t.update('2')
  const args = { vmid: 302, snapshot: t.snapshots()[0], backUp: true }
  await t.ended(await t.runUntil('Save', 'guest_rollback', args))
  const listStates = () => updatesIn(t.scene.jarvis)[0].probations.map(({ state }) => state)
  assert.equal(listStates(), ['rolled-back'])
  await t.update('2')
  assert.equal([listStates(), t.snapshots().length], [['watched'], 1])
})

test('the backups of earlier updates do not pile up, and the backups of the owner stay', async () => {
  const t = await open('folder')
  await t.addCheck('photos', 303)
  const ofUpdates = () => t.backups(303).filter((one) => /an update/.test(one.notes))
  const others = t.backups(303).length
  const update = async (version, probationHours) => {
    t.publish(version, 303)
    await t.ended(await t.runUntil('Install', 'guest_update', { vmids: [303], probationHours }))
    await t.scene.pass(minutes(2))
  }
  await update('2', 0)
  ofUpdates()[0].protected = true
  await update('3', 24)
  for (const version of ['4', '5', '6']) await update(version, 0)
  assert.equal(
    ofUpdates().map(({ saved }) => saved.data?.installed?.app),
    ['5', '2', undefined],
  )
  assert.is(t.backups(303).length, others + 3)
})

test('a guest without snapshots keeps its backup protected, and goes back to that', async () => {
  const t = await open('folder')
  await t.addCheck('photos', 303)
  t.publish('2+late10', 303)
  await t.ended(await t.runUntil('Install', 'guest_update', { vmids: [303] }))
  await t.until(() => t.problem('check.down'))
  await t.scene.pass(minutes(2))
  await later(t, days(2))
  assert.ok(t.backups(303).some((one) => one.protected))
  await pressRollBack(t)
  assert.is(t.version(303), '1.0')
  await t.until(() => t.backups(303).every((one) => !one.protected || !/update/.test(one.notes)))
})

test('the rollback of a second update does not count as that of the first', async () => {
  const t = await open('folder')
  await t.addCheck('photos', 303)
  t.publish('2', 303)
  await t.ended(await t.runUntil('Install', 'guest_update', { vmids: [303] }))
  t.breakUpdate(303)
  await t.ended(await t.runUntil('Roll back', 'guest_update', { vmids: [303] }))
  await t.update('2')
  await t.update('3')
  await t.asRoot('POST', `/nodes/pve/lxc/302/snapshot/${t.snapshots()[1]}/rollback`)
  await t.scene.pass(minutes(25))
  const { probations } = t.scene.jarvis
  for (const vmid of [302, 303]) assert.not.ok(probations.of(undefined, vmid).at(-1).isRolledBack)
  const isHeld = (to) => holderOf(probations, { name: 'app', to }) !== undefined
  assert.equal(['2', '3', '4'].map(isHeld), [false, true, false])
})

test('after a failure, a check that passes does not speak for a paused one', () => {
  const site = {
    allChecks: () => [{ check: { name: 'port' }, last: { code: 'ok' } }],
    cluster: { guest: () => ({ condition: 'running' }) },
  }
  const worked = { checks: ['port', 'page'] }
  assert.ok(isSeenToWork(site, { worked }))
  assert.not.ok(isSeenToWork(site, { worked, isHeld: true }))
})

test('a held snapshot goes when it is released, but not during STOP', async () => {
  const t = await open('zfs')
  await t.update('2', { probationHours: 1 })
  const { held } = zfsOf(t.world.guest(302))
  await later(t, hours(1), () => held.add(t.snapshots()[0]))
  t.scene.jarvis.stop.press({ by: 'owner', from: '' })
  held.clear()
  await t.scene.pass(minutes(12))
  assert.not.ok(t.tasksOn().includes('vzdelsnapshot'))
  t.scene.jarvis.stop.release({ by: 'owner', from: '', kind: 'person' })
  await t.until(() => t.snapshots().length === 0, minutes(3))
})

test('a migration names the probation, which the owner can end', async () => {
  const t = await open()
  await t.update('2')
  const whyNot = async () => (await t.plan('guest_migrate', { vmid: 302, target: 'Home' })).whyNot
  assert.match(await whyNot(), 'Besides, Home lacks a storage')
  t.world.storage('local-lvm').nodes.push('Home')
  assert.match(await whyNot(), /from its last update, which you can give up.*Proxmox.$/)
  await t.ended((await t.call('guest_update_accept', { vmid: 302 })).data.job)
  assert.equal([await whyNot(), t.scene.jarvis.probations.all()], [undefined, []])
})

test('a later update leaves the snapshot of one that is still suspected', async () => {
  const t = await open()
  await t.update('2', { probationHours: 1 })
  await later(t, hours(2), () => Object.assign(t.unit(302, 2), { state: 'failed', isBroken: true }))
  assert.is((await t.update('3')).state, 'done')
  assert.is(t.snapshots().length, 2)
})

test('only the storage that holds the snapshot counts as full', () => {
  const fullWith = (storage, node, used) => {
    const storages = [{ storage, nodes: [node], use: { used, total: 100 } }]
    const cluster = { guest: () => ({ node: 'pve' }), snapshot: () => ({ storages }) }
    return fullStorageOf({ cluster }, { storages: ['thin'] })
  }
  assert.is(fullWith('thin', 'pve', 96), 'thin')
  assert.not.ok(
    fullWith('thin', 'pve', 94) ?? fullWith('thin', 'other', 99) ?? fullWith('nas', 'pve', 99),
  )
})

test('an update is suspected only if nothing else explains the failure', () => {
  const recentUpdates = [{ vmid: 1, at: 0, worked: { checks: [], services: ['a.service'] } }]
  const isSuspected = (more) => {
    const service = { name: more.detail ?? 'a.service' }
    const problem = {
      kind: 'guest.unit-failed',
      object: 'guest/1',
      ...more,
      outage: { ...more.outage, diagnoses: [{ service, ...more.outage?.diagnoses?.[0] }] },
    }
    return listUpdateSuspects(problem, { now: hours(1), recentUpdates }).length > 0
  }
  assert.ok(
    isSuspected({}) &&
      isSuspected({ outage: { checks: ['wiki'], diagnoses: [{ reason: 'fails-inside' }] } }),
  )
  for (const more of [
    { outage: { hasDiskFault: true } },
    { partOf: 'storage.away' },
    { object: 'guest/2' },
    { detail: 'b.service' },
    { outage: { checks: ['wiki'], diagnoses: [{ reason: 'stopped' }] } },
    { outage: { checks: ['wiki'], diagnoses: [{ reason: 'starting' }] }, since: 0 },
    { outage: { checks: ['wiki'], diagnoses: [{ reason: 'wrong-answer' }] } },
    { outage: { checks: ['wiki'], diagnoses: [{ reason: 'local-only' }] } },
  ])
    assert.not.ok(isSuspected(more), JSON.stringify(more))
})

test.run()
