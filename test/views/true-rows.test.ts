/** Rows and sentences claim no more than their facts say. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { inFull } from '../../lib/assistant/chat/lookups/saying.ts'
import { describeEdit } from '../../lib/incidents/diagnosis/suspects/words.ts'
import { shortenPaths } from '../../views/panels/incidents.ts'
import { entriesOf } from '../../views/updates/entries.ts'

const at = Date.parse('2027-01-09T15:47:10Z')
const mount = {
  kind: 'files',
  how: 'permissions',
  subject: '/mnt/usb/media on pve',
  at,
  changes: [1],
}

test('a change without a time of its own is told with its span', () => {
  assert.match(
    describeEdit({ ...mount, notBefore: at - 60_000 }, { now: at }),
    'between 15:46 and 15:47',
  )
  assert.match(describeEdit(mount, { now: at }), 'at 15:47')
})

test('a folder keeps its whole path', () => {
  assert.is(shortenPaths(mount.subject, { outage: { suspects: [mount] } }), mount.subject)
})

test('a text without a next step gets no placeholder for it', () => {
  assert.is(inFull('The update was cancelled. '), 'The update was cancelled.')
})

test('an interrupted update marks only the row of its own image', () => {
  const last = { outcome: 'interrupted', kind: 'images', at, job: 1, names: ['caddy:2.9'] }
  const images = { found: { waiting: [{ name: 'redis:7' }], left: [] } }
  const rows = entriesOf({ guests: [{ vmid: 303, packages: [], images, last }], nodes: [] }, at)
  assert.equal(
    rows.map((row) => [row.title.toLowerCase(), row.last?.outcome]),
    [
      ['caddy', 'interrupted'],
      ['redis', undefined],
    ],
  )
})

test.run()
