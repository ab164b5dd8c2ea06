/** Nodes and the quorum that they cost are one incident, in whatever order they go and come back. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { approve } from '../../../../cli/drills/owner.ts'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import type { Scene } from '../../../../lib/incidents/problems/types.ts'
import { type CheckedDemo, openCheckedDemo } from '../../../support/checked-demo.ts'
import { problemsIn } from '../../../support/incidents.ts'
import { calmEvening } from '../../../support/snapshots.ts'

const test = suite<{ demo?: CheckedDemo }>('nodes and their quorum')
test.after.each(async (t) => {
  await t.demo?.close()
  t.demo = undefined
})

/** A node of the demo runs hot after its boot. */
const subjectsOf = ({ received }: CheckedDemo): string[] =>
  received.map(({ subject }) => subject).filter((subject) => !subject.includes('too hot'))
const outagesOf = ({ incidents }: CheckedDemo): string[] =>
  incidents
    .problems()
    .filter(({ kind }) => ['quorum.lost', 'node.lost', 'check.down'].includes(kind))
    .map(({ id }) => id)
const LOST = /^Cluster \S+ lost its quorum when agent and agent1 went offline$/

const assertOneOutage = (demo: CheckedDemo): void => {
  const [alarm, recovery] = demo.received.filter(({ subject }) => subject.includes('quorum'))
  assert.is(subjectsOf(demo).length, 2, subjectsOf(demo).join('\n'))
  assert.match(alarm!.subject, LOST)
  assert.not.match(alarm!.text, /corosync runs|No automatic repair/)
  assert.match(recovery!.subject, /^Resolved: Cluster \S+ has its quorum again$/)
  assert.match(recovery!.text, 'Jarvis sent a wake-up packet to agent')
  assert.equal(outagesOf(demo), [])
}

test('two nodes that fail together send one alert, which lists their services', async (t) => {
  const demo = await openCheckedDemo()
  t.demo = demo
  demo.scenarios.on('no-quorum')
  await demo.pass(minutes(6))
  assertOneOutage(demo)
  assert.match(demo.received[0]!.text, /This affects Home Assistant/)
  const wakes = demo.tools.since(0).filter(({ tool }) => tool === 'wake_node')
  assert.equal(wakes.map(({ label, state }) => `${label} ${state}`).sort(), [
    'agent done',
    'agent1 done',
  ])
  assert.ok(Math.abs(wakes[0]!.startedAt - wakes[1]!.startedAt) < seconds(5))
})

test('Jarvis does not claim to have woken nodes that its packets could not reach', async (t) => {
  const demo = await openCheckedDemo()
  t.demo = demo
  demo.machines.wol.reaches = () => false
  demo.machines.wol.wake = async () => ({ to: 'a bridge', port: 9 })
  demo.scenarios.on('no-quorum')
  for (const node of demo.world.nodes) delete node.options.wakeonlan
  await demo.pass(minutes(3))
  demo.scenarios.off('no-quorum')
  await demo.pass(minutes(4))
  const wakes = demo.tools.since(0).filter(({ tool }) => tool === 'wake_node')
  assert.equal([...new Set(wakes.map(({ label, state }) => `${label} ${state}`))].sort(), [
    'agent failed',
    'agent1 failed',
  ])
  const ended = [
    ...demo.incidents.clearing(),
    ...demo.incidents.ended({ endedSince: 0, limit: 50 }),
  ]
  assert.is(ended.find(({ kind }) => kind === 'quorum.lost')?.end?.cause.is, 'itself')
  assert.not.match(demo.received.map(({ text }) => text).join(), 'Jarvis sent')
})

test('a node that is being woken when the quorum goes is merged into that incident', async (t) => {
  const demo = await openCheckedDemo()
  t.demo = demo
  demo.world.lose(demo.world.node('agent1')!)
  await demo.pass(minutes(1), () => demo.tools.since(0).length > 0)
  const [first] = demo.incidents.problemsOf('node/agent1')
  demo.world.lose(demo.world.node('agent')!)
  await demo.pass(minutes(6))
  assertOneOutage(demo)
  assert.match(demo.incidents.find(first!.incident)!.endedBy!, 'merged into')
})

