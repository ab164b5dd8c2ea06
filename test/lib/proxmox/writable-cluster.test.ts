/** The proof that a cluster takes writes, when a node answers late. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fakeClock } from '../../support/clock.ts'
import { eventually } from '../../support/until.ts'
import { by, clientOf, errorOf, names, serverFor } from './client.ts'
import { data } from './server.ts'

const proof = suite('the proof of writes')
proof.after.each(async ({ px, servers }) => {
  px.close()
  await Promise.all(servers.map((server) => server.close()))
})

const status = data([
  { type: 'cluster', name: 'home', quorate: 1, nodes: 3 },
  ...names.map((name) => ({ type: 'node', name, online: 1 })),
])

/** pve3 leaves its first `silences` questions unanswered. Resolves when they have timed out. */
const proveWith = async (t, silences: number) => {
  const clock = fakeClock()
  const asked = { pve1: 0, pve2: 0, pve3: 0, writes: 0 }
  const answersOf = (name) =>
    by({
      '/cluster/status': () => (++asked[name] <= silences && name === 'pve3' ? 'hang' : status),
      'GET /nodes/pve1/config': data({ digest: 'a1' }),
      'PUT /nodes/pve1/config': () => {
        asked.writes += 1
        return data(null)
      },
    })
  t.servers = await Promise.all(names.map((name) => serverFor(name, answersOf(name))))
  t.px = clientOf(Object.fromEntries(names.map((name, i) => [name, t.servers[i]])), { clock })
  const proven = t.px.cluster.proveWritable('pve1')
  let hasEnded = false
  proven.catch(() => (hasEnded = true))
  for (let round = 1; round <= silences; round++) {
    // The one timer that is left is the time limit of pve3.
    await eventually(
      () => hasEnded || (asked.pve3 === round && asked.writes === round && clock.waiting() === 1),
    )
    await clock.advance(1000)
  }
  return { proven, asked }
}

proof('after a late answer all of it is repeated, so that no answer is old', async (t) => {
  const { proven, asked } = await proveWith(t, 2)
  await proven
  assert.equal([asked.pve2, asked.pve3, asked.writes], [3, 3, 3])
})

proof('a node that is late three times is the reason for a refusal', async (t) => {
  const { proven, asked } = await proveWith(t, 3)
  const { kind, message } = await errorOf(proven)
  assert.equal([kind, asked.pve3], ['conflict', 3])
  assert.match(message, 'pve3 does not answer within 1 s')
})

proof.run()
