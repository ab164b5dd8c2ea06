/** Outages in Home Assistant OS, through the whole server. */
import { once } from 'node:events'
import * as assert from 'uvu/assert'
import { CONFIGURATION, installHomeAssistant, runHa } from '../../../lab/home-assistant/guest.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { approveCall, runJob } from '../../support/run-job.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('Home Assistant OS', { hasFiles: true })

const ZIGBEE = '45df7312_zigbee2mqtt'

const openSystem = async ({ prefix = 'app', keepsVersions = false } = {}) => {
  let supervisor = {}
  const prepare = (world) => {
    supervisor = installHomeAssistant(world, prefix)
  }
  const { stage, add, alice, until, alerts } = await openChecked(open, [], { prepare, marks: true })
  stage.clusterJobs.versionConsent.save(keepsVersions)
  await add('Home Assistant', 103, 8123)
  await add('Zigbee2MQTT', 103, 8485)
  await stage.pass(minutes(6))
  // The demo begins with the consent, so a backup has been made and deleted by now.
  supervisor.orders.length = 0
  const incident = () =>
    stage.incidents.active().find(({ object, outage }) => object === 'guest/103' && outage)
  const button = () =>
    stage.incidents.problems().find((one) => one.incident === incident()?.id && one.step)?.step
      .button
  const findUpdate = () =>
    stage.sites.home.changes.of('guest/103').find(({ kind }) => kind === 'image')
  let pressedIn = 0
  return {
    alice,
    findUpdate,
    async awaitEnd() {
      await until(() => stage.incidents.find(pressedIn).endedAt, minutes(15))
      assert.equal(
        stage.jobs.list({ kind: 'change-revert' }).filter(({ state }) => state !== 'done'),
        [],
      )
    },
    stage,
    supervisor,
    until,
    incident,
    button,
    told: () => JSON.stringify(alerts()),
    call: (tool, args) => approveCall(stage, tool, { vmid: 103, ...args }),
    /** Updates as the owner does, and returns the arguments that revert it. */
    async update(command, badVersions = []) {
      supervisor.badVersions = badVersions
      runHa(supervisor, command)
      await until(findUpdate)
      return { vmid: 103, changes: [findUpdate().id] }
    },
    /** Returns the confirmation, if the button has one. */
    async press(text) {
      await until(() => button()?.text.startsWith(text), minutes(20))
      if (text !== 'Restart') await until(() => JSON.stringify(alerts()).includes(text))
      pressedIn = incident().id
      await alice.post(button().path)
      await stage.pass(seconds(20))
      const [card] = stage.safety.approvals.waiting()
      if (card) await approveIn(stage, alice, card.id)
      return JSON.stringify(card)
    },
    /** Presses the main button once it has this text, and returns the minutes that it has taken to appear. */
    async climb(text) {
      const began = stage.world.now()
      const find = () =>
        stage.incidents
          .problemsOf('guest/103')
          .find(({ step }) => step?.button?.text.startsWith(text))
      await until(find, minutes(20))
      const waited = (stage.world.now() - began) / minutes(1)
      pressedIn = find().incident
      await alice.post(find().step.button.path)
      await stage.pass(seconds(20))
      const [card] = stage.safety.approvals.waiting()
      if (card) await approveIn(stage, alice, card.id)
      return waited
    },
    makeTypo() {
      const { files } = stage.world.guest(103).data
      files[CONFIGURATION] = {
        text: `${files[CONFIGURATION].text}   logs: debug\n`,
        at: stage.world.now(),
      }
    },
  }
}

test('Core and the add-ons are the applications, also while an add-on is stopped or renamed', async () => {
  const { stage, supervisor, call, alice } = await openSystem({ prefix: 'addon' })
  const list = () => stage.applications.list().filter(({ machine }) => machine === 'guest/103')
  const before = list()
  assert.equal(
    before.map(({ name, version, update }) => [name, version, update]),
    [
      ['Home Assistant', '2026.11.3', '2026.12.0'],
      ['Mosquitto broker', '6.5.2', undefined],
      ['Zigbee2MQTT', '2.6.3-1', '2.7.0-1'],
    ],
  )
  assert.match(await alice.read(`/apps/${before[0].id}`), 'Version 2026.12.0 is available.')
  const container = 'addon_core_mosquitto'
  await call('guest_docker_stop', { container })
  await stage.pass(minutes(1))
  assert.is(list()[1].state, 'stopped')
  assert.match((await call('guest_docker_logs', { container })).text, 'successfully stopped')
  await call('guest_docker_start', { container })
  await stage.pass(minutes(1))
  assert.equal(supervisor.orders, ['addons/core_mosquitto/stop', 'addons/core_mosquitto/start'])
  assert.match(
    (await call('guest_docker_restart', { container, safeMode: true })).text,
    'Only the container homeassistant',
  )
  for (const one of stage.world.docker.containers) one.name = one.name.replace('addon_', 'app_')
  await stage.pass(minutes(6))
  assert.equal(
    list().map(({ id, state }) => [id, state]),
    before.map(({ id }) => [id, 'up']),
  )
})

