/** A package is unpacked while its former version still runs, and that version saves its state when it is stopped. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { placeLoss } from '../../../../lib/cluster/changes/data/outside.ts'

const test = suite('a write at the stop of the former version')

const toFiles = (at, sum, form) => {
  const content = { sum, shape: sum, ends: [sum, sum], form }
  const file = { identity: '2.1', bytes: 700, bornAt: 1, writtenAt: at, changedAt: at, content }
  return { '/data/resume': file }
}
const judge = (writtenAt, form = 'text') => {
  const update = {
    record: { now: 50, files: toFiles(10, 'a', 'text') },
    present: { files: toFiles(writtenAt, 'b', form), folders: {}, stoppingAt: 100, endedAt: 101 },
    earliest: 50,
    installedAt: 96,
    hasWorked: false,
    program: [],
    own: [],
    returning: [],
  }
  const { loss, doubtful } = placeLoss({}, { kind: 'qemu' }, update)
  return loss?.how ?? (doubtful && `doubt about ${doubtful}`)
}

test('is its own', () => {
  assert.is(judge(100.5), undefined)
})

test('is in doubt just before the line of the journal, where an updater may have written too', () => {
  assert.is(judge(99.997), 'doubt about /data/resume')
})

test('is a conversion if it comes earlier or later, or brings another form', () => {
  for (const how of [judge(99.9), judge(101.001), judge(99.997, 'binary')])
    assert.is(how, 'converted')
})

test.run()
