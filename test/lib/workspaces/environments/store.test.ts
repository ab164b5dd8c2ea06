/** The list of environments is kept in memory, and is never outdated. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createEnvironmentStore } from '../../../../lib/workspaces/environments/build/store.ts'
import { openTestDb } from '../../../support/database.ts'
import { environmentRowOf } from '../../../support/environment-rows.ts'

const web = environmentRowOf('web').environment

test('each store of a database lists what another has written', async () => {
  const db = await openTestDb()
  const [reader, writer] = [createEnvironmentStore(db), createEnvironmentStore(db)]
  const vmids = () => reader.list().map(({ vmid }) => vmid)
  assert.equal(vmids(), [])
  writer.insert({ ...web, deletesAtEnd: false })
  assert.equal(vmids(), [undefined])
  writer.change(web.id, { vmid: 400 })
  assert.equal(vmids(), [400])
  writer.claim('another', 400)
  assert.equal(vmids(), [undefined])
  writer.remove(web.id)
  assert.equal(vmids(), [])
  db.close()
})

test('an environment of a transaction that was rolled back is not kept', async () => {
  const db = await openTestDb()
  const store = createEnvironmentStore(db)
  const insertInVain = () => {
    store.insert({ ...web, deletesAtEnd: false })
    store.list()
    throw new Error('The disk is full.')
  }
  assert.throws(() => db.tx(insertInVain), /disk is full/)
  await Promise.resolve()
  assert.equal(store.list(), [])
  db.close()
})

test.run()
