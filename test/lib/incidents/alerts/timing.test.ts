/** Which messages an incident causes, in which order, and after how many seconds. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { createBus } from '../../../../lib/base/event-bus.ts'
import type { Events } from '../../../../lib/base/events/types.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import { headlineOf } from '../../../../lib/base/sentences/problem.ts'
import { createAlerts } from '../../../../lib/incidents/alerts/alerts.ts'
import { firstTopics } from '../../../../lib/incidents/alerts/channels/registry.ts'
import type { AlertTopic, RepairStatus } from '../../../../lib/incidents/alerts/types.ts'
import { logEvidence } from '../../../../lib/incidents/problems/log-evidence.ts'
import type { Problem } from '../../../../lib/incidents/problems/problems.ts'
import { pageLine, sentenceLine } from '../../../../lib/incidents/problems/words.ts'
import { createIncidentStore, type Incident } from '../../../../lib/incidents/store.ts'
import { fakeClock, NOON } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'
import { until } from '../../../support/until.ts'

type Posted = { id: string; subject: string; text: string; url: string; parts?: Posted[] }
type Got = Posted & { afterS: number }

/** All guests of these tests are called web, so their VMIDs are shown. */
const SAME_NAME = { ...pageLine('Same name', '100 web'), key: 'namesake' }
const crash = (vmid = 303): Problem => ({
  id: `guest.crashed guest/${vmid}`,
  kind: 'guest.crashed',
  object: `guest/${vmid}`,
  name: `${vmid} web`,
  says: 'crashed',
  severity: 'crit',
  evidence: [sentenceLine('Cause', 'out of memory'), SAME_NAME],
  words: { past: 'It crashed' },
})
const other = (kind: Problem['kind'], says: string, severity: Problem['severity']): Problem => ({
  ...crash(),
  ...{ id: `${kind} node/pve`, kind, object: 'node/pve', name: 'pve', says, severity },
})

const hostDown = (host: string): Problem => ({
  id: `check.down check/${host}`,
  kind: 'check.down',
  object: `check/${host}`,
  name: host,
  says: 'is down',
  severity: 'crit',
  evidence: [],
})

