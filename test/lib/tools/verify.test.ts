/** Reading a target back waits as long, whatever the clock of the machine is set to. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours } from '../../../lib/base/clock.ts'
import { readUntilExpected } from '../../../lib/tools/verify.ts'
import { fakeClock } from '../../support/clock.ts'

const verify = suite('reading back')

for (const jump of [hours(1), -hours(1)])
  verify(`takes five seconds when the clock jumps by ${jump} ms`, async () => {
    const clock = fakeClock()
    const read = async () => ({ asExpected: false, text: 'It is stopped.' })
    let tookMs: number | undefined
    void readUntilExpected({ clock, label: '303', retry: true }, read).then(() => {
      tookMs = clock.monotonic()
    })
    clock.jump(jump)
    await clock.advance(6000)
    assert.is(tookMs, 5000)
  })

verify.run()
