/** Notifications of browsers over a push service of our own, decrypted as a browser does it. */
import { createECDH, randomBytes } from 'node:crypto'
import { Agent, createServer } from 'node:https'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { generateVAPIDKeys } from 'web-push'
import { createCertificates } from '../../../../lab/proxmox/certificates.ts'
import { push } from '../../../../lib/incidents/alerts/channels/push.ts'
import type { AlertMessage, DeliveryError } from '../../../../lib/incidents/alerts/types.ts'
import { sendAlert } from '../../../support/send-alert.ts'

type Got = { path: string; headers: Record<string, unknown>; body: Buffer }
type Decrypt = (body: Buffer, options: object) => Buffer
const { decrypt } = createRequire(import.meta.url)('http_ece') as { decrypt: Decrypt }

const message: AlertMessage = {
  topic: 'critical',
  severity: 'crit',
  subject: '303 homeassistant crashed',
  text: 'ä'.repeat(5000),
  url: 'https://jarvis.home/incidents/12',
  button: { text: 'Start', url: 'https://jarvis.home/incidents/12/next' },
  refusal: { text: 'Leave it alone', url: 'https://jarvis.home/incidents/12' },
  stopUrl: 'https://jarvis.home/stop/link?code=x',
  incident: 12,
}

const pushing = suite('notifications of browsers')

pushing(
  'reach the browser encrypted, replace the one before, and end with the subscription',
  async () => {
    const { ca, nodes } = createCertificates([{ name: 'push', ip: '127.0.0.1' }], Date.now())
    const got: Got[] = []
    let status = 201
    const server = createServer(nodes.get('push')!, async (request, response) => {
      const parts: Buffer[] = []
      for await (const part of request) parts.push(part as Buffer)
      got.push({ path: request.url!, headers: request.headers, body: Buffer.concat(parts) })
      response.writeHead(status).end(status === 403 ? '{"reason":"BadJwtToken"}' : '')
    })
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
    const { port } = server.address() as AddressInfo

    const browser = createECDH('prime256v1')
    browser.generateKeys()
    const auth = randomBytes(16)
    const subscription = JSON.stringify({
      endpoint: `https://127.0.0.1:${port}/send/abc`,
      expirationTime: null,
      keys: { p256dh: browser.getPublicKey('base64url'), auth: auth.toString('base64url') },
    })
    const keys = generateVAPIDKeys()
    const agent = new Agent({ ca })
    const send = () =>
      sendAlert(push, message, { secret: subscription, pushKeys: () => keys, pushAgent: agent })

    assert.ok(push.secret!.check!('{"endpoint":"http://127.0.0.1/x"}'))
    assert.is(push.secret!.check!(subscription), undefined)
    await send()
    const [first] = got
    assert.is(first!.path, '/send/abc')
    assert.is(first!.headers.topic, undefined, 'Apple refuses some topics')
    const claims = /t=[^.]+\.([^.]+)/.exec(first!.headers.authorization as string)![1]!
    assert.match(Buffer.from(claims, 'base64url').toString(), '"sub":"mailto:jarvis@example.org"')
    assert.is(first!.headers.urgency, 'high')
    const plain = decrypt(first!.body, {
      version: 'aes128gcm',
      privateKey: browser,
      authSecret: auth,
    })
    const shown = JSON.parse(plain.toString())
    assert.is(shown.title, message.subject)
    assert.is(shown.tag, 'incident-12')
    assert.is(shown.url, message.url)
    assert.equal([shown.button, shown.refusal], [message.button, message.refusal])
    assert.ok(first!.body.length <= 4096, `${first!.body.length} bytes`)

    status = 403
    assert.match(String(await send().catch(String)), '403: BadJwtToken')

    status = 410
    const gone = await send().catch((error: DeliveryError) => error)
    assert.match(String(gone), 'Add the device again')
    assert.is((gone as DeliveryError).isFinal, true)
    agent.destroy()
    server.closeAllConnections()
    await new Promise((done) => server.close(done))
  },
)

pushing.run()
