/** A repair that cannot run says why, and holds up no other. */
import * as assert from 'uvu/assert'
import { changesIn } from '../../../../cli/drills/judge.ts'
import { owner } from '../../../../cli/drills/owner.ts'
import { createCast } from '../../../../lab/world/default-cluster.ts'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { incidentSentence } from '../../../../lib/base/sentences/incidents.ts'
import { LIMITS } from '../../../../lib/safety/limits.ts'
import { butler, person } from '../../../support/actions.ts'
import type { Stage } from '../../../support/stage.ts'
import { incidentOf, stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('obstacles of repairs')

const waitFor = async (stage: Stage, so: () => unknown, ms = minutes(3)) =>
  assert.ok(await stage.pass(ms, () => Boolean(so())), `never: ${so}`)
const runs = ({ world }: Stage, vmid: number) =>
  world.guest(vmid)!.states.at(-1)!.status === 'running'

test('a start loses nothing, so the hourly limit does not hold it up', async () => {
  const stage = await open({ safety: { limits: { ...LIMITS, yellowPerNode: 1 } } })
  const snapshot = (name) => ({ tool: 'guest_snapshot', args: { vmid: 303, name }, caller: butler })
  assert.is((await stage.tools.call(snapshot('a1'))).state, 'done')
  stage.scenarios.on('guest-killed', '303')
  await waitFor(stage, () => stage.jobs.list()[0]?.state === 'done')
  assert.equal([runs(stage, 303), stage.safety.approvals.waiting()], [true, []])
  assert.is.not((await stage.tools.call(snapshot('a2'))).state, 'done')
})

test('a guest is restarted while the approval for its larger disk waits', async () => {
  const stage = await open()
  const guest = stage.world.guest(303)!
  guest.disk.used = guest.disk.size * 0.94
  await stage.pass(minutes(4))
  assert.equal(stage.safety.approvals.waiting(), [])
  stage.runbooks.start(incidentOf(stage, 'guest.disk')!.id, owner)
  await waitFor(stage, () => stage.safety.approvals.waiting()[0])
  stage.scenarios.on('guest-killed', '303')
  await stage.pass(seconds(45))
  assert.ok(runs(stage, 303))
  assert.is(stage.safety.approvals.waiting()[0]?.tool, 'guest_disk_grow')
})

test('a node that was too slow to answer delays a repair by seconds, not minutes', async () => {
  const stage = await open()
  const { status } = stage.proxmox.guests
  stage.proxmox.guests.status = () => Promise.reject(new AppError('timeout', 'no answer in 5 s'))
  stage.scenarios.on('guest-killed', '303')
  await stage.pass(seconds(120))
  assert.not.ok(runs(stage, 303))
  stage.proxmox.guests.status = status
  await waitFor(stage, () => runs(stage, 303), seconds(25))
})

test('without an operate token nothing is tried, and the next step says what is missing', async () => {
  const stage = await open({ probes: 'all' })
  stage.proxmox.tokenId = (role) => (role === 'operate' ? undefined : 'jarvis@pve!audit')
  stage.scenarios.on('guest-killed', '303')
  await stage.pass(minutes(1))
  assert.match(incidentOf(stage, 'guest.crashed')!.nextStep, 'no operate token')
  assert.equal([stage.jobs.list(), changesIn(stage.sent)], [[], []])
})

test('the API of the only node is started over SSH', async () => {
  const cast = (now: number) => createCast({ nodes: 1, guests: 5, now, seed: 1 })
  const stage = await open({ cast, safety: { level: 3 } })
  const [node] = stage.world.nodes
  stage.scenarios.on('service-dead', `${node!.name}/pveproxy`)
  await waitFor(stage, () => !node!.mute, minutes(1))
  assert.equal(changesIn(stage.sent), ['systemctl unmask pveproxy', 'systemctl restart pveproxy'])
  await waitFor(stage, () => !incidentOf(stage, 'cluster.unreachable'))
})

test('the return of the only node after a power cut is no all-clear for its guests', async () => {
  const stage = await open({ cast: (now) => createCast({ nodes: 1, guests: 5, now, seed: 1 }) })
  stage.scenarios.on('node-down', stage.world.nodes[0].name)
  await waitFor(stage, () => incidentOf(stage, 'cluster.unreachable'))
  const { id } = incidentOf(stage, 'cluster.unreachable')
  stage.scenarios.off('node-down')
  await waitFor(stage, () => stage.incidents.find(id).endedAt)
  const sentence = incidentSentence(stage.incidents.find(id))
  assert.match(sentence, 'answers again')
  assert.not.match(sentence, 'nothing to do')
})

test('crash evidence is offered, and added only on a click', async () => {
  const stage = await open({ probes: 'all', safety: { level: 5 } })
  stage.scenarios.on('node-ails', 'agent1/no-evidence')
  stage.cluster.probeAgain('agent1', 'crashEvidence')
  await stage.pass(seconds(30))
  assert.equal(changesIn(stage.sent), [])
  stage.runbooks.start(incidentOf(stage, 'node.no-evidence')!.id, person)
  await waitFor(stage, () => !incidentOf(stage, 'node.no-evidence'), seconds(30))
})

test('a hung pvestatd is restarted, and its incident names the repair', async () => {
  const stage = await open({ safety: { level: 3 } })
  stage.scenarios.on('pvestatd-hangs', 'agent')
  await waitFor(stage, () => stage.jobs.list()[0]?.state === 'done', seconds(90))
  const [ended] = stage.incidents.ended({ object: 'node/agent', limit: 1 })
  assert.match(ended?.endedBy ?? '', /^Jarvis: Restart pvestatd on agent$/)
})

test('a guest that crashes after a person has worked on it is restarted at once', async () => {
  const stage = await open()
  await stage.tools.call({ tool: 'guest_reboot', args: { vmid: 303 }, caller: person })
  await stage.pass(seconds(40))
  stage.scenarios.on('guest-killed', '303')
  await stage.pass(seconds(40))
  assert.ok(runs(stage, 303))
})

test('the only node may take more than 5 s for an answer', async () => {
  const stage = await open({ cast: (now) => createCast({ nodes: 1, guests: 5, now, seed: 1 }) })
  stage.scenarios.on('slow-node', stage.world.nodes[0]!.name)
  // 4 s for being slow, and 3 s that Proxmox holds a refusal back.
  stage.scenarios.on('token-revoked', 'all')
  await stage.pass(seconds(40))
  assert.is(incidentOf(stage, 'cluster.unreachable')?.says, 'rejects the API token of Jarvis')
})

test('a revoked token is one incident, and no reason to restart anything', async () => {
  const stage = await open({ probes: 'all' })
  const known = new Set(stage.incidents.active().map(({ id }) => id))
  stage.scenarios.on('token-revoked', 'all')
  await stage.pass(minutes(2))
  await stage.skip(minutes(10))
  const opened = stage.incidents.active().filter((i) => !known.has(i.id) && i.kind !== 'node.hot')
  assert.equal([opened.map((i) => i.kind), changesIn(stage.sent)], [['cluster.unreachable'], []])
})

test('a node that stays off is told as a repair that gave up', async () => {
  const stage = await open()
  const texts: string[] = []
  stage.bus.on('incident.escalated', ({ target }) => texts.push(target))
  const node = stage.world.node('agent')!
  node.mac = '00:00:00:00:00:00'
  stage.world.lose(node)
  await waitFor(stage, () => texts[0], minutes(8))
  assert.equal(texts, ['node/agent'])
})

test.run()
