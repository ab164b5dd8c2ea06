import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createSignReader } from '../../../lib/incidents/end-sign.ts'
import { calmEvening } from '../../support/snapshots.ts'

test('guests that stop together share one read of the journal, a later one does not', async () => {
  let reads = 0
  const readSign = createSignReader({
    snapshot: () => ({ guests: calmEvening().guests.map((guest) => ({ ...guest, node: 'pve' })) }),
    async journal() {
      reads += 1
      return ["Nov 20 12:00:00 pve systemd[1]: 303.scope: Failed with result 'signal'."]
    },
  })
  assert.equal(await Promise.all([readSign(302, 0), readSign(303, 0)]), [undefined, 'killed'])
  assert.is(reads, 1)
  await readSign(303, 0)
  assert.is(reads, 2)
})

test.run()
