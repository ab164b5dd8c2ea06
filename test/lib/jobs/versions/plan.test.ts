import * as assert from 'uvu/assert'
import { days, hours } from '../../../../lib/base/clock.ts'
import { planKeeping } from '../../../../lib/jobs/versions/plan.ts'
import { followVersions } from '../../../../lib/jobs/versions/record.ts'
import { measurePoolLack, measurePoolRoom } from '../../../../lib/jobs/versions/room.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('which versions are kept')
const NOW = days(100)
const GB = 1e9
const web = { kind: 'unit', name: 'web.service' }
const version = (id, more = {}) => ({
  kind: 'program',
  subject: '/opt/web',
  id,
  services: [web.name],
  state: 'kept',
  bytes: GB,
  seenAt: days(1),
  ...more,
})
const former = version('1', { replacedAt: NOW - days(2), missedAt: NOW - days(2) })
const look = ({ fails = false, usedGB = 5 } = {}) => ({
  servers: [web],
  examined: fails ? { services: [web] } : undefined,
  fileSystems: [{ mount: '/', bytes: { used: usedGB * GB, total: 10 * GB } }],
})
const follow = (known, installed, service, inside = look()) =>
  followVersions(known, [installed], {
    survey: { at: NOW, services: [{ ...web, ...service }] },
    inside,
    sameAt: NOW - hours(2),
  })
const plan = (versions, more = {}) => {
  const inspection = { at: NOW - hours(1), setAsideBytes: 0 }
  const due = planKeeping({
    versions,
    inspection,
    inside: look(),
    hasConsent: true,
    poolLack: 0,
    bootedAt: 0,
    now: NOW,
    ...more,
  })
  return (
    due && [
      ...due.keep.map(({ id }) => `keep ${id}`),
      ...due.drop.map(({ id, state }) => `${state} ${id}`),
    ]
  )
}

test('a new version has worked only after a proved start that follows its installation', () => {
  const next = version('2', { installedAt: NOW - hours(1) })
  const [early, late] = [days(1), NOW].map((at) => ({ loadedAt: at, provedAt: at }))
  assert.is(follow([], next, early).length, 1)
  assert.is(follow([], next, early, look({ fails: true })).length, 0)
  assert.is(follow([version('1')], next, early).length, 1)
  assert.is(follow([version('1')], version('2'), { ...early, loadedAt: NOW }).length, 1)
  assert.equal(
    follow([version('1')], next, late).map(({ state, replacedAt }) => [state, replacedAt]),
    [
      ['kept', NOW - hours(2)],
      ['waiting', undefined],
    ],
  )
})

test('an add-on is backed up daily while its update waits, and never beside other work', () => {
  const addOn = (state) => [version('1', { kind: 'add-on', subject: 'mqtt', label: '1', state })]
  const during = (update, more = {}) => ({
    ...look(),
    supervisor: { applications: [{ slug: 'mqtt', version: '1', update }], work: [], ...more },
  })
  const inspection = { at: NOW - days(2), setAsideBytes: 0 }
  assert.equal(
    [
      plan(addOn('waiting'), { inside: during(undefined) }),
      plan(addOn('waiting'), { inside: during('2') }),
      plan(addOn('waiting'), { inside: during('2', { work: [{ is: 'restore' }] }) }),
      plan(addOn('kept'), { inside: during('2') }),
      plan(addOn('kept'), { inside: during('2'), inspection }),
      plan(addOn('would-stop'), { inside: during('2'), inspection }),
    ],
    [undefined, ['keep 1'], undefined, undefined, ['keep 1'], undefined],
  )
  const fileSystems = [
    { mount: '/var', bytes: { used: 0, total: GB } },
    { mount: '/mnt/data', bytes: { used: 9.5 * GB, total: 10 * GB } },
  ]
  const inside = { ...during('2'), fileSystems }
  assert.equal(plan(addOn('kept'), { inside, inspection }), ['no-room 1'])
})

