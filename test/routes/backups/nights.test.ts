import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nightsOf } from '../../../views/backups/nights.ts'

const nights = suite('the last nights of a guest')
const at = (time: string) => Date.parse(`2026-10-${time}:00Z`)
const point = (time: string, more = {}) => ({ at: at(time), volid: time, ...more })
// Summer time ends there on the 25th.
const moment = { now: at('27T08:00'), timeZone: 'Europe/Berlin' }
const lastFour = (state, more = {}) =>
  nightsOf({ state, isSure: true, tests: [], failures: [], ...more }, moment)
    .slice(-4)
    .map(({ mark }) => mark)
    .join(' ')

nights('an evening counts for the next morning, and a gap is no failure', () => {
  const points = [point('26T20:00'), point('24T16:30'), point('24T15:30')]
  assert.is(lastFour({ points }), 'kept kept empty kept')
  assert.is(lastFour({ points, isIncomplete: true }), 'kept kept unknown kept')
  assert.is(lastFour({ points }, { isSure: false }), 'kept kept unknown kept')
})

nights('a retry makes up for a failure, which explains a missed run', () => {
  const state = { points: [point('25T03:00')], job: { missed: { at: at('26T02:00') } } }
  assert.is(lastFour(state, { failures: [at('25T02:00')] }), 'empty kept missed empty')
  assert.is(lastFour(state, { failures: [at('26T02:01')] }), 'empty kept failed empty')
})

nights('an untested backup does not hide a bad one of the same night', () => {
  const points = [
    point('27T03:00'),
    point('27T02:00'),
    point('26T02:00'),
    point('25T02:00', { isCorrupt: true }),
  ]
  const tests = [
    { backup: '27T03:00', outcome: 'failed' },
    { backup: '26T02:00', outcome: 'passed', proof: 'checks' },
  ]
  assert.is(lastFour({ points }, { tests }), 'empty bad tested bad')
  tests[1].proof = 'boot'
  assert.is(lastFour({ points }, { tests }), 'empty bad kept bad', 'a boot proves no service')
})

nights('an unread archive is in doubt only if its number was reused', () => {
  const points = [point('27T02:00'), point('26T02:00', { isOwnerUnknown: true })]
  assert.is(lastFour({ points }), 'empty empty kept kept')
  assert.is(lastFour({ points, foreign: 1 }), 'empty empty unknown kept')
})

nights.run()
