/** Every wait of an outage ends, and caution follows what a step can lose. */
import * as assert from 'uvu/assert'
import { CONDUCTS } from '../../../lab/world/conduct.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { hours, minutes, seconds } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { listenForAlerts } from '../../support/alerts-on-stage.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('outages to their end')

const openWith = (names, options) => openChecked(open, names, { level: 3, ...options })
const subjectsOf = (alerts) => alerts().map(({ subject }) => subject)

test('a start that fails is repeated until it works, with one alert and one recovery', async () => {
  const { stage, unit, actions, alerts, outages, until } = await openWith(['home'], {
    probes: 'all',
  })
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await stage.pass(minutes(6))
  assert.is(actions().length, 4)
  unit().isBroken = false
  await until(() => outages().length === 0)
  await until(() => alerts().length === 2)
  assert.match(subjectsOf(alerts).join('\n'), /^Not repaired: home is down.*\nResolved: home/)
  assert.equal([...new Set(actions())], ['guest_unit_restart'])
})

test('a service that crashes at each start gets nine tries, a last word, and trips no breaker', async () => {
  const { stage, unit, actions, alerts, step } = await openWith(['home'])
  Object.assign(unit(), { state: 'failed', isBroken: true })
  for (let round = 0; round < 11; round += 1) {
    await stage.pass(seconds(40))
    await stage.skip(minutes(15))
  }
  assert.is(actions().length, 9)
  assert.is(subjectsOf(alerts).filter((subject) => subject.startsWith('Not repaired')).length, 2)
  assert.is(step().button.text, 'Reboot 303 homeassistant')
  assert.is(incidentOf(stage, 'jarvis.failing'), undefined)
})

test('the tries wait while the owner repairs the service in a shell, and then go on', async () => {
  const { stage, unit, actions, step, until } = await openWith(['home'])
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await until(() => actions().length === 2)
  await stage.pass(seconds(10))
  // His `systemctl stop` does not change a failed unit.
  insideOf(stage.world.guest(303)).shell = { usedAt: stage.world.now() }
  unit().isBroken = false
  await stage.pass(minutes(9))
  assert.is(actions().length, 2)
  assert.match(step().text, /using a shell in the guest, so Jarvis waits until \d/)
  await until(() => unit().state === 'active', minutes(2))
})

test('a service that fails without progress is restarted after ten minutes, as its alert says', async () => {
  for (const conduct of [CONDUCTS.spinning, { answers: 503 }, { answers: 500 }]) {
    const { stage, unit, actions, alerts, step, until } = await openWith(['home'])
    unit().conduct = conduct
    await stage.pass(minutes(9))
    assert.equal(actions(), [], JSON.stringify(conduct))
    assert.match(alerts()[0].text, /Unless it recovers, Jarvis will restart \S+ at \d/)
    assert.match((step().button ?? step().otherButton).text, /^Restart homeassistant/)
    await until(() => unit().conduct === undefined, minutes(3))
    assert.equal(actions(), ['guest_unit_restart'])
  }
})

test('a service that makes progress is left alone, and gets ten minutes once that ends', async () => {
  const { stage, unit, actions, step, until } = await openWith(['home'], { probes: 'all' })
  unit().conduct = CONDUCTS.busy
  await stage.pass(minutes(3))
  await stage.skip(hours(1))
  await stage.pass(minutes(3))
  assert.match(step().text, 'as long as it makes progress')
  unit().conduct = { answers: 503 }
  await stage.pass(minutes(8))
  assert.equal(actions(), [])
  await until(() => unit().conduct === undefined, minutes(4))
})

test('after the second relapse, the reboot is the next step', async () => {
  const { stage, unit, actions, alerts, step, until } = await openWith(['home'])
  const hang = () => Object.assign(unit(), { conduct: CONDUCTS.frozen })
  unit().onStart = () => stage.clock.after(minutes(4), hang)
  hang()
  await until(() => step()?.button?.runbook === 'reboot-guest', minutes(25))
  assert.equal([actions().length, step().otherButton.runbook], [2, 'restart-checked-service'])
  await until(() => /Restarts do not last/.test(alerts().at(-1).text), minutes(2))
  await until(() => actions().length === 3, minutes(11))
})

