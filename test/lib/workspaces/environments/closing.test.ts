/** An environment whose ports cannot be closed is shut down only if that ends nobody's work. */
import * as assert from 'uvu/assert'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { createClosing } from '../../../../lib/workspaces/environments/services/closing.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('the shutdown after failed closings')

const NOW = hours(1)

const listCalls = async ({
  isInUse = async (): Promise<boolean> => false,
  usedAt = 0,
  mayShutDown = true,
}): Promise<string[]> => {
  const calls: string[] = []
  const settings = { services: [{ port: 3000, expose: 'login' }] }
  const failure = { state: 'failed', endedAt: NOW, input: { id: 'a', wasRunning: true } }
  await createClosing({
    clock: { now: () => NOW, monotonic: () => 0 },
    list: () => [{ id: 'a', name: 'a', settings, usedAt }],
    canClose: () => true,
    isRunning: () => true,
    isInUse,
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
  assert.equal(await listCalls({ isInUse: async () => true }), [])
  assert.equal(await listCalls({ mayShutDown: false }), ['shutDown'])
})

test('it waits for somebody who uses a service through Jarvis', async () => {
  assert.equal(await listCalls({ usedAt: NOW - minutes(2) }), [])
})

test.run()
