/** A failed unit does not count as recovered merely because systemd has given its start up. */
import * as assert from 'uvu/assert'
import { downUnitsOf } from '../../../lib/cluster/inside/faults.ts'
import { parseServices } from '../../../lib/cluster/inside/parse-services.ts'
import { markQuietFailures } from '../../../lib/cluster/inside/quiet-failures.ts'
import { diagnoseState } from '../../../lib/incidents/diagnosis/state.ts'
import { suite } from '../../support/uvu.ts'

const test = suite('quiet failures')

const docker = { kind: 'unit', name: 'docker.service' }
const failed = { units: [{ ...docker, state: 'failed', end: { result: 'exit-code', status: 1 } }] }
const FAILED_NEED = 'needs docker.socket failed'
const DISABLED = 'UnitFileState=disabled'
const examine = (...lines: string[]) => {
  const text = ['now 1800000000', 'service unit:docker.service', ...lines, ''].join('\n')
  return { examined: parseServices(text, 1_800_000_000_000, () => false) }
}
const held = examine(FAILED_NEED)
const follow = (...looks) =>
  looks.reduce((before, more) => {
    const inside = { at: 0, units: [], ...more }
    markQuietFailures(inside, before)
    return inside
  }, undefined)
const isDown = (...looks): boolean => downUnitsOf(follow(...looks)).length === 1

test('a failed unit stays failed while its start ends at a unit that it requires', () => {
  assert.ok(isDown(failed, held, held))
  assert.equal(diagnoseState(docker, follow(failed, held, held)), { reason: 'failed' })
})

test('only the job of a timer is no longer held once its need is back, because systemd forgets its later runs', () => {
  const job = { units: [{ ...failed.units[0], end: { ...failed.units[0].end, isOneShot: true } }] }
  assert.equal(
    [held, examine(), examine('TriggeredBy=backup.timer')].map((look) => isDown(job, held, look)),
    [true, true, false],
  )
})

test('a job without a timer is held until the journal shows that it has run', () => {
  const finished = 'Finished=yes'
  assert.equal(
    [examine(), examine(finished), examine(finished, FAILED_NEED)].map((look) =>
      isDown(failed, held, look),
    ),
    [true, false, true],
  )
})

test('a unit that was stopped, or whose failure was cleared, has not failed', () => {
  assert.not.ok(isDown({}, held))
  assert.not.ok(isDown(failed, examine()))
})

test('a look that lacks the units, or does not examine this one, forgets nothing', () => {
  for (const blind of [{ incomplete: ['units'] }, { units: undefined, isFromAgent: true }, {}]) {
    assert.ok(isDown(failed, held, blind))
    assert.ok(isDown(failed, held, blind, examine()))
    assert.ok(isDown(failed, blind, held))
  }
})

test('a held-back unit stays down when its need recovers, and through a start that does not succeed', () => {
  assert.ok(isDown(failed, held, examine(), examine()))
  assert.ok(isDown(failed, held, { units: [{ ...docker, state: 'activating' }] }, examine()))
  assert.ok(isDown(failed, held, examine('started 2027-01-15T07:00:00Z', 'crashed 1799999000 x')))
})

test('a held-back unit is down until it runs, is disabled, has run and was stopped, or is gone', () => {
  for (const end of [
    { units: [{ ...docker, state: 'active' }] },
    examine(FAILED_NEED, DISABLED),
    examine('UnitFileState=masked'),
    examine('started 2027-01-15T07:00:00Z'),
    examine('missing'),
    { units: undefined },
  ]) {
    assert.not.ok(isDown(failed, held, end), JSON.stringify(end))
    assert.not.ok(isDown(failed, held, end, held), JSON.stringify(end))
  }
})

test('a unit that has lost its links together with /etc was disabled by nobody', () => {
  const lost = examine(FAILED_NEED, DISABLED)
  assert.ok(isDown(failed, lost, lost, examine(DISABLED, 'TriggeredBy=docker.socket')))
  assert.not.ok(isDown(failed, lost, examine(DISABLED)))
})

test.run()
