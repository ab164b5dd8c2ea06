/** An application has one id and one name in the API, the ring, the search, the chat and its alerts. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { checkShape } from '../../../lib/base/config/checks.ts'
import { createRules } from '../../../routes/chat/rule-answers.ts'
import { extraOf } from '../../../routes/cluster/panel-data.ts'
import { listReadings } from '../../../views/jarvis/readings.ts'
import { desk } from '../../support/chat.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'
import { openTestJarvis } from '../../support/test-jarvis.ts'

const { test, open } = stageSuite('applications', { hasFiles: true })

const openDemo = async () => {
  const opened = await openChecked(open, [], { level: 3 })
  const { stage, add, alice } = opened
  await add('Home Assistant', 303, 8123)
  await add('Prometheus', 103, 9090)
  await stage.pass(minutes(1))
  const getJson = async (path) =>
    (await alice.ask(path, { headers: { accept: 'application/json' } })).json()
  const find = (name) => stage.applications.list().find((one) => one.name === name)
  const container = (name) => stage.world.docker.containers.find((one) => one.name === name)
  const look = (vmid) => stage.sites.home.insides.look(`guest/${vmid}`)
  const ring = () => listReadings(stage.cluster.snapshot(), extraOf(stage, false))
  return { ...opened, getJson, find, container, look, ring }
}
const say = (services, message) =>
  createRules(services).answer(message, { reader: { caller: desk }, earlier: [] })
const addCheck = ({ checks }, fields) =>
  checks.add([{ definition: checkShape.parse(fields) }], 'alice')
const takeOut = (list, item) => list.splice(list.indexOf(item), 1)

test('the API, the search and the ring know an application with and without a check', async () => {
  const { stage, add, getJson, ring } = await openDemo()
  await add('AdGuard Home (web)', 302, 80)
  await add('AdGuard Home (login)', 302, 80)
  addCheck(stage, { name: 'Mosquitto', tcp: '127.0.0.1:1' })
  stage.checks.setPaused('Mosquitto', true)
  addCheck(stage, { name: 'nightly', push: true, guest: 303 })
  const { applications } = await getJson('/api/applications')
  const rows = applications
    .filter(({ machine }) => machine === 'guest/303' || !machine)
    .map(({ id, machine, state, parts }) => [
      id,
      machine,
      state,
      parts.map(({ kind }) => kind).join(),
    ])
  assert.equal(rows, [
    ['303-home-assistant', 'guest/303', 'up', 'unit,check,file'],
    ['303-mosquitto', 'guest/303', 'up', 'unit'],
    ['303-node-red', 'guest/303', 'up', 'container'],
    ['303-zigbee2mqtt', 'guest/303', 'up', 'container'],
    ['outside-mosquitto', null, 'unknown', 'check'],
  ])
  // Two applications have this name, and either may come first.
  const { results } = await getJson('/search?q=mosquitto')
  const found = results.slice(0, 2).find(({ detail }) => detail.startsWith('on '))
  assert.equal(
    [found.kind, found.title, found.url],
    ['application', 'Mosquitto', '/apps/303-mosquitto'],
  )
  const names = ring()
    .filter(({ guest }) => guest?.vmid >= 302)
    .map(({ name }) => name)
  assert.equal(names.sort(), [
    'AdGuard Home',
    'Home Assistant',
    'Mosquitto',
    'Node-RED',
    'Zigbee2MQTT',
    'nightly',
  ])
})

test('the first look into a guest counts only once its applications are known', async () => {
  const stage = await open({
    isDemo: true,
    pollsRarely: true,
  })
  const { insides, changes } = stage.sites.home
  const { follow } = changes.surveyor
  const wasShown = []
  // A new guest takes the number 303.
  stage.sites.home.bus.emit('guest.vanished', { vmid: 303, name: 'homeassistant', node: 'agent1' })
  stage.world.restart(stage.world.guest(303))
  changes.surveyor.follow = (guest, inside) => {
    if (guest.vmid === 303) wasShown.push(insides.of(`guest/${guest.vmid}`) === inside)
    return follow(guest, inside)
  }
  await stage.pass(minutes(3), () => wasShown.length === 2)
  assert.equal(wasShown, [false, true])
})

test('an id outlasts a new container, a migration and a restart, and the parts outlast a stop', async () => {
  const { stage, find, container, look } = await openDemo()
  const { id } = find('Open WebUI')
  Object.assign(container('ai-open-webui-1'), {
    id: 'e'.repeat(64),
    name: 'chat',
    image: 'fork/talker:2',
  })
  await look(103)
  await stage.pass(minutes(6))
  assert.equal([find('talker').id, find('Open WebUI')], [id, undefined])
  const guest = stage.world.guest(103)
  stage.world.move(
    guest,
    stage.world.nodes.find(({ name }) => name !== guest.node),
  )
  container('chat').state = { running: false, since: stage.world.now(), code: 0, isByHand: true }
  await stage.pass(minutes(1))
  await stage.restart()
  await stage.pass(minutes(2))
  const { id: later, parts } = find('talker')
  assert.equal([later, parts], [id, [{ kind: 'container', name: 'chat', state: 'stopped' }]])
})

test('a deleted part leaves an application that works without it', async () => {
  const { stage, find, container, look } = await openDemo()
  const { containers } = stage.world.docker
  const cache = {
    ...container('monitoring-prometheus-1'),
    id: 'c'.repeat(64),
    name: 'cache',
    service: 'prometheus-cache',
    image: 'redis',
    ports: [],
  }
  containers.push(cache)
  await stage.pass(minutes(6))
  takeOut(containers, cache)
  await look(103)
  assert.equal([find('Prometheus').state, find('Prometheus').services.length], ['degraded', 2])
  await stage.pass(minutes(16))
  assert.equal([find('Prometheus').state, find('Prometheus').services.length], ['up', 1])
})

for (const hasCheck of [false, true])
  test(`a crash loop has one name and one segment ${hasCheck ? 'with' : 'without'} a check`, async () => {
    const { stage, add, alerts, until, ring } = await openDemo()
    if (hasCheck) await add('Uptime Kuma', 103, 3002)
    stage.scenarios.on('docker-loop', 'uptime-kuma')
    await until(() => alerts().length > 0, minutes(10))
    assert.match(alerts()[0].subject, 'Uptime Kuma')
    assert.not.match(alerts()[0].text, /affects Uptime/)
    const segments = ring().filter(({ name }) => /kuma/i.test(name))
    assert.equal(
      segments.map(({ name, is }) => [name, is]),
      [['Uptime Kuma', 'cause']],
    )
    stage.scenarios.off('docker-loop')
    await until(() => /^Resolved: Uptime Kuma/.test(alerts().at(-1).subject), minutes(15))
  })

test('a removed application gets one warning, and an admin ends that with its button', async () => {
  const { stage, alice, find, container, look, alerts, outages, actions, step } = await openDemo()
  takeOut(stage.world.docker.containers, container('monitoring-prometheus-1'))
  await stage.pass(minutes(35))
  assert.equal([outages()[0].severity, alerts().length, actions()], ['warn', 1, []])
  const { text, path } = step().button
  assert.equal([text, find('Prometheus').state], ['I removed it', 'removed'])
  const bob = await browserOf(stage, stage.website().site, 'bob', 'operate')
  assert.is((await bob.post(path)).status, 403)
  assert.is((await alice.post(path)).status, 303)
  await look(103)
  await stage.pass(minutes(3))
  assert.equal([outages(), find('Prometheus'), alerts().length], [[], undefined, 1])
  assert.equal(
    stage.checks.list().map(({ check }) => check.name),
    ['Home Assistant'],
  )
})

test('the button deletes no check of an application that is back', async () => {
  const { stage, alice, container, look, alerts, until, step } = await openDemo()
  const removed = takeOut(stage.world.docker.containers, container('monitoring-prometheus-1'))
  await until(() => alerts().length > 0)
  const { path } = step().button
  stage.world.docker.containers.push(...removed)
  await stage.checks.runNow('Prometheus')
  await look(103)
  assert.equal([(await alice.post(path)).status, stage.checks.list().length], [409, 2])
})

test('a container that crashes under a new name has not been removed', async () => {
  const { stage, container, alerts, until } = await openDemo()
  Object.assign(container('monitoring-prometheus-1'), { name: 'metrics', crashes: true })
  await until(() => alerts().length > 0)
  await stage.pass(minutes(2))
  assert.not.match(JSON.stringify(alerts()), 'I removed it')
})

test('the button keeps a check that passes', async () => {
  const { stage, alice, find, container, alerts, until, step } = await openDemo()
  const http = `http://${stage.world.guest(303).net.ip}:8123/`
  addCheck(stage, { name: 'Prometheus (mirror)', http, guest: 103 })
  takeOut(stage.world.docker.containers, container('monitoring-prometheus-1'))
  await until(() => alerts().length > 0)
  assert.is(find('Prometheus').checks.length, 2)
  await alice.post(step().button.path)
  assert.equal(
    stage.checks.list().map(({ check }) => check.name),
    ['Home Assistant', 'Prometheus (mirror)'],
  )
})

test('containers of several projects that vanish together are a critical outage', async () => {
  const { stage, find, alerts, until } = await openDemo()
  stage.world.docker.containers.length = 0
  await until(() => alerts().length > 0)
  assert.equal([alerts()[0].severity, find('Prometheus').state], ['crit', 'down'])
})

test('a container that vanishes after a change of daemon.json is a critical outage', async () => {
  const { stage, container, alerts, until } = await openDemo()
  const { world } = stage
  const text = '{"data-root": "/srv/docker"}'
  world.guest(103).data.files['/etc/docker/daemon.json'] = { text, at: world.now() }
  takeOut(world.docker.containers, container('monitoring-prometheus-1'))
  await until(() => alerts().length > 0)
  assert.is(alerts()[0].severity, 'crit')
})

test('containers that vanish with a disk are a critical outage', async () => {
  const { stage, container, alerts, outages, until } = await openDemo()
  takeOut(stage.world.docker.containers, container('monitoring-prometheus-1'))
  insideOf(stage.world.guest(103)).unmounted.add('/var/lib/docker')
  await until(() => alerts().length > 0)
  assert.ok(
    stage.incidents
      .problems()
      .some(({ object, severity }) => object === 'guest/103' && severity === 'crit'),
  )
  assert.not.ok(outages()[0]?.outage.removed)
})

test('"restart" means the application, and only clear words reboot its guest', async () => {
  const { stage } = await openDemo()
  const expected = {
    'Restart Home Assistant': 'application_restart',
    'restart homeassistant': 'application_restart',
    'starte Home Assistant neu': 'application_restart',
    'restart mosquitto': 'application_restart',
    'reboot homeassistant': 'guest_reboot',
    'restart 303': 'guest_reboot',
    'reboot Home Assistant': undefined,
  }
  for (const [message, tool] of Object.entries(expected))
    assert.is(say(stage, message).call?.tool, tool, message)
  const offered = say(stage, 'reboot Home Assistant').offers.map(
    (offer) => say(stage, offer).call.tool,
  )
  assert.equal(offered, ['application_restart', 'guest_reboot'])
})

test('of two applications with one name, the chat asks which is meant', async () => {
  const { stage, look } = await openDemo()
  insideOf(stage.world.guest(302)).units.push({ ...insideOf(stage.world.guest(303)).units[1] })
  await look(302)
  const { call, offers } = say(stage, 'restart mosquitto')
  assert.equal(
    [call, offers.map((offer) => say(stage, offer).call.args.vmid).sort()],
    [undefined, [302, 303]],
  )
})

test('without SSH, the chat asks before it reboots the guest of an application', async () => {
  const jarvis = await openTestJarvis()
  try {
    await jarvis.cluster.refresh()
    for (const hasCheck of [false, true]) {
      if (hasCheck)
        addCheck(jarvis.services, { name: 'Home Assistant', tcp: '127.0.0.1:1', guest: 303 })
      const { call, text } = say(jarvis.services, 'Restart Home Assistant')
      assert.equal(
        [call, jarvis.services.applications.list().length],
        [undefined, Number(hasCheck)],
      )
      assert.match(text, 'Shall I reboot the whole guest?')
    }
  } finally {
    await jarvis.close()
  }
})

const restart = ({ tools }, vmid, application) =>
  tools.call({ tool: 'application_restart', args: { vmid, application }, caller: desk })

for (const [conduct, state] of [
  [undefined, 'done'],
  [{ answers: 500 }, 'failed'],
])
  test(`a restart leaves the neighbours alone, and its job ends as ${state} by the judge`, async () => {
    const { stage, unit, until } = await openDemo()
    unit().onStart = () => Object.assign(unit(), { conduct })
    await restart(stage, 303, 'home assistant')
    const job = () =>
      stage.jobs.list({}).find(({ title }) => title.startsWith('Restart of Home Assistant'))
    await until(() => job()?.endedAt, minutes(40))
    const [own, neighbour] = insideOf(stage.world.guest(303)).units
    assert.equal([job().state, own.runs, neighbour.runs], [state, 2, 1])
  })

test('a restart refuses what is unknown or removed, and asks before it starts what was stopped', async () => {
  const { stage, container, look, actions } = await openDemo()
  takeOut(stage.world.docker.containers, container('uptime-kuma'))
  insideOf(stage.world.guest(303)).units[1].state = 'inactive'
  await Promise.all([look(103), look(303)])
  assert.match((await restart(stage, 303, 'cron')).text, 'knows no application "cron"')
  assert.match((await restart(stage, 103, 'Uptime Kuma')).text, 'has been removed')
  await restart(stage, 303, '303-mosquitto')
  assert.equal([stage.safety.approvals.waiting().length, actions()], [1, []])
})

test('the chat asks if a guest bears the name of an application in another guest', async () => {
  const { stage, until } = await openDemo()
  stage.world.guest(302).name = 'mosquitto'
  await until(() => stage.cluster.guest(302).name === 'mosquitto')
  const { call, offers = [] } = say(stage, 'restart mosquitto')
  assert.equal(
    [call, offers.map((offer) => say(stage, offer).call?.tool)],
    [undefined, ['application_restart', 'guest_reboot']],
  )
})

test('an uninstalled unit has "I removed it" in its alert, on its incident and on /jarvis', async () => {
  const { stage, alice, unit, alerts, until } = await openDemo()
  takeOut(insideOf(stage.world.guest(303)).units, unit())
  await until(() => alerts().length > 0)
  const [{ severity, text, incident }] = alerts()
  assert.match(text, 'I removed it')
  assert.is(severity, 'warn')
  for (const page of [`/incidents/${incident}`, '/jarvis'])
    assert.match(await (await alice.ask(page)).text(), `/incidents/${incident}/removed"`, page)
})

test.run()
