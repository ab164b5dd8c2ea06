/** Which recorded changes of files are suspects. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { days } from '../../../../lib/base/clock.ts'
import { listFileChanges } from '../../../../lib/incidents/diagnosis/suspects/file-changes.ts'

const at = days(1)

const listSuspects = (path, error) => {
  const texts = { former: 'alice\n', present: 'alice\nbob_smith\n' }
  const [before, after] = Object.keys(texts).map((id) => ({ id, type: 'file', uid: 0 }))
  const items = [{ path, how: 'edited', before, after }]
  return listFileChanges({
    service: { kind: 'unit', name: 'shop.service', roots: [{ scope: 'whole', path: '/etc/shop' }] },
    survey: { files: { [path]: after } },
    changes: [
      { id: 1, kind: 'files', earliest: at, latest: at, services: ['shop.service'], items },
    ],
    copies: { has: () => true, read: (id) => Buffer.from(texts[id]) },
    passedAt: 1,
    error,
  }).map(({ subject, canRevert }) => [subject, canRevert])
}

test('a file with the name of a note is a suspect if the error names it', () => {
  const path = '/etc/shop/users.txt'
  assert.equal(listSuspects(path, `cannot parse ${path}: no password`), [[path, true]])
  assert.equal(listSuspects(path, 'cannot bind'), [])
})

test('the copy of an editor is no suspect, although the error quotes its new word', () => {
  assert.equal(listSuspects('/etc/shop/users.bak', 'bob_smith has no password'), [])
})

test.run()
