/** A service that has lost its data begins anew, and passes its check. */

import * as assert from 'uvu/assert'
import { createCast } from '../../../lab/world/default-cluster.ts'
import { insideOf, restartUnit } from '../../../lab/world/insides.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { person } from '../../support/actions.ts'
import { openAway } from '../../support/away-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('a service that has begun anew', { hasFiles: true })
const PLACE = '/var/lib/homeassistant'

const makeFolderIn = (world): void => {
  const at = Math.floor(world.now() / 1000)
  world.guest(303).data.dataListing = [
    `now ${at + 1}`,
    `place ${PLACE}`,
    `entry 41ed 1 4096 ${at} ${at} ${at} ${PLACE}`,
    `entry 81a4 2 900000 ${at} ${at} ${at} ${PLACE}/home.db`,
  ]
}

const openRecorded = async (more = {}) => {
  // The first record has the folder, so that no test has to wait an hour for the next.
  const prepare = (world) => {
    makeFolderIn(world)
    more.prepare?.(world)
  }
  const home = await openAway((options) => open({ ...options, ...more, prepare }), 'off')
  const { stage, guest, unit, alerts, outages, until } = home
  stage.safety.settings.set({ level: 1 }, 'alice')
  const makeFolder = () => makeFolderIn(stage.world)
  await stage.pass(minutes(6))
  const whole = [...guest.data.dataListing]

  const fail = async (): Promise<number> => {
    unit().state = 'failed'
    await until(() => outages()[0]?.incident)
    await stage.pass(minutes(2))
    return outages()[0].incident
  }
  const start = (): void => restartUnit(unit(), stage.world.now())
  const findDoubt = () =>
    stage.incidents.problems().find(({ kind }) => kind === 'guest.data-missing')
  const listResolved = () => alerts().filter(({ subject }) => subject.includes('Resolved'))
  const resolvesNothing = async (says = PLACE) => {
    const doubt = await until(findDoubt).then(findDoubt)
    await stage.pass(minutes(10))
    assert.equal([stage.checks.find('home').status, outages(), listResolved()], ['up', [], []])
    assert.match(alerts().at(-1).subject, 'may have started without its data')
    assert.match(alerts().at(-1).text, says)
    return doubt.incident
  }
  return { ...home, whole, makeFolder, fail, start, findDoubt, listResolved, resolvesNothing }
}

test('its return by itself resolves nothing, until the owner has looked', async () => {
  const { alice, until, makeFolder, fail, start, findDoubt, listResolved, resolvesNothing } =
    await openRecorded()
  await fail()
  makeFolder()
  start()
  const incident = await resolvesNothing()
  const dismiss = paths.incidentAction(incident, 'dismiss')
  for (const page of [paths.incident(incident), paths.app('303-home-assistant')])
    assert.ok((await alice.read(page)).includes(dismiss), `${page} has no button`)
  await alice.post(dismiss)
  assert.equal([findDoubt(), listResolved()], [undefined, []])

  await fail()
  start()
  await until(() => listResolved().length > 0)
  assert.is(findDoubt(), undefined)
})

test('nor does a start by Jarvis with an empty folder, until the old files are back', async () => {
  const { stage, guest, unit, whole, until, start, findDoubt, resolvesNothing } =
    await openRecorded()
  stage.safety.settings.set({ level: 3 }, 'alice')
  guest.data.dataListing.pop()
  unit().state = 'failed'
  await resolvesNothing()
  guest.data.dataListing = whole
  start()
  await until(() => !findDoubt())
})

test('nor does a revert', async () => {
  const { stage, alice, outages, until, makeFolder, resolvesNothing } = await openRecorded()
  stage.scenarios.on('config-typo', '303')
  makeFolder()
  const findChanges = () => outages()[0]?.outage?.suspects?.[0]?.changes
  await until(() => outages()[0]?.incident && findChanges())
  void stage.tools.call({
    tool: 'change_revert',
    args: { vmid: 303, changes: findChanges() },
    caller: person,
  })
  await until(() => stage.safety.approvals.waiting().length > 0)
  await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
  await resolvesNothing()
})

test('nor does a check that passes only long after that start', async () => {
  const { stage, unit, makeFolder, fail, start, resolvesNothing } = await openRecorded()
  await fail()
  makeFolder()
  start()
  unit().conduct = { answers: 503 }
  await stage.pass(minutes(70))
  unit().conduct = undefined
  await resolvesNothing()
})

