/** A change after which the service runs cleanly, and only its check fails. */

import * as assert from 'uvu/assert'
import { writeFile } from '../../../lab/world/files.ts'
import { restartUnit } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { CONFIG, openAway } from '../../support/away-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('a change that its owner may have meant', { hasFiles: true })

/** `effect` is what the service does once it has loaded the edit. */
const openEdited = async (from, to, effect, prepare?) => {
  const home = await openAway(open)
  await prepare?.(home)
  const { stage, guest, unit } = home
  const text = guest.data.files[CONFIG].text.replace(from, to)
  await stage.pass(minutes(9))
  writeFile(guest, CONFIG, text, stage.world.now())
  restartUnit(unit(), stage.world.now())
  const isKept = () => guest.data.files[CONFIG].text === text
  effect(unit(), isKept)
  return { ...home, isKept }
}
const openMoved = () => openEdited('port: 8123', 'port: 8124', (unit) => (unit.tcp = [8124]))
const openLocked = (answers, prepare?, [from, to] = ['host: 0.0.0.0', 'host: 100.64.0.7']) =>
  openEdited(
    from,
    to,
    (unit, isKept) => {
      unit.onStart = () => (unit.conduct = isKept() ? { answers } : undefined)
      unit.onStart()
    },
    prepare,
  )

test('a moved port is asked about, and its check follows it', async () => {
  const { stage, alice, step, alerts, outages, actions, until, isKept } = await openMoved()
  await stage.pass(minutes(40))
  assert.match(alerts()[0].text, 'It runs, but now listens on port 8124.')
  assert.match(
    alerts()[0].text,
    'Did you mean this? If so, open the incident and press "Move the check to port 8124". If not, press "Revert the edit of configuration.yaml".',
  )
  assert.equal([isKept(), actions()], [true, []])
  const { incident } = outages()[0]
  const page = await alice.read(paths.incident(incident))
  assert.match(
    page,
    /Did you mean this\?.*runbook=take-back-change.*\/meant\?port=8124.*Leave it alone/s,
  )
  assert.is(page.split('/meant?port').length, 2)
  const answer = alice.post(step().otherButton.path)
  await until(() => outages().length === 0)
  await answer
  const { check, status } = stage.checks.find('home')
  assert.equal([check.port, status, isKept()], [8124, 'up', true])
  assert.is((await alice.post(paths.incidentAction(incident, 'meant'))).status, 409)
})

test('a check does not move to a port on which it fails too', async () => {
  const { stage, alice, unit, step, until } = await openMoved()
  unit().conduct = { answers: 404 }
  await until(() => step()?.otherButton?.text === 'Move the check to port 8124')
  const answer = alice.post(step().otherButton.path)
  await stage.pass(minutes(1))
  assert.is((await answer).status, 409)
  assert.is(stage.checks.find('home').check.port, 8123)
})

for (const answers of ['closed', 403, 503])
  test(`a service that now answers "${answers}" is left alone, and its check can go`, async () => {
    const { stage, alice, step, alerts, outages, actions, promises, isKept } =
      await openLocked(answers)
    await stage.pass(minutes(40))
    assert.equal([isKept(), actions(), promises()], [true, [], []])
    assert.ok(alerts().some(({ text }) => text.includes('Did you mean this?')))
    assert.is(step().otherButton.text, 'Delete the check')
    await alice.post(paths.incidentAction(outages()[0].incident, 'meant'))
    await stage.pass(minutes(2))
    assert.equal([stage.checks.list(), outages(), isKept()], [[], [], true])
    assert.not.ok(alerts().some(({ subject }) => subject.startsWith('Resolved')))
  })

test('the button that pauses checks deletes none of them', async () => {
  const { stage, alice, step, until } = await openLocked(403, async ({ stage, add }) => {
    await add('fixed', 303, 8123)
    stage.checks.find('fixed').check.origin = 'file'
  })
  await until(() => step()?.otherButton?.text === 'Pause the checks')
  await alice.post(step().otherButton.path)
  assert.equal(
    stage.checks.list().map(({ isPaused }) => isPaused),
    [true, true],
  )
})

test('a service that answers with an error of its own is still reverted unasked', async () => {
  const { until, isKept, promises } = await openLocked(500, undefined, [
    'timeout: 30',
    'timeout: 45',
  ])
  await until(() => !isKept(), minutes(40))
  assert.ok(promises().length > 0)
})

test('of a typo and a restriction in one save, only the typo goes back', async () => {
  const { guest, until, hasTypo } = await openEdited(
    /host: 0.0.0.0(.*)timeout: 30/s,
    'host: 100.64.0.7$1timeuot: 30',
    () => {},
  )
  await until(() => !hasTypo(), minutes(25))
  assert.match(guest.data.files[CONFIG].text, 'host: 100.64.0.7')
})

test('a port that moves while its service fails for another reason stays', async () => {
  const { stage, guest, isKept } = await openEdited('port: 8123', 'port: 8124', (unit) =>
    Object.assign(unit, { state: 'failed', isBroken: true }),
  )
  guest.data.isServiceBroken = true
  await stage.pass(minutes(40))
  assert.ok(isKept())
})

test.run()
