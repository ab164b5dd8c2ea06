/** A package is unpacked while its former version still runs, and that version saves its state when it is stopped. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { findLoss } from '../../../../lib/cluster/changes/data/compare.ts'

const test = suite('a write at the stop of the former version')

const toFiles = (at, sum, form) => {
  const content = { sum, shape: sum, ends: [sum, sum], form }
  const file = { identity: '2.1', bytes: 700, bornAt: 1, writtenAt: at, changedAt: at, content }
  return { '/data/resume': file }
}
const judge = (writtenAt, form = 'text') =>
  findLoss({
    record: { now: 50, files: toFiles(10, 'a', 'text') },
    present: { files: toFiles(writtenAt, 'b', form), folders: {}, stoppingAt: 100, endedAt: 101 },
    earliest: 50,
    installedAt: 96,
    hasWorked: false,
    program: [],
    own: [],
    returning: [],
  })?.how

test('is its own, also if its time lies just before the line of the journal', () => {
  assert.equal([judge(99.997), judge(100.5)], [undefined, undefined])
})

test('is a conversion if it comes earlier or later, or brings another form', () => {
  for (const how of [judge(99.9), judge(101.001), judge(99.997, 'binary')])
    assert.is(how, 'converted')
})

test.run()
