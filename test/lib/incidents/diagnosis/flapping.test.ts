/** Short outages that repeat become one incident, unless somebody has caused them. */
import * as assert from 'uvu/assert'
import { installHomeAssistant } from '../../../../lab/home-assistant/guest.ts'
import { writeFile } from '../../../../lab/world/files.ts'
import { restartUnit } from '../../../../lab/world/insides.ts'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import { CONFIG } from '../../../support/away-stage.ts'
import { openChecked } from '../../../support/checked-stage.ts'
import { approveIn } from '../../../support/people-on-stage.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('short outages that repeat', { hasFiles: true })

const openHome = async () => {
  const scene = await openChecked(open, ['home'], { level: 3, everySeconds: 20 })
  const { stage, unit } = scene
  await stage.pass(minutes(1))
  const restart = async ({ hasCrashed }) => {
    await stage.pass(minutes(14))
    const at = stage.clock.now()
    if (hasCrashed) unit().crashes = [{ at, result: 'exit-code' }]
    restartUnit(unit(), at)
    unit().conduct = { answers: 'closed' }
    await stage.pass(seconds(70))
    unit().conduct = undefined
    await stage.pass(minutes(1))
  }
  return { ...scene, restart, subjects: () => scene.alerts().map(({ subject }) => subject) }
}

test('three outages of 70 seconds are one incident, which suspects the last change', async () => {
  const { stage, unit, restart, subjects, alerts, step, until, actions } = await openHome()
  const guest = stage.world.guest(303)
  writeFile(guest, CONFIG, guest.data.files[CONFIG].text.replace('30', '45'), stage.clock.now())
  restartUnit(unit(), stage.clock.now())
  for (const _ of [1, 2]) await restart({ hasCrashed: true })
  assert.equal(subjects(), [])
  for (const _ of [3, 4]) {
    await restart({ hasCrashed: true })
    assert.equal(subjects(), ['home is flapping between up and down'])
    assert.is(step().button.text, 'Revert the edit of configuration.yaml')
  }
  assert.match(alerts()[0].text, `It has kept failing since ${CONFIG} was edited`)
  await stage.pass(minutes(25))
  assert.is(subjects().length, 1)
  await until(() => subjects().length > 1, minutes(15))
  assert.equal([subjects()[1], actions()], ['Resolved: home is back', []])
})

test('the revert is made although the service works between its outages', async () => {
  const { stage, alice, unit, restart, step, until } = await openHome()
  const guest = stage.world.guest(303)
  const former = guest.data.files[CONFIG].text
  writeFile(guest, CONFIG, former.replace('30', '45'), stage.clock.now())
  restartUnit(unit(), stage.clock.now())
  for (const _ of [1, 2, 3]) await restart({ hasCrashed: true })
  await alice.post(step().button.path)
  await until(() => stage.safety.approvals.waiting().length > 0)
  await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
  await until(() => stage.jobs.open().length === 0)
  assert.is(guest.data.files[CONFIG].text, former)
  assert.is(stage.jobs.latestOn('runbook')[0].state, 'done')
})

test('after a restart, it is resolved only once it has outlasted its relapses', async () => {
  const { stage, alice, restart, step, until, subjects, alerts, outages } = await openHome()
  const press = async () => {
    await alice.post(step().button.path)
    await stage.pass(seconds(10))
    for (const { id } of stage.safety.approvals.waiting()) await approveIn(stage, alice, id)
    await until(() => stage.jobs.open().length === 0)
    assert.is(stage.jobs.latestOn('runbook')[0].state, 'done')
  }
  for (const _ of [1, 2, 3]) await restart({ hasCrashed: true })
  const [{ incident }] = outages()
  await press()
  assert.match(step().text, 'Jarvis restarted homeassistant.service. It now waits')
  await restart({ hasCrashed: true })
  assert.not.match(subjects().join(), 'Resolved')
  assert.is(outages()[0].incident, incident)
  assert.match(step().text, 'The problem is back after restarting')
  await press()
  await stage.pass(minutes(20))
  assert.not.match(subjects().join(), 'Resolved')
  assert.is(stage.incidents.find(incident).endedAt, undefined)
  await until(() => subjects().at(-1) === 'Resolved: home is back', minutes(20))
  assert.match(alerts().at(-1).text, 'alice restarted homeassistant.service')
})

test('an action that cannot have helped resolves nothing', async () => {
  const { stage, restart, subjects } = await openHome()
  for (const _ of [1, 2, 3]) await restart({ hasCrashed: true })
  const actions = [
    { tool: 'guest_snapshot', state: 'done' },
    { tool: 'guest_unit_restart', state: 'done', service: 'cron.service' },
    { tool: 'guest_reboot', state: 'failed' },
    { tool: 'change_revert', state: 'done', job: 99 },
  ]
  for (const [id, action] of actions.entries()) {
    const facts = { id: 100 + id, target: 'guest/303', label: '', by: 'alice', text: '', tookS: 1 }
    stage.bus.emit('action.finished', { ...facts, ...action })
    await stage.pass(minutes(3))
    assert.equal(subjects(), ['home is flapping between up and down'], action.tool)
  }
})

test('restarts on request do not count', async () => {
  const { restart, subjects } = await openHome()
  for (const _ of [1, 2, 3]) await restart({ hasCrashed: false })
  assert.equal(subjects(), [])
})

test('Core of Home Assistant OS gets a restart, and one more outage shows that it has not helped', async () => {
  const prepare = (world) => installHomeAssistant(world, 'app')
  const { stage, add, alice, step, outages, until } = await openChecked(open, [], { prepare })
  await add('Home Assistant', 103, 8123, { everySeconds: 20 })
  const vanish = async () => {
    await stage.pass(minutes(10))
    const core = stage.world.docker.find('homeassistant')
    core.state.since = stage.clock.now()
    core.conduct = { answers: 'closed' }
    await stage.pass(seconds(70))
    core.conduct = undefined
    await stage.pass(minutes(1))
  }
  for (const _ of [1, 2, 3]) await vanish()
  const [{ incident, says }] = outages()
  assert.equal(
    [says, step().button.text],
    ['is flapping between up and down', 'Restart homeassistant'],
  )
  await alice.post(step().button.path)
  await until(() => stage.safety.approvals.waiting().length > 0)
  await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
  await until(() => stage.jobs.open().length === 0)
  await vanish()
  assert.is(outages()[0].incident, incident)
  assert.match(step().text, 'The problem is back after restarting')
  await until(() => stage.incidents.find(incident).endedAt, minutes(35))
  assert.is(stage.incidents.find(incident).end.cause.is, 'itself')
})

test.run()
