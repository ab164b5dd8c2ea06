/** What Jarvis fixes when nobody answers its alert, through the whole server. */

import * as assert from 'uvu/assert'
import { applyConfig } from '../../../lab/proxmox/endpoints/guests.ts'
import { FILE_PASSWORD, writeFile } from '../../../lab/world/files.ts'
import { insideOf, restartUnit } from '../../../lab/world/insides.ts'
import { isRunning } from '../../../lab/world/types.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { timeOfDay } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import { person } from '../../support/actions.ts'
import { CONFIG, openAway } from '../../support/away-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('when nobody answers', { hasFiles: true })

const openHome = (choice = 'on') => openAway(open, choice)

test('the first alert says when Jarvis reverts a typo, and the same typo then stays', async () => {
  const { stage, alice, step, alerts, outages, until, makeTypo, hasTypo, promises } =
    await openHome()
  await makeTypo()
  const { fixesAt } = step()
  assert.is(alerts().length, 1)
  assert.match(promises()[0].text, `at ${timeOfDay(fixesAt, stage.config.timeZone)}.`)
  assert.match(promises()[0].text, '"Do it now" or "Leave it alone"')
  const page = await alice.read(paths.incident(outages()[0].incident))
  assert.match(page, /Unless you answer.*Do it now.*Leave it alone/s)
  await stage.pass(fixesAt - stage.clock.now() - 1000)
  assert.ok(hasTypo())
  await until(() => outages().length === 0 && stage.jobs.open().length === 0, minutes(5))
  assert.not.ok(hasTypo())
  assert.is(stage.safety.approvals.waiting().length, 0)

  await stage.pass(minutes(5))
  await makeTypo()
  assert.is(step().fixesAt, undefined)
  await stage.pass(minutes(20))
  assert.ok(hasTypo())
})

test('a revert whose snapshot fails is not tried again, and its alert says why', async () => {
  const { stage, step, alerts, until, promises } = await openHome()
  stage.scenarios.on('updated-by-hand', '303')
  await until(() => promises().length > 0)
  stage.scenarios.on('task-fails', 'vzsnapshot')
  await stage.pass(minutes(25))
  assert.equal(
    [stage.jobs.list({ kind: 'change-revert' }).length, stage.safety.approvals.waiting()],
    [1, []],
  )
  assert.equal([step().button.runbook, step().fixesAt], ['take-back-change', undefined])
  assert.ok(alerts().some(({ text }) => /Jarvis could not .*has not changed/.test(text)))
})

test('Undo is the last word', async () => {
  const { stage, alice, guest, unit, alerts, until, makeTypo, hasTypo, promises } = await openHome()
  const good = guest.data.files[CONFIG].text
  await makeTypo()
  await until(() => !hasTypo() && stage.jobs.open().length === 0, minutes(20))
  const [{ id: undo }] = stage.jobs.list({ kind: 'change-revert' })
  const call = { tool: 'change_revert', args: { vmid: 303, undo }, caller: person }
  void stage.tools.call(call)
  await until(() => stage.safety.approvals.waiting().length > 0)
  await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
  await until(hasTypo)
  await stage.pass(minutes(30))
  assert.ok(hasTypo())
  const said = alerts().map(({ text }) => text)
  assert.match(said.join('\n'), /The problem is back since \w+ pressed Undo\./)

  writeFile(guest, CONFIG, good.replace('timeout: 30', 'timeuots: 30'), stage.world.now())
  restartUnit(unit(), stage.world.now())
  await stage.pass(minutes(20))
  assert.ok(hasTypo())
  assert.is(promises().length, 1)
})

test('without the choice, Jarvis waits, and a later choice sends a new alert', async () => {
  const { stage, alice, makeTypo, hasTypo, promises } = await openHome('off')
  await makeTypo()
  await stage.pass(minutes(20))
  assert.ok(hasTypo())
  assert.equal(promises(), [])
  await alice.post(paths.machinesAction('away'), { fixesWhenAway: 'on' })
  await stage.pass(minutes(5))
  assert.is(promises().length, 1)
  assert.ok(hasTypo())
})

test('one of two equally likely edits waits for a person', async () => {
  const { stage, guest, unit, step, until, promises } = await openHome()
  for (const path of [CONFIG, '/etc/homeassistant/logging.yaml']) {
    const text = guest.data.files[path].text.replace(/: (?:30|7)$/m, ': 45')
    writeFile(guest, path, text, stage.world.now())
    await stage.pass(minutes(6))
  }
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await until(() => step()?.button?.runbook === 'take-back-change')
  await stage.pass(minutes(3))
  assert.equal(promises(), [])
})

