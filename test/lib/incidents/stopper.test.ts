import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, seconds } from '../../../lib/base/clock.ts'
import { stopperOf } from '../../../lib/incidents/stopper.ts'

const START = hours(100)
const END = START + seconds(25)
const rollback = {
  upid: 'UPID:1',
  node: 'pve',
  type: 'vzrollback',
  object: '302',
  outcome: 'failed',
  start: START,
  end: END,
}
const judge = (at, since, lock = undefined) =>
  stopperOf([rollback], { vmid: 302, node: 'pve', lock }, { at, since, now: Math.max(at, END) })?.is

test('a rollback that stops its guest and then fails is no crash', () => {
  assert.is(judge(END + seconds(8), START), 'intended')
})

test('its lock still tells so when Jarvis returns hours later', () => {
  assert.is(judge(END + hours(3), 0, 'rollback'), 'intended')
})

test('a failed rollback excuses neither an earlier nor a later crash', () => {
  assert.is(judge(START - seconds(60), START - seconds(90)), undefined)
  assert.is(judge(END + seconds(60), END + seconds(25)), undefined)
  assert.is(judge(END + hours(3), 0), undefined)
})

test('a container that is off after its failed reboot has failed to start', () => {
  const reboot = { ...rollback, type: 'vzreboot', text: "startup for container '302' failed" }
  const times = { at: END + seconds(8), since: START, now: END + seconds(60) }
  assert.is(stopperOf([reboot], { vmid: 302, node: 'pve' }, times)?.is, 'failed')
})

test.run()