test('nor does the start of its crashed guest, unless the data is there', async () => {
  const { stage, until, makeFolder, findDoubt, listResolved } = await openRecorded()
  const crash = async (meanwhile = () => {}) => {
    stage.scenarios.on('guest-crashed', '303')
    await stage.pass(minutes(4))
    meanwhile()
    stage.scenarios.off('guest-crashed')
  }
  await crash()
  await until(() => listResolved().length > 0, minutes(3))
  await stage.pass(minutes(65))
  await crash(makeFolder)
  await until(findDoubt)
  await stage.pass(minutes(10))
  assert.is(listResolved().length, 1)
})

test('a start without the data after a power cut is reported, and not everything is said to be back', async () => {
  const { stage, alerts, until, makeFolder, findDoubt } = await openRecorded()
  stage.scenarios.on('node-down', 'agent1')
  await stage.pass(minutes(4))
  makeFolder()
  stage.scenarios.off('node-down')
  await until(findDoubt, minutes(10))
  await stage.pass(minutes(16))
  const subjects = alerts()
    .map(({ subject }) => subject)
    .join('\n')
  assert.match(subjects, 'may have started without its data')
  assert.not.match(subjects, 'is back')
})

test('an only node answers again only with the data of its guests', async () => {
  const cast = (now) => createCast({ nodes: 1, guests: 7, now, seed: 1 })
  const { stage, guest, until, makeFolder, findDoubt, listResolved } = await openRecorded({
    isDemo: false,
    cast,
  })
  const cut = async (meanwhile = () => {}) => {
    stage.scenarios.on('node-down', guest.node)
    await stage.pass(minutes(4))
    meanwhile()
    stage.scenarios.off('node-down')
  }
  await cut()
  await until(() => listResolved().length > 0, minutes(4))
  await stage.pass(minutes(65))
  await cut(makeFolder)
  await until(findDoubt)
  await stage.pass(minutes(10))
  assert.is(listResolved().length, 1)
})

test('a service that was removed before a crash is not missed', async () => {
  const { stage, guest, unit, until, findDoubt, listResolved } = await openRecorded()
  stage.checks.remove('home')
  const remove = () => {
    const { units } = insideOf(guest)
    units.splice(units.indexOf(unit()), 1)
  }
  remove()
  guest.data.dataListing = [`now ${Math.floor(stage.world.now() / 1000)}`]
  await stage.pass(minutes(15))
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(4))
  stage.scenarios.off('guest-crashed')
  remove()
  await until(() => findDoubt() || listResolved().length > 0)
  assert.not.match(findDoubt()?.says ?? '', 'homeassistant.service')
})

test('the crash of a guest that cannot be looked into afterwards is closed, and not resolved', async () => {
  const { stage, guest, alerts, listResolved } = await openRecorded()
  stage.checks.remove('home')
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(4))
  stage.scenarios.off('guest-crashed')
  insideOf(guest).isSluggish = true
  await stage.pass(minutes(12))
  assert.equal(listResolved(), [])
  assert.match(alerts().at(-1).text, 'could not compare the data in 303 homeassistant')
})

test('a node whose first report is late is not back before that', async () => {
  const { stage, alerts, until, makeFolder, findDoubt, listResolved } = await openRecorded()
  stage.scenarios.on('node-down', 'agent1')
  await stage.pass(minutes(4))
  makeFolder()
  stage.scenarios.off('node-down')
  await until(() => stage.incidents.clearing().some(({ kind }) => kind === 'node.lost'))
  stage.world.node('agent1').reports.at(-1).from = stage.world.now() + minutes(5)
  await until(findDoubt, minutes(12))
  assert.not.ok(listResolved().some(({ subject }) => subject.includes('is back')))

  // A loss of which the owner knows does not keep the end of the next outage from him.
  await stage.pass(minutes(65))
  stage.scenarios.on('node-down', 'agent1')
  await stage.pass(minutes(4))
  stage.scenarios.off('node-down')
  const findEnd = () => alerts().find(({ subject }) => subject === 'Closed: agent1 is back')
  await until(findEnd, minutes(8))
  assert.match(findEnd().text, 'may still lack its data')
  assert.not.ok(listResolved().some(({ subject }) => subject.includes('is back')))
})

test('a stopped service that a boot starts is awaited, also across a restart of Jarvis', async () => {
  const { stage, unit, listResolved } = await openRecorded()
  stage.checks.remove('home')
  unit().state = 'inactive'
  await stage.pass(minutes(12))
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(4))
  stage.scenarios.off('guest-crashed')
  unit().state = 'activating'
  await stage.pass(minutes(3))
  assert.equal(listResolved(), [])
  const [{ id }] = stage.incidents.clearing()
  stage.scenarios.on('node-down', 'agent1')
  await stage.pass(minutes(1))
  await stage.restart()
  await stage.pass(minutes(1))
  assert.is(stage.incidents.find(id).end.awaitsData, true)
})