test('a time that has passed while its guest was off does not count', async () => {
  const { stage, alice, step, until, makeTypo, hasTypo } = await openHome()
  await makeTypo()
  for (const [tool, ms] of [
    ['guest_shutdown', minutes(30)],
    ['guest_start', minutes(10)],
  ]) {
    void stage.tools.call({ tool, args: { vmid: 303 }, caller: person })
    await stage.pass(minutes(1))
    for (const { id } of stage.safety.approvals.waiting()) await approveIn(stage, alice, id)
    await stage.pass(ms)
  }
  assert.ok(hasTypo())
  await until(() => step()?.fixesAt)
})

test('an owner at work is not interrupted when the time is up', async () => {
  const { stage, guest, until, makeTypo, hasTypo } = await openHome()
  await makeTypo()
  await stage.pass(minutes(10))
  assert.ok(hasTypo())
  insideOf(guest).shell = { usedAt: stage.clock.now(), isBusy: true }
  await stage.pass(minutes(10))
  assert.ok(hasTypo())
  insideOf(guest).shell = undefined
  await until(() => !hasTypo(), minutes(15))
})

test('an edit that has also changed a password waits for a person', async () => {
  const { stage, guest, step, until, hasTypo, promises } = await openHome()
  const { text } = guest.data.files[CONFIG]
  writeFile(guest, CONFIG, text.replace(FILE_PASSWORD, 'a-newer-Secret-7'), stage.world.now())
  stage.scenarios.on('config-typo', '303')
  await until(() => step()?.button?.runbook === 'take-back-change')
  await stage.pass(minutes(20))
  assert.match(guest.data.files[CONFIG].text, 'a-newer-Secret-7')
  assert.is(hasTypo(), promises().length === 0)
})

test('a new block with a typo and a restriction waits for a person, in any words', async () => {
  const { stage, guest, unit, step, until, hasTypo, promises } = await openHome()
  const block = 'visitors:\n  from_outside: never\n  timeuot: 5\n'
  writeFile(guest, CONFIG, guest.data.files[CONFIG].text + block, stage.world.now())
  restartUnit(unit(), stage.world.now())
  await until(() => step()?.button?.runbook === 'take-back-change')
  await stage.pass(minutes(20))
  assert.equal([hasTypo(), promises()], [true, []])
})

test('a guest that a wrong bridge keeps off comes back, but only once', async () => {
  const { stage, guest, until, promises } = await openHome()
  stage.scenarios.on('wrong-bridge', '303')
  await until(() => promises().length > 0, minutes(10))
  assert.not.ok(isRunning(guest))
  await until(() => isRunning(guest), minutes(17))
  await stage.pass(minutes(10))
  stage.scenarios.on('wrong-bridge', '303')
  await stage.pass(minutes(20))
  assert.not.ok(isRunning(guest))
})

test('a guest that somebody has cut off from its network stays so', async () => {
  const { stage, guest, makeTypo } = await openHome('off')
  const { changes } = stage.sites.home
  const { net0 } = (await stage.proxmox.guests.config(guest)).all
  await makeTypo()
  const configure = async (settings) => {
    applyConfig(guest, settings, stage.random)
    // Each new incident makes Jarvis read the configuration of its guest.
    stage.bus.emit('incident.opened', { incident: 0, target: 'guest/303', text: '' })
    await stage.pass(minutes(2))
  }
  const isUndoable = async (settings) => {
    await configure(settings)
    const args = { vmid: 303, changes: [changes.of('guest/303')[0].id] }
    const planning = stage.tools.dryRun({ tool: 'change_revert', args, caller: person })
    await stage.pass(minutes(1))
    await configure({ net0 })
    return (await planning).plan.isUndoable
  }
  assert.ok(await isUndoable({ net0: `${net0},mtu=900` }))
  guest.own = { ...guest.own, net1: 'name=eth1,type=veth' }
  await configure({})
  for (const settings of [
    { net0: `${net0},link_down=1` },
    { net0: `${net0},tag=7` },
    { net0: net0.replace('vmbr0', 'vmbr1') },
    { delete: 'net1' },
  ])
    assert.not.ok(await isUndoable(settings), JSON.stringify(settings))
})

test('a repair that is set to ask waits, and its row says which one applies', async () => {
  const { stage, alice, makeTypo, hasTypo, promises } = await openHome()
  const readRow = async () =>
    /id="repair-take-back-change".*?<form/s.exec(await alice.read(paths.machines()))[0]
  assert.match(await readRow(), 'if you do not answer')
  await alice.post(paths.machinesAction('repairs'), { repair: 'take-back-change', choice: 'ask' })
  assert.match(await readRow(), 'always asks')
  await makeTypo()
  await stage.pass(minutes(20))
  assert.ok(hasTypo())
  assert.equal(promises(), [])
})

