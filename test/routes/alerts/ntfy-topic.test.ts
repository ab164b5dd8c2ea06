/** Everybody who knows a topic of ntfy.sh can read it. Nothing is sent here. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { alice } from '../../support/cast.ts'
import { browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'
import { openTelegram } from '../../support/telegram.ts'

const { test, open } = stageSuite('the topic of ntfy')
const form = { kind: 'ntfy', name: 'ntfy', password: alice.password }

test('an empty topic becomes a random one, which its maker sees for a while', async () => {
  const stage = await open({ isIdle: true })
  const { site } = stage.website()
  const [bob, carol] = [await browserOf(stage, site, 'bob'), await browserOf(stage, site, 'carol')]
  const receiver = await openTelegram(stage.clock)
  receiver.mock('ntfy', 200, {})
  assert.is(
    (await bob.post(paths.alerts(), { ...form, server: `${receiver.server}/ntfy` })).status,
    303,
  )
  const page = await bob.read(paths.alerts())
  const [, topic] = /ntfy:\/\/127\S+\/(jarvis-[0-9a-f]{20})\?secure=false/.exec(page)
  assert.match(page, 'class="qr"')
  await stage.alerts.test(stage.alerts.channels().at(-1).id)
  assert.is(receiver.callsOf('ntfy').at(-1).body.topic, topic)
  assert.not.match(await carol.read(paths.alerts()), topic)
  await stage.pass(minutes(31))
  assert.not.match(await bob.read(paths.alerts()), topic)
})

test.run()
