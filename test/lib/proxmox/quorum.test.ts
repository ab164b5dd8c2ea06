/** The quorum of a node whose `/cluster/status` is stale. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { seconds } from '../../../lib/base/clock.ts'
import { createStatusReader } from '../../../lib/proxmox/quorum.ts'
import { fakeClock } from '../../support/clock.ts'
import { recorded } from '../../support/recordings.ts'

const answer = (name) => JSON.parse(recorded(`proxmox/${name}-without-corosync`)).data

const readerOf = (status, ha = async () => answer('ha')) => {
  const clock = fakeClock()
  const read = async (path) => (path === '/cluster/status' ? status : ha())
  const reader = createStatusReader({ read }, { updateMembers() {} }, clock)
  return { clock, isQuorate: async () => (await reader()).cluster.quorate }
}

const withNodesOffline = () =>
  answer('status').map((row) => (row.local === 0 ? { ...row, online: 0 } : row))

test('a node without corosync lists all as online, and is found out within a minute', async () => {
  const { clock, isQuorate } = readerOf(answer('status'))
  assert.is(await isQuorate(), true)
  await clock.advance(seconds(60))
  assert.equal([await isQuorate(), await isQuorate()], [false, false])
})

test('while a node is offline, the quorum is confirmed each time', async () => {
  assert.is(await readerOf(withNodesOffline()).isQuorate(), false)
})

test('if the status of HA cannot be read, the first answer stands', async () => {
  const broken = () => Promise.reject(new Error('500'))
  assert.is(await readerOf(withNodesOffline(), broken).isQuorate(), true)
})

test.run()
