/** The settings of alerts: only a person with the password changes where they go. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { html } from 'hono/html'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { typeOf } from '../../../lib/incidents/alerts/channels/registry.ts'
import { channelsWithoutSecret } from '../../../lib/incidents/alerts/missing-secrets.ts'
import { deviceForm } from '../../../views/alerts/this-device.ts'
import { alice } from '../../support/cast.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { readOutcome } from '../../support/visitor.ts'

const settings = suite<{ jarvis: TestJarvis }>('settings of alerts')
settings.before(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all' })
})
settings.after(({ jarvis }) => jarvis.close())

const ntfy = { kind: 'ntfy', name: 'phone', server: 'http://127.0.0.1:9', topic: 'home' }

settings('a channel needs the password; its key is never shown', async ({ jarvis }) => {
  const path = '/settings/alerts'
  const wrong = await jarvis.post(path, { as: 'alice', form: { ...ntfy, password: 'no' } })
  assert.is(wrong.status, 401)
  assert.match(await wrong.text(), 'That is not your password.')
  const fresh = 'a whole new sentence 5'
  await jarvis.auth.accounts.setUnconfirmedPassword('alice', fresh)
  const early = await jarvis.post(path, { as: 'alice', form: { ...ntfy, password: fresh } })
  assert.is(early.status, 403, 'a password that somebody set on the host is no proof yet')
  const form = { ...ntfy, secret: 'tk_secret', password: alice.password }
  assert.is((await jarvis.post(path, { as: 'admin', json: form })).status, 403)
  assert.is((await jarvis.post(path, { as: 'alice', form })).status, 303)
  assert.is((await jarvis.post(path, { as: 'alice', form })).status, 409)
  const page = await (await jarvis.get(path, 'alice', 'text/html')).text()
  assert.match(page, 'phone')
  assert.not.match(page, 'tk_secret')
  assert.not.match(JSON.stringify(jarvis.audit()), 'tk_secret')
})

settings('a new channel shows its test button, and is not said to work', async ({ jarvis }) => {
  const page = await (await jarvis.get('/settings/alerts?done=added', 'alice', 'text/html')).text()
  assert.match(page, /id="channel-\d+" open/)
  assert.match(page, '1 channel is set up.')
})

settings('a test message tells the true answer', async ({ jarvis }) => {
  const [channel] = jarvis.alerts.channels()
  const page = await jarvis.visit().submit(paths.alerts(), paths.alertTest(channel!.id))
  assert.match(readOutcome(page), '127.0.0.1:9 cannot be reached')
  assert.match(page.html, /id="channel-\d+" open/)
  const script = await jarvis.post(`/settings/alerts/${channel!.id}/test`, {
    as: 'alice',
    json: {},
    headers: { accept: 'application/json' },
  })
  assert.is(script.status, 502)
})

settings('topics and quiet hours are kept, mistakes are explained', async ({ jarvis }) => {
  const [channel] = jarvis.alerts.channels()
  const { name, ...fields } = { ...ntfy, topic: 'garden', password: alice.password }
  const saved = await jarvis.post(`/settings/alerts/${channel!.id}`, { as: 'alice', form: fields })
  assert.is(saved.status, 303)
  const kept = { ...fields, topic: '' }
  assert.is(
    (await jarvis.post(`/settings/alerts/${channel!.id}`, { as: 'alice', form: kept })).status,
    303,
  )
  assert.is(jarvis.secrets.read(`alert-${channel!.id}-topic`, { usedBy: 'a test' }), 'garden')
  assert.equal(jarvis.alerts.find(channel!.id)!.settings, { server: ntfy.server })
  const boxes = { [`critical-${channel!.id}`]: 'on', [`login-${channel!.id}`]: 'on' }
  const choose = (password: string) =>
    jarvis.post('/settings/alerts/topics', { as: 'alice', form: { ...boxes, password } })
  assert.is((await choose('no')).status, 401)
  assert.is((await choose(alice.password)).status, 303)
  assert.equal(jarvis.alerts.channels()[0]!.topics, ['critical', 'login'])
  const quiet = '/settings/alerts/quiet-hours'
  assert.is(
    (await jarvis.post(quiet, { as: 'alice', form: { from: '25:00', until: '7:00' } })).status,
    422,
  )
  assert.is(
    (await jarvis.post(quiet, { as: 'alice', form: { from: '22:00', until: '7:00' } })).status,
    303,
  )
  assert.equal(jarvis.alerts.quietHours(), { from: 1320, until: 420 })
  const page = await (await jarvis.get('/settings/alerts', 'alice', 'text/html')).text()
  assert.match(page, /class="value" x="29\.\d+%" width="62\.5%"/, 'lit from 07:00 for 15 hours')
})

settings(
  'a browser becomes a channel only with what it needs to be reached',
  async ({ jarvis }) => {
    const path = '/settings/alerts'
    const page = await (await jarvis.get(path, 'alice', 'text/html')).text()
    assert.match(page, /data-push="[\w-]{87}"/)
    const onHttp = String(deviceForm({ name: 'tablet', key: undefined, script: '' }, html``))
    assert.match(onHttp, 'Notifications need HTTPS.')
    const form = { kind: 'push', name: 'tablet', password: alice.password }
    assert.is(
      (await jarvis.post(path, { as: 'alice', form: { ...form, secret: '{}' } })).status,
      422,
    )
    const keys = { p256dh: 'a', auth: 'b' }
    const secret = JSON.stringify({ endpoint: 'https://push.example.org/1', keys })
    assert.is((await jarvis.post(path, { as: 'alice', form: { ...form, secret } })).status, 303)
    const worker = await jarvis.get('/static/service-worker.js', null)
    assert.is(worker.headers.get('service-worker-allowed'), '/')
  },
)

settings(
  'moving or removing a webhook needs the password, and tells the old address',
  async ({ jarvis }) => {
    const asked: string[] = []
    const server = createServer((request, response) => {
      asked.push(request.url!)
      response.setHeader('connection', 'close').end()
    }).unref()
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const post = async (path: string, fields: Record<string, string>) => {
      const form = { kind: 'webhook', password: alice.password, ...fields }
      return (await jarvis.post(path, { as: 'alice', form })).status
    }
    assert.is(await post(paths.alerts(), { name: 'hook', secret: 'discord.com/x' }), 422)
    await post(paths.alerts(), { name: 'hook', secret: `${url}/old` })
    const { id } = jarvis.alerts.channels().at(-1)!
    await post(paths.alertChannel(id), { secret: `${url}/new` })
    assert.is(await post(paths.alertRemoval(id), { password: 'no' }), 401)
    assert.is(await post(paths.alertRemoval(id), {}), 303)
    assert.equal(asked, ['/old', '/new'])
    server.close()
  },
)

settings('a mistake in a change stays in its own form, with what was typed', async ({ jarvis }) => {
  const { id } = jarvis.alerts.channels()[0]!
  const form = { kind: 'ntfy', server: 'ntfy.lan', password: alice.password }
  const { html: page } = await jarvis.visit().submit(paths.alerts(), paths.alertChannel(id), form)
  assert.match(page, new RegExp(`id="channel-${id}-server"[^>]* value="ntfy.lan"`))
  assert.not.match(page, 'id="new-ntfy" open')
})

settings(
  'a kind of another version is shown with the reason, and can be removed',
  async ({ jarvis }) => {
    const { id } = jarvis.db.run(
      `insert into alert_channels (kind, name, settings, topics, made_by, made_at)
     values ('pigeon', 'roof', '{"loft":"3"}', '["critical"]', 'alice', 0)`,
    )
    const names = [`alert-${id}`, `alert-${id}-ring`, `alert-${id}0`]
    for (const name of names) jarvis.secrets.set(name, 'a secret value', 'alice')
    const reason = /does not know the kind .{1,6}pigeon/
    for (const accept of ['text/html', 'application/json'])
      assert.match(await (await jarvis.get(paths.alerts(), 'alice', accept)).text(), reason)
    assert.match(channelsWithoutSecret(jarvis.db, jarvis.secrets.has).join(), reason)
    const post = (path: string, form: Record<string, string>) =>
      jarvis.post(path, { as: 'alice', form })
    const { password } = alice
    assert.match(await (await post(paths.alertTest(id), {})).text(), reason)
    assert.is((await post(paths.alertChannel(id), { kind: 'ntfy', password })).status, 422)
    assert.is((await post(paths.alertTopics(), { [`login-${id}`]: 'on', password })).status, 303)
    assert.equal(jarvis.alerts.find(id)!.settings, { loft: '3' })
    assert.is((await post(paths.alertRemoval(id), { password })).status, 303)
    assert.equal(
      names.map((name) => jarvis.secrets.has(name)),
      [false, false, true],
    )
  },
)

settings('a short topic on the public server is refused, also with a token', async ({ jarvis }) => {
  const form = { ...ntfy, name: 'short', secret: 'tk_any', password: alice.password }
  const own = await jarvis.post(paths.alerts(), { as: 'alice', form })
  assert.is(own.status, 303)
  const { id } = jarvis.alerts.channels().find(({ name }) => name === 'short')!
  const { name, topic, ...kept } = form
  for (const server of ['https://ntfy.sh', 'http://NTFY.sh./']) {
    const added = await jarvis.post(paths.alerts(), { as: 'alice', form: { ...form, server } })
    assert.match(await added.text(), 'Strangers can guess')
    const moved = await jarvis.post(paths.alertChannel(id), {
      as: 'alice',
      form: { ...kept, server },
    })
    assert.match(await moved.text(), 'Strangers can guess')
  }
  const { whyPublic } = typeOf('ntfy')!
  assert.not.ok(whyPublic!({ server: 'https://ntfy.sh', topic: 'x8Kd0aLq2mZt7WvB' }))
})

settings('a stored short topic can be saved again, and stays marked', async ({ jarvis }) => {
  const { alerts, db } = jarvis
  const kept = { server: 'https://ntfy.sh' }
  const old = { kind: 'ntfy', name: 'old', settings: { ...kept, topic: 'home' }, topics: [] }
  const channel = alerts.add(old, 'alice')
  db.run(`insert into alert_settings values (?, 'true')`, [`public-${channel.id}`])
  assert.is(alerts.mistakeIn(channel, kept), undefined)
  assert.match(alerts.mistakeIn(channel, { ...kept, topic: 'other' }), 'Strangers can guess')
  alerts.update(channel.id, { settings: kept })
  assert.ok(alerts.isPublic(channel.id))
  alerts.update(channel.id, { settings: { ...kept, topic: 'x8Kd0aLq2mZt7WvB' } })
  assert.not.ok(alerts.isPublic(channel.id))
  alerts.remove(channel.id)
})

settings.run()
