import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { bundlesOf } from '../../../../lib/incidents/alerts/bundles.ts'

test('an announced repair is never folded into a digest, which has neither its time nor buttons', () => {
  const refusal = { text: 'Leave it alone', url: 'https://jarvis.home/incidents/2' }
  const due = [1, 2, 3, 4].map((id) => ({
    id,
    incident: id,
    topic: 'critical',
    severity: 'crit',
    object: `guest/10${id}`,
    subject: `app${id} is down`,
    refusal: id === 2 ? refusal : undefined,
  }))
  assert.equal(
    bundlesOf(due).map(({ message }) => message.subject),
    ['app2 is down', '3 messages: app1 is down'],
  )
})

test.run()