for (const symptom of ['crashes', 'never opens its port'])
  test(`one button brings the former Core back if the new one ${symptom}`, async () => {
    const { stage, supervisor, update, press, awaitEnd } = await openSystem()
    supervisor.onStart = (one) => {
      const core = stage.world.docker.find('homeassistant')
      if (core && one.version === '2026.12.0') core.conduct = { answers: 'closed' }
    }
    await update('core update', symptom === 'crashes' ? ['2026.12.0'] : [])
    await press('Go back to 2026.11.3')
    await awaitEnd()
    assert.equal([supervisor.core.version, supervisor.core.state], ['2026.11.3', 'started'])
  })

test('the former Core comes back after the watchdog has tried the new one five times', async () => {
  const { supervisor, update, press, awaitEnd } = await openSystem()
  supervisor.retriesFailedStart = true
  await update('core update', ['2026.12.0'])
  await press('Go back to 2026.11.3')
  await awaitEnd()
  assert.equal([supervisor.core.version, supervisor.core.state], ['2026.11.3', 'started'])
})

for (const [command, faults] of [
  ['core update', { needsUpdate: 'update of the Supervisor', isOffline: 'no internet' }],
  [`addons update ${ZIGBEE}`, { isUnhealthy: 'unhealthy', isOffline: 'no internet' }],
])
  test(`the conditions for taking "${command}" back are read before anything is stopped`, async () => {
    const { stage, supervisor, update, call } = await openSystem()
    runHa(supervisor, 'backups new')
    const args = await update(command)
    supervisor.orders.length = 0
    for (const [fault, words] of Object.entries(faults)) {
      supervisor[fault] = true
      assert.match((await call('change_revert', args)).text, words)
      supervisor[fault] = false
    }
    supervisor.freeGiB = 1.9
    assert.match((await call('change_revert', args)).text, 'less than 2 GiB')
    assert.equal([supervisor.orders, stage.jobs.list({ kind: 'change-revert' })], [[], []])
    Object.assign(supervisor, {
      ignoredConditions: ['free_space'],
      needsUpdate: command !== 'core update',
    })
    assert.is((await runJob(stage, 'change_revert', args)).state, 'done')
  })

test('an add-on comes back from its backup, and the confirmation names the loss', async () => {
  const { supervisor, update, press, awaitEnd } = await openSystem()
  runHa(supervisor, 'backups new')
  for (const one of supervisor.addons) one.data = 'newer'
  await update(`addons update ${ZIGBEE}`, ['2.7.0-1'])
  assert.match(await press('Go back to 2.6.3-1'), 'Zigbee2MQTT loses the data and options')
  await awaitEnd()
  assert.equal(
    supervisor.addons.map(({ data }) => data),
    ['newer', '12 devices'],
  )
})

test('an add-on whose update waits is kept, so it comes back although its owner encrypts backups', async () => {
  const { stage, supervisor, alice, update, press, awaitEnd, until } = await openSystem({
    keepsVersions: true,
  })
  const list = () => supervisor.backups.map(({ name }) => name)
  assert.equal(list(), [`Kept_by_Jarvis_${ZIGBEE}_2.6.3-1`])
  assert.is(stage.db.all("select 1 from actions where target = 'backup/versions/103'").length, 1)
  runHa(supervisor, `backups new --name Automatic --password key --app ${ZIGBEE}`)
  await update(`addons update ${ZIGBEE}`, ['2.7.0-1'])
  assert.match(await alice.read(paths.keptVersions()), 'Go back to 2.6.3-1')
  await press('Go back to 2.6.3-1')
  await awaitEnd()
  assert.is(supervisor.addons[1].version, '2.6.3-1')
  supervisor.addons[0].latest = '6.6.0'
  await until(() => list().includes('Kept_by_Jarvis_core_mosquitto_6.5.2'), minutes(7))
  await alice.post(paths.versions(), { keep: 'no' })
  await until(() => list().length === 2)
  assert.match(list().join(), /^Automatic,Before_Jarvis_job_\d+$/)
})

