/** "Resolved" needs a reading that proves health. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { journal } from '../../../lib/cluster/probes/commands/journal.ts'
import { lookForProblems } from '../../../lib/incidents/problems/problems.ts'
import { kindInfo, kinds, rules } from '../../../lib/incidents/problems/registry.ts'
import { createRecorder } from '../../../lib/incidents/recorder.ts'
import { createIncidentStore } from '../../../lib/incidents/store.ts'
import { sceneOf } from '../../support/incidents.ts'
import { recorded } from '../../support/recordings.ts'
import { calmEvening } from '../../support/snapshots.ts'
import { watchNode } from '../../support/watched-node.ts'

const problemOf = (kind, more = {}) => ({
  id: `${kind} node/Home x`,
  kind,
  object: 'node/Home',
  detail: 'x',
  name: 'Home',
  says: 'fails',
  severity: 'crit',
  evidence: [],
  ...more,
})

test('no kind is over while its rule fails, cannot see, or misses its part', () => {
  const scene = sceneOf(calmEvening())
  const fail = () => assert.unreachable()
  for (const rule of rules) {
    const isOver = (more) =>
      lookForProblems(scene, [
        { ...rule, find: () => [], sees: () => true, seesPart: () => true, ...more },
      ]).isOver(problemOf(rule.kind))
    const answers = [{}, { find: fail }, { sees: () => false }, { seesPart: () => false }]
    assert.equal(answers.map(isOver), [true, false, false, false], rule.kind)
  }
})

test('no kind that a probe finds is over without its reading', () => {
  const { isOver } = lookForProblems(sceneOf(calmEvening()))
  const others =
    /^(?:poll|storageStates|rates|backupLists|temperatures|inside|checks|backupServers)$/
  const over = rules
    .filter(({ reads }) => typeof reads !== 'string' || !others.test(reads))
    .filter(({ kind }) =>
      ['node/Home', 'guest/303', 'cluster'].every((object) => isOver({ kind, object })),
    )
  assert.equal(
    over.map(({ kind }) => kind),
    [],
  )
})

test('every kind about a disk, pool or array asks for its part', () => {
  const without = kinds.filter(
    (kind) => /^(?:disk|pool|raid)\./.test(kind) && !kindInfo(kind).rule.seesPart,
  )
  assert.equal(without, ['disk.counters-grew'], 'it expires')
})

test('no kind is over while a worse one has taken its place', () => {
  for (const rule of rules)
    for (const worse of kindInfo(rule.kind).worsensTo ?? []) {
      assert.ok(kinds.includes(worse), worse)
      const seeing = { reads: 'poll', sees: () => true }
      const look = lookForProblems(sceneOf(calmEvening()), [
        { ...seeing, kind: rule.kind, find: () => [] },
        { ...seeing, kind: worse, find: () => [problemOf(worse)] },
      ])
      assert.not.ok(look.isOver(problemOf(rule.kind)), rule.kind)
    }
})

test('for every kind, a new fault is worse, also after a restart and an acknowledgement', async () => {
  const { db, clock } = await watchNode()
  const store = createIncidentStore(db)
  for (const kind of kinds) {
    const worse = []
    const bus = { emit: (_, { faults = [] }) => worse.push(...faults) }
    const record = (...faults) => {
      const problem = problemOf(kind, {
        faults,
        evidence: faults.map((label) => ({ key: label, label, value: '' })),
      })
      const tracked = new Map([
        [problem.id, { problem, phase: 'present', since: 0, phaseSince: 0 }],
      ])
      return createRecorder({ db, clock, log: console, bus, store }).record(tracked, () => false)
    }
    record('a')
    const { id } = store.active().at(-1)
    store.setState(id, 'dismissed')
    record('a')
    record('a', 'b')
    record('a', 'b')
    assert.equal([worse, store.find(id).state], [['b'], 'open'], kind)
  }
})

const disk = { name: 'sda', state: 'ok', lifeLeft: 0.5 }
const array = { name: 'md0', missing: [], isDown: false }
const thinPool = { name: 'pve/data', data: 0.1, metadata: 0.1 }

for (const [topic, sound, fault] of [
  ['disks', disk, { state: 'failing' }],
  ['disks', disk, { lifeLeft: 0.01 }],
  ['usbDisks', { port: '2-1', isHidden: false }, { isHidden: true }],
  ['degradedArrays', array, { missing: [2] }],
  ['thinPools', thinPool, { metadata: 0.99 }],
])
  test(`${topic} with ${Object.keys(fault)}: a part that vanishes resolves nothing`, async () => {
    const node = await watchNode()
    node.read({ [topic]: [] })
    assert.match(node.read({ [topic]: [{ ...sound, ...fault }] })[0], /^opened/)
    assert.equal(node.read({ [topic]: [] }), [])
    node.restart()
    assert.equal(node.read({}), [])
    assert.equal(node.read({ [topic]: [] }), [])
    assert.match(node.read({ [topic]: [sound] })[0], /^ended/)
  })

test('a dead disk is not resolved when another one inherits its name', async () => {
  const counters = { pending: 0, uncorrectable: 0, readErrors: 0, mediaErrors: 0, reallocated: 0 }
  const sound = { ...disk, ...counters }
  for (const [topic, fault] of [
    ['disks', { state: 'failing' }],
    ['disks', { lifeLeft: 0.01 }],
    ['smart', { pending: 8 }],
  ]) {
    const node = await watchNode()
    const second = { ...sound, name: 'sdb' }
    assert.match(node.read({ [topic]: [{ ...sound, ...fault }, second] })[0], /^opened/)
    node.restart()
    assert.equal(node.read({ [topic]: [sound] }), [])
    assert.match(node.read({ [topic]: [sound, second] })[0], /^ended/)
  }
})

test('a disk with I/O errors that drops out is not resolved when its errors end', async () => {
  const node = await watchNode()
  const calmJournal = journal.parse(recorded('journalctl/calm'))
  const read = (facts) => node.read(facts, /^disk\.errors/).map((line) => line.split(':')[0])
  assert.equal(read({ journal: { ...calmJournal, brokenDisks: ['sda'] }, disks: [disk] }), [
    'opened',
  ])
  assert.equal(read({ journal: calmJournal, disks: [] }), [])
  assert.equal(read({ journal: calmJournal, disks: [disk] }), ['ended'])
})

test('a worn disk that fails goes on in that incident', async () => {
  const node = await watchNode()
  node.read({ disks: [{ ...disk, lifeLeft: 0.01 }] })
  assert.equal(node.read({ disks: [{ ...disk, lifeLeft: 0.01, state: 'failing' }] }), [
    'opened: Home has a disk that is about to fail (sda).',
  ])
  assert.match(node.incidents.ended().find(({ kind }) => kind === 'disk.worn').endedBy, 'merged')
})

test('a full storage that is removed stays open until its owner says so', async () => {
  const node = await watchNode()
  const [storage] = node.cluster.storages
  node.cluster.storages = [{ ...storage, use: { used: 99, total: 100 } }]
  node.read({})
  const { id } = node.incidents.active().find(({ kind }) => kind === 'storage.full')
  assert.not.ok(node.incidents.acceptRemoval(id, 'alice'))
  node.cluster.storages = []
  assert.equal(node.read({}), [])
  assert.ok(node.incidents.acceptRemoval(id, 'alice'))
  assert.is(node.incidents.find(id).endedBy, 'alice said that it was removed on purpose')
  assert.equal(node.read({}), [])
})

test('one answer ends all incidents of a storage that was removed', async () => {
  const node = await watchNode()
  const [storage] = node.cluster.storages
  const open = () => node.incidents.active().filter(({ kind }) => kind.startsWith('storage.'))
  for (const change of [{ use: { used: 99, total: 100 } }, { condition: 'inactive' }]) {
    node.cluster.storages = [{ ...storage, ...change }]
    node.read({})
  }
  node.cluster.storages = []
  node.read({})
  assert.is(open().length, 2)
  node.incidents.acceptRemoval(open()[0].id, 'alice')
  assert.equal(open(), [])
})

test.run()
