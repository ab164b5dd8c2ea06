/** A runbook that could never match again is a mistake. */
import * as assert from 'uvu/assert'
import { explainFormerWords } from '../../../../lib/assistant/runbooks/removed-names.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('removed words in runbooks')

test('the former states of a service are named, and the present ones pass', () => {
  const isMistake = (words) => explainFormerWords('check.down', words) !== undefined
  const former = [
    'Its service is stopped',
    'running but not responding',
    'network card of its guest',
  ]
  assert.equal(former.filter(isMistake), former)
  assert.equal(['has been stopped', 'Its service has failed'].filter(isMistake), [])
})

test.run()
