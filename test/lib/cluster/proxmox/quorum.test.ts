/** The quorum of a node whose `/cluster/status` is stale. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import { fakeClock } from '../../../support/clock.ts'
import { recorded } from '../../../support/recordings.ts'
import { by, clientOf, serverFor } from './client.ts'
import { data, refuse } from './server.ts'

const test = suite('the quorum')
test.after.each(async ({ px, servers }) => {
  px.close()
  await Promise.all(servers.map((server) => server.close()))
})

const answer = (name) => JSON.parse(recorded(`proxmox/${name}-without-corosync`)).data

/** `isOnline` gets the rows of nodes; `ha` is the answer of HA. */
const nodeWith = (isOnline, ha = data(answer('ha'))) => {
  const row = (r) => (r.type === 'node' ? { ...r, online: Number(isOnline(r)) } : r)
  return by({
    '/cluster/status': data(answer('status').map(row)),
    '/cluster/ha/status/current': ha,
  })
}
const withoutCorosync = nodeWith(() => true)
const isAlone = ({ local }) => local === 1

const open = async (t, first, second = withoutCorosync) => {
  const clock = fakeClock()
  t.servers = [await serverFor('pve1', first), await serverFor('pve2', second)]
  t.px = clientOf({ pve1: t.servers[0], pve2: t.servers[1] }, { clock })
  return { clock, isQuorate: async () => (await t.px.cluster.status()).cluster.quorate }
}

test('a node without corosync lists all as online, and is found out before they seem silent', async (t) => {
  const { clock, isQuorate } = await open(t, withoutCorosync)
  assert.is(await isQuorate(), true)
  await clock.advance(seconds(25))
  assert.equal([await isQuorate(), await isQuorate()], [false, false])
  assert.is(t.servers[1].asked.length, 1, 'the other node is not asked each time')
})

test('while a node is offline, the quorum is confirmed each time', async (t) => {
  const { isQuorate } = await open(t, nodeWith(isAlone))
  assert.is(await isQuorate(), false)
})

test('if the status of HA cannot be read, the first answer stands', async (t) => {
  const { isQuorate } = await open(t, nodeWith(isAlone, refuse(500, 'parse error')))
  assert.is(await isQuorate(), true)
})

test('a lost quorum does not come back just because the status of HA fails', async (t) => {
  let node = nodeWith(isAlone)
  const { clock, isQuorate } = await open(t, (...request) => node(...request))
  assert.is(await isQuorate(), false)
  node = nodeWith(() => true, refuse(500, 'parse error'))
  assert.equal([await isQuorate(), await isQuorate()], [false, false])
  await clock.advance(minutes(10))
  assert.is(await isQuorate(), true, 'a broken configuration of HA does not block changes for good')
})

test('a node with quorum takes over from one that is cut off', async (t) => {
  const ofMajority = nodeWith((row) => !isAlone(row), data([{ type: 'quorum', quorate: 1 }]))
  const { isQuorate } = await open(t, nodeWith(isAlone), ofMajority)
  assert.equal([await isQuorate(), await isQuorate()], [true, true])
  assert.is(t.px.reach.entry(), 'pve2')
})

test.run()