for (const isLost of [true, false]) {
  const outcome = isLost ? 'resolves nothing without its data' : 'is awaited'

  test(`a slow service without a check in a crashed guest ${outcome}`, async () => {
    const { stage, alice, unit, until, makeFolder, start, findDoubt, listResolved } =
      await openRecorded()
    stage.checks.remove('home')
    stage.scenarios.on('guest-crashed', '303')
    await stage.pass(minutes(4))
    stage.scenarios.off('guest-crashed')
    unit().state = 'activating'
    await stage.pass(minutes(5))
    assert.equal(listResolved(), [])
    for (const page of [paths.incidents(), paths.incident(stage.incidents.clearing()[0].id)]) {
      const text = await alice.read(page)
      assert.match(text, 'once each service has started and has its data')
      assert.not.match(text, /is back|No action needed/)
    }
    start()
    await stage.pass(seconds(15))
    if (isLost) makeFolder()
    await until(() => findDoubt() || listResolved().length > 0, minutes(8))
    await stage.pass(minutes(10))
    assert.equal([findDoubt() !== undefined, listResolved().length], [isLost, isLost ? 0 : 1])
  })

  test(`a slow service in a guest that Jarvis has started ${outcome}`, async () => {
    const { stage, guest, unit, until, makeFolder, start, findDoubt, listResolved } =
      await openRecorded()
    stage.safety.settings.set({ level: 3 }, 'alice')
    stage.checks.remove('home')
    stage.scenarios.on('guest-crashed', '303')
    await until(() => guest.states.at(-1).status === 'running')
    unit().state = 'activating'
    await stage.pass(minutes(2))
    assert.equal(listResolved(), [])
    if (isLost) makeFolder()
    start()
    await stage.pass(minutes(10))
    assert.equal([findDoubt() !== undefined, listResolved().length], [isLost, isLost ? 0 : 1])
  })

  test(`after a power cut, a slow service ${outcome}`, async () => {
    const { stage, guest, unit, alerts, until, makeFolder, start, findDoubt } = await openRecorded()
    const hasSaid = (text: string) => alerts().some(({ subject }) => subject.includes(text))
    stage.scenarios.on('node-down', 'agent1')
    await stage.pass(minutes(2))
    stage.scenarios.off('node-down')
    await until(() => guest.states.at(-1).status === 'running')
    Object.assign(unit(), { state: 'failed', isBroken: true })
    await until(() => hasSaid('not everything is back'), minutes(8))
    unit().isBroken = false
    start()
    await stage.pass(seconds(15))
    if (isLost) makeFolder()
    await stage.pass(minutes(20))
    assert.equal(
      [findDoubt() !== undefined, hasSaid('everything on agent1 is back')],
      [isLost, !isLost],
    )
  })
}

test('data that cannot be listed is in doubt until it can', async () => {
  const { stage, guest, whole, until, fail, start, findDoubt, resolvesNothing } =
    await openRecorded()
  await fail()
  guest.data.dataListing = ['cut']
  start()
  await resolvesNothing('cannot list its data')
  guest.data.dataListing = whole
  await stage.pass(minutes(15))
  await until(() => !findDoubt())
})

test('nor is such data called back after a start by Jarvis', async () => {
  const { stage, guest, unit, resolvesNothing } = await openRecorded()
  stage.safety.settings.set({ level: 3 }, 'alice')
  guest.data.dataListing = ['cut']
  unit().state = 'failed'
  await stage.pass(minutes(3))
  await resolvesNothing('cannot list its data')
})

test('data that the owner has removed an hour before the outage does not hold it open', async () => {
  const { stage, until, makeFolder, fail, start, findDoubt, listResolved } = await openRecorded()
  makeFolder()
  start()
  await stage.pass(minutes(70))
  await fail()
  start()
  await until(() => listResolved().length > 0)
  assert.is(findDoubt(), undefined)
})

test('"Check again" sees data that has come back without a start', async () => {
  const { alice, guest, whole, makeFolder, fail, start, findDoubt, resolvesNothing } =
    await openRecorded()
  await fail()
  makeFolder()
  start()
  const incident = await resolvesNothing()
  guest.data.dataListing = whole
  await alice.post(paths.incidentAction(incident, 'check'))
  assert.is(findDoubt(), undefined)
})

test.run()
