/** The commonest causes of an outage have names, and each has its step. */
import * as assert from 'uvu/assert'
import { applyConfig, configOf } from '../../../lab/proxmox/endpoints/guests.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { haltOf } from '../../../lab/world/types.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('everyday causes')

const openWith = (names, options) => openChecked(open, names, { level: 3, ...options })

test('a VM that has gone to sleep is resumed', async () => {
  const { stage, actions, alerts, until } = await openWith(['metrics'])
  stage.scenarios.on('guest-halted', '103/suspended')
  await until(() => alerts().length > 0)
  assert.equal([actions(), haltOf(stage.world.guest(103))], [['guest_resume'], undefined])
  assert.match(alerts()[0].text, /^The VM had gone to sleep/)
})

test('a frozen VM is forced off on a click, or unasked after a reboot that its owner allows', async () => {
  const asked = await openWith(['metrics'])
  asked.stage.scenarios.on('guest-halted', '103/frozen')
  await asked.stage.pass(minutes(4))
  assert.match(asked.alerts().at(-1).text, 'The VM is frozen')
  assert.equal(asked.actions(), [])
  assert.match(asked.step().button.text, /^Force stop and start 103/)

  const { stage, actions, until } = await openWith(['metrics'], { mayReboot: true, marks: {} })
  stage.scenarios.on('guest-halted', '103/frozen')
  await until(() => actions().includes('guest_start'), minutes(12))
  assert.equal(actions().sort(), ['guest_reboot', 'guest_start', 'guest_stop_frozen'])
})

test('full memory is the cause, and offers a restart and more memory', async () => {
  const { stage, unit, step, outages, until } = await openWith(['home'])
  const guest = stage.world.guest(303)
  guest.load.mem = 2
  unit().conduct = { answers: 'silent', isWorking: true }
  await until(() => outages()[0]?.says.includes('The memory of the guest is full'))
  assert.match(step().button.text, /^Restart homeassistant/)
  assert.match(step().otherButton.text, /memory/i)
})

test('a container that has no memory left for a command offers more memory, or a reboot', async () => {
  const { stage, unit, step, outages, until } = await openWith(['home'])
  const guest = stage.world.guest(303)
  guest.load.mem = 2
  insideOf(guest).isSluggish = true
  unit().conduct = { answers: 'silent' }
  await until(() => outages()[0]?.step.button?.text === 'Increase memory')
  assert.match(step().otherButton.text, /^Reboot 303/)
})

const useDhcp = (world) => {
  const guest = world.guest(302)
  const net0 = String(configOf(guest).net0).replace(/ip=[^,]+/, 'ip=dhcp')
  applyConfig(guest, { net0 }, world.random)
}

test('a new address from DHCP is named, and one click moves the checks', async () => {
  const { stage, add, alice, actions, alerts, outages, step, until } = await openWith(['adguard'], {
    prepare: useDhcp,
  })
  await add('filter', 302, 53)
  assert.is((await alice.post(paths.checkAction('adguard', 'move'))).status, 409)
  await stage.pass(minutes(2))
  const { net } = stage.world.guest(302)
  Object.assign(net, { formerIp: net.ip, ip: '127.0.4.199' })
  await until(() => alerts().length > 0)
  assert.match(
    alerts()[0].text,
    `address of the guest has changed from ${net.formerIp} to ${net.ip}`,
  )
  assert.is(step().button.text, 'Move the check to 127.0.4.199')
  await alice.post(step().button.path)
  await until(() => outages().length === 0)
  assert.equal(
    stage.checks.list().map(({ check, status }) => `${check.http} ${status}`),
    ['http://127.0.4.199:80/ up', 'http://127.0.4.199:53/ up'],
  )
  assert.equal(actions(), [])
})

test('a guest without an address offers a reboot', async () => {
  const { stage, actions, alerts, step, until } = await openWith(['adguard'], { prepare: useDhcp })
  await stage.pass(minutes(2))
  const { net } = stage.world.guest(302)
  Object.assign(net, { formerIp: net.ip, ip: '' })
  await until(() => alerts().length > 0)
  assert.match(alerts()[0].text, 'The guest has no IP address')
  assert.equal([step().button.text, actions()], ['Reboot 302 adguard', []])
})

