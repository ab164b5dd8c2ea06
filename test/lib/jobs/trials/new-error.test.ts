/** The error that a service logs after a trial, when a look has left its log out. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, seconds } from '../../../../lib/base/clock.ts'
import { parseLook } from '../../../../lib/cluster/inside/parse.ts'
import { keepNewError } from '../../../../lib/jobs/trials/new-error.ts'
import { loneStep } from '../../../support/job-step.ts'
import { recorded } from '../../../support/recordings.ts'

const test = suite('the new error of a trial')

const AT = hours(1000)
const service = { kind: 'unit', name: 'caddy.service' }
const text = 'Error: /etc/caddy/Caddyfile:28: unrecognized directive: revers_proxy'
const plain = { ...parseLook(recorded('inside/debian-examined'), AT), examined: undefined }
const withLog = (at, log) => ({
  ...plain,
  at,
  examined: { services: [{ ...service, log, crashes: [] }] },
})

/** Each look brings the next of `looks`, and the last one stays. */
const keepAfter = async (looks, lookMs = 0) => {
  let count = 0
  const after = (_, work) => {
    queueMicrotask(work)
    return () => {}
  }
  const site = {
    clock: { monotonic: () => count * lookMs, after },
    lookAgain: async () => void count++,
    insideOf: () => looks[Math.min(count, looks.length) - 1],
  }
  const run = { site, step: loneStep(), guest: { ref: { kind: 'lxc', node: 'pve', vmid: 100 } } }
  return { lines: await keepNewError(run, { services: [service] }, AT), count }
}

test('Jarvis looks again after a look that has failed or has read no log', async () => {
  const looks = [withLog(AT - 1, []), plain, withLog(AT, [{ text, firstAt: AT, lastAt: AT }])]
  assert.equal(await keepAfter(looks), { lines: [text], count: 3 })
})

test('a service that no look examines has no new error', async () => {
  assert.equal(await keepAfter([plain]), { lines: [], count: 4 })
})

test('a slow guest does not keep the undo waiting for all looks', async () => {
  assert.is((await keepAfter([plain], seconds(25))).count, 2)
})

test.run()
