import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseCalendarEvent } from '../../../lib/base/calendar-event.ts'

const test = suite('calendar events')

/** Schedule, a moment, and the next run of a node in Berlin. 5 March 2027 is a Friday. */
const RUNS = [
  ['21:00', '2027-03-05T21:00+01:00', '2027-03-06T21:00+01:00'],
  ['21:00 UTC', '2027-03-05T21:00+01:00', '2027-03-05T22:00+01:00'],
  ['45', '2027-03-05T21:00+01:00', '2027-03-05T21:45+01:00'],
  ['*/20', '2027-03-05T21:41+01:00', '2027-03-05T22:00+01:00'],
  ['2,22:30', '2027-03-05T03:00+01:00', '2027-03-05T22:30+01:00'],
  ['mon..fri 7..18/4:15', '2027-03-05T15:15+01:00', '2027-03-08T07:15+01:00'],
  ['Sunday..tue 01:00', '2027-03-05T12:00+01:00', '2027-03-07T01:00+01:00'],
  ['sat *-1..7 15:00', '2027-03-06T16:00+01:00', '2027-04-03T15:00+02:00'],
  ['*-*-31 03:00', '2027-04-01T00:00+02:00', '2027-05-31T03:00+02:00'],
  ['monthly', '2027-03-05T12:00+01:00', '2027-04-01T00:00+02:00'],
  ['quarterly', '2027-04-05T12:00+02:00', '2027-07-01T00:00+02:00'],
  // Summer time leaves out 02:30 on 28 March, and repeats it on 31 October.
  ['02:30', '2027-03-27T02:30+01:00', '2027-03-29T02:30+02:00'],
  ['02:30', '2027-10-31T02:30+02:00', '2027-11-01T02:30+01:00'],
] as const

test('finds the next run', () => {
  for (const [schedule, after, next] of RUNS)
    assert.is(
      parseCalendarEvent(schedule)?.(Date.parse(after), 'Europe/Berlin'),
      Date.parse(next),
      `${schedule} after ${after}`,
    )
})

test('a date that has passed or does not exist has no next run', () => {
  for (const schedule of ['2026-05-01 04:00', '04-31', '*-00'])
    assert.is(parseCalendarEvent(schedule)!(Date.UTC(2027, 0), 'UTC'), undefined, schedule)
})

test('refuses what is no schedule', () => {
  for (const text of ['UTC', 'nightly', '24:00', '9..3:00', '0 2 * * *', '1,'.repeat(5000)])
    assert.is(parseCalendarEvent(text), undefined, text)
})

test.run()
