/**
 * A simulated week with the defaults of the product: rules, incidents, alerts and the daily report, over a
 * real HTTP server. Only the snapshots and the time are made up.
 */

import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { loadConfig } from '../../../../lib/base/config/config.ts'
import { createBus } from '../../../../lib/base/event-bus.ts'
import type { Events } from '../../../../lib/base/events/types.ts'
import { createLog } from '../../../../lib/base/log.ts'
import { createSchedule } from '../../../../lib/base/periodic/timer.ts'
import { titleOf } from '../../../../lib/base/sentences/incidents.ts'
import { headlineOf } from '../../../../lib/base/sentences/problem.ts'
import type { ClusterSnapshot, GuestState, NodeState } from '../../../../lib/cluster/state/types.ts'
import { createAlerts } from '../../../../lib/incidents/alerts/alerts.ts'
import { firstTopics } from '../../../../lib/incidents/alerts/channels/registry.ts'
import { createGuestEnds } from '../../../../lib/incidents/guest-ends.ts'
import { createIncidents } from '../../../../lib/incidents/incidents.ts'
import { type ReportContext, sendReport } from '../../../../routes/report/report.ts'
import { messageMail } from '../../../../views/alerts/mail.ts'
import { fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'
import { probed } from '../../../support/incidents.ts'
import { calmEvening } from '../../../support/snapshots.ts'
import { until } from '../../../support/until.ts'

const root = join(import.meta.dirname, '../../../..')
const MONDAY = Date.parse('2026-11-16T00:00:00Z')
/** Between two polls: short ones near a change, because more of them would only make the test longer. */
const FINE = seconds(20)
const COARSE = minutes(5)
const GiB = 2 ** 30

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

/** What is different from a well cluster between `from` and `until`, in ms since Monday. */
type Change = {
  from: number
  until: number
  node?: [name: string, Partial<NodeState>]
  guest?: [vmid: number, Partial<GuestState>]
  /** Used part of the shared storage. */
  storage?: number
  /** The guest ends without a task. */
  crash?: number
}

type Got = { at: number; subject: string; text: string; topic: string }

/** Five guests on four nodes, all well, at a moment. */
const clusterAt = (now: number, changes: readonly Change[]): ClusterSnapshot => {
  const calm = calmEvening()
  const active = changes.filter((c) => now - MONDAY >= c.from && now - MONDAY < c.until)
  const parts = Object.fromEntries(
    Object.entries(calm.parts).map(([name, part]) => [name, { ...part, at: now }]),
  ) as ClusterSnapshot['parts']
  const share = active.find((c) => c.storage)?.storage ?? 0.6
  const off = { condition: 'stopped', word: 'stopped' } as const
  return {
    ...calm,
    now,
    parts,
    nodes: calm.nodes.map((node) => ({
      ...node,
      ...active.find((c) => c.node?.[0] === node.name)?.node?.[1],
    })),
    guests: calm.guests.map((guest) => ({
      ...guest,
      lock: undefined,
      ...active.find((c) => c.guest?.[0] === guest.vmid)?.guest?.[1],
      ...(active.some((c) => c.crash === guest.vmid) && off),
    })),
    storages: calm.storages.map((storage) => ({
      ...storage,
      fullInDays: undefined,
      use: { used: (storage.shared ? share : 0.5) * 1000 * GiB, total: 1000 * GiB },
    })),
    tasks: [],
    backups: calm.backups.map((backup) => ({
      ...backup,
      last: { at: now - hours(12), storage: 'cluster-backup', size: 3 * GiB },
      uncovered: false,
    })),
  }
}

const stepAt = (at: number, changes: readonly Change[]): number => {
  const edges = changes.flatMap(({ from, until }) => [from, until])
  return edges.some((edge) => at >= edge - COARSE && at < edge + minutes(3)) ? FINE : COARSE
}

const receive = async (now: () => number) => {
  const got: Got[] = []
  const server = createServer(async (request, response) => {
    const parts: Buffer[] = []
    for await (const part of request) parts.push(part as Buffer)
    got.push({ at: now() - MONDAY, ...JSON.parse(Buffer.concat(parts).toString()) })
    response.end()
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  return {
    got,
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    async close() {
      server.closeAllConnections()
      await new Promise((done) => server.close(done))
    },
  }
}

/** Plays seven days; returns every message, every incident, and the memory in use after each day. */
const playWeek = async (changes: readonly Change[]) => {
  const clock = fakeClock(MONDAY)
  const hook = await receive(clock.now)
  const db = await openTestDb()
  const bus = createBus<Events>((kind, error) => assert.unreachable(`${kind}: ${error}`))
  const log = createLog(clock, { write() {} })
  let current = clusterAt(clock.now(), changes)
  const snapshot = () => current
  const shared = { db, clock, log, bus, snapshot }
  const ends = createGuestEnds({
    ...shared,
    shouldRun: (vmid) => vmid !== 100,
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
    secret: () => hook.url,
    mailHtml: (message) => messageMail(message),
  })
  alerts.start('http://jarvis.home')
  alerts.add(
    { kind: 'webhook', name: 'hook', settings: {}, topics: firstTopics('webhook') },
    'alice',
  )
  const config = { ...loadConfig({ root, env: { JARVIS_LAB: '1' } }), timeZone: 'UTC' }
  const context = {
    ...{ clock, config, incidents, alerts, cluster: { snapshot } },
    safety: { approvals: { countWaiting: () => 0 } },
    checks: { list: () => [] },
    events: { query: () => [] },
    projects: { changesSince: () => [] },
    llm: { costs: () => ({ today: { usd: 0 } }) },
  } as unknown as ReportContext & { alerts: typeof alerts }
  const schedule = createSchedule({ clock, log, db })
  const [hour, minute] = config.report.at.split(':')
  schedule.every('report', { cron: `${minute} ${hour} * * *`, timeZone: 'UTC' }, () =>
    sendReport(context, 'http://jarvis.home'),
  )
  schedule.start()

  const isSending = () => db.first(`select 1 from alerts where state = 'sending'`) !== undefined
  const poll = async () => {
    const before = current
    current = clusterAt(clock.now(), changes)
    for (const { vmid, name, node, condition } of current.guests) {
      const from = before.guests.find((g) => g.vmid === vmid)!.condition
      if (from !== condition) bus.emit('guest.condition', { vmid, name, node, from, to: condition })
    }
    await clock.advance(0)
    bus.emit('cluster.polled', { version: current.version, changed: [] } as never)
    await until(() => !isSending())
  }
  const memory: number[] = []
  for (let day = 0; day < 7; day++) {
    while (clock.now() - MONDAY < days(day + 1)) {
      await clock.advance(stepAt(clock.now() - MONDAY, changes))
      await poll()
    }
    collectGarbage()
    memory.push(process.memoryUsage().heapUsed)
  }
  const all = [...incidents.active(), ...incidents.ended({ limit: 1000 })]
  await schedule.stop()
  await alerts.close()
  for (const part of [ends, incidents, db]) part.close()
  await hook.close()
  return { got: hook.got, incidents: all, memory, timers: clock.waiting() }
}

const week = suite('a simulated week')

const dayOf = ({ at }: { at: number }) => Math.floor(at / days(1))
const isReport = ({ topic }: Got) => topic === 'report'
const mib = (bytes: number) => bytes / 2 ** 20

/** What happens in every home: load at night, a restart for updates, a reading that is missed. */
const ordinary: Change[] = Array.from({ length: 7 }, (_, day) => days(day)).flatMap((day) => [
  { from: day + hours(2), until: day + hours(2) + minutes(9), node: ['pve', { cpu: 0.99 }] },
  { from: day + hours(2), until: day + hours(2.5), guest: [103, { cpu: 1 }] },
  { from: day + hours(9), until: day + hours(9) + FINE, node: ['agent', { reach: 'unknown' }] },
])
const restart: Change = {
  from: days(5) + hours(10),
  until: days(5) + hours(10) + minutes(4),
  node: ['Home', { reach: 'offline', planned: 'reboot', cpu: undefined }],
}

week('a quiet week brings at most one alert, and a report each day', async () => {
  const { got, memory, timers } = await playWeek([...ordinary, restart])
  const alerts = got.filter((message) => !isReport(message))
  assert.ok(alerts.length <= 1, JSON.stringify(alerts))
  assert.is(got.filter(isReport).length, 7)
  assert.is(timers, 0)
  assert.ok(mib(memory[6]! - memory[1]!) < 2, `MiB after each day: ${memory.map(mib)}`)
})

/** Two that cannot wait and three that can, at other hours each day. */
const badDay = (day: number): Change[] => {
  const at = (hour: number) => days(day) + hours((hour + day * 3) % 24)
  const lasts = (from: number, ms: number) => ({ from, until: from + ms })
  return [
    { ...lasts(at(1), minutes(8)), crash: 303 },
    { ...lasts(at(5), minutes(9)), node: ['agent1', { reach: 'offline' }] },
    { ...lasts(at(9), hours(2)), storage: 0.87 + day / 100 },
    { ...lasts(at(14), minutes(40)), node: ['pve', { cpu: 0.99 }] },
    { ...lasts(at(19), hours(1)), guest: [302, { disk: { used: 7.2 * GiB, total: 8 * GiB } }] },
  ]
}

week(
  'five incidents a day bring an alert and a recovery for the critical two; none is left out',
  async () => {
    const bad = Array.from({ length: 7 }, (_, day) => badDay(day)).flat()
    const { got, incidents, memory } = await playWeek([...ordinary, ...bad])
    const told = incidents.filter((incident) => incident.severity !== 'info')
    assert.is(told.length, 35, JSON.stringify(told.map((i) => `${i.name} ${i.says}`)))
    for (let day = 0; day < 7; day++) {
      const alerts = got.filter((message) => dayOf(message) === day && !isReport(message))
      assert.ok(alerts.length <= 4, JSON.stringify(alerts))
    }
    for (const incident of told) {
      const { name, says, severity, seenSince, openedAt } = incident
      const since = Math.min(seenSince, openedAt) - MONDAY
      const soon = severity === 'crit' ? minutes(2) : days(1) + minutes(1)
      const message = got.find(
        ({ at, subject, text }) =>
          at >= since &&
          at <= since + soon &&
          [headlineOf(incident), titleOf(incident)].some((words) =>
            `${subject}\n${text}`.includes(words),
          ),
      )
      if (since + soon < days(7)) assert.ok(message, `${name} ${says} at ${since / hours(1)} h`)
    }
    assert.ok(mib(memory[6]! - memory[1]!) < 2, `MiB after each day: ${memory.map(mib)}`)
  },
)

week.run()
