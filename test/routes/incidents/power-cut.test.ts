/** A power cut is one story, and a storage has a server. */
import * as assert from 'uvu/assert'
import { isRunning } from '../../../lab/world/types.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('a power cut')

const NOT_BACK = 'agent1 has restarted after a power cut or a crash, and not everything is back'
const ALL_BACK = 'Resolved: everything on agent1 is back'

/** Cuts the power of the node of homeassistant. The messages about the offline node are left out. */
const cutPower = async (meanwhile) => {
  const checked = await openChecked(open, ['home'], { level: 3 })
  const { stage, alerts } = checked
  stage.scenarios.on('node-down', 'agent1')
  meanwhile(checked)
  await stage.pass(minutes(1))
  stage.scenarios.off('node-down')
  const messages = () =>
    alerts().filter(({ subject }) => !/^(Resolved: )?agent1 is (offline|back)|quorum/.test(subject))
  return { ...checked, messages, subjects: () => messages().map(({ subject }) => subject) }
}
const delayStorage = ({ stage: { world } }, name = world.guest(303).disk.storage) => {
  world.storage(name).unpluggedAt = world.now()
}
const plugIn = ({ world }) => {
  world.storage(world.guest(303).disk.storage).unpluggedAt = undefined
}

test('a late storage gives one message when the node is back, and one when everything is', async () => {
  const { stage, messages, subjects, until } = await cutPower(delayStorage)
  await stage.pass(minutes(6))
  assert.equal(subjects(), [NOT_BACK])
  assert.match(messages()[0].text, 'homeassistant did not start at boot. Storage')
  plugIn(stage)
  await until(() => subjects().length > 1)
  assert.is(stage.checks.find('home').status, 'up')
  await stage.pass(minutes(15))
  assert.equal(subjects(), [NOT_BACK, ALL_BACK])
})

test('what is still down after a quarter of an hour gets its own alert', async () => {
  const { stage, subjects, until } = await cutPower(delayStorage)
  await stage.pass(minutes(14))
  assert.equal(subjects(), [NOT_BACK])
  await stage.pass(minutes(2))
  assert.match(subjects().join('\n'), /Storage .* is not available/)
  assert.match(subjects().join('\n'), 'homeassistant did not start')
  plugIn(stage)
  await until(() => subjects().includes(ALL_BACK))
})

test('the failed starts of a service and their end send no messages of their own', async () => {
  const { stage, unit, subjects, until } = await cutPower(() => {})
  await until(() => isRunning(stage.world.guest(303)))
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await stage.pass(minutes(7))
  assert.equal(subjects(), [NOT_BACK])
  unit().isBroken = false
  await until(() => subjects().length > 1, minutes(7))
  await stage.pass(minutes(3))
  assert.equal(subjects(), [NOT_BACK, ALL_BACK])
})

test('a service that fails after it was back is not blamed on the power cut', async () => {
  const { stage, unit, messages, until } = await cutPower(() => {})
  await stage.pass(minutes(6))
  unit().state = 'inactive'
  await until(() => messages().length > 0)
  assert.is(stage.incidents.find(messages()[0].incident).kind, 'check.down')
})

test('a guest whose start fails again is not back', async () => {
  const { stage, subjects, until } = await cutPower(({ stage }) =>
    stage.scenarios.on('wrong-bridge', '303'),
  )
  const start = () => stage.tools.call({ tool: 'guest_start', args: { vmid: 303 }, caller: person })
  for (let tries = 0; tries < 3; tries++) {
    await stage.pass(minutes(6))
    await start()
  }
  await stage.pass(minutes(1))
  assert.equal(
    subjects().filter((one) => /everything/.test(one)),
    [NOT_BACK],
  )
  stage.scenarios.off('wrong-bridge', '303')
  await until(() => subjects().includes(ALL_BACK))
})

test('a second power cut does not end the story of the first', async () => {
  const { stage, subjects, until } = await cutPower(delayStorage)
  await stage.pass(minutes(6))
  stage.scenarios.on('node-down', 'agent1')
  await until(() => incidentOf(stage, 'node.lost'))
  assert.equal(subjects(), [NOT_BACK])
  assert.not.match(JSON.stringify(incidentOf(stage, 'node.restarted')), '0 of 0')
  stage.scenarios.off('node-down')
  await stage.pass(minutes(6))
  assert.not(subjects().includes(ALL_BACK))
})

test('a backup server and a storage that fail eight minutes later are not blamed on the boot', async () => {
  const { stage, subjects } = await cutPower(({ stage }) => stage.backupServers.start())
  await stage.pass(minutes(8))
  stage.scenarios.on('pbs-down')
  delayStorage({ stage })
  await stage.pass(minutes(5))
  assert.not.match(subjects().join(), 'everything')
  assert.match(subjects().join(), /Storage .* is not available/)
  assert.ok(incidentOf(stage, 'pbs.unreachable'))
})

test('a node that comes back whole adds nothing to the messages about its outage', async () => {
  const { stage, subjects } = await cutPower(() => {})
  await stage.pass(minutes(16))
  assert.equal(subjects(), [])
  assert.is(incidentOf(stage, 'node.restarted').severity, 'info')
})

test('a storage whose server is a stopped guest names that guest, and its button starts it', async () => {
  const { stage, alice, actions, until } = await openChecked(open, [], {
    level: 3,
    marks: {},
    prepare(world) {
      world.storage('cluster-backup').options.server = world.guest(300).net.ip
    },
  })
  await stage.pass(minutes(1))
  await stage.tools.call({ tool: 'guest_shutdown', args: { vmid: 300 }, caller: person })
  delayStorage({ stage }, 'cluster-backup')
  await until(() => incidentOf(stage, 'storage.away'))
  await stage.pass(seconds(30))
  const { says, step } = stage.incidents.problems().find(({ kind }) => kind === 'storage.away')
  assert.is(says, 'is not available, because its server 300 twingate is stopped')
  assert.equal(actions(), ['guest_shutdown'], 'no rescan')
  await alice.post(step.button.path)
  await until(() => /is still starting/.test(incidentOf(stage, 'storage.away').says))
  assert.equal(actions(), ['guest_shutdown', 'guest_start'])
})

test.run()
