/** A container that is made again may get another volume, while its data stays in the old one. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseDataListing } from '../../../../lib/cluster/changes/data/listing.ts'
import { listAbandoned } from '../../../../lib/cluster/changes/data/missing.ts'

const test = suite('the volume of a container')

const CONTAINER = `container ${'a'.repeat(64)}`
const OLD = ['place /srv/old', 'entry 81a4 2 900 10 10 10 /srv/old/index']
const list = (...lines) =>
  listAbandoned(parseDataListing(OLD.join('\n')), parseDataListing([...OLD, ...lines].join('\n')))

test('is abandoned if it is no longer mounted, unless the new one has a copy', () => {
  const toNew = (writtenAt) => [
    'mounted /srv/new',
    `entry 81a4 3 900 50 ${writtenAt} 50 /srv/new/index`,
  ]
  assert.equal(list(CONTAINER, ...toNew(50)), ['/srv/old'])
  assert.equal(
    [list(CONTAINER, ...toNew(10)), list(CONTAINER, 'mounted /srv/old'), list()],
    [[], [], []],
  )
})

test.run()
