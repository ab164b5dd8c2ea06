/** An outage is told and shown whatever has excused it, and "works" needs proof. */
import * as assert from 'uvu/assert'
import { routers } from '../../../lab/proxmox/as-root.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { hours, minutes, seconds } from '../../../lib/base/clock.ts'
import { reportNow } from '../../../routes/report/report.ts'
import { crash } from '../../simulate/outages/faults.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('never silent, never falsely well')

const openWith = (names, options) => openChecked(open, names, { level: 3, marks: {}, ...options })
const runTask = ({ world }, vmid, type, ms) => {
  const task = { node: world.guest(vmid).node, type, id: `${vmid}`, authid: 'root@pam' }
  routers.get(world).tasks.start({ ...task, run: ({ take }) => take(ms) })
}
const topicsOf = (alerts) => alerts().map(({ topic }) => topic)

test('Acknowledge ends the reminders, but neither the repair nor the report', async () => {
  const { stage, unit, alice, alerts, outages, until } = await openWith(['home'])
  unit().conduct = { answers: 500 }
  await until(() => alerts().length === 1)
  const { incident } = outages()[0]
  await alice.post(`/incidents/${incident}/dismiss`)
  assert.match(reportNow(stage).first, 'home is down')
  unit().isBroken = true
  await until(() => unit().runs > 3, minutes(20))
  await stage.pass(minutes(11))
  assert.is(stage.incidents.find(incident).state, 'dismissed')
  const reminders = stage.db.all(
    "select state from alerts where only_while = 'unanswered' and incident = ?",
    [incident],
  )
  assert.ok(reminders.length > 0 && reminders.every(({ state }) => state !== 'sent'))
})

test('a paused VM is told, and is resumed on a click', async () => {
  const { stage, alice, alerts, actions, step, outages, until } = await openWith(['metrics'])
  stage.world.become(stage.world.guest(103), 'running', 'paused')
  await until(() => alerts().length === 1)
  assert.equal([actions(), step().button.runbook], [[], 'resume-guest'])
  await alice.post(step().button.path)
  await until(() => outages().length === 0)
})

test('a VM that a person has paused sends no alert, but every screen names its check', async () => {
  const { stage, alice, alerts } = await openWith(['metrics'], { probes: 'all' })
  runTask(stage, 103, 'qmpause', 100)
  stage.world.become(stage.world.guest(103), 'running', 'paused')
  await stage.pass(minutes(16))
  assert.equal(alerts(), [])
  assert.match(reportNow(stage).first, 'metrics is down')
  assert.match(await alice.read('/'), 'metrics is down')
  assert.match(await alice.read('/wall'), 'metrics')
  stage.world.become(stage.world.guest(103), 'running')
  await stage.pass(minutes(4))
  assert.equal(alerts(), [])
})

test('no excuse outlasts 15 minutes, and the repair follows when the excuse ends', async () => {
  const { stage, unit, alerts, actions, until } = await openWith(['home'])
  runTask(stage, 303, 'vzsnapshot', minutes(18))
  unit().state = 'failed'
  await until(() => alerts().length === 1, minutes(15.5))
  assert.equal(actions(), [])
  await until(() => topicsOf(alerts).at(-1) === 'over', minutes(8))
})

const failWithoutCheck = async (onStart) => {
  const t = await openWith([])
  await t.stage.sites.home.insides.look('guest/303')
  Object.assign(t.unit(), { state: 'failed', onStart: () => onStart(t) })
  await t.stage.sites.home.insides.look('guest/303')
  return t
}

test('without a check, a start counts after a minute, and sends one message', async () => {
  const { stage, unit, alerts, until } = await failWithoutCheck(() => {})
  await until(() => alerts().length > 0)
  assert.ok(stage.clock.now() - unit().startedAt >= minutes(1))
  assert.equal(topicsOf(alerts), ['over'])
})

test('a service that dies soon after each start is never resolved', async () => {
  const { stage, alerts } = await failWithoutCheck((t) =>
    t.stage.clock.after(seconds(8), () => Object.assign(t.unit(), { state: 'failed' })),
  )
  await stage.pass(minutes(8))
  assert.equal([alerts().length > 0, topicsOf(alerts).includes('over')], [true, false])
})

test('a service that runs without its former port is not resolved', async () => {
  const { stage, unit, alerts, actions, until } = await failWithoutCheck((t) => {
    t.unit().conduct = { answers: 'closed' }
  })
  await stage.pass(minutes(8))
  assert.match(incidentOf(stage, 'guest.unit-failed').says, 'port 8123')
  assert.equal([actions().length, topicsOf(alerts).includes('over')], [1, false])
  unit().conduct = undefined
  await until(() => topicsOf(alerts).includes('over'))
})

test('a VM with a check is thawed only after a minute too', async () => {
  const { stage, actions, until } = await openWith(['metrics'], {
    everySeconds: 10,
    timeoutSeconds: 2,
  })
  insideOf(stage.world.guest(103)).isFrozen = true
  await stage.pass(minutes(1.2))
  assert.equal(actions(), [])
  await until(() => actions().length === 1)
})

test('a DNS server without internet is restarted once', async () => {
  const { stage, add, actions } = await openWith([])
  const guest = stage.world.guest(302)
  await add('dns', 302, 53, { http: undefined, dns: 'example.org', server: guest.net.ip })
  const [server] = insideOf(guest).units
  server.onStart = () => Object.assign(server, { conduct: { answers: 500 } })
  server.onStart()
  await stage.pass(minutes(30))
  assert.equal(actions(), ['guest_unit_restart'])
})

test('a failed container without a restart policy is run again only once', async () => {
  const { stage, actions } = await openWith([])
  await stage.sites.home.insides.look('guest/103')
  const program = stage.world.docker.find('ai-open-webui-1')
  const fail = () => crash({ world: stage.world, service: {}, program })
  Object.assign(program, { restart: 'no', onStart: () => stage.clock.after(seconds(20), fail) })
  fail()
  await stage.pass(minutes(20))
  assert.equal(actions(), ['guest_docker_start'])
})

test('a VM that Jarvis merely cannot examine is not forced off unasked', async () => {
  const { stage, actions, step, until } = await openWith(['metrics'], { mayReboot: true })
  const vm = stage.world.guest(103)
  insideOf(vm).isAgentStopped = true
  vm.ignoresShutdown = true
  stage.world.docker.find('monitoring-prometheus-1').conduct = { answers: 'closed' }
  await until(() => step()?.button?.runbook === 'force-restart', hours(0.4))
  assert.equal(actions(), ['guest_reboot'])
})

test.run()
