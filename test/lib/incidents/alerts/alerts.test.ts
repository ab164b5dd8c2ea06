/** Alerts over a real HTTP server and a real SMTP server: what is sent, when, and that nothing is lost. */

import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import type { Db } from '../../../../lib/base/db/db.ts'
import { type Bus, createBus } from '../../../../lib/base/event-bus.ts'
import type { Events } from '../../../../lib/base/events/types.ts'
import { createLog } from '../../../../lib/base/log.ts'
import { type Alerts, createAlerts } from '../../../../lib/incidents/alerts/alerts.ts'
import { failingChannels } from '../../../../lib/incidents/alerts/channel-store.ts'
import { mail } from '../../../../lib/incidents/alerts/channels/mail.ts'
import { ntfy } from '../../../../lib/incidents/alerts/channels/ntfy.ts'
import { telegram } from '../../../../lib/incidents/alerts/channels/telegram.ts'
import { bodyFor } from '../../../../lib/incidents/alerts/channels/webhook.ts'
import { afterQuietHours } from '../../../../lib/incidents/alerts/quiet-hours.ts'
import type { Problem } from '../../../../lib/incidents/problems/problems.ts'
import { pageLine, sentenceLine } from '../../../../lib/incidents/problems/words.ts'
import { createIncidentStore, type IncidentStore } from '../../../../lib/incidents/store.ts'
import { messageMail } from '../../../../views/alerts/mail.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'
import { openMailbox } from '../../../support/mailbox.ts'
import { sendAlert } from '../../../support/send-alert.ts'
import { until } from '../../../support/until.ts'

type World = {
  db: Db
  clock: FakeClock
  bus: Bus<Events>
  store: IncidentStore
  alerts: Alerts
  /** What the webhook got. */
  got: { subject: string; text: string; url: string }[]
  /** The status that the webhook answers. */
  answer: { status: number }
  url: string
  close(): Promise<void>
}
const alerting = suite<World>('alerts')

const open = (t: Pick<World, 'db' | 'clock' | 'bus' | 'store' | 'url'>): Alerts => {
  const alerts = createAlerts({
    ...t,
    log: createLog(t.clock, { write() {} }),
    timeZone: 'UTC',
    findIncident: t.store.find,
    secret: () => t.url,
    mailHtml: (message) => messageMail(message),
  })
  alerts.start('http://jarvis.home/')
  return alerts
}

