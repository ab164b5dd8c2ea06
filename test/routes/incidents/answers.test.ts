/** An announced revert and its owner: he hears of it in time, each answer ends it, and a void promise says so. */

import * as assert from 'uvu/assert'
import { writeFile } from '../../../lab/world/files.ts'
import { restartUnit } from '../../../lab/world/insides.ts'
import { hours, minutes } from '../../../lib/base/clock.ts'
import { timeOfDay } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import { LIMITS } from '../../../lib/safety/limits.ts'
import { CONFIG, openAway } from '../../support/away-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('answers to an announcement', { hasFiles: true })

const ANSWERS = {
  'a short mute': ({ stage }) => {
    const until = stage.clock.now() + minutes(2)
    stage.incidents.mutes.add({ object: 'guest/303', until, reason: '', madeBy: 'alice' })
  },
  'an acknowledgement': ({ alice }, id) => alice.post(paths.incidentAction(id, 'dismiss')),
  'a note': ({ alice }, id) => alice.post(paths.incidentAction(id, 'note'), { text: 'Tonight.' }),
  'another button': ({ alice }, id) =>
    alice.post(paths.incidentRepair(id, 'restart-checked-service')),
  async STOP({ stage }) {
    const presser = { by: 'alice', from: 'a test', kind: 'person' }
    await stage.stop.press(presser)
    await stage.pass(minutes(1))
    await stage.stop.release(presser)
  },
}
for (const [name, answer] of Object.entries(ANSWERS))
  test(`${name} ends the unasked revert for good`, async () => {
    const home = await openAway(open)
    const { stage, step, outages, makeTypo, hasTypo, promises } = home
    await makeTypo()
    assert.is(promises().length, 1)
    await answer(home, outages()[0].incident)
    await stage.pass(minutes(25))
    assert.ok(hasTypo())
    assert.equal([step().button.runbook, step().fixesAt], ['take-back-change', undefined])
  })

test('a mute from before the outage is no answer', async () => {
  const { stage, until, hasTypo } = await openAway(open)
  const end = stage.clock.now() + minutes(5)
  stage.incidents.mutes.add({ object: 'guest/303', until: end, reason: '', madeBy: 'alice' })
  stage.scenarios.on('config-typo', '303')
  await stage.pass(minutes(19))
  assert.ok(hasTypo())
  await until(() => !hasTypo(), minutes(10))
})

test('the announcement of a mere warning passes the quiet hours', async () => {
  const { stage, guest, unit, until, promises } = await openAway(open)
  await stage.pass(minutes(9))
  const at = (ms) => timeOfDay(stage.clock.now() + ms, stage.config.timeZone)
  stage.alerts.setQuietHours({ from: at(-hours(1)), until: at(hours(5)) })
  const text = guest.data.files[CONFIG].text.replace('timeout: 30', 'timeout: o30')
  writeFile(guest, CONFIG, text, stage.world.now())
  restartUnit(unit(), stage.world.now())
  await until(() => promises().length > 0, minutes(15))
  assert.is(promises()[0].topic, 'warning')
  assert.is(guest.data.files[CONFIG].text, text)
})

test('the time stays in the next step while Jarvis tries something milder', async () => {
  const { stage, step, until, makeTypo } = await openAway(open)
  await makeTypo()
  const time = timeOfDay(step().fixesAt, stage.config.timeZone)
  const said = new Set()
  stage.bus.on('job.started', () => queueMicrotask(() => said.add(step().inAlert)))
  const { runbooks, incidents } = stage
  const [problem] = incidents.problemsOf('guest/303').filter(({ kind }) => kind === 'check.down')
  const jarvis = { kind: 'machine', name: 'Jarvis', scope: 'operate', from: '' }
  runbooks.start(problem.incident, jarvis, runbooks.planFor(problem, 'restart-checked-service'))
  await until(() => said.size > 0)
  assert.match([...said][0], new RegExp(`is now trying to .*Unless you answer.* at ${time}\\.`))
})

test('a limit makes the promise void with its reason, until that limit has passed', async () => {
  const { stage, until, makeTypo, hasTypo, retractions } = await openAway(open)
  await makeTypo()
  const targets = [{ kind: 'guest', id: '302', node: stage.world.guest(303).node }]
  for (let count = 0; count < LIMITS.redPerNode; count++)
    stage.safety.limits.started({ caller: 'other', tool: 'change_revert', tier: 'RED', targets })
  await stage.pass(minutes(17))
  assert.ok(hasTypo())
  assert.equal(stage.safety.approvals.waiting(), [])
  assert.is(retractions().length, 1)
  assert.match(retractions()[0].text, /hourly limit.*the limit is 2/)
  await until(() => !hasTypo(), minutes(80))
})

test.run()