const openWorld = async () => {
  const clock = fakeClock()
  const db = await openTestDb()
  const store = createIncidentStore(db)
  const bus = createBus<Events>((_, error) => assert.unreachable(String(error)))
  const got: Got[] = []
  const server = createServer(async (request, response) => {
    got.push({ ...((await json(request)) as Posted), afterS: (clock.now() - NOON) / 1000 })
    response.end()
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const statuses = new Map<number, RepairStatus | undefined>()
  const start = (hidesLogs = false) => {
    const started = createAlerts({
      ...{ db, clock, bus, log: silentLog, timeZone: 'UTC', mailHtml: () => '' },
      hidesLogs,
      findIncident: store.find,
      activeIncidents: store.active,
      repairStatus: (id) => statuses.get(id),
      secret: () => `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    })
    started.start('https://3f9a1c:8040', { isGuess: true })
    return started
  }
  let alerts = start()
  const channel = { kind: 'webhook', name: 'hook', settings: {} } as const
  const hook = alerts.add({ ...channel, topics: firstTopics('webhook') }, 'alice')
  const about = (incident: number) => ({ incident, target: '', text: '' })
  const isIdle = () => !db.first(`select 1 from alerts where state = 'sending'`)

  return {
    ...{ db, bus, got, statuses },
    clock,
    alerts: () => alerts,
    choose: (topics: AlertTopic[]) => alerts.update(hook.id, { topics }),
    open(problem: Problem, status?: RepairStatus): number {
      const { id } = store.open({ problem, since: clock.now() }, clock.now())
      statuses.set(id, status)
      bus.emit('incident.opened', { ...about(id), severity: problem.severity })
      return id
    },
    turn(id: number, phase: Incident['phase']) {
      store.update(id, crash(), phase, phase === 'clearing' ? BACK : undefined)
      bus.emit('incident.changed', about(id))
    },
    repair(id: number) {
      statuses.delete(id)
      store.credit(id, {
        is: 'action',
        who: 'Jarvis',
        actions: ['Start 303 web'],
        phrase: [['start', '303 web']],
      })
      bus.emit('incident.repaired', {
        ...about(id),
        before: '',
        after: 'Jarvis ran "Start guest". 303 web is running.',
      })
    },
    end(id: number) {
      store.end(id, clock.now(), { cause: { is: 'itself' } })
      bus.emit('incident.ended', { ...about(id), by: 'by itself' })
    },
    /** Returns all messages so far as `second subject`. */
    async pass(ms: number): Promise<string[]> {
      for (let gone = 0, step = 0; gone <= ms; gone += step || 1) {
        await clock.advance(step)
        await until(isIdle)
        step = ms > minutes(1) ? minutes(1) : seconds(1)
      }
      return got.map(({ afterS, subject }) => `${afterS} ${subject}`)
    },
    async restart(hidesLogs = false) {
      await alerts.close()
      alerts = start(hidesLogs)
    },
    async close() {
      await alerts.close()
      server.closeAllConnections()
      await new Promise((done) => server.close(done))
      db.close()
    },
  }
}

const timing = suite<Awaited<ReturnType<typeof openWorld>>>('the timing of alerts')
timing.before.each(async (t) => void Object.assign(t, await openWorld()))
timing.after.each((t) => t.close())

const BACK = { cause: { is: 'itself' }, isBack: true, lastedMs: 12_000 }
const REPAIRING = { is: 'repairing' } as const
const request = { id: 7, tool: 'guest_reset', target: 'guest/303', label: '303 web', by: 'Jarvis' }

timing('without a repair, alarm and recovery leave at once and name their incident', async (t) => {
  const id = t.open(crash())
  await t.pass(seconds(5))
  t.end(id)
  assert.equal(await t.pass(hours(1)), [
    '0 303 web crashed',
    '5 Resolved: The problem “303 web crashed” has ended',
  ])
  for (const message of t.got) {
    const { incident, kind, object, source } = message as unknown as Record<string, unknown>
    assert.equal([incident, kind, object, source], [id, 'guest.crashed', 'guest/303', 'jarvis'])
  }
  assert.is.not(t.got[0]!.id, t.got[1]!.id)
})

timing('an alarm that waits for a repair survives a change of its incident', async (t) => {
  const id = t.open(crash(), REPAIRING)
  // The monotonic clock of a real machine counts fractions of a millisecond.
  const { monotonic } = t.clock
  t.clock.monotonic = () => monotonic() + 0.25
  t.turn(id, 'present')
  assert.equal(await t.pass(seconds(40)), ['28 303 web crashed'])
})

timing('a quick repair is one message with cause and repair', async (t) => {
  const id = t.open(crash(), REPAIRING)
  await t.pass(seconds(12))
  t.turn(id, 'clearing')
  t.repair(id)
  await t.pass(seconds(20))
  t.end(id)
  assert.equal(await t.pass(hours(1)), ['12 Resolved: 303 web is back'])
  assert.is(t.got[0]!.text, 'It crashed, and Jarvis started it. It was down for 12\u2009s.')
})

timing(
  'a slow repair delays the alarm by less than 30 s, and is named in the recovery',
  async (t) => {
    const id = t.open(crash(), REPAIRING)
    await t.pass(seconds(50))
    t.end(id)
    await t.pass(seconds(1))
    t.repair(id)
    assert.equal(await t.pass(hours(1)), [
      '28 303 web crashed',
      '51 Resolved: The problem “303 web crashed” has ended',
    ])
    assert.match(t.got[1]!.text, 'Jarvis started it.')
  },
)

timing(
  'no alarm leaves for a problem that is gone, and its recovery tells the cause',
  async (t) => {
    t.choose(['critical'])
    const id = t.open(crash(), REPAIRING)
    await t.pass(seconds(20))
    t.turn(id, 'clearing')
    await t.pass(seconds(20))
    t.statuses.clear()
    t.end(id)
    assert.equal(await t.pass(hours(1)), ['40 Resolved: The problem “303 web crashed” has ended'])
  },
)

timing('the second repair of a warning that has sent no alarm is reported too', async (t) => {
  for (const messages of [1, 2]) {
    const id = t.open(other('node.silent', 'sends no readings', 'warn'), { is: 'repairing' })
    await t.pass(seconds(5))
    t.end(id)
    t.repair(id)
    assert.is((await t.pass(minutes(2))).length, messages)
  }
})

timing('a problem that returns right after its repair gets a new alarm', async (t) => {
  const id = t.open(crash(), REPAIRING)
  t.turn(id, 'clearing')
  t.repair(id)
  await t.pass(seconds(10))
  t.turn(id, 'present')
  assert.equal(await t.pass(seconds(5)), ['0 Resolved: 303 web is back', '10 303 web crashed'])
})

timing(
  'the wait ends when the repair cannot run, and the alarm says what is missing',
  async (t) => {
    const id = t.open({ ...crash(), nextStep: 'Jarvis has no SSH key.' }, REPAIRING)
    t.statuses.set(id, undefined)
    await t.pass(seconds(40))
    assert.equal(
      t.got.map(({ afterS }) => afterS <= 1),
      [true],
    )
    assert.match(t.got[0]!.text, 'Jarvis has no SSH key.')
  },
)

for (const problem of [crash(), other('guest.disk', 'is 90 % full', 'warn')])
  timing(`the request of a runbook and its cause are one message: ${problem.kind}`, async (t) => {
    const id = t.open(problem, REPAIRING)
    t.bus.emit('approval.requested', request)
    t.statuses.set(id, { is: 'approval', approval: 7 })
    await t.pass(minutes(1))
    assert.equal(
      t.got.map(({ subject }) => subject),
      [`${headlineOf(problem)}. Approval required: Reset 303 web`],
    )
    assert.match(t.got[0]!.url, /\/approvals\/7$/)
    assert.match(t.got[0]!.text, 'Out of memory')
  })

timing('other requests leave by themselves, with a short title', async (t) => {
  const label = 'Edit {"file_path":"src/photos.js","old_string":"a"}, in dev'
  t.bus.emit('approval.requested', {
    ...request,
    id: 8,
    tool: 'claude_answer',
    label,
    by: 'Claude',
  })
  t.bus.emit('approval.requested', request)
  assert.equal(await t.pass(seconds(5)), [
    '0 Claude wants to edit src/photos.js',
    '3 Approval required: Reset 303 web',
  ])
})

timing('a new channel hears of a failed backup at once, and not of high load', async (t) => {
  t.open(other('backup.failed', 'was not backed up', 'warn'))
  t.open(other('node.cpu', 'is busy', 'warn'))
  assert.equal(await t.pass(hours(1)), ['0 pve was not backed up'])
})

timing('a channel for critical alerts hears when the repair of a warning gives up', async (t) => {
  t.choose(['critical', 'over'])
  const id = t.open(other('node.silent', 'sends no readings', 'warn'), REPAIRING)
  await t.pass(seconds(40))
  t.bus.emit('incident.escalated', {
    incident: id,
    target: '',
    text: '',
    failure: 'The restart has failed.',
  })
  // The message waits 28 s for the result of the repair that runs next.
  assert.equal(await t.pass(minutes(20)), ['68 Not repaired: pve sends no readings'])
  assert.match(t.got[0]!.text, 'The restart has failed.')
})

timing('a past event is one message, without reminders or a recovery', async (t) => {
  const id = t.open(other('node.restarted', 'restarted unexpectedly', 'crit'))
  await t.pass(minutes(40))
  t.end(id)
  assert.equal(await t.pass(minutes(40)), ['0 pve restarted unexpectedly'])
})

timing('an offline node has its own message, ahead of all digests', async (t) => {
  for (let vmid = 100; vmid < 140; vmid++) {
    t.open(crash(vmid))
    t.open({ ...other('backup.failed', 'was not backed up', 'warn'), id: `backup ${vmid}` })
  }
  t.open(other('node.lost', 'is offline', 'crit'))
  assert.equal(await t.pass(seconds(5)), [
    '0 pve is offline',
    '0 40 messages: 100 web crashed',
    '0 40 messages: pve was not backed up',
  ])
  assert.is(t.got[1]!.parts!.length, 40)
})

timing('three hosts or three guests are one message, with a line for each', async (t) => {
  for (const host of ['nas', 'printer', 'router']) t.open(hostDown(host))
  for (const vmid of [100, 101, 102]) t.open(crash(vmid))
  assert.equal(await t.pass(seconds(5)), [
    '0 3 messages: 100 web crashed',
    '0 3 messages: nas is down',
  ])
  assert.is(t.got[0]!.text, '- 100 web crashed\n- 101 web crashed\n- 102 web crashed')
  assert.is(t.got[1]!.text, '- nas is down\n- printer is down\n- router is down')
})

timing('two hosts, two guests and three nodes each have their own message', async (t) => {
  for (const host of ['nas', 'printer']) t.open(hostDown(host))
  for (const vmid of [100, 101]) t.open(crash(vmid))
  for (const name of ['pve1', 'pve2', 'pve3'])
    t.open({ ...other('node.lost', 'is offline', 'crit'), id: name, object: `node/${name}`, name })
  assert.is((await t.pass(seconds(5))).length, 7)
})

timing('the recovery follows a critical alarm in the quiet hours too', async (t) => {
  t.alerts().setQuietHours({ from: 11 * 60, until: 14 * 60 })
  const id = t.open(crash())
  await t.pass(seconds(5))
  t.end(id)
  assert.is((await t.pass(seconds(5))).length, 2)
})

timing('a message that a crash interrupted is sent at the start, with the same id', async (t) => {
  t.open(crash())
  await t.pass(seconds(1))
  t.db.run(`update alerts set state = 'sending', due_at = due_at + 300000 where state = 'sent'`)
  await t.restart()
  assert.equal(await t.pass(0), ['0 303 web crashed', '1 303 web crashed'])
  assert.is(t.got[0]!.id, t.got[1]!.id)
})

for (const [remembered, used] of [
  ['https://nas.home:8443', 'https://nas.home:8443'],
  ['http://nas.home', 'http://nas.home'],
  ['http://10.0.0.5:8040', 'https://10.0.0.5:8040'],
])
  timing(`after an admin was at ${remembered}, links use ${used}`, async (t) => {
    t.alerts().rememberAddress(remembered)
    await t.restart()
    const id = t.open(crash())
    await t.pass(0)
    assert.is(t.got[0]!.url, `${used}/incidents/${id}`)
  })

timing('an alert quotes the line of a log, unless the owner keeps logs out', async (t) => {
  const evidence = logEvidence({ line: 'kvm: no bus' })
  const id = t.open({ ...crash(), evidence })
  await t.pass(minutes(2))
  await t.restart(true)
  t.end(id)
  await t.pass(minutes(2))
  t.open({ ...crash(304), evidence })
  await t.pass(minutes(2))
  assert.equal(
    t.got.map(({ text }) => text.includes('Its log says: "kvm: no bus"')),
    [true, false, false],
  )
})

timing.run()
