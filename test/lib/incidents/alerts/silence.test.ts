import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { createBus } from '../../../../lib/base/event-bus.ts'
import type { Events } from '../../../../lib/base/events/types.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import type { GuestState, TaskState } from '../../../../lib/cluster/state/types.ts'
import { createAlerts } from '../../../../lib/incidents/alerts/alerts.ts'
import { firstTopics } from '../../../../lib/incidents/alerts/channels/registry.ts'
import { createGuestEnds } from '../../../../lib/incidents/guest-ends.ts'
import { createIncidents } from '../../../../lib/incidents/incidents.ts'
import { messageMail } from '../../../../views/alerts/mail.ts'
import { fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'
import { probed } from '../../../support/incidents.ts'
import { openMailbox } from '../../../support/mailbox.ts'
import { calmEvening } from '../../../support/snapshots.ts'
import { until } from '../../../support/until.ts'

const POLL_MS = seconds(30)
const CRASHED = 'homeassistant ran out of memory and crashed'

const openHome = async () => {
  const clock = fakeClock()
  const db = await openTestDb()
  const bus = createBus<Events>(() => {})
  const mailbox = await openMailbox()
  const cluster = { ...calmEvening(), tasks: [] as TaskState[], storages: [], backups: [] }
  for (const guest of cluster.guests) guest.lock = undefined
  const guest = cluster.guests.find(({ vmid }) => vmid === 303)!
  const shared = { db, clock, log: silentLog, bus, snapshot: () => cluster }
  const ends = createGuestEnds({
    ...shared,
    shouldRun: (vmid) => vmid === 303,
    readSign: async () => 'oom-kill',
  })
  const incidents = createIncidents({
    ...shared,
    sites: [{ snapshot: shared.snapshot, probes: probed({}), ends }],
    own: () => [],
  })
  const alerts = createAlerts({
    ...shared,
    timeZone: 'UTC',
    findIncident: incidents.find,
    isOnHold: (incident) => incidents.isOnHold({ ...incident, id: incident.problem }),
    secret: () => undefined,
    mailHtml: (message) => messageMail(message),
  })
  alerts.start('http://jarvis.home')
  const { settings } = mailbox
  const channel = alerts.add(
    { kind: 'mail', name: 'mail', settings, topics: firstTopics('mail') },
    'alice',
  )
  return { db, clock, bus, cluster, guest, incidents, alerts, channel, mailbox }
}
type Home = Awaited<ReturnType<typeof openHome>>

const silence = suite<Home>('silence')
silence.before.each(async (t) => void Object.assign(t, await openHome()))
silence.after.each(async ({ alerts, mailbox, db }) => {
  await alerts.close()
  await mailbox.close()
  db.close()
})

/** Polls for `ms`; returns the subjects of all mails so far. */
const pass = async ({ clock, cluster, bus, alerts, mailbox }: Home, ms: number) => {
  for (let gone = 0; gone < ms; gone += POLL_MS) {
    await clock.advance(POLL_MS)
    for (const part of Object.values(cluster.parts)) part.at = clock.now()
    bus.emit('cluster.polled', { version: cluster.version, changed: [] } as never)
    await until(() => alerts.latest(100).every(({ state }) => state !== 'sending'))
  }
  return mailbox.mails.map(({ subject }) => subject)
}

const turn = ({ guest, bus }: Home, to: GuestState['condition']) => {
  const { vmid, name, node, condition: from } = guest
  Object.assign(guest, { condition: to, word: to })
  bus.emit('guest.condition', { vmid, name, node, from, to })
}

/** By default a task on the guest that has just ended well. */
const addTask = ({ cluster, guest, clock }: Home, type: string, more: Partial<TaskState> = {}) => {
  const times = { start: clock.now() - seconds(5), end: clock.now() }
  const task = {
    upid: type,
    type,
    node: guest.node,
    object: '303',
    user: 'root@pam',
    outcome: 'ok',
    ...times,
    ...more,
  } as TaskState
  cluster.tasks.unshift(task)
  return task
}
const running = { outcome: 'running', end: undefined } as const

silence('a hold of the node keeps its guests out of the mail until it ends', async (t) => {
  const hold = { object: `node/${t.guest.node}`, reason: 'new disk', madeBy: 'alice' }
  t.incidents.mutes.add({ ...hold, until: t.clock.now() + hours(1) })
  turn(t, 'stopped')
  assert.equal(await pass(t, minutes(59)), [])
  assert.equal(await pass(t, minutes(5)), [`Ongoing: ${CRASHED}`])
})

silence('a weekly maintenance window lasts over midnight, and only on its day', async (t) => {
  // The clock begins on a Friday at noon.
  const repeats = { weekday: 4, from: 23 * 60, until: 12 * 60 + 5 }
  const problem = { kind: 'guest.crashed', object: 'guest/303' } as const
  t.incidents.mutes.add({ object: problem.object, repeats, reason: 'updates', madeBy: 'alice' })
  turn(t, 'stopped')
  assert.equal(await pass(t, minutes(4)), [])
  assert.equal(await pass(t, minutes(3)), [CRASHED])
  t.clock.jump(hours(23))
  assert.not.ok(t.incidents.isOnHold(problem))
  t.clock.jump(hours(6 * 24))
  assert.ok(t.incidents.isOnHold(problem))
})

silence('the owner stops a guest on the page of Proxmox: no problem, no mail', async (t) => {
  addTask(t, 'vzstop')
  turn(t, 'stopped')
  assert.equal(await pass(t, hours(1)), [])
  assert.not.ok(t.incidents.active().some(({ object }) => object === 'guest/303'))
})

const unrelated: [string, string, Partial<TaskState>][] = [
  ['the backup of other guests', 'vzdump', { object: '', ...running }],
  ['the shutdown of another node', 'stopall', { object: '', node: 'elsewhere' }],
  ['a restart a minute ago', 'vzreboot', {}],
]
for (const [what, type, more] of unrelated)
  silence(`${what} hides no crash`, async (t) => {
    addTask(t, type, more)
    await pass(t, seconds(90))
    turn(t, 'stopped')
    assert.equal(await pass(t, minutes(2)), [CRASHED])
  })

silence('a stop before the last start hides no crash', async (t) => {
  addTask(t, 'vzshutdown')
  await pass(t, minutes(1))
  addTask(t, 'vzstart')
  await pass(t, minutes(1))
  turn(t, 'stopped')
  assert.equal(await pass(t, minutes(2)), [CRASHED])
})

silence('a guest is off for its backup in silence, but not afterwards', async (t) => {
  const backup = addTask(t, 'vzdump', { object: '', ...running })
  t.guest.lock = 'backup'
  turn(t, 'stopped')
  assert.equal(await pass(t, minutes(20)), [])
  Object.assign(backup, { outcome: 'ok', end: t.clock.now() })
  t.guest.lock = undefined
  assert.equal(await pass(t, minutes(4)), [CRASHED])
})

silence('an action that did not help ends no reminders, and all are one thread', async (t) => {
  turn(t, 'stopped')
  await pass(t, minutes(2))
  const action = { id: 1, tool: 'guest_start', target: 'guest/303', label: 'Start', by: 'a script' }
  t.bus.emit('action.finished', { ...action, state: 'failed', text: '', tookS: 1 })
  assert.equal(await pass(t, minutes(10)), [CRASHED, `Ongoing: ${CRASHED}`])
  const [first, second] = t.mailbox.mails
  assert.ok(first!.references)
  assert.is(second!.references, first!.references)
})

silence('an accepted warning is told when it becomes critical', async (t) => {
  t.guest.disk = { used: 90, total: 100 }
  await pass(t, minutes(3))
  t.incidents.dismiss(t.incidents.active().find(({ kind }) => kind === 'guest.disk')!.id, 'alice')
  t.guest.disk.used = 99
  assert.match((await pass(t, minutes(1))).join(), /The disk of homeassistant is full/)
})

silence('a hint that becomes a warning reaches the channels for warnings', async (t) => {
  t.cluster.nodes[0]!.root = { used: 73, total: 100 }
  await pass(t, minutes(3))
  t.alerts.update(t.channel.id, { topics: ['warning'] })
  t.cluster.nodes[0]!.root.used = 90
  assert.match((await pass(t, minutes(2))).join(), /The root disk of Home is nearly full/)
})

silence('a person who confirms the own request gets no mail about it', async (t) => {
  const request = {
    tool: 'guest_stop',
    target: 'guest/303',
    by: 'alice',
    isByPerson: true,
  } as const
  t.bus.emit('approval.requested', { ...request, id: 1, label: 'confirmed' })
  t.bus.emit('approval.requested', { ...request, id: 2, label: '303 homeassistant' })
  t.bus.emit('approval.requested', { ...request, id: 3, label: 'in place', isQuestion: true })
  await pass(t, seconds(30))
  t.bus.emit('approval.ended', { ...request, id: 1, label: 'confirmed', state: 'used' })
  assert.equal(await pass(t, minutes(3)), ['Approval required: Force stop 303 homeassistant'])
})

silence('a login that was made without a password is told while it can be refused', async (t) => {
  const by = { by: 'command line', byKind: 'token' } as const
  t.bus.emit('account.password', { ...by, name: 'bob', isConfirmed: true })
  t.bus.emit('account.created', { ...by, name: 'mallory', role: 'admin', isConfirmed: false })
  assert.equal(await pass(t, minutes(1)), ['A new login of mallory waits for a confirmation'])
})

silence('one wrong address does not make the others get a mail every hour', async (t) => {
  const to = 'alice@example.org, nobody@example.org'
  t.alerts.update(t.channel.id, { settings: { ...t.mailbox.settings, to } })
  t.alerts.tell({ topic: 'report', severity: 'info', subject: 'Once', text: '' })
  assert.equal(await pass(t, minutes(70)), ['Once'])
  assert.match(t.alerts.find(t.channel.id)!.error!, 'nobody@example.org')
})

silence('a full disk is told past the outbox, and what waits leaves afterwards', async (t) => {
  t.bus.emit('approval.requested', {
    id: 1,
    tool: 'guest_start',
    target: 'guest/303',
    label: '303',
    by: 'alice',
    isByPerson: true,
  })
  await pass(t, POLL_MS)
  t.db.run('pragma query_only = on')
  for (let i = 0; i < 2; i++) t.bus.emit('disk.full', { text: 'The disk is full.' })
  await pass(t, minutes(3))
  await until(() => t.mailbox.mails.length > 0)
  t.db.run('pragma query_only = off')
  assert.equal(await pass(t, minutes(2)), [
    'Jarvis cannot save anything',
    'Approval required: Start 303',
  ])
})

silence('a disk that fails for the second time in a day is told again', async (t) => {
  for (const told of [1, 2]) {
    t.bus.emit('disk.full', { text: 'The disk is full.' })
    await pass(t, minutes(6))
    await until(() => t.mailbox.mails.length === told)
    t.bus.emit('disk.back', {})
  }
})

silence('an order with a time that did not run is told', async (t) => {
  t.bus.emit('order.missed', { conversation: 1, order: 'back up 302 tonight', why: 'No room.' })
  assert.equal(await pass(t, minutes(2)), ['Not carried out: back up 302 tonight'])
})

silence.run()