test('restartAfterMinutes overrules progress, and never overrules a proved hang', async () => {
  for (const [restartAfterMinutes, conduct, expected] of [
    [3, CONDUCTS.busy, ['guest_unit_restart']],
    ['never', CONDUCTS.frozen, []],
  ]) {
    const { stage, unit, actions } = await openWith(['home'], { restartAfterMinutes })
    unit().conduct = conduct
    await stage.pass(minutes(5))
    assert.equal(actions(), expected)
  }
})

test('each service of a guest has its own incident, start and recovery', async () => {
  const { stage, add, outages, alerts, until } = await openWith(['metrics'], { level: 1 })
  await add('chat', 103, 3000)
  const [metrics, chat] = ['monitoring-prometheus-1', 'ai-open-webui-1'].map(
    stage.world.docker.find,
  )
  metrics.conduct = { answers: 500 }
  await stage.pass(minutes(4))
  chat.conduct = { answers: 500 }
  await until(() => alerts().length === 2)
  const [first, second] = outages()
    .map(({ since }) => since)
    .sort()
  assert.ok(second - first > minutes(3))
  metrics.conduct = undefined
  await until(() => alerts().length === 3)
  assert.match(alerts()[2].subject, /^Resolved: metrics is back/)
  assert.equal(
    outages().map(({ name }) => name),
    ['chat'],
  )
})

test('an outage that returns begins at its return', async () => {
  const { stage, unit, outages, until } = await openWith(['home'], { level: 1 })
  unit().state = 'failed'
  await until(() => outages().length > 0)
  unit().state = 'active'
  await until(() => !incidentOf(stage, 'check.down'))
  await stage.pass(minutes(2))
  const returnedAt = stage.clock.now()
  unit().state = 'failed'
  await until(() => incidentOf(stage, 'check.down'))
  assert.ok(incidentOf(stage, 'check.down').seenSince >= returnedAt)
})

test('a guest that its owner shuts down during an outage raises no further alarm', async () => {
  const { stage, add, unit, alerts, outages, step, until } = await openWith(['home'], {
    probes: 'all',
  })
  await add('broker', 303, 1883)
  unit().conduct = { answers: 500 }
  await until(() => alerts().length === 1)
  await stage.tools.call({ tool: 'guest_shutdown', args: { vmid: 303 }, caller: person })
  await stage.pass(minutes(11))
  assert.equal(subjectsOf(alerts).slice(1), [])
  assert.equal([outages().map(({ severity }) => severity), step().button.text], [['info'], 'Start'])
})

test('one click mounts the share and reboots its user, and only then is the incident resolved', async () => {
  const { stage, alice, actions, alerts, until } = await openWith(['home'], { probes: 'all' })
  stage.scenarios.on('mount-failed', '303')
  await until(() => alerts().length === 1)
  const { step } = stage.incidents.problems().find(({ kind }) => kind === 'mount.failed')
  await alice.post(step.button.path)
  await until(() => alerts().length === 2)
  assert.equal(actions().sort(), ['guest_reboot', 'mount_start'])
  await stage.pass(minutes(4))
  assert.match(
    subjectsOf(alerts).slice(1).join('\n'),
    /^Resolved: \S+ is no longer missing on agent1[^\n]*$/,
  )
})

test('the first channel hears of what is already open', async () => {
  const stage = await open({ safety: { level: 1 } })
  stage.scenarios.on('guest-killed', '303')
  assert.ok(await stage.pass(minutes(2), () => incidentOf(stage, 'guest.crashed')))
  const alerts = await listenForAlerts(stage)
  await stage.pass(minutes(2))
  assert.ok(
    alerts().some(({ subject, state }) => subject.startsWith('homeassistant') && state === 'sent'),
  )
})

test('a container that was down at the boot of its guest is started until it can be', async () => {
  const { stage, actions, step, until } = await openWith(['home'])
  const guest = stage.world.guest(303)
  stage.world.become(guest, 'stopped')
  stage.world.become(guest, 'running')
  const unit = Object.assign(insideOf(guest).units[0], { state: 'failed', isBroken: true })
  await until(() => actions().length === 3, minutes(8))
  await stage.pass(seconds(20))
  assert.is(step().button.text, 'Start homeassistant.service')
  unit.isBroken = false
  await until(() => unit.state === 'active')
})

test.run()
