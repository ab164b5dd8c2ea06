/** The job that takes packages back, over the simulated cluster. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../../../lab/world/insides.ts'
import {
  installedVersion,
  installPackages,
  publishPackage,
} from '../../../../lab/world/packages.ts'
import { days, minutes, seconds } from '../../../../lib/base/clock.ts'
import { createChangeStore } from '../../../../lib/cluster/changes/store.ts'
import { listHolds } from '../../../../lib/jobs/versions/packages/holds.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open: openScene } = jobSuite('former versions')

/** The owner has upgraded `app`, which breaks the service, and the innocent `tool`. */
const open = async (chosen) => {
  const t = await openScene()
  const guest = () => t.world.guest(302)
  await t.scene.during(t.scene.jarvis.sites.home.insides.look('guest/302'))
  const upgrades = [
    { name: 'app', version: '2.0', isBad: true },
    { name: 'tool', version: '2.0' },
  ]
  for (const one of upgrades) publishPackage(guest(), one)
  installPackages(guest(), upgrades)
  const [store, at] = [createChangeStore(t.scene.jarvis.db), t.scene.clock.now()]
  const items = upgrades.map(({ name }) => ({ name, before: '1.0', after: '2.0' }))
  store.replacePackages('guest/302', 0, [{ earliest: at, latest: at, items }])
  const changes = [store.of('guest/302')[0].id]
  const args = {
    vmid: 302,
    changes,
    packages: [chosen],
    service: insideOf(guest()).units[0].name,
  }
  const read = () => ({
    version: installedVersion(guest(), chosen),
    pins: guest().data.held ?? [],
    holds: listHolds(t.scene.jarvis.clusterJobs.looks, { vmid: 302 }).length,
  })
  return Object.assign(t, { args, read })
}

const BACK = { version: '1.0', pins: ['app=2.0'], holds: 1 }
const AS_FOUND = { version: '2.0', pins: [], holds: 0 }

/** Kills Jarvis at the begin of each step, and once more within it. */
const runWithKills = async (t) => {
  const id = await t.killAt('Keep', 'change_revert', t.args)
  const findStep = () =>
    t.scene.jarvis.jobs.find(id).steps.findLast(({ attempt }) => attempt > 0).name
  for (;;) {
    await t.away(seconds(1))
    await t.scene.pass(700)
    await t.away(seconds(1))
    const step = findStep()
    const hasEnded = () => t.scene.jarvis.jobs.find(id).state !== 'running'
    assert.ok(await t.scene.pass(minutes(20), () => hasEnded() || findStep() !== step))
    if (hasEnded()) return t.ended(id)
  }
}

test('the former version comes back through kills, and is held until its release', async () => {
  const t = await open('app')
  const { id, state, text } = await runWithKills(t)
  assert.is(state, 'done', text)
  assert.equal([t.read(), t.tasksOn()], [BACK, ['vzsnapshot']])
  await t.call('guest_version_release', { vmid: 302, job: id })
  assert.equal(t.read(), { ...AS_FOUND, version: '1.0' })
})

test('a former version that fails 20 seconds after its start has not helped', async () => {
  const t = await open('app')
  const id = await t.runUntil('Check the services', 'change_revert', t.args)
  await t.scene.pass(seconds(20))
  const guest = t.world.guest(302)
  guest.data = { ...guest.data, isServiceBroken: true }
  Object.assign(insideOf(guest).units[0], { state: 'failed', isBroken: true })
  const { state, text } = await t.ended(id)
  assert.equal([state, t.read()], ['failed', AS_FOUND], text)
})

test('Undo brings the newer version back, and releases it', async () => {
  const t = await open('app')
  const { id } = await t.ended(await t.runUntil('Keep', 'change_revert', t.args))
  assert.equal(t.read(), BACK)
  await t.ended(await t.runUntil('Keep', 'change_revert', { vmid: 302, undo: id }))
  assert.equal(t.read(), AS_FOUND)
})

test('Undo does not claim to have put back a package that was updated again', async () => {
  const t = await open('app')
  const { id } = await t.ended(await t.runUntil('Keep', 'change_revert', t.args))
  const later = { name: 'app', version: '3.0' }
  publishPackage(t.world.guest(302), later)
  installPackages(t.world.guest(302), [later])
  const answer = await t.call('change_revert', { vmid: 302, undo: id }).catch(String)
  assert.match(JSON.stringify(answer), 'app has been updated again')
  assert.is(t.read().version, '3.0')
})

/** Returns the id of the change. */
const noteRelease = (t, service) => {
  const [store, at] = [createChangeStore(t.scene.jarvis.db), t.scene.clock.now() + 1]
  const items = [{ name: service, before: '1', after: '2' }]
  const own = { added: [], excluded: [] }
  store.saveSurvey('guest/302', { at, digest: '', runs: '', own, services: [], files: {} }, [
    { kind: 'version', earliest: at, latest: at, services: [service], items },
  ])
  return Math.max(...store.of('guest/302').map(({ id }) => id))
}

test('Undo drops no later release', async () => {
  const t = await open('app')
  const { id } = await t.ended(await t.runUntil('Keep', 'change_revert', t.args))
  noteRelease(t, t.args.service)
  const answer = await t.call('change_revert', { vmid: 302, undo: id }).catch(String)
  assert.match(JSON.stringify(answer), 'The application has been updated again')
})

test('the programs of two applications do not go back in one job', async () => {
  const t = await open('app')
  const changes = ['a.service', 'b.service'].map((service) => noteRelease(t, service))
  const answer = await t.call('change_revert', { vmid: 302, changes }).catch(String)
  assert.match(JSON.stringify(answer), 'one application at a time')
})

test('a version that does not help gives way to the newer one through kills, without a rollback', async () => {
  const t = await open('tool')
  const { left, text } = await runWithKills(t)
  assert.ok(left.isAsBefore, text)
  assert.equal([t.read(), t.statusOf()], [AS_FOUND, 'running'])
  assert.equal(
    t.tasksOn().filter((type) => /snapshot|rollback/.test(type)),
    ['vzsnapshot'],
  )
})

test('a guest without snapshots is not restored either', async () => {
  const t = await open('tool')
  t.world.guest(302).own.mp0 = '/srv/pages,mp=/pages'
  const { left, text } = await t.ended(await t.runUntil('Keep', 'change_revert', t.args))
  assert.ok(
    left.isAsBefore && t.tasksOn().includes('vzdump') && !t.tasksOn().includes('vzrestore'),
    text,
  )
  assert.equal([t.read(), t.statusOf()], [AS_FOUND, 'running'])
})

test('after an absence the undo waits for the owner, who finds the snapshot and the hold', async () => {
  for (const ms of [minutes(90), days(2)]) {
    const t = await open('tool')
    const id = await t.killAt('Return', 'change_revert', t.args)
    await t.away(ms)
    assert.not.ok((await t.ended(id)).left.isAsBefore)
    assert.equal([t.tasksOn(), t.read().holds], [['vzsnapshot'], 1])
    assert.ok(t.scene.jarvis.clusterJobs.probations.all()[0].snapshot)
  }
})

test('a locked apt causes no rollback', async () => {
  const t = await open('app')
  const id = await t.runUntil('Make', 'change_revert', t.args, () => {
    t.world.guest(302).data = { ...t.world.guest(302).data, isAptLocked: true }
  })
  await t.ended(id)
  assert.equal([t.read(), t.tasksOn()], [AS_FOUND, ['vzsnapshot', 'vzdelsnapshot']])
})

test.run()