test('without a usable backup, an add-on gets no such button, and the tool says why', async () => {
  const { stage, supervisor, update, button, call, told } = await openSystem()
  runHa(supervisor, 'backups new --password key')
  const args = await update(`addons update ${ZIGBEE}`, ['2.7.0-1'])
  await stage.pass(minutes(10))
  assert.is.not(button()?.runbook, 'take-back-change')
  assert.not.match(told(), 'Go back to')
  assert.match(told(), 'Restore it in Home Assistant')
  assert.match(told(), 'went from 2.6.3-1 to 2.7.0-1')
  assert.match((await call('change_revert', args)).text, 'is encrypted')
  supervisor.backups.length = 0
  assert.match((await call('change_revert', args)).text, 'has no backup of Zigbee2MQTT 2.6.3-1')
})

test('an add-on keeps its data if it cannot be backed up, or if the former version fails', async () => {
  const { stage, supervisor, update } = await openSystem()
  runHa(supervisor, 'backups new')
  const args = await update(`addons update ${ZIGBEE}`, ['2.6.3-1'])
  const zigbee = Object.assign(supervisor.addons[1], { data: 'newer' })
  for (const [skipsAddOns, result] of [
    [true, 'could not back'],
    [false, 'has not helped'],
  ]) {
    supervisor.skipsAddOns = skipsAddOns
    assert.match((await runJob(stage, 'change_revert', args)).text, result)
    assert.equal([zigbee.version, zigbee.data, zigbee.state], ['2.7.0-1', 'newer', 'started'])
  }
})

/** Runs `react` after the Supervisor has got an order, and before Jarvis hears its answer. */
const interceptOrder = (stage, command, react) => {
  const { ssh } = stage
  const { exec } = ssh
  ssh.exec = async (node, words, options) => {
    const answer = await exec(node, words, options)
    if (`${words}`.includes(command)) await react(options.signal)
    return answer
  }
}

test('an add-on is restored once in each direction if Jarvis ends during both restores', async () => {
  const { stage, supervisor, update, call, until } = await openSystem()
  runHa(supervisor, 'backups new')
  const args = await update(`addons update ${ZIGBEE}`, ['2.6.3-1'])
  const zigbee = Object.assign(supervisor.addons[1], { data: 'newer' })
  const countRestores = () => supervisor.orders.filter((one) => one.includes('restore')).length
  const job = () => stage.jobs.find(stage.jobs.list({ kind: 'change-revert' })[0].id)
  for (const [index, step] of ['Make', 'Return'].entries()) {
    const isOrdered = () => countRestores() > index
    interceptOrder(stage, 'backups restore', (signal) => isOrdered() && once(signal, 'abort'))
    if (index === 0) await call('change_revert', args)
    await until(isOrdered, minutes(15))
    assert.match(job().steps.find(({ state }) => state === 'running').name, step)
    await stage.restart()
  }
  await until(() => job().endedAt, minutes(20))
  assert.equal([countRestores(), zigbee.version, zigbee.data], [2, '2.7.0-1', 'newer'])
})

for (const command of ['backups new', 'backups restore'])
  test(`an add-on that its owner updates after "${command}" keeps that version`, async () => {
    const { stage, supervisor, update } = await openSystem()
    runHa(supervisor, 'backups new')
    const args = await update(`addons update ${ZIGBEE}`)
    const zigbee = supervisor.addons[1]
    interceptOrder(stage, command, () => Object.assign(zigbee, { version: '2.7.1-1' }))
    await approveCall(stage, 'change_revert', args)
    await stage.pass(minutes(5))
    const restores = supervisor.orders.filter((one) => one.includes('restore'))
    assert.equal([zigbee.version, restores.length], ['2.7.1-1', command === 'backups new' ? 0 : 1])
  })

test('an add-on that a failed restore has uninstalled comes back with its data', async () => {
  const { stage, supervisor, update } = await openSystem()
  runHa(supervisor, 'backups new')
  supervisor.backups[0].isImageGone = true
  const args = await update(`addons update ${ZIGBEE}`)
  const former = Object.assign(supervisor.addons[1], { data: 'newer' })
  const { left, text } = await runJob(stage, 'change_revert', args)
  assert.ok(left.isAsBefore, text)
  const zigbee = supervisor.addons[1]
  assert.is.not(zigbee, former)
  assert.equal([zigbee.version, zigbee.data, zigbee.state], ['2.7.0-1', 'newer', 'started'])
})

