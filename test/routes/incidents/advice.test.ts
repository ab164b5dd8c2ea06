/** The cause and the advice fit the outage, and what loses nothing is done unasked. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('causes and advice')

const openWith = (names, options) => openChecked(open, names, { level: 3, ...options })

test('a clean exit is not called a crash', async () => {
  const { unit, alerts, until } = await openWith(['home'])
  Object.assign(unit(), { state: 'inactive', hasEndedByItself: true })
  await until(() => alerts().length > 0)
  assert.match(alerts()[0].text, 'exited without an error')
  assert.not.match(alerts()[0].text, 'crashed')
})

test('a service that answers 404 while it migrates is to be left alone', async () => {
  const { stage, unit, outages, actions } = await openWith(['home'])
  await stage.pass(minutes(1))
  const conduct = { answers: 404, isWorking: true }
  Object.assign(unit(), { startedAt: stage.world.now(), conduct })
  await stage.pass(minutes(13))
  assert.match(outages()[0].nextStep, 'do not restart it')
  assert.equal(actions(), [])
})

test('maintenance mode has its name, and waits for a click', async () => {
  const { stage, unit, outages, actions, step } = await openWith(['home'])
  unit().onStart = () => Object.assign(unit(), { conduct: { answers: 503, isInMaintenance: true } })
  unit().onStart()
  await stage.pass(minutes(14))
  assert.match(outages()[0].says, 'in maintenance mode')
  assert.not.match(JSON.stringify(step()), 'Reboot')
  assert.equal([actions(), step().otherButton.runbook], [[], 'restart-checked-service'])
})

test('a stop together with a required unit is undone only if an upgrade explains it', async () => {
  for (const [upgradedUnit, stoppedMsBefore, isUpgrade] of [
    ['mysql.service', 0, true],
    ['mysql.service', 10_000, false],
    ['cron.service', 0, false],
  ]) {
    const { stage, unit, actions } = await openWith(['home'])
    const inside = insideOf(stage.world.guest(303))
    const database = { name: 'mysql.service', state: 'active', runs: 1, tcp: [3306], udp: [] }
    inside.units.push({ ...database, startedAt: stage.world.now() + 1000 })
    Object.assign(unit(), { state: 'inactive', requires: database.name })
    unit().stoppedAt = stage.world.now() - stoppedMsBefore
    Object.assign(inside, { upgradedUnit, updatedAt: stage.world.now() })
    await stage.pass(minutes(4))
    assert.equal(actions(), isUpgrade ? ['guest_unit_restart'] : [])
  }
})

test('a share that came too late for the boot of its guest is mounted when its server is back', async () => {
  const { stage, actions, until } = await openWith([])
  stage.world.restart(stage.world.guest(303))
  const inside = insideOf(stage.world.guest(303))
  inside.unmounted.add('/mnt/media')
  await until(() => actions().length > 1, minutes(10))
  inside.hasShareServer = true
  await until(() => inside.unmounted.size === 0)
  assert.equal(new Set(actions()), new Set(['guest_mount']))
})

test('a share that a person may have unmounted waits for a click', async () => {
  const { stage, alice, actions, until } = await openWith([])
  const inside = Object.assign(insideOf(stage.world.guest(303)), { hasShareServer: true })
  inside.unmounted.add('/mnt/media')
  await until(() => incidentOf(stage, 'guest.mount-missing'), minutes(10))
  await stage.pass(minutes(1))
  assert.equal(actions(), [])
  const { step } = stage.incidents.problems().find(({ kind }) => kind === 'guest.mount-missing')
  await alice.post(step.button.path)
  await until(() => inside.unmounted.size === 0)
})

test('a container that ran before a power cut is started, but not after a second one', async () => {
  const { stage, actions } = await openWith([])
  stage.world.guest(303).onboot = false
  for (const starts of [1, 1]) {
    stage.scenarios.on('node-down', 'agent1')
    await stage.pass(minutes(2))
    stage.scenarios.off('node-down')
    await stage.pass(minutes(4))
    assert.is(actions().filter((tool) => tool === 'guest_start').length, starts)
  }
})

test('the alert of a failed unit without a check quotes its log', async () => {
  const { unit, alerts, until } = await openWith([])
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await until(() => alerts().length > 0, minutes(10))
  assert.match(alerts()[0].text, 'the main worker has died')
})

test.run()
