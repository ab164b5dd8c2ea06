import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createConsumers } from '../../../../lib/incidents/consumers.ts'

test('an alert waits for the first count while the clock moves, but not without end', () => {
  let now = Date.UTC(2026, 0)
  const clock = { now: () => now++ }
  const consumerOf = createConsumers({ clock, find: () => new Promise(() => {}) })
  const query = { of: 'parts', node: 'pve', pool: 'tank' }
  assert.is(consumerOf(query), 'counting')
  now += 30_000
  assert.is(consumerOf(query), undefined)
})

test.run()
