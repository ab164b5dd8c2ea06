import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  createLastKnownWriter,
  emptyLastKnown,
  loadLastKnown,
} from '../../../lib/cluster/state/last-known.ts'
import { openTestDb } from '../../support/database.ts'

const known = suite('last known state')

known('one of 800 guests that stops writes less than a tenth of them', async () => {
  const db = await openTestDb()
  const memory = { ...emptyLastKnown(), isInitialised: true }
  const guest = { condition: 'running', since: 0, name: 'web', node: 'pve' } as const
  for (let vmid = 100; vmid < 900; vmid++) memory.guests.set(vmid, guest)
  let written = 0
  const save = createLastKnownWriter(db, {
    add(sql, params) {
      written += JSON.stringify(params).length
      db.run(sql, params)
    },
  })
  save(memory)
  const all = written
  memory.guests.set(303, { ...guest, condition: 'stopped' })
  save(memory)
  assert.ok(written - all < all / 10, `${written - all} of ${all} bytes`)
  assert.equal(loadLastKnown(db).guests, memory.guests)
  db.close()
})

known.run()
