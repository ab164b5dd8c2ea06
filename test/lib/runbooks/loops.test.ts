import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { decideSteps } from '../../../lib/problems/steps/decide-steps.ts'

const test = suite('a unit without a check in a restart loop')

test('the revert of its proved cause may be announced, although its start is left to a person', () => {
  const revert = { name: 'revert', needsClick: true, isProved: () => true, steps: () => [{}] }
  const mayBeAnnounced = (reason, more = {}) => {
    const outage = { checks: [], diagnoses: [{ reason }] }
    const problem = {
      kind: 'service.failed',
      object: 'node/pve',
      mayRepair: false,
      outage,
      ...more,
    }
    const [plan] = decideSteps([revert], problem, { snapshot: { now: 0 }, problems: [] })
    return plan.mayBeAnnounced === true
  }
  assert.ok(mayBeAnnounced('crash-loop'))
  assert.not.ok(mayBeAnnounced('stopped'))
  assert.not.ok(mayBeAnnounced('crash-loop', { partOf: 'storage.full storage/pve/local' }))
})

test.run()
