/** What the examiner costs a node. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes, seconds, sleep } from '../../../lib/base/clock.ts'
import { createExaminer } from '../../../lib/outages/evidence/examiner.ts'
import { fakeClock } from '../../support/clock.ts'

const test = suite('the examiner')

/** The seconds at which the guest of one check is looked into, in the first three minutes. */
const looksAt = async (status, lookMs) => {
  const clock = fakeClock()
  const start = clock.now()
  const times = []
  const check = { name: 'web', type: 'http', guest: '100' }
  const examiner = createExaminer({
    clock,
    log: { debug() {} },
    ssh: { exec: () => assert.unreachable('nothing is asked without a look') },
    insides: {
      of: () => undefined,
      examine() {},
      async look() {
        times.push((clock.now() - start) / 1000)
        await sleep(clock, lookMs)
      },
    },
    snapshot: () => ({ guests: [{ vmid: 100, node: 'pve', condition: 'running' }] }),
    checks: () => [{ check, status, since: start, hasPassed: true }],
    addressOf: () => undefined,
    onSample() {},
  })
  examiner.wake()
  await clock.advance(minutes(3))
  const timers = clock.waiting()
  examiner.close()
  return { times, timers }
}

test('while every check passes, it looks into no guest and keeps no timer', async () => {
  assert.equal(await looksAt('up', seconds(1)), { times: [], timers: 0 })
})

test('on a slow node, its looks take a third of the time at most', async () => {
  assert.equal((await looksAt('down', seconds(1))).times.slice(0, 3), [0, 15, 30])
  assert.equal((await looksAt('down', seconds(20))).times, [0, 60, 120, 180])
})

test.run()
