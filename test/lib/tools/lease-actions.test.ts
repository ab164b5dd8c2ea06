/** The calls at the end of a lease pass the executor one by one. */
import * as assert from 'uvu/assert'
import { leaseActions } from '../../../lib/tools/environments/lease-actions.ts'
import { suite } from '../../support/uvu.ts'

const test = suite('actions of leases')

test('no two calls share their taint, so that one failure makes no later stop ask', async () => {
  const contexts = new Set()
  const { expire } = leaseActions({
    async call({ context }) {
      contexts.add(context)
      return { state: 'failed', text: 'The shutdown has failed.' }
    },
  })
  await expire('web')
  await expire('web')
  assert.is(contexts.size, 2)
})

test.run()
