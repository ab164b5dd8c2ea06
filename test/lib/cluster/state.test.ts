import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { emptyReadings, type PollReadings, succeeded } from '../../../lib/cluster/poll/readings.ts'
import { held, holds } from '../../../lib/cluster/proxmox/rights.ts'
import { emptySnapshot, readSnapshot } from '../../../lib/cluster/state/build.ts'
import { emptyLastKnown } from '../../../lib/cluster/state/last-known.ts'
import type { ClusterSnapshot } from '../../../lib/cluster/state/types.ts'
import { NOON } from '../../support/clock.ts'
import { GiB, guestRow, nodeGoes, type World, world } from './fake-cluster.ts'

const state = suite('cluster state')

const readingsOf = (w: World, at = NOON): PollReadings => {
  const empty = emptyReadings(
    [],
    { fast: 15_000, storage: 90_000, backups: 1_800_000 },
    emptyLastKnown(),
  )
  return {
    ...empty,
    resources: succeeded(empty.resources, w.resources, at),
    status: succeeded(empty.status, w.status, at),
    tasks: succeeded(empty.tasks, w.tasks, at),
  }
}
const snapshotOf = (w: World, change: Partial<PollReadings> = {}): ClusterSnapshot => {
  const readings = { ...readingsOf(w), ...change }
  return readSnapshot(emptySnapshot(readings, NOON), readings, NOON)
}

state('every status of Proxmox becomes a condition, unknown ones become "other"', () => {
  const words = {
    running: 'running',
    stopped: 'stopped',
    paused: 'paused',
    prelaunch: 'paused',
    suspended: 'paused',
    unknown: 'unknown',
    'io-error': 'other',
    constructor: 'other',
  }
  const w = world()
  w.resources.guests = Object.keys(words).map((status, i) => guestRow(100 + i, { status }))
  const { guests } = snapshotOf(w)
  assert.equal(Object.fromEntries(guests.map((g) => [g.word, g.condition])), words)
  assert.is(guests.find((g) => g.word === 'unknown')?.why, 'no report yet')
})

state('a template does not count as a guest without a backup', () => {
  const w = world()
  w.resources.guests = [guestRow(100), guestRow(9000, { template: true })]
  const backups = succeeded(readingsOf(w).backups, { files: new Map(), uncovered: [] }, NOON)
  assert.equal(
    snapshotOf(w, { backups }).backups.map(({ vmid }) => vmid),
    [100],
  )
})

state('the status of the cluster overrides the row of a node', () => {
  const w = world()
  nodeGoes(w, 'pve', false)
  const pve = snapshotOf(w).nodes.find((n) => n.name === 'pve')
  assert.is(pve?.reach, 'offline')
  assert.is(pve?.cpu, undefined)
  assert.is(pve?.memory, undefined)
})

state('a standalone node is quorate and has no votes', () => {
  const w = world()
  w.status = { nodes: [{ name: 'Home', nodeid: 0, online: true, local: true }] }
  w.resources.nodes = w.resources.nodes.slice(0, 1)
  const { cluster, nodes } = snapshotOf(w)
  assert.equal(cluster, { standalone: true, quorate: true, entry: undefined })
  assert.is(nodes[0]?.votes, undefined)
  assert.is(nodes[0]?.reach, 'online')
})

state(
  'votes come from corosync.conf; without it each node has one, and the snapshot says so',
  () => {
    const w = world()
    nodeGoes(w, 'pve', false)
    assert.equal(snapshotOf(w).cluster.votes, { online: 3, total: 4, needed: 3, assumed: true })
    assert.is(snapshotOf(w).nodes[0]?.votes, undefined)
    const votes = new Map([
      ['Home', 3],
      ['pve', 2],
      ['agent1', 1],
    ])
    const { cluster, nodes } = snapshotOf(w, { votes })
    assert.equal(cluster.votes, { online: 5, total: 7, needed: 4 })
    assert.is(nodes.find((n) => n.name === 'Home')?.votes, 3)
  },
)

