/** Applications on a node, through the whole server. test/apps/faults/node/ breaks real ones. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { CONDUCTS } from '../../../lab/world/conduct.ts'
import { writeFile } from '../../../lab/world/files.ts'
import { insideOf, systemOf } from '../../../lab/world/insides.ts'
import { serviceCallOf } from '../../../lib/assistant/chat/intents/order-calls.ts'
import { findServices } from '../../../lib/assistant/chat/intents/service-targets.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { checkShape } from '../../../lib/base/config/checks.ts'
import { paths } from '../../../lib/base/urls.ts'
import { servicesOf } from '../../../routes/chat/services.ts'
import { proposalsOf } from '../../../routes/checks/checks.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('applications on a node')

const createUnit = (name, port) => ({
  name: `${name}.service`,
  tcp: [port],
  udp: [],
  state: 'active',
  runs: 1,
})

const openNode = async (probes = []) => {
  const checked = await openChecked(open, [], { probes: ['failedUnits', ...probes] })
  const { stage, alice } = checked
  const node = stage.world.nodes.find(({ name }) => name === 'pve')
  const [llama, proxy] = [createUnit('llama-server', 8080), createUnit('spiceproxy', 3128)]
  insideOf(systemOf(node)).units.push(llama, proxy)
  const look = () => stage.sites.home.insides.look('node/pve')
  await look()
  const propose = () => proposalsOf(stage).filter((one) => one.node)
  return {
    ...checked,
    node,
    llama,
    proxy,
    look,
    propose,
    accept: () => alice.post(paths.checkProposals(), { id: propose()[0].id }),
    listOpen: () =>
      stage.incidents.problems().filter((one) => one.object === 'node/pve' && one.outage),
  }
}

test('an application is found and proposed, and a unit of Proxmox is neither', async () => {
  const { stage, propose, accept, proxy, look, actions } = await openNode()
  assert.equal(
    propose().map(({ node, port }) => [node, port]),
    [['pve', 8080]],
  )
  await accept()
  const found = stage.applications.list().filter(({ machine }) => machine === 'node/pve')
  assert.equal(
    found.map(({ state, checks }) => [state, checks.length]),
    [['up', 1]],
  )
  proxy.state = 'failed'
  await look()
  await stage.pass(minutes(2))
  assert.equal([propose(), actions()], [[], []])
})

test('a failed unit without a check is started, under the released names', async () => {
  const { stage, llama, look, until, listOpen, actions } = await openNode()
  llama.state = 'failed'
  await look()
  await until(() => listOpen().length > 0)
  assert.equal(
    listOpen().map(({ id }) => id),
    ['service.failed node/pve llama-server.service'],
  )
  await until(() => listOpen().length === 0)
  assert.equal([llama.state, actions()], ['active', ['guest_unit_restart']])
  assert.match(JSON.stringify(stage.jobs.list({})), 'start-service')
})

test('a unit that fails some seconds after each start is never called resolved', async () => {
  const { stage, llama, look, listOpen, alerts } = await openNode()
  const fail = () => Object.assign(llama, { state: 'failed' })
  llama.onStart = () => stage.clock.after(6000, fail)
  fail()
  await look()
  await stage.pass(minutes(12))
  assert.ok(llama.runs > 1)
  assert.is(listOpen().length, 1)
  assert.match(alerts()[0].subject, /on pve/)
  assert.not.match(JSON.stringify(alerts()), /Resolved/)
})

test('a frozen unit with a check is restarted in one incident', async () => {
  const { llama, accept, until, listOpen, actions } = await openNode()
  await accept()
  llama.conduct = CONDUCTS.frozen
  await until(() => listOpen().length > 0)
  assert.equal(
    listOpen().map(({ kind }) => kind),
    ['check.down'],
  )
  await until(() => listOpen().length === 0)
  assert.equal([llama.conduct, actions()], [undefined, ['guest_unit_restart']])
})

test("an owner's runbook for a failed service is not for one that systemd does not call failed", async () => {
  const { stage, llama, look, until, listOpen } = await openNode()
  const steps = [{ tool: 'guest_unit_restart', args: { node: 'pve', unit: 'llama-server' } }]
  mkdirSync(join(stage.config.data, 'runbooks'))
  writeFileSync(
    join(stage.config.data, 'runbooks/mine.yaml'),
    JSON.stringify({ title: 'Mine', problem: 'service.failed', steps }),
  )
  const hasRunMine = () => JSON.stringify(stage.jobs.list({})).includes('Mine')
  Object.assign(llama, { state: 'inactive', hasEndedByItself: true, stoppedAt: stage.clock.now() })
  await look()
  await until(() => listOpen().length > 0)
  assert.is(listOpen()[0].kind, 'service.failed')
  await until(() => listOpen().length === 0)
  assert.not.ok(hasRunMine())
  llama.state = 'failed'
  await look()
  await until(hasRunMine)
})

test('the full root disk of a node speaks for the application that has failed with it', async () => {
  const { stage, node, llama, accept } = await openNode()
  await accept()
  node.root.used = node.root.total
  insideOf(systemOf(node)).full.set('/', 'bytes')
  Object.assign(llama, { state: 'failed', isBroken: true })
  await stage.pass(minutes(5))
  const critical = stage.incidents.problemsOf('node/pve').filter((one) => one.severity === 'crit')
  assert.equal(
    critical.map(({ kind, affected }) => [kind, affected?.length]),
    [['node.disk', 1]],
  )
})

test('no step or sentence of its outage is about a guest', async () => {
  const { stage, llama, accept, listOpen, alerts } = await openNode()
  await accept()
  llama.onStart = () => Object.assign(llama, { conduct: CONDUCTS.deadlocked })
  llama.onStart()
  await stage.pass(minutes(20))
  const [{ says, step, evidence }] = listOpen()
  assert.not.match(JSON.stringify([says, step, evidence, alerts()]), /\bguest\b|reboot|NaN/i)
})

test('a check finds its node by the address, and an older check gets it with one click', async () => {
  const { stage, alice, node, accept } = await openNode()
  const tcp = `${node.ip}:8080`
  stage.checks.add([{ definition: checkShape.parse({ name: 'old', tcp, retries: 2 }) }], 'alice')
  await accept()
  const { check } = stage.checks.find('old')
  assert.equal([check.node, check.tcp, check.retries], ['pve', tcp, 2])
  await alice.post(paths.services(), { name: 'new', type: 'tcp', target: tcp })
  await alice.post(paths.services(), { name: 'spice', type: 'tcp', target: `${node.ip}:3128` })
  assert.equal(
    ['new', 'spice'].map((name) => stage.checks.find(name).check.node),
    ['pve', undefined],
  )
  for (const wrong of [{ guest: 303 }, { mayReboot: true }, { node: '../x' }])
    assert.not(checkShape.safeParse({ name: 'x', tcp, node: 'pve', ...wrong }).success)
})

test('an order in the chat means the application, and not its node', async () => {
  const { stage } = await openNode()
  const found = findServices(stage.cluster.snapshot(), servicesOf(stage), 'llama-server on pve')
  const calls = found.map((one) => serviceCallOf('reboot', one))
  assert.equal(
    calls.map(({ tool, args }) => [tool, args.node]),
    [['application_restart', 'pve']],
  )
})

test('an admin chooses the watched files of a node, but never its secrets', async () => {
  const { stage, alice, node, look } = await openNode()
  writeFile(systemOf(node), '/opt/llama/models.ini', 'size = 8\n', stage.clock.now())
  await look()
  const add = (added) => alice.post(paths.guestFiles('pve'), { added })
  await add('/opt/llama/models.ini')
  assert.is((await add('/etc/pve/priv/token.cfg')).status, 422)
  assert.equal(stage.sites.home.changes.ownPathsOf('node/pve').added, ['/opt/llama/models.ini'])
  assert.match(await alice.read(paths.guestFiles('pve')), 'llama-server.service')
})

test('an override for the node also holds for its applications', async () => {
  const overrides = [{ target: 'node/pve', tier: 'BLACK', why: 'leave it alone' }]
  const stage = await open({ isDemo: true, safety: { level: 4, overrides } })
  const llama = { ...createUnit('llama-server', 8080), state: 'failed' }
  insideOf(systemOf(stage.world.node('pve'))).units.push(llama)
  await stage.pass(minutes(7))
  assert.is(llama.state, 'failed')
  assert.match(JSON.stringify(stage.incidents.problems()), 'leave it alone')
})

test('the repair of an application is no repair of a sick Proxmox', async () => {
  const { stage, node, llama, look, actions } = await openNode(['checkup'])
  stage.world.setService(node, 'qmeventd', false)
  const findSick = () => stage.incidents.active().find(({ kind }) => kind === 'node.sick')
  await stage.pass(minutes(13), findSick)
  llama.state = 'failed'
  await look()
  await stage.pass(minutes(3), () => llama.state === 'active')
  assert.equal([actions(), findSick().stage], [['guest_unit_restart'], 'open'])
})

test.run()
