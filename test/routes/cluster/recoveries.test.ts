import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { readFeed } from '../../../routes/cluster/history.ts'
import { historyOf } from '../../../views/panels/history.ts'
import { openCheckedDemo } from '../../support/checked-demo.ts'
import { approveCall } from '../../support/run-job.ts'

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
    assert.equal(rowsOf(demo, since), [
      'homeassistant is back. It ran out of memory, and Jarvis started it. It was down for TIME.',
    ])

    demo.scenarios.on('service-corrupt', '302')
    await demo.pass(minutes(4))
    demo.received.length = 0
    demo.scenarios.off('service-corrupt')
    await demo.pass(minutes(2))
    assert.is(demo.received.length, 1)
    assert.match(demo.received[0].subject, /^Resolved: AdGuard Home.* (is|are) back$/)
    assert.not.match(demo.received[0].text, 'Jarvis')
  } finally {
    await demo.close()
  }
})

test('the card of an update that was rolled back does not call it done', async () => {
  const demo = await openCheckedDemo()
  try {
    demo.scenarios.on('update-breaks', '303')
    const { data } = await approveCall(demo, 'guest_update', { vmids: [303] })
    await demo.jobs.ended(data.job)
    const headers = { accept: 'text/html', cookie: `jv_session=${demo.session()}` }
    const page = await demo.website().site.request('http://localhost/approvals/1', { headers })
    assert.match(await page.text(), /Failed.*did not work, so Jarvis rolled it back/s)
    await demo.pass(minutes(1))
    const alert = demo.received.find(({ subject }) => subject.endsWith('was rolled back'))
    assert.match(alert.text, /^The update did not work: .*homeassistant\.service/)
  } finally {
    await demo.close()
  }
})

test.run()
