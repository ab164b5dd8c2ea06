/** An environment whose ports cannot be closed is shut down only if that ends nobody's work. */
import * as assert from 'uvu/assert'
import { createClosing } from '../../../../lib/workspaces/environments/services/closing.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('the shutdown after failed closings')

const listCalls = async ({ isInUse = false, mayShutDown = true }): Promise<string[]> => {
  const calls: string[] = []
  const settings = { services: [{ port: 3000, expose: 'login' }] }
  const failure = { state: 'failed', endedAt: 1, input: { id: 'a', wasRunning: true } }
  await createClosing({
    clock: { now: () => 2, monotonic: () => 0 },
    list: () => [{ id: 'a', name: 'a', settings }],
    canClose: () => true,
    isRunning: () => true,
    isInUse: async () => isInUse,
    jobsOf: () => [failure, failure, failure],
  }).check({
    mayClose: async () => true,
    shutDown: async () => calls.push('shutDown') > 0 && mayShutDown,
    tell: () => calls.push('tell'),
  })
  return calls
}

test('it waits for people and agents, and is not announced if the policy refuses it', async () => {
  assert.equal(await listCalls({}), ['shutDown', 'tell'])
  assert.equal(await listCalls({ isInUse: true }), [])
  assert.equal(await listCalls({ mayShutDown: false }), ['shutDown'])
})

test.run()
