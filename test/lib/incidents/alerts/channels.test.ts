/**
 * What follows from the definition of a channel. The answers of Gotify and Apprise are those of their real
 * servers; those of Pushover are from its documentation.
 */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  channelKinds,
  channelTypes,
  mistakeIn,
  typeOf,
} from '../../../../lib/incidents/alerts/channels/registry.ts'
import { missingSecretOf } from '../../../../lib/incidents/alerts/missing-secrets.ts'
import {
  type AlertMessage,
  type ChannelSettings,
  type ChannelType,
  type DeliveryError,
  PartialDelivery,
} from '../../../../lib/incidents/alerts/types.ts'
import { sendAlert } from '../../../support/send-alert.ts'

type World = {
  server: Server
  url: string
  answer: [status: number, text: string]
  got: { path: string; headers: IncomingHttpHeaders; body: Record<string, unknown> }
}
const channels = suite<World>('kinds of channels')

channels.before(async (t) => {
  t.server = createServer(async (request, response) => {
    const body = (await json(request)) as Record<string, unknown>
    t.got = { path: request.url!, headers: request.headers, body }
    response.writeHead(t.answer[0]).end(t.answer[1])
  })
  await once(t.server.listen(0, '127.0.0.1'), 'listening')
  t.url = `http://127.0.0.1:${(t.server.address() as AddressInfo).port}`
})
channels.before.each((t) => {
  t.answer = [200, '{"status":1,"request":"647d2300"}']
})
channels.after(({ server }) => server.close().closeAllConnections())

const url = 'http://jarvis.home/incidents/1'
const crash: AlertMessage = {
  topic: 'critical',
  severity: 'crit',
  subject: '*web*',
  text: 'Start it.',
  url,
}
const [USER, TOKEN] = ['u'.repeat(30), 'a'.repeat(30)]
const settingsOf: Record<string, ChannelSettings> = {
  pushover: { user: USER },
  apprise: { key: 'home' },
}

const send = (
  t: World,
  kind: string,
  message: Partial<AlertMessage> = {},
  more: ChannelSettings = {},
) =>
  sendAlert(
    typeOf(kind)!,
    { ...crash, ...message },
    { settings: { server: t.url, ...settingsOf[kind], ...more }, secret: ` ${TOKEN}\n` },
  )

const failure = (t: World, kind: string, ...answer: World['answer']): Promise<DeliveryError> => {
  t.answer = answer
  return send(t, kind).then(
    () => assert.unreachable('it counts as delivered') as never,
    (error: DeliveryError) => error,
  )
}

channels('Gotify gets plain text, also at an address copied from its page', async (t) => {
  await send(t, 'gotify', {}, { server: `${t.url}/gotify/#/applications` })
  assert.equal([t.got.path, t.got.headers['x-gotify-key']], ['/gotify/message', TOKEN])
  assert.equal(t.got.body, {
    title: '*web*',
    message: `Start it.\n\n${url}`,
    priority: 8,
    extras: {
      'client::display': { contentType: 'text/plain' },
      'client::notification': { click: { url } },
    },
  })
  await send(t, 'gotify', { topic: 'over', text: '', url: undefined })
  assert.equal([t.got.body.message, t.got.body.priority], ['*web*', 2])
  const refused = await failure(t, 'gotify', 401, '{"error":"Unauthorized","errorCode":401}')
  assert.match(refused.message, 'does not know this application token')
  assert.ok(refused.isFinal)
})

channels('Apprise and a webhook can tell a closed incident from a recovery', async (t) => {
  const seen = []
  for (const isClosed of [false, true]) {
    const message: AlertMessage = { ...crash, topic: 'over', severity: 'info', isClosed }
    await send(t, 'apprise', message)
    const { type } = t.got.body
    await sendAlert(typeOf('webhook')!, message, { settings: {}, secret: t.url })
    seen.push([type, t.got.body.closed])
  }
  assert.equal(seen, [
    ['success', undefined],
    ['info', true],
  ])
})

channels('Pushover gets plain text within its limits', async (t) => {
  await send(t, 'pushover', {}, { device: 'phone, tablet' })
  assert.is(t.got.path, '/1/messages.json')
  assert.equal(t.got.body, {
    token: TOKEN,
    user: USER,
    device: 'phone,tablet',
    title: '*web*',
    message: 'Start it.',
    priority: 1,
    url,
    url_title: 'Open in Jarvis',
  })
  const long = '🔥'.repeat(2000)
  await send(t, 'pushover', { subject: long, text: long, url: url + 'a'.repeat(512) })
  const { title, message, url: link } = t.got.body
  assert.equal([title, message, link], [`${'🔥'.repeat(249)}…`, `${'🔥'.repeat(1023)}…`, undefined])
  await send(t, 'pushover', { topic: 'over', text: '' })
  assert.equal([t.got.body.message, t.got.body.priority], ['*web*', -1])
})

channels('what Pushover refuses is not repeated soon', async (t) => {
  const invalid = '{"user":"invalid","errors":["user identifier is invalid"],"status":0}'
  for (const [status, answer, said, isFinal] of [
    [400, invalid, 'user identifier is invalid', true],
    [400, `no (${USER}), no (${TOKEN})`, 'no (***), no (***)', true],
    [429, '{"status":0}', 'used up', true],
    [200, '{"status":0}', 'did not accept', true],
    [500, '', 'answered 500', false],
  ] as const) {
    const error = await failure(t, 'pushover', status, answer)
    assert.match(error.message, said)
    assert.is(error.isFinal, isFinal, said)
  }
})

