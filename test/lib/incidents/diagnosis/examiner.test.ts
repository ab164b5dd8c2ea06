/** What the examiner costs a node. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes, seconds, sleep } from '../../../../lib/base/clock.ts'
import { createExaminer } from '../../../../lib/incidents/diagnosis/evidence/examiner.ts'
import { fakeClock } from '../../../support/clock.ts'

const test = suite('the examiner')

const owner = { kind: 'unit', name: 'web.service' }
const NOTHING_ELSE = { queuedPorts: [], unmetNeeds: [], runningNeeds: [], crashes: [], log: [] }
const insideWith = (processes, at) => ({
  at,
  ports: [{ port: 80, protocol: 'tcp', owner }],
  units: [],
  containers: [],
  examined: { services: [{ ...owner, run: 'a', processes, ...NOTHING_ELSE }] },
})

/** The seconds at which the guest of one check is looked into, in the first three minutes. */
const looksAt = async (status, lookMs, processes) => {
  const clock = fakeClock()
  const start = clock.now()
  const times = []
  let questions = 0
  const check = { name: 'web', type: 'http', port: 80, guest: '100' }
  const examiner = createExaminer({
    clock,
    log: { debug() {} },
    ssh: {
      async exec() {
        questions += 1
        return { code: 0, stdout: '', stderr: '' }
      },
    },
    insides: {
      of: () => processes && insideWith(processes(times.length), clock.now()),
      connectionsOf: () => undefined,
      examine() {},
      async look() {
        times.push((clock.now() - start) / 1000)
        await sleep(clock, lookMs)
      },
    },
    snapshot: () => ({ nodes: [], guests: [{ vmid: 100, node: 'pve', condition: 'running' }] }),
    checks: () => [{ check, status, since: start, hasPassed: true, owner }],
    addressOf: () => undefined,
    onSample() {},
  })
  examiner.wake()
  await clock.advance(minutes(3))
  const timers = clock.waiting()
  examiner.close()
  return { questions, times, timers }
}

test('while every check passes, it looks into no guest and keeps no timer', async () => {
  assert.equal(await looksAt('up', seconds(1)), { questions: 0, times: [], timers: 0 })
})

test('on a slow node, its looks take a third of the time at most', async () => {
  assert.equal((await looksAt('down', seconds(1))).times.slice(0, 3), [0, 15, 30])
  assert.equal((await looksAt('down', seconds(20))).times, [0, 60, 120, 180])
})

test('a frozen service is not asked, and gets its second look after five seconds', async () => {
  const lookAt = (frozen) => looksAt('down', seconds(1), () => ({ count: 2, frozen, cpuMs: 900 }))
  const frozen = await lookAt(2)
  assert.equal([frozen.times.slice(0, 3), frozen.questions], [[0, 5, 20], 0])
  assert.equal((await lookAt(0)).times.slice(0, 3), [0, 15, 30])
})

test('a service that works between its stops, as under cpulimit, is asked', async () => {
  const throttled = (looks) => ({ count: 1, frozen: 1, cpuMs: looks * 500 })
  assert.ok((await looksAt('down', seconds(1), throttled)).questions > 0)
})

test.run()
