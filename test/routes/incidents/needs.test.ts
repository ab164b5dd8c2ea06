/** Jarvis finds out what needs what, without `dependsOn`. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('what needs what')

const openWith = (names, options) => openChecked(open, names, { level: 3, ...options })
const connectsTo = (vmid, port) => (world) => {
  insideOf(world.guest(303)).servers = [{ vmid, port }]
}

test('a service is restarted only after the guest that it was connected to is back', async () => {
  const { stage, unit, actions, step, until } = await openWith(['home'], {
    prepare: connectsTo(300, 22_000),
    marks: {},
  })
  const server = stage.world.guest(300)
  server.data = { ...server.data, services: [{ name: 'postgresql', tcp: [22_000] }] }
  insideOf(server).units[0].tcp = [22_000]
  await stage.sites.home.insides.look('guest/303')
  await stage.tools.call({ tool: 'guest_shutdown', args: { vmid: 300 }, caller: person })
  unit().conduct = { answers: 500 }
  await stage.pass(minutes(13))
  assert.match(step().text, 'It may need 300 twingate, which is down too')
  assert.equal(actions(), ['guest_shutdown'])
  stage.world.become(server, 'running')
  await stage.pass(minutes(1))
  assert.equal(actions(), ['guest_shutdown'], 'it gets time to reconnect')
  await until(() => unit().conduct === undefined)
})

test('a migration is left alone while a database in another guest works for it', async () => {
  const { stage, unit, actions, outages, until } = await openWith(['home'], {
    prepare: connectsTo(302, 80),
  })
  await stage.sites.home.insides.look('guest/302')
  const [database] = insideOf(stage.world.guest(302)).units
  database.conduct = { answers: 200, isWorking: true }
  Object.assign(unit(), { startedAt: stage.clock.now(), conduct: { answers: 503 } })
  await stage.pass(minutes(4))
  await stage.skip(minutes(40))
  await stage.pass(minutes(4))
  assert.equal([actions(), outages()[0].outage.diagnoses[0].reason], [[], 'migrating'])
  database.conduct = undefined
  await until(() => unit().conduct === undefined, minutes(13))
})

test('a guess ends after half an hour if the other service never returns', async () => {
  const { stage, unit, actions, outages, until } = await openWith(['home', 'adguard'], {
    prepare: connectsTo(302, 80),
  })
  insideOf(stage.world.guest(302)).units[0].state = 'inactive'
  unit().conduct = { answers: 500 }
  await stage.pass(minutes(3))
  await stage.skip(minutes(20))
  await stage.pass(minutes(2))
  assert.equal(
    outages().map(({ name, affected, step }) => [name, affected, step.button.text]),
    [['adguard', ['home'], 'Start AdGuardHome.service']],
  )
  assert.equal(actions(), [])
  await until(() => unit().conduct === undefined, minutes(9))
})

/** The application in 303 uses a database in 302 that has no check, and recovers when that database starts. */
const openWithDatabase = async (names = ['home']) => {
  const database = { name: 'postgresql.service', tcp: [5432], udp: [], state: 'active', runs: 1 }
  const opened = await openWith(names, {
    prepare(world) {
      insideOf(world.guest(302)).units.push(database)
      connectsTo(302, 5432)(world)
    },
  })
  await opened.stage.sites.home.insides.look('guest/302')
  database.onStart = () => Object.assign(opened.unit(), { conduct: undefined })
  const repair = () => opened.stage.incidents.problemsOf('guest/302').find(({ outage }) => outage)
  return { ...opened, database, repair }
}

for (const [fault, change] of Object.entries({
  'is frozen': { conduct: { answers: 'silent', isFrozen: true } },
  'has ended by itself': { state: 'inactive', hasEndedByItself: true },
}))
  test(`a database in another guest that ${fault} is repaired, and its client is left alone`, async () => {
    const { unit, database, alerts, until } = await openWithDatabase()
    Object.assign(database, change)
    unit().conduct = { answers: 500 }
    await until(() => alerts().some(({ subject }) => subject.startsWith('Resolved')))
    assert.equal([database.runs, unit().runs], [2, 1])
    assert.match(alerts()[0].subject, 'PostgreSQL in adguard')
  })

