/** The one problem of a failed application, from its parts. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { seconds } from '../../../../lib/base/clock.ts'
import { createMerger } from '../../../../lib/incidents/merger.ts'
import { findApplicationProblems } from '../../../../lib/incidents/problems/application.ts'
import { track } from '../../../../lib/incidents/track.ts'

const test = suite('the problem of an application')

const service = (name) => ({ kind: 'container', name })
const shop = { id: '103-shop', services: ['web', 'worker', 'db'].map(service), checks: [] }
const loop = (name, more = {}) => ({
  id: `guest.docker-loop guest/103 ${name}`,
  kind: 'guest.docker-loop',
  object: 'guest/103',
  detail: name,
  severity: 'warn',
  evidence: [],
  isCertain: true,
  ...more,
})
const find = (found, { before = [], isOver = () => true, ...more } = {}) =>
  findApplicationProblems(found, isOver, {
    now: 0,
    applicationsOf: () => [shop],
    listKnown: () => before,
    sinceOf: (id) => (before.some((one) => one.id === id) ? 0 : undefined),
    ...more,
  })
const partsOf = ({ parts }) => parts.map(({ problem }) => problem.detail)

test('failed parts are the evidence of one problem, beside which others stay', () => {
  const [problem, ...others] = find([loop('worker'), loop('web'), loop('grafana')])
  assert.equal([problem.detail, partsOf(problem)], ['web', ['web', 'worker']])
  assert.equal(
    problem.evidence.map(({ value }) => value),
    ['worker'],
  )
  assert.equal(others, [loop('grafana')])
})

test('a part that has failed only a moment ago neither leads nor is named', () => {
  const [problem] = find([loop('web', { isCertain: false }), loop('worker')])
  assert.equal([problem.detail, problem.evidence], ['worker', []])
})

test('the part in repair stays, although another one is worse', () => {
  const found = [loop('web', { severity: 'crit' }), loop('worker')]
  const before = [loop('worker')]
  assert.is(find(found, { before })[0].detail, 'web')
  const [problem] = find(found, { before, repairsOf: () => [{ problem: before[0].id }] })
  assert.equal([problem.detail, problem.severity], ['worker', 'crit'])
})

test('a part that cannot be seen stays until it has proved its recovery', () => {
  const before = [loop('db')]
  const [unproven] = find([loop('web')], { before, isOver: () => false })
  assert.equal([partsOf(unproven), unproven.replaces], [['web', 'db'], [before[0].id]])
  assert.equal(partsOf(find([loop('web')], { before })[0]), ['web'])
})

test('a part waits for its own confirmation, however long another one has waited', () => {
  const [worker, web] = ['worker', 'web'].map((name) => loop(name, { isCertain: false }))
  const now = seconds(100)
  const watch = {
    tracked: new Map([[worker.id, { problem: worker, phase: 'pending', since: 0, phaseSince: 0 }]]),
  }
  const clock = { now: () => now, monotonic: () => now }
  const merger = createMerger({ recorder: { active: () => new Map() }, clock })
  const [problem] = find([web], { before: [worker], now, sinceOf: () => undefined })
  const problems = merger.carryOn(watch, problem)
  assert.equal(track(watch.tracked, { problems, isOver: () => true }, now).opened, [])
})

test('a clock that is set back does not prolong the wait of a part', () => {
  const [problem] = find([loop('web')], { seenAtOf: () => seconds(3600) })
  assert.is(problem.parts[0].since, 0)
})

test.run()
