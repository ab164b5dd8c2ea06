/** What the diagnoses after the restart of a service say about that restart. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { meaningOf } from '../../../../lib/incidents/diagnosis/reasons.ts'
import { outcomeOf } from '../../../../lib/incidents/repairs/service.ts'

const test = suite('the outcome of a restart')

const judgeRestartOfPhp = (reason) => {
  const service = { kind: 'unit', name: 'nginx.service' }
  const diagnoses = [{ reason, cause: meaningOf(reason).cause, service }]
  const step = { tool: 'guest_unit_restart', args: { vmid: 502, unit: 'php8.4-fpm.service' } }
  return outcomeOf({ outage: { checks: ['WordPress'], diagnoses } }, [step])
}

test('a web server that is not yet examined is no other cause, but one that has failed is', () => {
  assert.equal(['unexamined', 'watching', 'failed'].map(judgeRestartOfPhp), [
    undefined,
    undefined,
    'other-cause',
  ])
})

test.run()