test('the start of a stopped database is the main button, and waits for a click', async () => {
  const { stage, unit, database, repair, actions, outages } = await openWithDatabase()
  database.state = 'inactive'
  unit().conduct = { answers: 500 }
  await stage.pass(minutes(4))
  const { severity, affected, step } = repair()
  assert.equal(
    [severity, affected, step.button.text],
    ['crit', ['home'], 'Start postgresql.service'],
  )
  assert.equal([actions(), outages()], [[], []])
})

test('a stopped service that nothing misses is not reported', async () => {
  const { stage, database, repair } = await openWithDatabase()
  database.state = 'inactive'
  await stage.pass(minutes(7))
  assert.is(repair(), undefined)
})

test('a database that a working application uses is not restarted unasked', async () => {
  const { stage, unit, database, repair, until } = await openWithDatabase(['home', 'adguard'])
  database.conduct = { answers: 'silent' }
  unit().conduct = { answers: 'silent', isAccepting: true }
  await until(repair)
  await stage.pass(minutes(2))
  assert.equal([repair().outage.restraint, database.runs], ['shared', 1])
})

test('after a restart in vain, the database gets the button before a reboot', async () => {
  const { unit, step, until } = await openWithDatabase()
  unit().onStart = () => Object.assign(unit(), { conduct: { answers: 500 } })
  unit().onStart()
  await until(() => step()?.button?.runbook === 'restart-needed-service', minutes(16))
  assert.is(step().button.text, 'Restart postgresql.service in 302 adguard')
})

test('a container that answers 502 from inside is restarted', async () => {
  const { stage, actions, until } = await openWith(['metrics'])
  stage.world.docker.find('monitoring-prometheus-1').conduct = { answers: 502 }
  await until(() => actions().includes('guest_docker_restart'), minutes(13))
})

test('containers of a project that loop together are one incident, which names the needed one', async () => {
  const { stage, add, alerts, actions } = await openWith([], { probes: 'all' })
  await add('chat', 103, 3000)
  const [app, needed] = ['ai-open-webui-1', 'ai-llama-1'].map(stage.world.docker.find)
  app.dependsOn = ['llama']
  for (const one of [app, needed]) one.crashes = true
  await stage.pass(minutes(6))
  const loops = stage.incidents
    .problemsOf('guest/103')
    .filter(({ severity }) => severity !== 'info')
  assert.equal(
    loops.map(({ detail, severity, step }) => [detail, severity, step.button.text]),
    [['ai-llama-1', 'crit', 'Find the newest backup that works']],
  )
  assert.equal([alerts().length, actions()], [1, []])
})

test('a container of another project is not blamed', async () => {
  const { stage, outages } = await openWith(['metrics'], { level: 1 })
  stage.scenarios.on('docker-crashed', 'ai-llama-1')
  stage.world.docker.find('monitoring-prometheus-1').conduct = { answers: 500 }
  await stage.pass(minutes(3))
  assert.is(outages()[0].outage.diagnoses[0].reason, 'fails-inside')
})

test('a container that has lost a shared network is restarted, and not its owner', async () => {
  const { stage, actions, alerts, until } = await openWith(['metrics'])
  const { docker } = stage.world
  const [vpn, client] = ['monitoring-prometheus-1', 'uptime-kuma'].map(docker.find)
  client.networkOf = vpn.id
  client.onStart = () => Object.assign(vpn, { conduct: undefined })
  docker.restart(vpn)
  vpn.conduct = { answers: 'closed' }
  await until(() => alerts().some(({ subject }) => subject.startsWith('Resolved')))
  assert.match(
    alerts()[0].text,
    'uptime-kuma lost its network when monitoring-prometheus-1 restarted',
  )
  assert.equal(actions(), ['guest_docker_restart'])
  assert.match(alerts().at(-1).text, 'Jarvis restarted')
})

test('a dependsOn that names no check is reported', async () => {
  const { stage, until } = await openWith(['home'], { dependsOn: 'bd' })
  await until(() => incidentOf(stage, 'check.unknown-parent'))
  assert.match(incidentOf(stage, 'check.unknown-parent').says, 'depends on bd, but no check')
})

test.run()
