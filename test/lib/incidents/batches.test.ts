/** A burst of looks costs few passes of the rules. */
import * as assert from 'uvu/assert'
import { seconds } from '../../../lib/base/clock.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('batches of looks')

test('the rules run once at the start of a burst, and once for all that follows', async () => {
  const stage = await open({ isDemo: true, pollsRarely: true })
  const { cluster } = stage.sites.home
  await stage.pass(seconds(5))
  let passes = 0
  stage.bus.on('problems.found', () => (passes += 1))
  for (let look = 0; look < 20; look++) cluster.lookInBatch()
  assert.is(passes, 1)
  await stage.pass(seconds(1))
  assert.is(passes, 2)
})

test.run()