state('a QDevice has a vote, and what Proxmox says of quorum outranks the sum', () => {
  const w = world()
  const votes = w.votes
  const count = (change: Partial<PollReadings>) => snapshotOf(w, { votes, ...change }).cluster.votes
  w.status.nodes.splice(2)
  nodeGoes(w, 'pve', false)
  const quorumDevice = { votes: 1, isConnected: true }
  assert.equal(count({ quorumDevice }), { online: 2, total: 3, needed: 2, device: 1 })
  assert.equal(count({}), { online: 1, total: 2, needed: 1 }, 'two_node: 1')
  w.status.cluster!.quorate = false
  const lost = { quorumDevice: { ...quorumDevice, isConnected: false } }
  assert.equal(count(lost), { online: 1, total: 3, needed: 2, device: 1 })
})

state('a shared storage is listed once, with the state of a node where it works', () => {
  const w = world()
  nodeGoes(w, 'Home', false)
  const backup = snapshotOf(w).storages.find((s) => s.id === 'cluster-backup')
  assert.equal(backup?.nodes, ['Home', 'agent', 'agent1', 'pve'])
  assert.is(backup?.condition, 'available')
  const local = snapshotOf(w).storages.find((s) => s.id === 'Home/local')
  assert.is(local?.condition, 'unknown')
  assert.is(local?.why, 'node lost')
  assert.is(local?.use, undefined)
})

state('an inactive storage differs from an unknown one', () => {
  const w = world()
  const row = { storage: 'local', type: 'dir', content: [], shared: false, enabled: true }
  const empty = readingsOf(w).storage
  const detail = (active: boolean, enabled = true) =>
    snapshotOf(w, {
      storage: succeeded(
        empty,
        new Map([['Home', [{ ...row, active, enabled, used: 0, total: 0 }]]]),
        NOON,
      ),
    }).storages.find((s) => s.id === 'Home/local')
  assert.is(detail(false)?.condition, 'inactive')
  assert.is(detail(false, false)?.why, 'disabled')
  assert.equal(detail(false)?.use, { used: 20 * GiB, total: 100 * GiB }, 'zeros are not its use')
  assert.is(detail(true)?.condition, 'available')
})

state('a full ext4 storage is full, although 5 % of its disk are kept for root', () => {
  const row = { storage: 'local', type: 'dir', content: [], shared: false, enabled: true }
  const full = { ...row, active: true, used: 11811217408, avail: 101376000, total: 12590022656 }
  const storage = succeeded(readingsOf(world()).storage, new Map([['Home', [full]]]), NOON)
  const { use } = snapshotOf(world(), { storage }).storages.find((s) => s.id === 'Home/local')!
  assert.is(Math.floor((use!.used / use!.total) * 100), 99)
})

state('rows without figures on an online node mean that the token lacks a right', () => {
  const w = world()
  w.resources.nodes = w.resources.nodes.map(({ type, node, status }) => ({ type, node, status }))
  assert.is(snapshotOf(w).nodes[0]?.permitted, false)
  const permissions = { '/nodes/Home': { 'Sys.Audit': true } }
  const told = snapshotOf(w, { permissions }).nodes
  assert.equal(
    told.filter((n) => n.permitted).map((n) => n.name),
    ['Home'],
  )
})

state('backups that the token may not list are not reported as missing', () => {
  const w = world()
  const empty = readingsOf(w).backups
  const backups = succeeded(empty, { files: new Map(), uncovered: [] }, NOON)
  const { parts } = snapshotOf(w, { backups, backupPermissions: { '/': { 'VM.Audit': true } } })
  assert.is(parts.backups.failure?.kind, 'forbidden')
  assert.match(parts.backups.failure?.text ?? '', /VM\.Backup/)
})

