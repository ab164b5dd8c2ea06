import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { readFeed } from '../../../routes/cluster/history.ts'
import { historyOf } from '../../../views/panels/history.ts'
import { openCheckedDemo } from '../../support/checked-demo.ts'

const test = suite('recoveries')

const rowsOf = (app, since) =>
  historyOf(readFeed(app, false))
    .filter(({ at }) => at >= since)
    .map(({ text }) => text.replace(/\d+\u2009(?:s|min)/, 'TIME'))

test('a recovery says how long it took and what Jarvis did, and is no new failure', async () => {
  const demo = await openCheckedDemo({ level: 4 })
  try {
    const since = demo.clock.now() + 1
    demo.scenarios.on('guest-crashed', '303')
    await demo.pass(minutes(2))
    assert.equal(rowsOf(demo, since), ['303 homeassistant is back after TIME. Jarvis started it.'])

    demo.scenarios.on('service-corrupt', '302')
    await demo.pass(minutes(4))
    demo.received.length = 0
    demo.scenarios.off('service-corrupt')
    await demo.pass(minutes(2))
    assert.is(demo.received.length, 1)
    assert.match(demo.received[0].text, /^AdGuard Home.* came back \d/)
    assert.match(demo.received[0].text, 'Jarvis had tried to restart a service')
  } finally {
    await demo.close()
  }
})

test.run()
