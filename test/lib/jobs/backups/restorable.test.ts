/** "Yes" and `tested` need checks that have passed in a recent copy, of a backup that leaves nothing out. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days } from '../../../../lib/base/clock.ts'
import { restorable } from '../../../../lib/cluster/backups/restorable.ts'

const test = suite('whether a guest can be restored')
const now = Date.parse('2026-11-20T12:00:00Z')
const point = { volid: 'new', storage: 'usb', at: Date.parse('2026-11-20T02:00:00Z') }

const passed = (backup: string, daysAgo: number, more: object = {}): object => {
  const at = now - days(daysAgo)
  return {
    backup,
    backupAt: Math.min(at, point.at),
    at,
    outcome: 'passed',
    proof: 'checks',
    ...more,
  }
}

const ask = (tests: object[], more: object = {}, state: object = {}): string => {
  const { answer, text } = restorable(
    { last: point, points: [point], ...state },
    { now, backupDays: 8, part: { at: now }, timeZone: 'UTC', tests, leftOut: [], ...more },
  )
  return `${answer}: ${text.replace(', from the backup of 02:00 on usb', '')}`
}

test('checks that have passed in this backup, or in a recent one, give a yes', () => {
  assert.is(ask([passed('new', 0)]), 'tested: Yes.')
  assert.match(ask([passed('old', 30)]), /^tested: Yes\. An earlier backup, made 30\sd ago, passed/)
})

test('anything less gives a probably', () => {
  for (const [tests, why] of [
    [[], 'has not been tested'],
    [[passed('new', 0, { proof: 'start' })], 'did not show that all services work'],
    [
      [passed('new', 0, { proof: 'boot' }), passed('old', 1)],
      'did not show that all services work',
    ],
    [[passed('old', 1, { proof: undefined })], 'did not show that all services work'],
    [[passed('old', 300)], 'made 300'],
    [[passed('old', 0, { backupAt: now - days(300) })], 'made 300'],
    [[passed('old', 1, { outcome: 'failed' }), passed('older', 2)], 'failed its test'],
  ])
    assert.match(ask(tests), new RegExp(`^untested: Probably\\. .*${why}`))
  assert.match(ask([passed('new', 0)], { leftOut: undefined }), /^untested: Probably/)
  assert.match(ask([passed('new', 0)], {}, { disabledStorages: ['usb'] }), /^untested: Probably/)
})

test('a volume that is left out gives a partly', () => {
  assert.is(ask([passed('new', 0)], { leftOut: ['mp0'] }), 'partly: Partly. It leaves out mp0.')
})

test.run()
