/** An environment whose ports cannot be closed is shut down, and somebody's work only postpones that. */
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
  failures = 3,
  whyPortsUnread = undefined as string | undefined,
}): Promise<string[]> => {
  const calls: string[] = []
  const settings = { services: [{ port: 3000, expose: 'login' }] }
  const failure = { state: 'failed', endedAt: NOW, input: { id: 'a', wasRunning: true } }
  await createClosing({
    clock: { now: () => NOW, monotonic: () => 0 },
    list: () => [{ id: 'a', name: 'a', settings, usedAt, whyPortsUnread }],
    canClose: () => true,
    isRunning: () => true,
    isInUse,
    measure: async () => {},
    jobsOf: () => Array(failures).fill(failure),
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

test('a connection that never ends does not keep the port open for ever', async () => {
  const used = { isInUse: async () => true, usedAt: NOW }
  assert.equal(await listCalls({ ...used, failures: 5 }), [])
  assert.equal(await listCalls({ ...used, failures: 6 }), ['shutDown', 'tell'])
})

test('a container that gives no answer about its use is shut down in the end', async () => {
  const isInUse = (): Promise<boolean> => Promise.reject(new Error('no answer'))
  assert.equal(await listCalls({ isInUse, failures: 6 }), ['shutDown', 'tell'])
})

test('ports whose rules cannot be read cost no shutdown', async () => {
  assert.equal(await listCalls({ whyPortsUnread: 'no answer', failures: 6 }), [])
})

test('a refused call is not repeated a minute later, although the last job has succeeded', async () => {
  let [calls, passed] = [0, 0]
  const settings = { services: [{ port: 3000, expose: 'login' }] }
  const closing = createClosing({
    clock: { now: () => NOW + passed, monotonic: () => passed },
    list: () => [{ id: 'a', name: 'a', settings }],
    canClose: () => true,
    isRunning: () => true,
    jobsOf: () => [{ id: 1, state: 'done', endedAt: 1, input: { id: 'a' } }],
  })
  for (; passed <= minutes(5); passed += minutes(1))
    await closing.check({ mayClose: async () => true, close: async () => calls++ })
  assert.is(calls, 2)
})

test.run()
