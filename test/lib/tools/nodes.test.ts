/** Reboot and shutdown of nodes: refused for nodes that others need, and followed to the end. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ClusterStatus } from '../../../lib/cluster/proxmox/types.ts'
import { readVotes } from '../../../lib/tools/nodes/quorum-check.ts'
import { allow, call, callAllowed, person } from '../../support/actions.ts'
import {
  actionRow,
  type Given,
  openTestJarvis,
  type TestJarvis,
} from '../../support/test-jarvis.ts'
import { openLab } from '../../support/test-lab.ts'
import { until } from '../../support/until.ts'

const nodes = suite<{ jarvis: TestJarvis }>('actions on nodes')
nodes.after.each(async (t) => {
  await t.jarvis?.close()
  t.jarvis = undefined as never
})

const open = async (t: { jarvis: TestJarvis }, given: Given = {}) => {
  t.jarvis = await openTestJarvis({ probes: 'all', ...given })
  return t.jarvis
}
const planOf = async (jarvis: TestJarvis, tool: string, node: string) =>
  (await jarvis.tools.dryRun({ tool, args: { node }, caller: person })).plan!

nodes('the approval of a reboot shows votes, guests, and whether Jarvis is affected', async (t) => {
  const jarvis = await open(t, { marks: { self: 'guest/103' } })
  const plan = await planOf(jarvis, 'node_reboot', 'pve')
  assert.match(plan.goes!, /^3 guests go down: 103 management, 300 twingate, 302 adguard/)
  assert.match(plan.goes!, /JARVIS ITSELF: Jarvis runs in 103 management, which runs on pve/)
  assert.match(plan.checked![0]!, /^3 of 4 votes remain without it, 3 are needed/)
  assert.match(plan.warnings![0]!, 'the cluster loses quorum')
  const other = await planOf(jarvis, 'node_reboot', 'agent')
  assert.match(other.goes!, /^No guests are running there$/)
})

nodes('a reboot ends when the node is back with a new uptime', async (t) => {
  const jarvis = await open(t)
  const done = await callAllowed(jarvis, 'node_reboot', { node: 'agent' })
  assert.is(done.state, 'done', done.text)
  assert.match(done.text, /agent is online, up for \d+.s/)
  assert.match(jarvis.writes.join(), /POST \/nodes\/agent\/status/)
})

nodes(
  'for 15 minutes after a reboot machines cannot take down another node; a person is warned',
  async (t) => {
    const jarvis = await open(t)
    await callAllowed(jarvis, 'node_reboot', { node: 'agent' })
    const { state, error } = await call(jarvis, 'node_reboot', { node: 'agent1' })
    assert.equal([state, error?.details?.rule], ['refused', 'hazard'])
    assert.match(error?.message ?? '', /agent went down \d+.s ago/)
    const asked = await call(jarvis, 'node_reboot', { node: 'agent1' }, { as: person })
    assert.is(asked.state, 'needs-approval')
    const { plan } = jarvis.safety.approvals.find(asked.approval!.id)!
    assert.match(JSON.stringify(plan.warnings), /agent went down/)
  },
)

nodes(
  'a shutdown ends when the node has left the cluster; then no other node may go down',
  async (t) => {
    const jarvis = await open(t)
    const done = await callAllowed(jarvis, 'node_shutdown', { node: 'agent' })
    assert.is(done.state, 'done', done.text)
    assert.match(done.text, /agent is offline/)
    for (const tool of ['node_reboot', 'node_shutdown']) {
      const { error } = await call(jarvis, tool, { node: 'agent1' }, { as: person })
      assert.is(error?.details?.rule, 'quorum')
      assert.match(error?.message ?? '', /Without agent1, 2 of 4 votes remain, but 3 are needed/)
      assert.match(error?.next ?? '', /To do it anyway, run on agent1: systemctl/)
    }
    const off = await call(jarvis, 'node_shutdown', { node: 'agent' }, { as: person })
    assert.match(off.text, /agent is already offline/)
  },
)

nodes('a node that was asked to go down alarms nobody', async (t) => {
  const jarvis = await open(t)
  await callAllowed(jarvis, 'node_shutdown', { node: 'agent' })
  await until(() => {
    if (jarvis.cluster.node('agent')?.reach === 'offline') return true
    void jarvis.cluster.refresh()
    return false
  })
  const [lost] = jarvis.news.filter((n) => n.kind === 'node.lost')
  assert.equal(lost?.payload, { node: 'agent', planned: 'shutdown' })
  const problems = jarvis.incidents.problems().filter((p) => p.object === 'node/agent')
  assert.equal(
    problems.map((p) => `${p.severity}: ${p.name} ${p.says}`),
    ['info: agent is shut down, as requested'],
  )
})

nodes('even with spare votes, an offline node or a running backup stops machines', async (t) => {
  // At this pace the backup runs for four seconds.
  const jarvis = await open(t, {
    lab: await openLab({ pace: 0.2, nodes: 5 }),
  })
  const hazard = async () => {
    const { error } = await call(jarvis, 'node_reboot', { node: 'agent' })
    return `${error?.details?.rule}: ${error?.message}`
  }
  assert.is((await call(jarvis, 'node_reboot', { node: 'agent' })).state, 'needs-approval')
  jarvis.lab.world.guest(303)!.disk.used = 100 * 1024 ** 3
  await call(jarvis, 'guest_backup', { vmid: 303 }, { as: person, patienceMs: 1 })
  await until(() => actionRow(jarvis.db, 1)?.upid != null)
  assert.match(await hazard(), /^hazard: .*a backup of 303 runs on agent1/)
  await until(() => actionRow(jarvis.db, 1)?.ended_at != null)
  jarvis.lab.scenarios.on('node-down', 'node05', { settled: true })
  assert.match(await hazard(), /^hazard: .*node05 is offline/)
  const asked = await call(jarvis, 'node_reboot', { node: 'agent' }, { as: person })
  assert.is(asked.state, 'needs-approval', asked.text)
})

nodes('with a QDevice one of two nodes may restart', async (t) => {
  const lab = await openLab({
    pace: 0.02,
    nodes: 2,
    quorum: { device: true },
  })
  const jarvis = await open(t, { lab })
  const [, node] = lab.world.nodes.map((n) => n.name)
  const plan = await planOf(jarvis, 'node_reboot', node!)
  assert.match(plan.checked![0]!, /^2 of 3 votes remain without it, 2 are needed/)
  const done = await callAllowed(jarvis, 'node_reboot', { node })
  assert.is(done.state, 'done', done.text)
})

nodes('where votes cannot be read, a person decides, and no script', async (t) => {
  const lab = await openLab({
    pace: 0.02,
    nodes: 2,
    quorum: { twoNode: true },
  })
  const jarvis = await open(t, { lab })
  const [, node] = lab.world.nodes.map((n) => n.name)
  const { error } = await call(jarvis, 'node_reboot', { node })
  assert.is(error?.details?.rule, 'hazard')
  assert.match(
    error?.message ?? '',
    /may lose quorum, and whether two_node is set .* cannot be read/,
  )
  const asked = await call(jarvis, 'node_shutdown', { node }, { as: person })
  assert.match(
    JSON.stringify(jarvis.safety.approvals.find(asked.approval!.id)!.plan.checked),
    /^\["THE CLUSTER MAY LOSE QUORUM: 1 of 2 votes remains? without it, 2 are needed/,
  )
  assert.is((await allow(jarvis, asked.approval!.id)).state, 'done')
  await until(() => jarvis.cluster.snapshot().cluster.votes?.online === 1)
  const { quorate, votes } = jarvis.cluster.snapshot().cluster
  assert.equal([quorate, votes?.needed], [true, 1], 'what Proxmox says counts')
})

nodes('if two nodes report different clusters, no node may go down', async () => {
  const view = (online: string[]): ClusterStatus => ({
    cluster: { name: 'c', quorate: true, nodes: 3, version: 1 },
    nodes: ['a', 'b', 'c'].map((name, i) => ({
      name,
      nodeid: i + 1,
      local: false,
      online: online.includes(name),
    })),
  })
  const cluster = {
    status: async ({ node }: { node?: string } = {}) =>
      node === 'b' ? view(['b', 'c']) : view(['a', 'b', 'c']),
    votes: async () => new Map(),
  }
  const proxmox = { cluster } as never
  await readVotes({ proxmox }, 'c').then(
    () => assert.unreachable(),
    (error) => assert.match(error.message, /a and b disagree about which nodes are online/),
  )
  const alone = { status: async () => view(['a']), votes: async () => new Map() }
  await readVotes({ proxmox: { cluster: alone } as never }, 'a').then(
    () => assert.unreachable(),
    (error) => assert.match(error.message, /Only one node/),
  )
})

nodes(
  'after a server crash during a reboot, the restarted node is found and reported as done',
  async (t) => {
    const jarvis = await open(t)
    const { approval } = await call(jarvis, 'node_reboot', { node: 'agent' })
    const going = allow(jarvis, approval!.id)
    await until(() => jarvis.writes.some((w) => w.includes('/nodes/agent/status')))
    const { lab, folder } = jarvis
    await jarvis.drop()
    await going.catch(() => undefined)
    t.jarvis = await openTestJarvis({ probes: 'all', lab, folder })
    await t.jarvis.tools.recover()
    assert.is(actionRow(t.jarvis.db, 1)?.state, 'done', actionRow(t.jarvis.db, 1)?.text ?? '')
  },
)

nodes.run()