test('a baseline follows a proved start or a day, needs the consent, and goes with it', () => {
  const decide = (ageMs, more = {}) =>
    planKeeping({
      versions: [],
      inspection: { at: NOW, setAsideBytes: 0, baseline: { at: NOW - ageMs, exists: true } },
      inside: look(),
      hasConsent: true,
      provedAt: NOW - hours(2),
      now: NOW,
      ...more,
    })?.baseline
  assert.equal(
    [hours(1), hours(3)].map((age) => decide(age)),
    [undefined, 'take'],
  )
  assert.is(decide(hours(0.1), { provedAt: NOW }), undefined)
  assert.is(decide(hours(3), { inside: look({ fails: true }) }), undefined)
  assert.is(decide(days(2), { inside: look({ fails: true }) }), 'take')
  assert.is(decide(days(2), { inside: { ...look(), silentShares: ['/mnt/nas'] } }), undefined)
  assert.equal(
    [undefined, false].map((hasConsent) => decide(days(2), { hasConsent })),
    [undefined, 'drop'],
  )
  const baseline = { at: NOW, exists: true, hasKeys: true }
  const withKeys = { inspection: { at: NOW, setAsideBytes: 0, baseline }, provedAt: undefined }
  assert.equal(
    [true, false].map((keepsCopies) => decide(0, { ...withKeys, keepsCopies })),
    [undefined, 'drop-keys'],
  )
})

test('a version that is back keeps its copy, and an id cannot name another folder', () => {
  const [back] = follow([former], version('1'), {})
  assert.equal([back.state, back.replacedAt, back.seenAt], ['kept', undefined, NOW])
  for (const id of ['..', 'a/b', 'a b', '']) assert.equal(follow([], version(id), {}), [])
})

test('only what works is copied, and only with consent', () => {
  const waiting = [version('1', { state: 'waiting' })]
  assert.equal(plan(waiting), ['keep 1'])
  assert.is(plan(waiting, { hasConsent: false }), undefined)
  assert.is(plan(waiting, { inside: look({ fails: true }) }), undefined)
})

test('the former version stays until its successor has worked for a day', () => {
  const after = (ms) => [former, version('2', { seenAt: NOW - ms })]
  assert.is(plan([former]), undefined)
  assert.is(plan(after(hours(23))), undefined)
  assert.equal(plan(after(hours(25))), ['freed 1'])
  assert.is(plan(after(hours(25)), { inside: look({ fails: true }) }), undefined)
})

test('copies go before the disk is full, and the way back from a bad update goes last', () => {
  const at = (usedGB) => ({ inside: look({ usedGB }) })
  assert.is(plan([version('1')], at(8.5)), undefined)
  assert.equal(plan([former, version('2', { seenAt: NOW })], at(9.2)), ['no-room 1'])
  assert.is(plan([former], at(9.2)), undefined)
  assert.equal(plan([former], at(9.8)), ['no-room 1'])
})

test('a boot and a new day lead to an inspection and another try', () => {
  assert.equal(plan([version('1')], { bootedAt: NOW }), [])
  assert.is(plan([version('1', { state: 'no-room' })]), undefined)
  assert.equal(plan([version('1', { state: 'no-room' })], { now: NOW + days(1) }), ['keep 1'])
})

test('a thin pool limits the copies, also if its use is unknown', () => {
  const use = { used: 90 * GB, total: 100 * GB }
  assert.is(measurePoolRoom([{ plugin: 'lvmthin', use }]), 0)
  assert.is(measurePoolRoom([{ plugin: 'lvmthin' }]), 0)
  assert.ok(measurePoolRoom([{ plugin: 'lvm', use }]) > GB)
})

test('a pool that fills later takes the copies, except the way back from a bad update', () => {
  const at = (plugin, usedGB) => ({
    poolLack: measurePoolLack([{ plugin, use: { used: usedGB * GB, total: 100 * GB } }]),
  })
  assert.equal(plan([version('1')], at('lvmthin', 92)), ['no-room 1'])
  assert.is(plan([version('1')], at('lvmthin', 88)), undefined)
  assert.is(plan([version('1')], at('lvm', 99)), undefined)
  assert.is(plan([former], at('lvmthin', 99)), undefined)
})

test('a service that has failed for weeks keeps its former version', () => {
  const now = NOW + days(20)
  assert.equal(plan([former], { now }), ['freed 1'])
  assert.equal(plan([former], { now, inside: look({ fails: true }) }), [])
})

test('a partial survey takes no version for replaced', () => {
  const sighting = { survey: { at: NOW, runs: 'partial' }, inside: look(), sameAt: NOW }
  assert.equal(followVersions([version('1')], [], sighting), [version('1')])
})

test.run()