test('Core is installed once in each direction, at whichever step Jarvis ends', async () => {
  const { stage, supervisor, update, call, until, findUpdate } = await openSystem()
  await update('core update', ['2026.11.3'])
  for (const step of ['Keep', 'Make', 'Check', 'Return']) {
    supervisor.orders.length = 0
    const { data, text } = await call('change_revert', { changes: [findUpdate().id] })
    assert.ok(data?.job, text)
    const job = () => stage.jobs.find(data.job)
    const orders = { Make: 3, Return: 6 }[step] ?? 0
    await until(
      () =>
        supervisor.orders.length >= orders &&
        job().steps.some(({ name, state }) => name.startsWith(step) && state === 'running'),
      minutes(15),
    )
    await stage.restart()
    await until(() => job().endedAt, minutes(20))
    assert.equal(
      [step, job().code, supervisor.core.version, supervisor.orders.length],
      [step, 'persists', '2026.12.0', 6],
    )
    await stage.pass(minutes(6))
  }
})

test('recovery mode is reported although the page answers, and the revert keeps the file on the data disk', async () => {
  const { stage, supervisor, makeTypo, press, until, awaitEnd, told } = await openSystem()
  makeTypo()
  await stage.pass(seconds(10))
  const { state, startedAt } = stage.world.docker.find('homeassistant')
  runHa(supervisor, 'core restart')
  // Home Assistant restarts itself inside its running container.
  Object.assign(stage.world.docker.find('homeassistant'), { state, startedAt })
  await until(() => told().includes('recovery mode'), minutes(10))
  assert.match(await press('Revert'), '/mnt/data/jarvis-kept')
  await awaitEnd()
  assert.is(supervisor.mode, 'normal')
  assert.match(Object.keys(stage.world.guest(103).data.keptFiles)[0], /^\/mnt\/data\/jarvis-kept\//)
})

test('a plain start that crashes Core again does not prevent the revert of its file', async () => {
  const { stage, supervisor, press, awaitEnd } = await openSystem()
  const files = () => stage.world.guest(103).data.files
  const { text } = files()[CONFIGURATION]
  Object.defineProperty(supervisor, 'badVersions', {
    get: () => (files()[CONFIGURATION].text === text ? [] : [supervisor.core.version]),
  })
  files()[CONFIGURATION] = { text: `${text}stream:\n`, at: stage.world.now() }
  runHa(supervisor, 'core restart')
  await press('Revert')
  await awaitEnd()
  assert.is(supervisor.core.state, 'started')
})

for (const starter of ['the owner', 'the watchdog'])
  test(`a changed custom integration is suspected, and safe mode by ${starter} resolves nothing`, async () => {
    const { stage, supervisor, press, until, awaitEnd, incident, told } = await openSystem()
    Object.assign(supervisor.integrations[0], { version: '4.0.0', at: stage.world.now() })
    supervisor.badVersions = ['4.0.0']
    runHa(supervisor, 'core restart')
    await until(() => told().includes('the custom integration tapo went from 3.1.0 to 4.0.0'))
    const { id } = incident()
    if (starter === 'the owner') await press('Start in safe mode')
    else runHa(supervisor, 'core rebuild --safe-mode')
    assert.not.ok(await stage.pass(minutes(20), () => incident()?.id !== id))
    assert.match(JSON.stringify(incident()), 'runs in safe mode')
    supervisor.integrations.length = 0
    await press('Restart')
    await awaitEnd()
  })

test('a restart waits for a migration, and leaves a Core with a bad configuration running', async () => {
  const { stage, supervisor, makeTypo, call } = await openSystem()
  const restart = () =>
    runJob(stage, 'application_restart', { vmid: 103, application: 'Home Assistant' })
  supervisor.isMigrating = true
  assert.match(
    (await call('guest_docker_restart', { container: 'homeassistant' })).text,
    'migrating its database',
  )
  const waiting = restart()
  await stage.pass(minutes(10))
  assert.equal(supervisor.orders, [])
  supervisor.isMigrating = false
  assert.is((await waiting).state, 'done')
  makeTypo()
  assert.match((await restart()).text, 'has not passed "ha core check"')
  assert.equal(supervisor.orders, ['core/check', 'core/restart', 'core/check'])
})

for (const obstacle of ['is making a backup', 'does not answer'])
  test(`the start of a crashed add-on waits while Home Assistant ${obstacle}`, async () => {
    const { stage, supervisor, until, told } = await openSystem()
    if (obstacle === 'does not answer') supervisor.isSilent = true
    else supervisor.jobs.push({ name: 'backup_manager_full_backup', reference: null, done: false })
    supervisor.onChange(Object.assign(supervisor.addons[1], { state: 'error' }))
    await stage.pass(minutes(20))
    assert.match(told(), obstacle)
    assert.not.ok(stage.world.docker.find(`app_${ZIGBEE}`).state.running)
    Object.assign(supervisor, { isSilent: false, jobs: [] })
    await until(() => supervisor.addons[1].state === 'started', minutes(20))
  })

test('a read-only disk has the reboot as its button in a VM, and not in a container', async () => {
  const { stage, climb, awaitEnd, until } = await openSystem()
  insideOf(stage.world.guest(103)).readOnly.add('/mnt/data')
  stage.scenarios.on('disk-read-only', '303')
  await climb('Reboot')
  await awaitEnd()
  const find = () =>
    stage.incidents.problemsOf('guest/303').find(({ kind }) => kind === 'guest.read-only')
  await until(find)
  assert.is(find().step?.button, undefined)
})

test('a Supervisor that hangs is restarted, and then the VM is rebooted', async () => {
  const { stage, supervisor, climb, awaitEnd } = await openSystem()
  const own = stage.world.docker.find('hassio_supervisor')
  const { onStart } = own
  own.onStart = () => Object.assign(own, { onStart })
  supervisor.isSilent = true
  await climb('Restart the Supervisor')
  await climb('Reboot')
  await awaitEnd()
})

test('the reboot is the button of a Core that hangs while its Supervisor has ended', async () => {
  const { stage, supervisor, climb, awaitEnd } = await openSystem()
  const { docker } = stage.world
  supervisor.isSilent = true
  docker.stop(docker.find('hassio_supervisor'))
  docker.find('homeassistant').conduct = { answers: 'silent' }
  const waited = await climb('Reboot')
  assert.ok(waited > 3 && waited < 6, `${waited}`)
  await awaitEnd()
})

test('a start that the Supervisor does not finish ends with its restart, but not during a backup', async () => {
  const { stage, supervisor, climb, awaitEnd, button } = await openSystem()
  const created = new Date(stage.world.now()).toISOString()
  const backup = { name: 'backup_manager_full_backup', reference: null, done: false }
  supervisor.jobs.push({ name: 'addon_restart', reference: ZIGBEE, done: false, created }, backup)
  stage.world.docker.find(`app_${ZIGBEE}`).conduct = { answers: 'closed' }
  await stage.pass(minutes(8))
  assert.is.not(button()?.runbook, 'restart-supervisor')
  supervisor.jobs.pop()
  await climb('Restart the Supervisor')
  await awaitEnd()
})

test('an add-on that hangs in its start gets the reboot once its restart has failed', async () => {
  const { stage, supervisor, climb, awaitEnd, told } = await openSystem()
  supervisor.onStart = () => {
    stage.world.docker.find(`app_${ZIGBEE}`).conduct = { answers: 'closed' }
  }
  runHa(supervisor, `addons restart ${ZIGBEE}`)
  await stage.pass(minutes(12))
  supervisor.onStart = undefined
  assert.ok((await climb('Reboot')) < 6)
  await awaitEnd()
  assert.not.match(told(), 'restart Docker')
})

test('the update of an add-on is suspected at the first relapse of Core', async () => {
  const { stage, supervisor, update, press, awaitEnd, told, until } = await openSystem()
  const hangLater = () =>
    stage.world.after(minutes(12), () => {
      if (supervisor.addons[1].version === '2.7.0-1')
        stage.world.docker.find('homeassistant').conduct = { answers: 'silent' }
    })
  supervisor.onStart = ({ slug }) => slug === 'core' && hangLater()
  runHa(supervisor, 'backups new')
  hangLater()
  await update(`addons update ${ZIGBEE}`)
  await until(() => told().includes('Resolved'), minutes(20))
  await press('Go back to 2.6.3-1')
  assert.match(told(), 'kept failing since zigbee2mqtt went from 2.6.3-1 to 2.7.0-1')
  await awaitEnd()
})

test.run()