test('a service without its device waits for that, and is started when it is back', async () => {
  const { stage, unit, actions, alerts, step, until } = await openWith(['home'])
  Object.assign(unit(), { state: 'failed', lacks: '/dev/ttyUSB0' })
  await stage.pass(minutes(3))
  assert.match(alerts()[0].text, 'needs the device /dev/ttyUSB0, which is gone')
  assert.equal([actions(), step().button], [[], undefined])
  unit().lacks = undefined
  await until(() => unit().state === 'active', minutes(2))
})

test('a service that has ended by itself is started', async () => {
  const { unit, alerts, until } = await openWith(['home'])
  Object.assign(unit(), { state: 'inactive', hasEndedByItself: true })
  await until(() => alerts().length > 0)
  assert.match(alerts()[0].text, /^It had exited without an error/)
})

test('one expired certificate is one incident', async () => {
  const { stage, alerts, outages } = await openWith(['home', 'adguard', 'metrics'], {
    probes: 'all',
  })
  for (const vmid of [303, 302, 103]) insideOf(stage.world.guest(vmid)).certificateEnd = 1000
  await stage.pass(minutes(3))
  assert.equal([alerts().length, outages().length, outages()[0].services], [1, 1, 3])
  assert.match(alerts()[0].text, 'certificate has expired')
  assert.not.match(alerts()[0].text, 'Unknown')
})

test('a root disk that is full at 95 % is one incident with its service', async () => {
  const { stage, outages, until } = await openWith(['home'])
  const guest = stage.world.guest(303)
  guest.disk.used = guest.disk.size * 0.949
  insideOf(guest).full.set('/', 'bytes')
  const disk = () => stage.incidents.problems().find(({ kind }) => kind === 'guest.disk')
  await until(() => disk()?.services === 1)
  assert.equal([disk().severity, outages()], ['crit', []])
})

test('a service that stays down after its disk has room again is told so, and restarted', async () => {
  const { stage, unit, outages, until } = await openWith(['home'])
  const { full } = insideOf(stage.world.guest(303))
  full.set('/srv/data', 'bytes')
  unit().conduct = { answers: 500 }
  await stage.pass(minutes(7))
  full.clear()
  await until(() => outages()[0]?.says.includes('has not recovered since /srv/data was full'))
  await until(() => unit().conduct === undefined)
})

test('a container in a restart loop has Restart, after the search for a backup that works', async () => {
  const { stage, add, alice, actions, until } = await openWith([])
  const loopOf = (name) =>
    stage.incidents.problems().find((p) => p.kind === 'guest.docker-loop' && p.detail === name)
  await add('chat', 103, stage.world.docker.find('ai-open-webui-1').ports[0].host)
  for (const name of ['uptime-kuma', 'ai-open-webui-1'])
    stage.world.docker.find(name).crashes = true
  await until(() => loopOf('uptime-kuma') && loopOf('ai-open-webui-1')?.services, minutes(12))
  const { button, otherButton } = loopOf('ai-open-webui-1').step
  assert.equal(
    [button.text, otherButton?.text],
    ['Find the newest backup that works', 'Restart ai-open-webui-1'],
  )
  const restart = loopOf('uptime-kuma').step.button
  assert.equal([restart.text, actions()], ['Restart uptime-kuma', []])
  await alice.post(restart.path)
  await until(() => actions().includes('guest_docker_restart'))
})

test('a loop in a guest without a backup offers no search for one', async () => {
  const { stage, add, until } = await openWith([], {
    prepare: (world) => world.storage('cluster-backup').volumes.splice(0),
  })
  const loop = () => stage.incidents.problems().find(({ kind }) => kind === 'guest.docker-loop')
  await add('chat', 103, stage.world.docker.find('ai-open-webui-1').ports[0].host)
  stage.scenarios.on('docker-loop', 'ai-open-webui-1')
  await until(() => loop()?.services, minutes(12))
  assert.is(loop().step.button.text, 'Restart ai-open-webui-1')
})

test.run()
