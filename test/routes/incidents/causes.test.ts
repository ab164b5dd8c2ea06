/** From a failed check to its cause and its step, through the whole server. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { applyConfig, configOf } from '../../../lab/proxmox/endpoints/guests.ts'
import { CONDUCTS } from '../../../lab/world/conduct.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { hours, minutes, seconds } from '../../../lib/base/clock.ts'
import { checkShape } from '../../../lib/base/config/checks.ts'
import { paths } from '../../../lib/base/urls.ts'
import { butler } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { approveCall } from '../../support/run-job.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('causes of outages')

const openWith = (names, options) => openChecked(open, names, options)

test('services behind a firewall are one incident, and nothing is interrupted', async () => {
  const { stage, outages, actions, alerts, step, until } = await openWith(
    ['home', 'adguard', 'metrics'],
    { probes: 'all', mayReboot: true },
  )
  const insides = [303, 302, 103].map((vmid) => insideOf(stage.world.guest(vmid)))
  for (const inside of insides) inside.firewall = 'outside'
  await stage.pass(minutes(8))
  assert.equal(
    alerts().map(({ subject }) => subject),
    ['adguard, home and metrics cannot be reached over the network'],
  )
  assert.equal([outages().length, actions(), step().button], [1, [], undefined])
  for (const inside of insides) inside.firewall = undefined
  await until(() => alerts().length === 2)
  assert.match(alerts()[1].subject, /^Resolved: adguard, home and metrics/)
})

test('a change of the network is suspected only if the check has not passed with it', async () => {
  for (const [hasWorked, expected] of [
    [false, 'Revert the change of net0'],
    [true, undefined],
  ]) {
    const { stage, step } = await openWith(['adguard'], { level: 3 })
    const guest = stage.world.guest(302)
    await stage.pass(minutes(1))
    applyConfig(guest, { net0: `${configOf(guest).net0},tag=30` }, stage.random)
    if (hasWorked) {
      // Settings are read once an hour.
      await stage.skip(hours(1))
      await stage.pass(minutes(4))
    }
    insideOf(guest).firewall = 'outside'
    await stage.pass(minutes(6))
    assert.is(step().button?.text, expected, JSON.stringify(step()))
  }
})

test('a service that migrates is left alone, and can be restarted only against advice', async () => {
  const { stage, alice, outages, actions, alerts, cause, step } = await openWith(['home'], {
    probes: 'all',
    mayReboot: true,
  })
  stage.scenarios.on('service-migrates', '303')
  await stage.pass(minutes(4))
  await stage.skip(hours(2))
  await stage.pass(minutes(2))
  assert.equal([cause(), actions(), step().button], ['starting', [], undefined])
  assert.is(step().otherButton.text, 'Restart homeassistant.service anyway')
  assert.is(alerts()[0].subject, 'home is down')
  assert.match(alerts()[0].text, /^Its service is still starting, and reads or writes data/)
  const page = await alice.read(`${paths.incident(outages()[0].incident)}?as=json`)
  assert.is(JSON.parse(page).cause, 'starting')
})

test('a service that fails after an update of its guest gets half an hour, also if it is silent', async () => {
  const { stage, unit, actions, until } = await openWith(['home'], { probes: 'all' })
  insideOf(stage.world.guest(303)).updatedAt = stage.clock.now()
  unit().conduct = CONDUCTS.deadlocked
  await stage.pass(minutes(8))
  assert.equal(actions(), [])
  await stage.skip(minutes(23))
  await until(() => unit().conduct === undefined)
})

test('a hang is restarted once it is proved; work in the meantime is no hang', async () => {
  for (const [conduct, expected] of [
    [CONDUCTS.frozen, ['guest_unit_restart']],
    [CONDUCTS.deadlocked, ['guest_unit_restart']],
    [CONDUCTS.busy, []],
    [{ answers: 'slow' }, []],
    [{ answers: 500 }, []],
  ]) {
    const { stage, unit, actions } = await openWith(['home'], { probes: 'all', level: 3 })
    unit().conduct = conduct
    await stage.pass(minutes(6))
    assert.equal(actions(), expected, JSON.stringify(conduct))
  }
})

test('a restart that did not help is not repeated within a day, and the recovery names it', async () => {
  const { stage, unit, actions, alerts, step, until } = await openWith(['home'], { probes: 'all' })
  const stall = async () => {
    unit().conduct = CONDUCTS.deadlocked
    unit().onStart = () => Object.assign(unit(), { conduct: CONDUCTS.deadlocked })
    await stage.pass(minutes(8))
    const offered = step()
    unit().conduct = undefined
    await until(() => alerts().at(-1).subject.startsWith('Resolved'))
    await stage.skip(hours(2))
    await stage.pass(minutes(1))
    return offered
  }
  await stall()
  assert.is(stage.incidents.find(alerts().at(-1).incident).end.cause.is, 'itself')
  assert.match((await stall()).text, 'does not repeat it by itself within a day')
  assert.equal(actions(), ['guest_unit_restart'])
})

test('what a person has stopped stays stopped: with an alert, or without one if Jarvis was asked', async () => {
  const { stage, alice, unit, outages, actions, alerts, until } = await openWith(
    ['home', 'metrics'],
    { probes: 'all' },
  )
  unit().state = 'inactive'
  await approveCall(stage, 'guest_docker_stop', { vmid: 103, container: 'monitoring-prometheus-1' })
  await stage.pass(minutes(8))
  assert.equal(actions(), ['guest_docker_stop'])
  assert.equal(
    alerts()
      .filter(({ subject }) => subject.includes('is down'))
      .map(({ text }) => text.split('\n')[0]),
    ['Its service has been stopped.'],
  )
  const buttons = outages().map(({ step }) => step.button)
  assert.equal(
    buttons.map(({ text }) => text),
    ['Start homeassistant.service', 'Start monitoring-prometheus-1'],
  )
  for (const { path } of buttons) await alice.post(path)
  await until(() => outages().length === 0)
})

test('a failed start leads to the reboot on a click, and the log is in the alert and on the page', async () => {
  const { stage, alice, unit, outages, actions, alerts, step } = await openWith(['home'], {
    level: 5,
  })
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await stage.pass(minutes(5))
  assert.equal(
    [[...new Set(actions())], step().button.text],
    [['guest_unit_restart'], 'Reboot 303 homeassistant'],
  )
  assert.match(alerts().at(-1).text, /^Its log says: "fatal: the main worker/s)
  const { incident } = outages()[0]
  assert.match(await alice.read(paths.incidentLook(incident, 'log')), 'fatal: the main worker')
  const { text } = await stage.tools.call({ tool: 'incident_list', args: {}, caller: butler })
  const stored = JSON.stringify([text, stage.incidents.find(incident), outages()])
  assert.not.match(stored, 'fatal', 'viewers and models read these')
})

test('a new check learns at once what runs a service that is newer than the last look', async () => {
  const { stage } = await openWith(['home'])
  const guest = stage.world.guest(303)
  insideOf(guest).units.push({
    name: 'shop.service',
    tcp: [81],
    udp: [],
    state: 'active',
    runs: 1,
  })
  const definition = checkShape.parse({
    name: 'shop',
    tcp: `${guest.net.ip}:81`,
    guest: 303,
    everySeconds: 5,
  })
  stage.checks.add([{ definition }], 'alice')
  await stage.pass(seconds(15))
  assert.is(stage.checks.find('shop').owner?.name, 'shop.service')
})

test('a new check finds its stopped container, and a wrong port is named as such', async () => {
  const { stage, add, outages, actions } = await openWith([])
  await add('grafana', 103, 3001)
  await add('typo', 303, 8132)
  await stage.pass(minutes(3))
  assert.equal(
    outages()
      .map(({ step }) => step.button.text)
      .sort(),
    ['Edit the check', 'Start monitoring-grafana-1'],
  )
  assert.equal(actions(), [])
})

test('the check of a deleted guest leaves the next guest with its VMID alone', async () => {
  const { stage, outages, actions } = await openWith(['home'], { probes: 'all', mayReboot: true })
  const guest = stage.world.guest(303)
  guest.name = 'shop'
  guest.net = { ...guest.net, ip: '192.168.1.77', hwaddr: 'BC:24:11:00:77:77' }
  guest.own = {
    ...guest.own,
    net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:77:77,ip=192.168.1.77/24',
  }
  stage.world.guest(302).net.ip = new URL(stage.checks.find('home').check.http).hostname
  await stage.pass(minutes(6))
  assert.is(outages()[0].says, 'is down. The check belongs to an earlier guest with the VMID 303')
  assert.equal(actions(), [])
})

test('checks that fail before the one that they depend on end up in its incident', async () => {
  const { stage, add, outages, alerts, alice } = await openWith([], { probes: 'all' })
  await add('db', 302, 80, { everySeconds: 600 })
  await add('home', 303, 8123, { dependsOn: 'db', everySeconds: 5 })
  insideOf(stage.world.guest(303)).units[0].conduct = { answers: 500 }
  await stage.pass(minutes(2))
  const [{ incident }] = outages()
  insideOf(stage.world.guest(302)).units[0].state = 'inactive'
  await stage.checks.runNow('db')
  await stage.pass(minutes(2))
  assert.equal(
    outages().map(({ name }) => name),
    ['db'],
  )
  assert.is(
    stage.incidents.find(incident).endedBy,
    `merged into incident #${outages()[0].incident}`,
  )
  assert.match(await alice.read(paths.incidents()), '>0 resolved this week<')
  assert.equal(
    alerts().filter(({ subject }) => subject.startsWith('Resolved')),
    [],
  )
})

test('a runbook of the owner keeps its incident', async () => {
  for (const [problem, contains, cause] of [
    ['node.lost', 'is offline', ({ scenarios }) => scenarios.on('no-quorum')],
    ['service.failed', 'mnt-nas.mount', ({ scenarios }) => scenarios.on('mount-failed')],
    [
      'check.down',
      'cannot be reached over the network',
      ({ world }) =>
        [302, 303].map((vmid) =>
          Object.assign(insideOf(world.guest(vmid)), { firewall: 'outside' }),
        ),
    ],
  ]) {
    const { stage, until } = await openWith(['home', 'adguard'], { level: 1 })
    const steps = [{ tool: 'guest_start', args: { vmid: 300 } }]
    mkdirSync(join(stage.config.data, 'runbooks'))
    writeFileSync(
      join(stage.config.data, 'runbooks/mine.yaml'),
      JSON.stringify({ title: 'Mine', problem, contains, steps }),
    )
    cause(stage)
    await stage.pass(minutes(2))
    await until(() =>
      stage.incidents
        .problems()
        .some((one) => stage.runbooks.planFor(one)?.runbook.title === 'Mine'),
    )
  }
})

test('a card ends when the cause changes while it is open', async () => {
  const { stage, alice, unit, actions, until } = await openWith(['home'], { level: 2 })
  unit().conduct = CONDUCTS.frozen
  await until(() => stage.safety.approvals.waiting().length > 0)
  const [{ id }] = stage.safety.approvals.waiting()
  stage.scenarios.on('service-migrates', '303')
  await until(() => stage.safety.approvals.waiting().length === 0, minutes(1))
  assert.is((await approveIn(stage, alice, id)).status, 409)
  assert.equal(actions(), [])
})

test('the bridges of a node are read for a silent service, but not for one that refuses', async () => {
  const { stage, unit, outages, until } = await openWith(['home'], { level: 1 })
  const { cluster } = stage.sites.home
  const { readNow } = cluster
  const topics = []
  cluster.readNow = (topic, node) => {
    topics.push(topic)
    return readNow(topic, node)
  }
  unit().state = 'failed'
  await until(() => outages().length > 0)
  assert.equal(topics, ['failedUnits'])

  unit().state = 'active'
  await until(() => outages().length === 0)
  topics.length = 0
  insideOf(stage.world.guest(303)).firewall = 'outside'
  await until(() => outages().length > 0)
  assert.equal(topics, [
    'failedUnits',
    'zfsPools',
    'loosePorts',
    'dockerBlocksGuests',
    'bridgePorts',
  ])
})

test('a service that crashes again gets its button again, beside the incident of a wrong check', async () => {
  const { stage, add, alice, unit, outages, until } = await openWith(['home'], { level: 1 })
  await add('mistyped', 303, 3999)
  const own = () => outages().find(({ name }) => name === 'home')
  const crash = async () => {
    unit().state = 'failed'
    await until(() => own()?.step.button?.text === 'Start homeassistant.service', minutes(3))
  }
  await crash()
  await alice.post(own().step.button.path)
  await until(() => stage.jobs.list().some(({ state }) => state === 'done'))
  await crash()
})

test('a start is not run on a service that somebody has started meanwhile', async () => {
  const { stage, unit } = await openWith([], { probes: 'all' })
  const args = { vmid: 303, unit: unit().name, ifDown: true }
  const { whyNot } = await stage.tools.dryRun({ tool: 'guest_unit_restart', args, caller: butler })
  assert.match(whyNot, 'It needs no start')
})

test('without a check, a crashed container is started, and a read-only disk is one critical incident', async () => {
  const { stage, unit, actions, until } = await openWith([])
  for (const vmid of [103, 303]) await stage.sites.home.insides.look(`guest/${vmid}`)
  stage.scenarios.on('docker-crashed', 'uptime-kuma')
  stage.scenarios.on('disk-read-only', '303')
  unit().state = 'failed'
  await until(() => stage.world.docker.find('uptime-kuma').state.running, minutes(9))
  assert.equal(actions(), ['guest_docker_start'])
  const [first, ...others] = stage.incidents
    .problemsOf('guest/303')
    .filter(({ severity }) => severity !== 'info')
  assert.equal([first.kind, first.severity, others], ['guest.read-only', 'crit', []])
})

test.run()
