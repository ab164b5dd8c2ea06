/** Limits, circuit breaker and taint of machines, and the protection of guests and nodes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes } from '../../../lib/base/clock.ts'
import type { Db } from '../../../lib/base/db/db.ts'
import { buildProtection, type ClusterObjects } from '../../../lib/safety/dependencies.ts'
import { createLimits, LIMITS, type MachineAction } from '../../../lib/safety/limits.ts'
import { createTaintStore, isPlainValue } from '../../../lib/safety/taint.ts'
import { type FakeClock, fakeClock } from '../../support/clock.ts'
import { freshDb } from './fresh-db.ts'

const bounds = suite<{ db: Db; drop(): void; clock: FakeClock }>('limits')
bounds.before.each(async (t) => {
  Object.assign(t, await freshDb(), { clock: fakeClock() })
})
bounds.after.each((t) => t.drop())

const action = (vmid: number, over: Partial<MachineAction> = {}): MachineAction => ({
  caller: 'helper',
  tool: 'guest_start',
  tier: 'YELLOW',
  targets: [{ kind: 'guest', id: `${vmid}`, node: 'pve' }],
  ...over,
})

bounds('the number of changes per hour on a node is limited for a machine', async (t) => {
  const limits = createLimits(t)
  for (let vmid = 100; vmid < 106; vmid++) {
    assert.is(limits.findLimit(action(vmid)), undefined)
    limits.started(action(vmid))
  }
  assert.is(limits.findLimit(action(106))?.rule, 'rate')
  assert.is(
    limits.findLimit(action(106, { targets: [{ kind: 'guest', id: '106', node: 'agent1' }] })),
    undefined,
  )
  assert.is(limits.findLimit(action(106, { tier: 'GREEN' })), undefined)
  await t.clock.advance(hours(1) + 1)
  assert.is(limits.findLimit(action(106)), undefined)
})

bounds('a service or storage of the same name counts on each node alone', (t) => {
  const limits = createLimits(t)
  for (const kind of ['service', 'storage'] as const) {
    const on = (node) => action(0, { targets: [{ kind, id: 'same', node }] })
    limits.started(on('pve1'))
    limits.started(on('pve1'))
    assert.is(limits.findLimit(on('pve3')), undefined)
    assert.match(limits.findLimit(on('pve1')).reason, `${kind}/pve1/same`)
  }
})

bounds('the same action on a guest is limited to two, all actions on it to three', (t) => {
  const limits = createLimits(t)
  limits.started(action(303))
  limits.started(action(303))
  assert.match(limits.findLimit(action(303))?.reason ?? '', 'guest_start on guest/303')
  const stop = action(303, { tool: 'guest_shutdown' })
  assert.is(limits.findLimit(stop), undefined)
  limits.started(stop)
  assert.match(
    limits.findLimit(action(303, { tool: 'guest_reboot' }))?.reason ?? '',
    'Changes to guest/303',
  )
})

bounds('one node per hour, one object per call', (t) => {
  const limits = createLimits(t)
  const reboot = (id: string): MachineAction =>
    action(0, { tool: 'node_reboot', tier: 'RED', targets: [{ kind: 'node', id }] })
  limits.started(reboot('pve'))
  assert.match(limits.findLimit(reboot('agent'))?.reason ?? '', 'nodes')
  const two = action(1, { targets: [...action(100).targets, ...action(101).targets] })
  assert.is(limits.findLimit(two)?.rule, 'blast-radius')
})

bounds('limits survive a restart', (t) => {
  const before = createLimits(t)
  before.started(action(303))
  before.started(action(303))
  assert.is(createLimits(t).findLimit(action(303))?.rule, 'rate')
})

bounds('three failures within ten minutes end autonomy until a person restores it', async (t) => {
  const told: string[] = []
  const limits = createLimits({ ...t, onTrip: (reason) => void told.push(reason) })
  limits.failed(limits.started(action(1)))
  await t.clock.advance(minutes(11))
  limits.failed(limits.started(action(2)))
  limits.failed(limits.started(action(3)))
  assert.is(limits.breaker(), undefined)
  limits.failed(limits.started(action(4)))
  limits.failed(limits.started(action(5)))
  assert.match(limits.breaker()?.reason ?? '', 'on 3 objects')
  assert.is(told.length, 1)
  await t.clock.advance(hours(5))
  assert.ok(createLimits(t).breaker())
  limits.closeBreaker()
  assert.is(limits.breaker(), undefined)
})

bounds('failures on one object stop only the changes to that object', (t) => {
  const roomy = { ...LIMITS, perTarget: 9, sameActions: 9 }
  const limits = createLimits({ ...t, limits: () => roomy })
  for (const _ of [1, 2, 3]) limits.failed(limits.started(action(1)))
  assert.is(limits.breaker(), undefined)
  assert.match(limits.findLimit(action(1))?.reason ?? '', 'Failed actions on guest/1')
  assert.is(limits.findLimit(action(2)), undefined)
})

bounds('repeated forbidden calls trip the circuit breaker', (t) => {
  const limits = createLimits(t)
  limits.triedForbidden('helper', 'run_command')
  limits.triedForbidden('other', 'run_command')
  assert.is(limits.breaker(), undefined)
  limits.triedForbidden('helper', 'run_command')
  assert.match(limits.breaker()?.reason ?? '', 'helper')
})

bounds('free text taints a token for an hour, a conversation for good', async (t) => {
  const taint = createTaintStore(t)
  taint.taint('token/7', 'read_log of pve')
  taint.taint('conversation/1', 'task_log')
  assert.is(taint.taintedBy('token/7'), 'read_log of pve')
  assert.is(taint.taintedBy('token/8'), undefined)
  await t.clock.advance(hours(1) - 1)
  assert.ok(createTaintStore(t).taintedBy('token/7'))
  await t.clock.advance(2)
  assert.is(taint.taintedBy('token/7'), undefined)
  assert.is(taint.taintedBy('conversation/1'), 'task_log')
  assert.is(taint.sweep(), 1)
})

bounds('taint is passed on, and reading again extends it', async (t) => {
  const taint = createTaintStore(t)
  taint.taint('token/7', 'mail')
  taint.copy('token/7', 'conversation/2')
  taint.copy('token/9', 'conversation/3')
  await t.clock.advance(minutes(50))
  taint.taint('token/7', 'mail')
  await t.clock.advance(minutes(50))
  assert.is(taint.taintedBy('token/7'), 'mail')
  assert.is(taint.taintedBy('conversation/2'), 'mail')
  assert.is(taint.taintedBy('conversation/3'), undefined)
})

bounds('a token and its conversations do not renew the taint of each other', async (t) => {
  const taint = createTaintStore(t)
  taint.taint('token/7', 'read_log')
  for (let i = 0; i < 3; i++) {
    taint.copy('token/7', `conversation/${i}`)
    await t.clock.advance(minutes(25))
    taint.copy(`conversation/${i}`, 'token/7')
  }
  assert.is(taint.taintedBy('token/7'), undefined)
  assert.is(taint.taintedBy('conversation/0'), 'read_log')
  // What the conversation reads itself, its token hears as well.
  taint.taint('conversation/0', 'task_log')
  taint.copy('conversation/0', 'token/7')
  assert.is(taint.taintedBy('token/7'), 'task_log')
  // A token that it makes is tainted no longer than itself.
  await t.clock.advance(minutes(50))
  taint.copy('token/7', 'token/8')
  await t.clock.advance(minutes(11))
  assert.equal([taint.taintedBy('token/7'), taint.taintedBy('token/8')], [undefined, undefined])
})

bounds('a taint that cannot be written counts nevertheless, and is written later', (t) => {
  let isFull = true
  const run: typeof t.db.run = (...args) => {
    if (isFull) throw new Error('database or disk is full')
    return t.db.run(...args)
  }
  const taint = createTaintStore({ ...t, db: { ...t.db, run } })
  taint.taint('token/7', 'read_log')
  assert.is(taint.taintedBy('token/7'), 'read_log')
  isFull = false
  taint.sweep()
  assert.is(createTaintStore(t).taintedBy('token/7'), 'read_log')
})

bounds('names, states and figures do not taint; sentences can', () => {
  for (const plain of [303, true, null, 'running', 'pve-1', 'local:iso/debian.iso'])
    assert.ok(isPlainValue(plain))
  for (const free of ['delete it', 'a\nb', 'x'.repeat(65), '<b>', { a: 1 }, undefined])
    assert.not(isPlainValue(free))
})

const world = (over: Partial<ClusterObjects> = {}): ClusterObjects => ({
  guests: [
    { vmid: 100, name: 'docker', node: 'pve', tags: [] },
    { vmid: 103, name: 'jarvis', node: 'Home', tags: [], storages: ['local-lvm'] },
    { vmid: 300, name: 'twingate', node: 'agent1', tags: [] },
    { vmid: 302, name: 'adguard', node: 'pve', tags: [] },
    { vmid: 303, name: 'homeassistant', node: 'pve', tags: [] },
  ],
  nodes: ['Home', 'pve', 'agent1', 'agent'].map((name) => ({ name, reach: 'online', votes: 1 })),
  storages: [{ id: 'Home/local-lvm', storage: 'local-lvm' }],
  cluster: { standalone: false, votes: { online: 4, total: 4, needed: 3 } },
  ...over,
})
const keys = (w: ClusterObjects, marks = {}) =>
  buildProtection(w, marks)!.protectedObjects.map((s) => s.key)

bounds('everything that Jarvis runs on is protected, with the reason', () => {
  const protection = buildProtection(world(), { self: 'guest/103' })!
  const home = protection.of({ kind: 'node', id: 'Home' })!
  assert.is(home.why[0], 'Jarvis runs in 103 jarvis, which runs on Home')
  assert.ok(home.vital)
  assert.is(
    protection.of({ kind: 'storage', id: 'local-lvm' })?.why[0],
    'Jarvis runs in 103 jarvis, which has disks on local-lvm',
  )
  assert.equal(protection.edges[0], { from: 'jarvis', to: 'guest/103', what: 'runs in' })
  const guests = protection.protectedObjects
    .filter((s) => s.key.startsWith('guest/'))
    .map((s) => s.key)
  assert.equal(guests, ['guest/103', 'guest/300', 'guest/302'])
})

bounds('roles, marks, HA and tags protect a guest and what it depends on', () => {
  const guests = world().guests.map((g) =>
    g.vmid === 100 ? { ...g, ha: 'started' } : g.vmid === 303 ? { ...g, tags: ['critical'] } : g,
  )
  const protection = buildProtection(world({ guests }), {
    roles: { backup: ['storage/cluster-backup'], dns: ['guest/302'] },
    marked: { 'node/agent': 'the old one' },
  })!
  const why = (kind: 'guest' | 'node' | 'storage', id: string) =>
    protection.of({ kind, id })?.why.join('; ') ?? ''
  assert.match(why('guest', '100'), 'managed by HA')
  assert.match(why('guest', '303'), 'tag critical')
  assert.match(why('storage', 'cluster-backup'), 'the backup server')
  assert.match(why('node', 'pve'), 'the DNS server, runs on it')
  assert.match(why('node', 'agent'), 'marked by the operator: the old one')
})

bounds('the operator can lift protection, except where Jarvis runs; tags cannot lift it', () => {
  const marks = { self: 'guest/103', unmarked: ['guest/302', 'guest/103'] }
  const guests = world().guests.map((g) => ({ ...g, tags: ['unprotected', 'not-critical'] }))
  const found = keys(world({ guests }), marks)
  assert.not(found.includes('guest/302'))
  assert.ok(found.includes('guest/103'))
  assert.ok(found.includes('guest/300'))
})

bounds('a node that is needed for quorum is protected', () => {
  assert.equal(keys(world({ guests: [] })), [])
  const nodes = world().nodes.map((n) =>
    n.name === 'agent' ? { ...n, reach: 'offline' as const } : n,
  )
  const votes = { online: 3, total: 4, needed: 3 }
  const found = keys(world({ guests: [], nodes, cluster: { standalone: false, votes } }))
  assert.equal(found, ['node/Home', 'node/agent1', 'node/pve'])
  assert.is(keys(world({ guests: [], cluster: { standalone: false } })).length, 4)
  assert.is(
    keys(
      world({
        guests: [],
        nodes: [{ name: 'pve', reach: 'online' }],
        cluster: { standalone: true },
      }),
    ).length,
    1,
  )
})

bounds('without a cluster snapshot there is no dependency graph', () => {
  assert.is(buildProtection(undefined), undefined)
  assert.is(buildProtection(world({ nodes: [] })), undefined)
})

bounds('names with control characters are shown without them and still protect', () => {
  const guests = [{ vmid: 900, name: 'dns\u001b[2J\n', node: 'pve', tags: [] }]
  const [protectedObject] = buildProtection(world({ guests }))!.protectedObjects
  assert.is(protectedObject?.label, '900 dns [2J ')
})

bounds.run()
