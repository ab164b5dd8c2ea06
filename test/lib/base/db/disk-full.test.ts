import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { toDbError } from '../../../../lib/base/db/db.ts'
import { createWriteFailures } from '../../../../lib/base/db/disk-full.ts'
import { createBus } from '../../../../lib/base/event-bus.ts'
import type { Events } from '../../../../lib/base/events/types.ts'
import { createLog } from '../../../../lib/base/log.ts'
import { fakeClock } from '../../../support/clock.ts'

const refusals = suite('what cannot be stored')

const room = () => {
  const lines: string[] = []
  const kinds: string[] = []
  const bus = createBus<Events>((_, error) => {
    throw error
  })
  bus.onAny(({ kind }) => kinds.push(kind))
  const log = createLog(fakeClock(), { write: (line) => void lines.push(line) })
  return { lines, kinds, room: createWriteFailures({ log, bus }) }
}
const refusal = (code: string, text: string) =>
  toDbError(Object.assign(new Error(text), { code }), '/data/jarvis.db')

refusals('a full disk is told as one, once, and so is its end', () => {
  const { room: it, kinds, lines } = room()
  assert.is(it.failure(), undefined)
  for (let i = 0; i < 3; i++) it.refused(refusal('SQLITE_FULL', 'database or disk is full'))
  assert.match(it.failure() ?? '', /^Jarvis' own disk is full, .* The pages are up to date/)
  assert.equal(kinds, ['disk.full'])
  assert.is(lines.length, 1)
  it.stored()
  it.stored()
  assert.is(it.failure(), undefined)
  assert.equal(kinds, ['disk.full', 'disk.back'])
})

refusals('other refusals have their own words, and a write does not heal a damaged file', () => {
  for (const [code, text, events] of [
    ['SQLITE_BUSY', 'database is locked', []],
    ['SQLITE_READONLY', 'attempt to write a readonly database', ['disk.full', 'disk.back']],
    ['SQLITE_NOTADB', 'file is not a database', ['disk.full']],
  ] as const) {
    const { room: it, kinds } = room()
    it.refused(refusal(code, text))
    assert.match(it.failure() ?? '', /^Nothing can be stored: /)
    assert.not.match(it.failure() ?? '', /disk is full/i)
    it.stored()
    assert.equal(kinds, events, code)
  }
})

refusals('a disk that fills up while something else is wrong is told all the same', () => {
  const { room: it, kinds } = room()
  it.refused(refusal('SQLITE_BUSY', 'database is locked'))
  it.refused(refusal('SQLITE_FULL', 'database or disk is full'))
  assert.equal(kinds, ['disk.full'])
  assert.match(it.failure() ?? '', 'own disk is full')
})

refusals('a lock that lasts is told', () => {
  const { room: it, kinds } = room()
  for (let i = 0; i < 10; i++) it.refused(refusal('SQLITE_BUSY', 'database is locked'))
  assert.equal(kinds, ['disk.full'])
})

refusals.run()
