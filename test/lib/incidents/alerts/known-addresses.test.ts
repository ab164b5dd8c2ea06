import { createECDH, randomBytes } from 'node:crypto'
import { Agent } from 'node:https'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { seconds } from '../../../../lib/base/clock.ts'
import { exportsOf } from '../../../../lib/base/exports-of.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import { mail } from '../../../../lib/incidents/alerts/channels/mail.ts'
import { push } from '../../../../lib/incidents/alerts/channels/push.ts'
import { webhook } from '../../../../lib/incidents/alerts/channels/webhook.ts'
import {
  createKnownAddresses,
  type ResolveHost,
} from '../../../../lib/incidents/alerts/known-addresses.ts'
import type { AlertMessage } from '../../../../lib/incidents/alerts/types.ts'
import { fakeClock } from '../../../support/clock.ts'
import { openEchoServers } from '../../../support/echo-servers.ts'
import { openMailbox } from '../../../support/mailbox.ts'
import { sendAlert } from '../../../support/send-alert.ts'

const test = suite('alerts without DNS')
const HOST = 'alerts.invalid'
const message: AlertMessage = {
  topic: 'critical',
  severity: 'crit',
  subject: 'DNS is down',
  text: '',
}

test('an address is learned before the first alert, and serves after a restart', async () => {
  const clock = fakeClock()
  let stored = '{}'
  const start = (resolveHost: ResolveHost) =>
    createKnownAddresses({
      clock,
      log: silentLog,
      resolveHost,
      load: () => JSON.parse(stored),
      save(addresses) {
        stored = JSON.stringify(addresses)
      },
      hostOf: () => HOST,
    })
  start(async () => '127.0.0.1').refresh(() => [{ id: 1 } as never])
  await clock.advance(1)
  assert.not.match(stored, HOST)
  assert.is(await start(() => Promise.reject(new Error())).findFallback(HOST), '127.0.0.1')
  const unanswered = start(() => new Promise(() => {})).findFallback(HOST)
  await clock.advance(seconds(3))
  assert.is(await unanswered, '127.0.0.1')
  assert.is(await start(async () => '127.0.0.2').findFallback(HOST), undefined)
})

test('channels connect to that address, and still verify the name', async () => {
  const webPush = exportsOf(await import('web-push'))
  const echo = await openEchoServers()
  const mailbox = await openMailbox({ disabledCommands: [] })
  const named = (address: string) => address.replace('127.0.0.1', HOST)
  const send = (type, given) =>
    sendAlert(type, message, { ...given, findFallback: async () => '127.0.0.1' }).catch(String)
  try {
    assert.match(await send(webhook, { secret: named(echo.url) }), 'answered 400')
    assert.match(echo.bodies[0], 'DNS is down')
    const settings = { ...mailbox.settings, server: named(mailbox.settings.server) }
    assert.match(await send(mail, { settings }), 'certificate')
    const p256dh = createECDH('prime256v1').generateKeys('base64url')
    const keys = { p256dh, auth: randomBytes(16).toString('base64url') }
    const secret = JSON.stringify({ endpoint: `https://${named(echo.secure)}/`, keys })
    const pushAgent = new Agent({ ca: echo.ca })
    assert.match(
      await send(push, { secret, pushAgent, pushKeys: webPush.generateVAPIDKeys }),
      'altnames',
    )
  } finally {
    await echo.close()
    await mailbox.close()
  }
})

test.run()
