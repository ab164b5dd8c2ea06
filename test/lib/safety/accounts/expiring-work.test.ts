import * as assert from 'uvu/assert'
import { silentLog } from '../../../../lib/base/log.ts'
import { endWorkWithRights } from '../../../../lib/startup/wiring/rights.ts'
import { fakeClock } from '../../../support/clock.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('work of a token that expires')

test('ends at once, also if it expires while the services are being asked', async () => {
  const clock = fakeClock()
  const expiry = clock.now() + 1
  const isGood = () => clock.now() < expiry
  let hasEnded = false
  const stop = endWorkWithRights(
    {
      auth: { tokens: { nextExpiry: () => (isGood() ? expiry : undefined) } },
      bus: { onAny: () => () => {} },
      clock,
      log: silentLog,
    },
    [{ endWithoutRights: () => (hasEnded = !isGood()) }, { endWithoutRights: () => clock.jump(1) }],
  )
  await clock.advance(10)
  stop()
  assert.ok(hasEnded)
})

test.run()