alerting.before.each(async (t) => {
  const clock = fakeClock()
  const db = await openTestDb()
  const got: World['got'] = []
  const answer = { status: 200 }
  const server = createServer((request, response) => {
    let text = ''
    request.on('data', (part) => {
      text += part
    })
    request.on('end', () => {
      if (answer.status === 200) got.push(JSON.parse(text))
      response.writeHead(answer.status).end(answer.status === 200 ? '' : 'not now')
    })
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`
  const bus = createBus<Events>((_, error) => assert.unreachable(String(error)))
  Object.assign(t, { clock, db, got, answer, url, bus, store: createIncidentStore(db) })
  t.alerts = open(t)
  t.close = async () => {
    await t.alerts.close()
    server.closeAllConnections()
    await new Promise((done) => server.close(done))
    db.close()
  }
})
alerting.after.each((t) => t.close())

const addHook = ({ alerts }: World) =>
  alerts.add(
    {
      kind: 'webhook',
      name: 'hook',
      settings: {},
      topics: ['critical', 'warning', 'over', 'report'],
    },
    'alice',
  )

alerting('a new or removed way to log in is told like a login', async (t) => {
  t.alerts.add({ kind: 'webhook', name: 'hook', settings: {}, topics: ['login'] }, 'alice')
  t.bus.emit('factor.added', { account: 'alice', factor: 'passkey', by: 'alice' })
  t.bus.emit('factor.removed', { account: 'alice', factor: 'authenticator app', by: 'bob' })
  await pass(t, minutes(10), () => t.got.length === 2)
  assert.equal(t.got.map(({ subject }) => subject).sort(), [
    'Login of alice: authenticator app removed',
    'Login of alice: passkey new',
  ])
  assert.match(t.got[0]!.url, '/settings/login')
})

const problem = (n: number, severity: Problem['severity'] = 'crit'): Problem => ({
  id: `guest.crashed guest/${n}`,
  kind: 'guest.crashed',
  object: `guest/${n}`,
  name: `${n} web`,
  says: 'crashed',
  severity,
  evidence: [
    sentenceLine('Cause', 'out of memory'),
    { ...pageLine('Same name', '100 web'), key: 'namesake' },
  ],
})

const begin = ({ store, bus, clock }: World, n: number, severity?: Problem['severity']) => {
  const now = clock.now()
  const tracked = {
    problem: problem(n, severity),
    phase: 'present' as const,
    since: now,
    phaseSince: now,
  }
  const { id, object } = store.open(tracked, now)
  bus.emit('incident.opened', {
    incident: id,
    target: object,
    text: '',
    severity: severity ?? 'crit',
  })
  return id
}
const end = ({ store, bus, clock }: World, id: number) => {
  store.end(id, clock.now(), { cause: { is: 'itself' } })
  bus.emit('incident.ended', { incident: id, target: '', text: '', by: 'by itself' })
}
/** Lets time pass in steps, and the real requests of each step end. */
const pass = async ({ clock, db }: World, ms: number, so: () => boolean = () => false) => {
  const step = Math.max(seconds(10), ms / 50)
  for (let gone = 0; gone < ms && !so(); gone += step) {
    await clock.advance(step)
    await until(() => !db.first(`select 1 from alerts where state = 'sending'`))
  }
}

alerting('a critical incident is told once, and when it is over', async (t) => {
  addHook(t)
  const id = begin(t, 303)
  await pass(t, minutes(2), () => t.got.length > 0)
  assert.is(t.got.length, 1)
  assert.is(t.got[0]!.subject, '303 web crashed')
  assert.match(t.got[0]!.text, 'Out of memory.')
  assert.is(t.got[0]!.url, `http://jarvis.home/incidents/${id}`)
  end(t, id)
  await pass(t, minutes(60), () => t.got.length > 1)
  assert.is(t.got[1]!.subject, 'Resolved: The problem “303 web crashed” has ended')
  await pass(t, hours(2))
  assert.is(t.got.length, 2, 'no reminder after the end')
})

alerting('nobody answers: two reminders, then silence; an answer ends them', async (t) => {
  addHook(t)
  begin(t, 303)
  await pass(t, hours(3))
  assert.equal(
    t.got.map((m) => m.subject),
    ['303 web crashed', 'Ongoing: 303 web crashed', 'Ongoing: 303 web crashed'],
  )
  const other = begin(t, 304)
  await pass(t, minutes(2), () => t.got.length > 3)
  t.store.setState(other, 'dismissed')
  await pass(t, hours(2))
  assert.is(t.got.length, 4)
})

alerting('300 problems at once are one message', async (t) => {
  addHook(t)
  for (let n = 0; n < 300; n++) begin(t, 1000 + n)
  await pass(t, minutes(3), () => t.got.length > 0)
  assert.is(t.got.length, 1)
  assert.match(t.got[0]!.subject, '300 messages')
  assert.match(t.got[0]!.text, 'and 270 more')
})

alerting('a channel that fails for a day loses nothing, also over a restart', async (t) => {
  const channel = addHook(t)
  t.answer.status = 500
  for (let n = 0; n < 5; n++)
    t.alerts.tell({ topic: 'report', severity: 'info', subject: `Message ${n}`, text: '' })
  await pass(t, days(1))
  assert.equal(t.got, [])
  assert.match(t.alerts.find(channel.id)!.error!, 'answered 500')
  assert.match(failingChannels(t.db, t.clock.now())[0]!.text, /^hook: .* answered 500/)
  await t.alerts.close()
  t.alerts = open(t)
  t.answer.status = 200
  await pass(t, hours(3), () => t.got.length > 0)
  assert.is(t.got.length, 1)
  for (let n = 0; n < 5; n++) assert.match(t.got[0]!.text, `Message ${n}`)
  assert.is(t.alerts.find(channel.id)!.error, undefined)
})

alerting(
  'a mail server that is down for a day loses no incident, and each gets its last word',
  async (t) => {
    addHook(t)
    t.answer.status = 503
    const ids = [303, 304, 305].map((n) => begin(t, n))
    begin(t, 306)
    await pass(t, hours(12))
    for (const id of ids) end(t, id)
    await pass(t, hours(12))
    t.answer.status = 200
    await pass(t, hours(3), () => t.got.length > 0)
    await pass(t, hours(12))
    assert.equal(
      t.got.map((m) => m.subject),
      [
        'Ongoing: 306 web crashed',
        ...[303, 304, 305].map((n) => `Resolved: The problem “${n} web crashed” has ended`),
      ],
    )
  },
)

alerting('a sensor that flaps for hours is told three times, not twenty times', async (t) => {
  addHook(t)
  const [alarm, recovery] = ['303 web crashed', 'Resolved: The problem “303 web crashed” has ended']
  for (let n = 0; n < 20; n++) {
    const id = begin(t, 303)
    await pass(t, minutes(6))
    end(t, id)
    await pass(t, minutes(9))
  }
  assert.equal(
    t.got.map((m) => m.subject),
    [alarm, recovery, alarm, recovery, alarm],
  )
  await pass(t, hours(1), () => t.got.length > 5)
  assert.is(t.got[5]?.subject, recovery)
})

alerting(
  'the end of what Jarvis could not repair is told at once, also the third time',
  async (t) => {
    addHook(t)
    for (const isEscalated of [false, false, true]) {
      const incident = begin(t, 303)
      if (isEscalated) t.bus.emit('incident.escalated', { incident, target: '', text: 'No help.' })
      await pass(t, minutes(2))
      end(t, incident)
      await pass(t, minutes(2))
    }
    assert.equal(
      t.got.slice(-2).map((m) => m.subject),
      ['Not repaired: 303 web crashed', 'Resolved: The problem “303 web crashed” has ended'],
    )
  },
)

alerting('a clock that jumps a year in either direction delays and repeats nothing', async (t) => {
  addHook(t)
  t.clock.jump(days(365))
  begin(t, 303)
  await pass(t, minutes(2), () => t.got.length > 0)
  assert.is(t.got[0]?.subject, '303 web crashed')
  begin(t, 304)
  t.clock.jump(-days(365))
  await pass(t, minutes(3), () => t.got.length > 1)
  assert.is(t.got[1]?.subject, '304 web crashed')
})

alerting('what waited while Jarvis was off for a day is told as it stands now', async (t) => {
  addHook(t)
  const over = begin(t, 303)
  begin(t, 304)
  await t.alerts.close()
  await t.clock.advance(days(1))
  t.alerts = open(t)
  end(t, over)
  await pass(t, minutes(3), () => t.got.length > 0)
  await pass(t, minutes(3))
  assert.equal(
    t.got.map((m) => m.subject),
    ['Resolved: The problem “303 web crashed” has ended', 'Ongoing: 304 web crashed'],
  )
})

alerting('quiet hours hold back everything but what is down', async (t) => {
  addHook(t)
  t.alerts.setQuietHours({ from: 11 * 60, until: 14 * 60 })
  begin(t, 1, 'warn')
  begin(t, 2, 'crit')
  await pass(t, minutes(5))
  assert.equal(
    t.got.map((m) => m.subject),
    ['2 web crashed'],
  )
  await pass(t, hours(2), () => t.got.some((m) => m.subject.includes('1 web crashed')))
  assert.ok(t.got.some((m) => m.subject.includes('1 web crashed')))
})

alerting('quiet hours over midnight', () => {
  const at = (time: string) => Date.parse(`2026-11-20T${time}Z`)
  const quiet = { from: 22 * 60, until: 7 * 60 }
  assert.is(afterQuietHours(at('12:00'), quiet, 'UTC'), at('12:00'))
  assert.is(afterQuietHours(at('23:00'), quiet, 'UTC'), at('23:00') + hours(8))
  assert.is(afterQuietHours(at('06:30'), quiet, 'UTC'), at('07:00'))
  assert.is(afterQuietHours(at('06:30'), undefined, 'UTC'), at('06:30'))
})

alerting('quiet hours end by the clock on the wall when it is changed', () => {
  const end = (at: string) =>
    new Date(afterQuietHours(Date.parse(at), { from: 22 * 60, until: 4 * 60 }, 'Europe/Berlin'))
  assert.is(end('2026-10-25T00:24Z').toISOString(), '2026-10-25T03:00:00.000Z')
  assert.is(end('2026-03-29T00:24Z').toISOString(), '2026-03-29T02:00:00.000Z')
})

alerting('mail arrives as text and HTML, and names cannot become markup', async (t) => {
  const { mails, settings, close } = await openMailbox()
  t.alerts.add({ kind: 'mail', name: 'mail', settings, topics: ['report'] }, 'alice')
  const subject = 'web <img src=x onerror=alert(1)> crashed'
  assert.equal(t.alerts.mail.recipients(), [settings.to])
  t.alerts.tell({ topic: 'report', severity: 'crit', subject, text: 'Start it.\n<b>now</b>' })
  await until(() => mails.length > 0)
  const mail = mails[0]!
  assert.is(mail.subject, subject)
  assert.match(mail.text!, 'Start it.')
  assert.match(mail.html as string, '&lt;img src=x')
  assert.not.match(mail.html as string, /<img|<b>now/)
  await close()
  t.alerts.tell({ topic: 'report', severity: 'info', subject: 'later', text: '' })
  await until(() => t.alerts.channels()[0]!.error !== undefined)
  assert.ok(t.alerts.channels()[0]!.error)
})

alerting(
  'a relay on this machine that demands STARTTLS gets it, with any certificate',
  async () => {
    const { mails, settings, close } = await openMailbox({
      disabledCommands: [],
      authOptional: false,
      onAuth: ({ username: user }, _, done) => done(null, { user }),
    })
    const message = { topic: 'report', severity: 'info', subject: 'over TLS', text: '' } as const
    await sendAlert(mail, message, {
      settings: { ...settings, user: 'jarvis' },
      secret: 'a password',
    }).finally(close)
    assert.is(mails[0]?.subject, 'over TLS')
  },
)

alerting('ntfy and Telegram get a message in their own form', async (t) => {
  const url = 'http://jarvis.home/incidents/1'
  const message = {
    topic: 'critical',
    severity: 'crit',
    subject: '*web*',
    text: 'Start it.',
    url,
  } as const
  await sendAlert(ntfy, message, { settings: { server: t.url, topic: 'home' } })
  await sendAlert(telegram, message, { settings: { server: t.url, chat: '123' }, secret: '1:a' })
  assert.equal(t.got, [
    {
      topic: 'home',
      title: '*web*',
      message: 'Start it.',
      priority: 5,
      tags: ['rotating_light'],
      click: url,
    },
    {
      chat_id: '123',
      text: `*web*\n\nStart it.\n\n${url}`,
      link_preview_options: { is_disabled: true },
    },
  ])
})

alerting('Telegram writes to a topic, and a long message keeps its link', async (t) => {
  const url = 'http://jarvis.home/incidents/1'
  const message = {
    topic: 'report',
    severity: 'info',
    subject: 'a',
    text: '🔧'.repeat(3000),
    url,
  } as const
  for (const thread of ['42', '1'])
    await sendAlert(telegram, message, {
      settings: { server: t.url, chat: '-100123', thread },
      secret: '1:a',
    })
  await sendAlert(ntfy, message, { settings: { server: t.url, topic: 'home' } })
  const [topic, general, pushed] = t.got
  assert.equal([topic.message_thread_id, general.message_thread_id], [42, undefined])
  assert.ok(topic.text.endsWith(`🔧…\n\n${url}`) && topic.text.length <= 4096)
  assert.ok(pushed.message.endsWith('🔧…') && Buffer.byteLength(pushed.message) <= 4000)
  assert.ok(bodyFor('discord.com', message).content.endsWith(`🔧…\n${url}`))
})

alerting('Discord and Slack show links and mentions in names as text', () => {
  const url = 'http://jarvis.home/a_b'
  const text = '[log in](http://evil.example) <!channel> @everyone'
  const message = { topic: 'critical', severity: 'crit', subject: '*web*', text, url } as const
  assert.equal(bodyFor('discord.com', message), {
    content: `\\*web\\*\n\\[log in\\](http://evil.example) \\<!channel\\> \\@everyone\n${url}`,
    allowed_mentions: { parse: [] },
  })
  assert.equal(bodyFor('hooks.slack.com', message), {
    text: `*web*\n[log in](http://evil.example) &lt;!channel&gt; @everyone\n${url}`,
    mrkdwn: false,
  })
})

alerting('settings that cannot work are refused with the reason', (t) => {
  const add = (kind: 'mail' | 'ntfy' | 'telegram', settings: Record<string, string>) => () =>
    t.alerts.add({ kind, name: kind, settings, topics: [] }, 'alice')
  assert.throws(add('mail', { server: 'smtp.example.org', from: 'x', to: 'a@b.c' }), /From/)
  assert.throws(add('ntfy', { server: 'file:///etc/passwd', topic: 'a' }), /http/)
  assert.throws(add('ntfy', { server: 'https://ntfy.sh', topic: 'a b' }), /topic/)
  assert.throws(add('ntfy', { server: 'https://a:b@ntfy.sh', topic: 'a' }), /password/)
  assert.throws(add('telegram', { chat: 'me' }), /chat id/)
})

alerting.run()