channels('Apprise gets text without links and mentions', async (t) => {
  const text = '[log in](http://evil.example) <!channel> @everyone root@pam'
  await send(t, 'apprise', { text }, { tag: 'admins', user: 'anna' })
  assert.is(t.got.path, '/notify/home')
  assert.is(t.got.headers.authorization, `Basic ${btoa(`anna: ${TOKEN}\n`)}`)
  assert.equal(t.got.body, {
    title: '*web*',
    body: `[log in] (http://evil.example) < !channel> @ everyone root@pam\n\n${url}`,
    type: 'failure',
    format: 'text',
    tag: 'admins',
  })
})

channels(
  'Apprise: 204 is no delivery, and what some services have is not sent again',
  async (t) => {
    assert.match((await failure(t, 'apprise', 204, '')).message, 'no configuration with this key')
    const failed =
      '["WARNING", "2026-12-26 03:40:00,000", "Failed to send JSON POST notification: error=500."]'
    const sent = '["INFO", "2026-12-26 03:40:00,000", "Sent JSON POST notification."]'
    const answer = (...log: string[]) =>
      `{"error": "One or more notification could not be sent", "details": [${log}]}`
    const none = await failure(t, 'apprise', 424, answer(failed))
    assert.equal([none instanceof PartialDelivery, none.isFinal], [false, false])
    assert.instance(await failure(t, 'apprise', 424, answer(failed, sent)), PartialDelivery)
  },
)

channels('fields and secrets are checked by their definition', () => {
  const server = 'https://a.example'
  assert.match(mistakeIn('gotify', { server: 'gotify.lan' })!, 'http://')
  assert.match(mistakeIn('pushover', { user: 'anna@example.org' })!, 'user key has 30')
  assert.match(mistakeIn('pushover', { user: USER, device: 'my phone' })!, 'device name')
  assert.is(mistakeIn('pushover', { user: USER }), undefined)
  assert.match(mistakeIn('apprise', { server, key: 'tgram://1/2' })!, 'configuration key')
  assert.match(mistakeIn('apprise', { server, key: 'a', tag: '#ops' })!, 'A tag')
  const isRefused = (token: string) => typeOf('gotify')!.secret!.check!(token) !== undefined
  assert.equal(['', 'Cabc', 'gtfyc.abc', 'Ab.c-d ', 'gtfya.abc'].map(isRefused), [
    true,
    true,
    true,
    false,
    false,
  ])
})

channels('a missing secret is named by its definition', () => {
  const missing = (kind: string, settings: ChannelSettings, ...stored: string[]) =>
    missingSecretOf({ id: 1, kind, name: kind, settings, topics: [], madeBy: '' }, (name) =>
      stored.includes(name),
    )?.match(/^Its (.*) is missing/)?.[1]
  assert.equal(
    [
      missing('gotify', {}),
      missing('pushover', {}, 'alert-1'),
      missing('apprise', { user: 'a' }, 'alert-1-key'),
      missing('apprise', {}, 'alert-1-key'),
      missing('ntfy', {}),
      missing('mail', {}),
    ],
    ['token', 'user key', 'password', undefined, 'topic', undefined],
  )
})

channels('the button of ntfy only opens a page', async (t) => {
  const url = 'https://jarvis.home/incidents/12/next'
  const message: AlertMessage = {
    topic: 'critical',
    severity: 'crit',
    subject: 'Down',
    text: 'Start it.',
    button: { text: 'Start', url },
  }
  await sendAlert(typeOf('ntfy'), message, { settings: { server: t.url, topic: 'home' } })
  assert.equal(t.got.body.actions, [{ action: 'view', label: 'Start', url }])
})

channels('no kind is listed twice, and no field has a name that the form needs', () => {
  assert.is(new Set(channelKinds).size, channelTypes.length)
  for (const { kind, fields } of channelTypes) {
    const names = ['kind', 'name', 'secret', 'password', ...fields.map(({ name }) => name)]
    assert.is(new Set(names).size, names.length, kind)
  }
})

const rowOf = ({ kind, title, hint, fields, secret }: ChannelType): string => {
  const all = [...fields, ...(secret ? [{ ...secret, name: 'secret', isSecret: true }] : [])]
  const cell = (isSecret: boolean) =>
    all
      .filter((one) => (one.isSecret ?? false) === isSecret)
      .map(
        ({ name, label, isOptional }) => `${label} (\`${name}\`${isOptional ? ', optional' : ''})`,
      )
      .join('; ')
  return `| ${title} | \`${kind}\` | ${hint} | ${cell(false)} | ${cell(true)} |\n`
}

channels('the table in docs/reference/alerts.md is up to date', () => {
  const page = join(import.meta.dirname, '../../../../docs/reference/alerts.md')
  const text = readFileSync(page, 'utf8')
  const [rows = ''] = /(?<=\| channel \|.*\n\|-.*\n)(\|.*\n)+/.exec(text) ?? []
  const expected = channelTypes.map(rowOf).join('')
  if (process.env.DOCS === '1')
    writeFileSync(
      page,
      text.replace(rows, () => expected),
    )
  else assert.is(rows, expected, 'update the table: DOCS=1 npm test -- alerts/channels')
})

channels.run()