state('the newest backup of each guest is found on any storage', () => {
  const w = world()
  const file = (vmid: number, ctime: number) => ({
    volid: `x:backup/${vmid}-${ctime}`,
    content: 'backup',
    vmid,
    ctime,
    size: 5,
    protected: false,
  })
  const empty = readingsOf(w).backups
  const files = new Map([
    ['cluster-backup', [file(100, 1000), file(100, 3000), file(999, 1)]],
    ['Home/local', [file(100, 2000)]],
  ])
  const uncovered = [{ vmid: 303, type: 'lxc' as const }]
  const { backups } = snapshotOf(w, { backups: succeeded(empty, { files, uncovered }, NOON) })
  const { points, ...state } = backups[0]!
  assert.equal(
    points?.map(({ at }) => at),
    [3_000_000, 2_000_000, 1_000_000],
  )
  assert.equal(state, {
    vmid: 100,
    name: 'guest-100',
    node: 'Home',
    last: { at: 3_000_000, storage: 'cluster-backup', size: 5 },
    count: 3,
    uncovered: false,
  })
  assert.is(backups.find((b) => b.vmid === 303)?.uncovered, true)
  assert.is(backups.find((b) => b.vmid === 303)?.last, undefined)
})

state('a token that sees one guest of five is reported for the guests and nothing else', () => {
  const w = world()
  w.resources.guests = w.resources.guests.slice(0, 1)
  const tokens = { audit: 'ops@pve!narrow' }
  const permissions = {
    '/vms/100': { 'VM.Audit': true },
    '/storage': { 'Datastore.Audit': true },
  }
  const { parts } = snapshotOf(w, { permissions, tokens })
  assert.is(parts.guests.failure?.kind, 'forbidden')
  assert.match(parts.guests.failure?.text ?? '', 'only some of the guests')
  assert.match(
    parts.guests.failure?.next ?? '',
    "pveum acl modify / --users ops@pve --tokens 'ops@pve!narrow' --roles PVEAuditor",
  )
  assert.is(parts.storages.failure, undefined)
  assert.is(parts.resources.failure, undefined)
  const stores = { '/vms': { 'VM.Audit': true }, '/storage/local': { 'Datastore.Audit': true } }
  const other = snapshotOf(w, { permissions: stores }).parts
  assert.is(other.guests.failure, undefined)
  assert.match(other.storages.failure?.text ?? '', 'only some of the storages')
})

state('a right revoked on a deeper path counts as partial', () => {
  const permissions = {
    '/': { 'VM.Audit': true, 'Sys.Audit': true },
    '/storage': { 'VM.Audit': true },
    '/vms': { 'VM.Audit': true, 'Sys.Audit': true },
    '/vms/300': { 'VM.Backup': true },
  }
  assert.is(held(permissions, '/vms', 'VM.Audit'), 'partly')
  assert.is(held(permissions, '/', 'Sys.Audit'), 'yes', 'a storage has no use for it')
  assert.is(held({ '/vms': { 'VM.Audit': false } }, '/vms', 'VM.Audit'), 'partly', 'no further')
})

state('text from the cluster is not changed', () => {
  const w = world()
  const name = `<script>'"&\n\u202e${'x'.repeat(200)}`
  w.resources.guests = [guestRow(100, { name, tags: ['<b>'] })]
  const [guest] = snapshotOf(w).guests
  assert.is(guest?.name, name)
  assert.equal(guest?.tags, ['<b>'])
})

state('privileges are inherited by deeper paths, unless a nearer path overrides them', () => {
  const permissions = {
    '/': { 'VM.Audit': true, 'Sys.Audit': false },
    '/vms/200': {},
    '/vms/300': { 'VM.Backup': true },
  }
  assert.ok(holds(permissions, '/vms/100', 'VM.Audit'))
  assert.not(holds(permissions, '/vms/200', 'VM.Audit'), 'NoAccess')
  assert.ok(holds(permissions, '/', 'Sys.Audit'))
  assert.not(holds(permissions, '/nodes/pve', 'Sys.Audit'), 'not propagated')
  assert.not(holds(permissions, '/vms', 'VM.Backup'))
  assert.is(held(permissions, '/vms', 'VM.Backup'), 'partly')
  assert.is(held({}, '/vms', 'VM.Audit'), 'no')
})

state.run()