test('a node that stays off keeps no other from waking, and then has its own incident', async (t) => {
  const demo = await openCheckedDemo()
  t.demo = demo
  demo.world.node('agent')!.mac = '00:00:00:00:00:00'
  demo.scenarios.on('no-quorum')
  await demo.pass(minutes(2))
  assert.is(demo.cluster.snapshot().cluster.quorate, true)
  assert.equal(outagesOf(demo), ['quorum.lost cluster'])
  await demo.pass(minutes(4))
  assert.equal(outagesOf(demo), ['node.lost node/agent'])
  assert.equal(
    subjectsOf(demo).map((subject) =>
      subject.replace(/ (?:\S+ lost|\S+ has its|is offline).*/, ''),
    ),
    ['Cluster', 'Resolved: Cluster', 'agent'],
  )
  assert.not.match(demo.received[1]!.text, 'made no repair')
})

for (const approved of [0, 1])
  test(`a quorum that returns ends its incident and the request to wake, after ${approved} of 2 approvals`, async (t) => {
    const demo = await openCheckedDemo({ level: 2 })
    t.demo = demo
    const listWakes = () =>
      demo.safety.approvals.waiting().filter(({ tool }) => tool === 'wake_node')
    demo.scenarios.on('no-quorum')
    assert.ok(await demo.pass(minutes(3), () => listWakes().length > 0))
    if (approved) void approve(demo, listWakes()[0]!.id)
    await demo.pass(seconds(20))
    assert.is(listWakes()[0]!.label, approved ? 'agent1' : 'agent')
    demo.scenarios.off('no-quorum')
    await demo.pass(minutes(4))
    assert.equal([outagesOf(demo), listWakes().length, demo.jobs.open().length], [[], 0, 0])
    assert.not.match(demo.received.map(({ text }) => text).join(), /packet to (agent and )?agent1/)
  })

const judge = (offline: string[], quorate: boolean | undefined, more: Partial<Scene> = {}) => {
  const snapshot = calmEvening()
  snapshot.cluster = { ...snapshot.cluster, quorate }
  snapshot.nodes = snapshot.nodes.map((node) =>
    offline.includes(node.name) ? { ...node, reach: 'offline', since: snapshot.now } : node,
  )
  return problemsIn(snapshot, more).filter(({ kind }) => /^(?:quorum|node)\.lost/.test(kind))
}
const idsOf = (...given: Parameters<typeof judge>): string[] => judge(...given).map(({ id }) => id)
const BOTH = ['agent', 'agent1']
const openFor = (problem: string, ms: number): Partial<Scene> => ({
  sinceOf: (id) => (id === problem ? calmEvening().now - ms : undefined),
})

test('a quorum that goes before its nodes waits for them, and keeps their names afterwards', () => {
  assert.not.ok(judge([], false)[0]!.isCertain)
  assert.ok(judge(BOTH, false)[0]!.isCertain)
  assert.ok(judge([], false, openFor('quorum.lost cluster', 0))[0]!.keepsWords)
})

test('a quorum that becomes unknown does not release its nodes', () => {
  assert.equal(idsOf(BOTH, undefined, openFor('quorum.lost cluster', 0)), ['quorum.lost cluster'])
})

test('a node that is muted, or was reported long before, is neither merged nor woken', () => {
  const muted: Partial<Scene> = { isMuted: ({ object }) => object === 'node/agent' }
  for (const more of [muted, openFor('node.lost node/agent', minutes(60))]) {
    const [quorum, node] = judge(BOTH, false, more)
    assert.equal(quorum!.nodes, ['agent1'])
    assert.match(quorum!.says, /agent and agent1/)
    assert.equal([node!.id, node!.partOf], ['node.lost node/agent', undefined])
  }
})

test('a muted quorum hides no node', () => {
  assert.is(judge(BOTH, false, { isMuted: ({ object }) => object === 'cluster' }).length, 3)
})

test('without quorum, missing readings are not blamed on pvestatd', () => {
  const findSilent = (quorate) => {
    const snapshot = structuredClone(calmEvening())
    snapshot.cluster.quorate = quorate
    snapshot.nodes[1].isSilent = true
    return problemsIn(snapshot).filter(({ kind }) => kind === 'node.silent').length
  }
  assert.equal([findSilent(true), findSilent(false)], [1, 0])
})

test.run()
