/** The ways in which people write a moment into a filter. */
import * as assert from 'uvu/assert'
import { parseMoment } from '../../../../lib/base/input/moment.ts'
import { test } from '../../../support/uvu.ts'

const present = { now: Date.parse('2027-01-09T12:00:00Z'), timeZone: 'Europe/Berlin' }

test('a time without a zone is the one that the pages show', () => {
  for (const [typed, wanted] of Object.entries({
    yesterday: '2027-01-07T23:00:00Z',
    'Today 7:30': '2027-01-09T06:30:00Z',
    '19:00': '2027-01-08T18:00:00Z',
    '9:15': '2027-01-09T08:15:00Z',
    '04.01.2027': '2027-01-03T23:00:00Z',
    '2026-07-01 14:00:05': '2026-07-01T12:00:05Z',
    '2026-11-20T14:00:00Z': '2026-11-20T14:00:00Z',
    '2026-11-20T14:00+02:00': '2026-11-20T12:00:00Z',
    '3 days ago': '2027-01-06T12:00:00Z',
  }))
    assert.is(parseMoment(typed, present), Date.parse(wanted), typed)
})

test('what is no moment, or could be two, is refused', () => {
  for (const typed of [
    '',
    '5',
    'soon',
    '31.02.2027',
    '04/01/2027',
    '2026-13-01',
    'yesterday noonish',
  ])
    assert.is(parseMoment(typed, present), undefined, typed)
})

test.run()
