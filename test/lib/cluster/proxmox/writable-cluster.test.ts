/** The proof that a cluster takes writes, when a node answers late. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fakeClock } from '../../../support/clock.ts'
import { until } from '../../../support/until.ts'
import { by, clientOf, errorOf, names, serverFor } from './client.ts'
import { data, say } from './server.ts'

const proof = suite('the proof of writes')
proof.after.each(async ({ px, servers }) => {
  px.close()
  await Promise.all(servers.map((server) => server.close()))
})

const status = data([
  { type: 'cluster', name: 'home', quorate: 1, nodes: 3 },
  ...names.map((name) => ({ type: 'node', name, online: 1 })),
])

const minority = data([{ type: 'cluster', name: 'home', quorate: 0, nodes: 3 }])

/** Starts the proof for pve1. `own` replaces answers of a node. */
const proveWith = async (t, own = {}, votes = [1, 1, 1]) => {
  const clock = fakeClock()
  const writes: string[] = []
  const answersOf = (name) =>
    by({
      '/cluster/status': status,
      '/cluster/config/nodes': data(names.map((node, i) => ({ node, quorum_votes: votes[i] }))),
      'GET /nodes/pve1/config': data({ digest: 'a1' }),
      'PUT /nodes/pve1/config': () => {
        writes.push(name)
        return data(null)
      },
      ...own[name],
    })
  t.servers = await Promise.all(names.map((name) => serverFor(name, answersOf(name))))
  t.px = clientOf(Object.fromEntries(names.map((name, i) => [name, t.servers[i]])), { clock })
  const proven = t.px.cluster.proveWritable('pve1')
  proven.catch(() => undefined)
  /** Resolves when only the time limits of the nodes that do not answer are left. */
  const waitsFor = (silent: number) =>
    until(
      () =>
        t.servers.every((server) => server.asked.length > 0) &&
        t.servers[0].asked.some(({ path }) => path === '/nodes/pve1/config') &&
        clock.waiting() === silent,
    )
  return { proven, writes, clock, waitsFor }
}
const silent = { '/cluster/status': 'hang' }

proof('a majority is enough, and nobody waits for the third node', async (t) => {
  const { proven, writes } = await proveWith(t, { pve3: silent })
  await proven
  assert.equal(writes, ['pve1'])
})

proof('a slow node has ten seconds, and the write comes after its answer', async (t) => {
  let answer = () => {}
  const late = new Promise((resolve) => (answer = () => resolve(status)))
  const own = { pve2: { '/cluster/status': () => late }, pve3: silent }
  const { proven, writes, clock, waitsFor } = await proveWith(t, own)
  await waitsFor(2)
  await clock.advance(9000)
  assert.equal(writes, [])
  answer()
  await proven
  assert.equal(writes, ['pve1'])
})

proof('without a majority it fails in a way that a job repeats', async (t) => {
  const own = { pve2: { '/cluster/status': minority }, pve3: silent }
  const { proven, writes, clock, waitsFor } = await proveWith(t, own)
  await waitsFor(1)
  await clock.advance(10_000)
  const { kind, message, details } = await errorOf(proven)
  assert.equal([kind, details?.sent, writes], ['unreachable', 'no', []])
  assert.match(message, 'pve2 sees no quorum, and pve3 does not answer')
})

proof('votes count, not nodes', async (t) => {
  const { proven, clock, waitsFor } = await proveWith(t, { pve3: silent }, [1, 1, 2])
  await waitsFor(1)
  await clock.advance(10_000)
  assert.match((await errorOf(proven)).message, 'pve3 does not answer')
})

proof('if the votes cannot be read, every online node must answer', async (t) => {
  const own = { pve1: { '/cluster/config/nodes': data([]) }, pve3: { '/cluster/status': minority } }
  const { proven } = await proveWith(t, own)
  assert.match((await errorOf(proven)).message, 'pve3 sees no quorum')
})

proof('the answers of all nodes do not replace the write', async (t) => {
  const refused = say(500, "unable to open file '/etc/pve/nodes/pve1/config' - Permission denied")
  const { proven } = await proveWith(t, { pve1: { 'PUT /nodes/pve1/config': refused } })
  const { kind, message } = await errorOf(proven)
  assert.is(kind, 'unreachable')
  assert.match(message, 'pve1 does not accept a test write')
})

proof('a missing permission is not worth waiting for', async (t) => {
  const refused = say(403, 'Permission check failed (/, Sys.Modify)')
  const { proven } = await proveWith(t, { pve1: { 'PUT /nodes/pve1/config': refused } })
  const { kind, message } = await errorOf(proven)
  assert.is(kind, 'conflict')
  assert.not.match(message, 'majority')
})

proof.run()
