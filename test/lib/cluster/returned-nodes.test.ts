/**
 * Nodes that go and come back. Proxmox shows the rows from before for about 15 s: dead guests as running,
 * and the old uptime of the node (measured on PVE 9.2.11).
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeGoes, type Stage, stage, world } from './fake-cluster.ts'

const back = suite('nodes that come back')

const rowOf = ({ w }: Stage, name: string) => w.resources.nodes.find((n) => n.node === name)!
const conditionOf = ({ cluster }: Stage) => cluster.guest(300)?.condition

/** pve goes for a minute; its row stays as it was. */
const loseNode = async (s: Stage) => {
  await s.clock.advance(10_000)
  nodeGoes(s.w, 'pve', false)
  await s.clock.advance(60_000)
  nodeGoes(s.w, 'pve', true)
  await s.clock.advance(5000)
}

back('its guests are unknown until its own report has arrived', async () => {
  const s = await stage()
  await loseNode(s)
  const { nodes } = s.cluster.snapshot()
  const pve = nodes.find((n) => n.name === 'pve')!
  assert.equal([pve.reach, pve.justBack, pve.cpu], ['online', true, undefined])
  assert.equal([conditionOf(s), s.cluster.guest(300)?.why], ['unknown', 'node just back'])
  await s.clock.advance(10_000)
  assert.is(conditionOf(s), 'unknown')
  rowOf(s, 'pve').uptime = 24
  for (const guest of s.w.resources.guests) if (guest.node === 'pve') guest.status = 'stopped'
  await s.clock.advance(5000)
  assert.is(conditionOf(s), 'stopped')
  assert.is(s.cluster.node('pve')?.justBack, undefined)
  await s.end()
})

back('a node that was only cut off has a longer uptime', async () => {
  const s = await stage()
  await loseNode(s)
  rowOf(s, 'pve').uptime! += 80
  await s.clock.advance(5000)
  assert.is(conditionOf(s), 'running')
  await s.end()
})

back('without the permission to see the uptime, the row is believed after 30 s', async () => {
  const w = world()
  delete w.resources.nodes.find((n) => n.node === 'pve')!.uptime
  const s = await stage(w)
  await loseNode(s)
  assert.is(conditionOf(s), 'unknown')
  await s.clock.advance(40_000)
  assert.is(conditionOf(s), 'running')
  await s.end()
})

back('a restart of Jarvis while the node is away changes nothing', async () => {
  const first = await stage()
  await first.clock.advance(10_000)
  nodeGoes(first.w, 'pve', false)
  await first.clock.advance(10_000)
  nodeGoes(first.w, 'pve', true)
  const s = await first.restart()
  assert.is(conditionOf(s), 'unknown')
  rowOf(s, 'pve').uptime = 30
  await s.clock.advance(5000)
  assert.is(conditionOf(s), 'running')
  await s.end()
})

back.run()

const planned = suite('nodes that were asked to go down')

planned('a restart is no alarm, unless it takes too long', async () => {
  const s = await stage()
  s.cluster.expectDown('pve', 'reboot')
  await s.clock.advance(20_000)
  nodeGoes(s.w, 'pve', false)
  await s.clock.advance(5000)
  assert.equal(s.told('node.lost'), [{ node: 'pve', planned: 'reboot' }])
  assert.is(s.cluster.node('pve')?.planned, 'reboot')
  await s.clock.advance(600_000)
  assert.equal(s.told('node.lost').at(-1), { node: 'pve' })
  assert.is(s.told('node.lost').length, 2)
  assert.is(s.cluster.node('pve')?.planned, undefined)
  await s.end()
})

planned('the next loss of a node that came back is one', async () => {
  const s = await stage()
  s.cluster.expectDown('pve', 'reboot')
  for (const isOnline of [false, true, false]) {
    nodeGoes(s.w, 'pve', isOnline)
    await s.clock.advance(10_000)
  }
  assert.equal(s.told('node.lost'), [{ node: 'pve', planned: 'reboot' }, { node: 'pve' }])
  await s.end()
})

// Seen on PVE 9.2.11: the only node is never listed as offline, and a reset right after a reboot was excused.
for (const command of ['reboot', 'shutdown'] as const)
  planned(`a boot ends the ${command} of a node that was never listed as offline`, async () => {
    const s = await stage()
    s.cluster.expectDown('pve', command)
    await s.clock.advance(120_000)
    assert.ok(s.cluster.node('pve')?.isGoingDown)
    rowOf(s, 'pve').uptime = 40
    await s.clock.advance(15_000)
    assert.is(s.cluster.node('pve')?.isGoingDown, undefined)
    nodeGoes(s.w, 'pve', false)
    await s.clock.advance(10_000)
    assert.equal(s.told('node.lost'), [{ node: 'pve' }])
    await s.end()
  })

planned('a reboot that is learned of only after the boot excuses nothing', async () => {
  const s = await stage()
  rowOf(s, 'pve').uptime = 40
  s.cluster.expectDown('pve', 'reboot', s.clock.now() - 90_000)
  await s.clock.advance(15_000)
  assert.is(s.cluster.node('pve')?.isGoingDown, undefined)
  await s.end()
})

planned('a node that was shut down stays so for days', async () => {
  const s = await stage()
  s.cluster.expectDown('pve', 'shutdown')
  nodeGoes(s.w, 'pve', false)
  await s.clock.advance(3_600_000)
  const later = await s.restart()
  assert.is(later.cluster.node('pve')?.planned, 'shutdown')
  assert.is(s.told('node.lost').length, 1)
  assert.is(later.told('node.lost').length, 0)
  await later.end()
})

planned.run()