test('a stricter rule keeps Jarvis from promising anything', async () => {
  const { stage, makeTypo, hasTypo, promises } = await openHome()
  stage.safety.settings.set(
    { overrides: [{ tool: 'change_revert', tier: 'RED', why: 'mine' }] },
    'alice',
  )
  await makeTypo()
  await stage.pass(minutes(20))
  assert.ok(hasTypo())
  assert.equal(promises(), [])
})

const RETRACTIONS = {
  'the choice is switched off': ({ alice }) =>
    alice.post(paths.machinesAction('away'), { fixesWhenAway: 'off' }),
  'the repair is set to ask': ({ alice }) =>
    alice.post(paths.machinesAction('repairs'), { repair: 'take-back-change', choice: 'ask' }),
  'a stricter rule applies': ({ stage }) => {
    const overrides = [{ tool: 'change_revert', tier: 'RED', why: 'mine' }]
    stage.safety.settings.set({ overrides }, 'alice')
    stage.bus.emit('safety.changed', { key: 'overrides', by: 'alice' })
  },
}
for (const [name, retract] of Object.entries(RETRACTIONS))
  test(`one alert takes the announcement back if ${name}`, async () => {
    const home = await openHome()
    const { stage, makeTypo, hasTypo, retractions } = home
    await makeTypo()
    await retract(home)
    await stage.pass(minutes(2))
    assert.is(retractions().length, 1)
    assert.match(retractions()[0].text, 'press "Revert the edit of configuration.yaml"')
    await stage.pass(minutes(30))
    assert.is(retractions().length, 1)
    assert.ok(hasTypo())
  })

test('a revert that has not helped is not reported as called off', async () => {
  const { stage, alice, unit, until, makeTypo, actions, retractions } = await openHome()
  await makeTypo()
  unit().isBroken = true
  await until(() => actions().includes('change_revert'), minutes(20))
  await stage.pass(minutes(30))
  await alice.post(paths.machinesAction('away'), { fixesWhenAway: 'off' })
  await stage.pass(minutes(2))
  assert.equal(retractions(), [])
})

const openRejected = async () => {
  const home = await openHome()
  const { stage, guest, unit, until } = home
  const good = guest.data.files[CONFIG].text
  const setTimeoutTo = (value) =>
    writeFile(guest, CONFIG, good.replace('timeout: 30', `timeout: ${value}`), stage.world.now())
  await stage.pass(minutes(9))
  setTimeoutTo('o30')
  restartUnit(unit(), stage.world.now())
  await until(() => home.promises().length > 0, minutes(15))
  return {
    ...home,
    setTimeoutTo,
    readTimeout: () => /timeout: (\w+)/.exec(guest.data.files[CONFIG].text)[1],
  }
}

test('a file that its running service rejects is reverted', async () => {
  const { until, readTimeout, promises } = await openRejected()
  assert.match(promises()[0].text, 'Jarvis will revert the change of configuration.yaml at')
  await until(() => readTimeout() === '30', minutes(17))
})

test('a rejected file that its owner has corrected stays, also before the next start', async () => {
  const { stage, setTimeoutTo, readTimeout } = await openRejected()
  await stage.pass(minutes(13))
  setTimeoutTo('45')
  await stage.pass(minutes(20))
  assert.is(readTimeout(), '45')
  assert.is(stage.safety.approvals.waiting().length, 0)
})

test('a service that runs in a protected guest is not restarted for a rejected file', async () => {
  const { stage, readTimeout, retractions } = await openRejected()
  stage.safety.settings.set({ marked: { 'guest/303': 'the heating' } }, 'alice')
  await stage.pass(minutes(20))
  assert.is(readTimeout(), 'o30')
  assert.is(retractions().length, 1)
})

test('a broken version goes back behind a snapshot', async () => {
  const { stage, guest, until, outages, promises } = await openHome()
  const snapshots = guest.snapshots.length
  stage.scenarios.on('updated-by-hand', '303')
  await until(() => promises().length > 0, minutes(10))
  await until(() => outages().length === 0 && stage.jobs.open().length === 0, minutes(25))
  assert.is(guest.snapshots.length, snapshots + 1)
})

test('a version waits for a person if a snapshot leaves out some of the data', async () => {
  const { stage, guest, step, until, promises } = await openHome()
  guest.own = { ...guest.own, mp0: '/srv/photos,mp=/photos' }
  stage.scenarios.on('updated-by-hand', '303')
  await until(() => step()?.button?.runbook === 'take-back-change', minutes(10))
  await stage.pass(minutes(3))
  assert.equal(promises(), [])
})

test.run()
