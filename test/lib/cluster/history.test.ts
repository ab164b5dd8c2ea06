import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../lib/base/log.ts'
import { createHistory } from '../../../lib/cluster/history/history.ts'
import type { RrdSample } from '../../../lib/cluster/proxmox/types.ts'
import { curvesOf } from '../../../routes/cluster/load-history.ts'
import { fakeClock, NOON } from '../../support/clock.ts'
import {
  appError,
  fakeSource,
  freshDb,
  GiB,
  guestRow,
  nodeGoes,
  stage,
  world,
} from './fake-cluster.ts'

const history = suite('history')

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

history('a sample per minute is the mean of its readings', async () => {
  const s = await stage()
  const guest = s.w.resources.guests[0]!
  guest.cpu = 0.2
  await s.clock.advance(30_000)
  guest.cpu = 0.4
  await s.clock.advance(29_000)
  const { values, times } = s.cluster.history.series('guest/100', 'cpu', {
    from: NOON,
    to: NOON + MINUTE,
    step: 60,
  })
  assert.equal(times, [NOON])
  // Polls at 0 s (0.1), 5-30 s (6 of 0.2) and 35-55 s (5 of 0.4).
  assert.ok(Math.abs(values[0]! - (0.1 + 6 * 0.2 + 5 * 0.4) / 12) < 1e-6)
  await s.end()
})

history('the sparkline of a guest has a gap while it is off, but not while it idles', async () => {
  const s = await stage()
  s.w.resources.guests[0]!.cpu = 0
  await s.clock.advance(3 * MINUTE)
  const { guests } = curvesOf(s.cluster, s.cluster.snapshot(), s.clock.now(), 'UTC')
  assert.equal([guests.get('100')!.at(-1), guests.get('303')!.at(-1)], [0, null])
  await s.end()
})

history('missed polls stay a gap', async () => {
  const s = await stage()
  await s.clock.advance(2 * MINUTE)
  s.w.faults.all = appError('unreachable')
  await s.clock.advance(3 * MINUTE)
  delete s.w.faults.all
  await s.clock.advance(3 * MINUTE)
  const { values } = s.cluster.history.series('node/Home', 'cpu', {
    from: NOON,
    to: NOON + 8 * MINUTE,
    step: 60,
  })
  assert.equal(
    values.map((v) => v !== null),
    [true, true, true, false, false, true, true, true],
  )
  await s.end()
})

history('a guest on an offline node leaves a gap, a stopped one uses nothing', async () => {
  const s = await stage()
  nodeGoes(s.w, 'pve', false)
  await s.clock.advance(3 * MINUTE)
  const span = { from: NOON + MINUTE, to: NOON + 3 * MINUTE, step: 60 }
  assert.equal(s.cluster.history.series('guest/300', 'cpu', span).values, [null, null])
  assert.equal(s.cluster.history.series('guest/303', 'netin', span).values, [0, 0])
  await s.end()
})

history('a restart keeps the samples, per minute and per quarter of an hour', async () => {
  let s = await stage()
  await s.clock.advance(40 * MINUTE)
  const minutes = { from: NOON, to: NOON + 40 * MINUTE, step: 60 }
  const quarters = { from: NOON, to: NOON + 30 * MINUTE, step: 900 }
  const before = s.cluster.history.series('guest/100', 'memory', minutes)
  s = await s.restart()
  assert.equal(s.cluster.history.series('guest/100', 'memory', minutes), before)
  assert.is(before.values.filter((v) => v === null).length, 0)
  assert.equal(s.cluster.history.series('guest/100', 'memory', quarters).values, [GiB, GiB])
  await s.end()
})

history('the rate of a guest is computed with the time of its own counters', async () => {
  const s = await stage()
  const guest = s.w.resources.guests[0]!
  for (let i = 0; i < 12; i++) {
    // Proxmox renews the list each ten seconds: every other poll sees the same counters.
    if (i % 2 === 0) {
      guest.uptime = (guest.uptime ?? 0) + 10
      guest.netin = (guest.netin ?? 0) + 50_000
      guest.netout = (guest.netout ?? 0) + 10
    }
    await s.clock.advance(5000)
  }
  assert.equal(s.cluster.guest(100)?.net, { in: 5017.6, out: 0 })
  const span = { from: NOON, to: NOON + MINUTE, step: 60 }
  assert.equal(s.cluster.history.series('guest/100', 'netin', span).values, [5000])
  assert.equal(s.cluster.history.series('guest/100', 'netout', span).values, [1])
  await s.end()
})

const rrd = (from: number, to: number, step: number, value: number): RrdSample[] =>
  Array.from({ length: (to - from) / step / 1000 }, (_, i) => ({
    time: from / 1000 + i * step,
    cpu: value,
    memused: value * GiB,
    mem: value * GiB,
    netin: 1,
    netout: 2,
  }))

history('RRD data fills the time before the start and never overwrites samples', async () => {
  const w = world()
  const clock = fakeClock(NOON + 30_000)
  w.rrd = (_subject, timeframe) =>
    timeframe === 'day' ? rrd(NOON - DAY, NOON + 2 * MINUTE, 60, 0.5) : []
  const s = await stage(w, clock)
  await clock.advance(MINUTE)
  const { series } = s.cluster.history
  const back = series('node/Home', 'memory', { from: NOON - 10 * MINUTE, to: NOON, step: 60 })
  assert.equal(
    back.values,
    back.times.map(() => 0.5 * GiB),
  )
  const span = { from: NOON, to: NOON + MINUTE, step: 60 }
  assert.ok(Math.abs(series('node/Home', 'cpu', span).values[0]! - 0.2) < 1e-6, 'measured here')
  await s.cluster.history.load('guest/100', NOON - DAY)
  const day = series('guest/100', 'cpu', { from: NOON - 23 * HOUR, to: NOON, step: 900 })
  assert.is(day.values.filter((v) => v === 0.5).length, 92)
  await s.end()
})

history('coarse RRD data of a month fills only the samples per quarter of an hour', async () => {
  const w = world()
  w.rrd = (subject, timeframe) =>
    subject === 'node/Home' && timeframe === 'month'
      ? rrd(NOON - 29 * DAY, NOON - 2 * HOUR, 1800, 0.25)
      : []
  const s = await stage(w)
  await s.clock.advance(MINUTE)
  assert.not.ok(w.calls.includes('rrd node/Home month'))
  await s.cluster.history.load('node/Home', NOON - 7 * DAY)
  const { series } = s.cluster.history
  const week = series('node/Home', 'cpu', { from: NOON - 7 * DAY, to: NOON - 3 * HOUR, step: 900 })
  assert.is(week.values.filter((v) => v !== 0.25).length, 0)
  const hour = series('node/Home', 'cpu', { from: NOON - 4 * HOUR, to: NOON - 3 * HOUR, step: 60 })
  assert.is(hour.values.filter((v) => v !== null).length, 0)
  await s.end()
})

const guestReads = (w: { calls: string[] }) => w.calls.filter((c) => /^rrd guest/.test(c))

const crowded = (count: number) => {
  const w = world()
  w.resources.guests = Array.from({ length: count }, (_, i) => guestRow(1000 + i))
  w.rrd = (subject, timeframe) =>
    subject.startsWith('guest') ? rrd(NOON - (timeframe === 'day' ? DAY : HOUR), NOON, 60, 0.5) : []
  return stage(w)
}

history('the RRD data of guests is not read while nobody looks', async () => {
  const s = await crowded(30)
  await s.clock.advance(5 * MINUTE)
  assert.equal(guestReads(s.w), [])
  await s.end()
})

history('a long answer delays the next read after a start', async () => {
  const w = world()
  w.rrd = (_, timeframe) => (timeframe === 'day' ? rrd(NOON - DAY, NOON, 60, 0.5) : [])
  const s = await stage(w)
  const reads = () => w.calls.filter((c) => /^rrd .* (day|month)$/.test(c)).length
  await s.clock.advance(4000)
  assert.is(reads(), 1)
  await s.clock.advance(1000)
  assert.is(reads(), 2)
  await s.end()
})

history('sparklines fill one after the other, however often they are drawn', async () => {
  const s = await crowded(60)
  const draw = () => curvesOf(s.cluster, s.cluster.snapshot(), s.clock.now(), 'UTC').guests
  assert.is(draw().get('1059')![0], null)
  for (let second = 0; second < 45; second++) {
    const before = guestReads(s.w).length
    draw()
    await s.clock.advance(1000)
    assert.ok(guestReads(s.w).length - before <= 2)
  }
  assert.is(draw().get('1059')![0], 0.5)
  assert.is(guestReads(s.w).filter((c) => c.endsWith(' hour')).length, 60)
  assert.is(guestReads(s.w).length, 60)
  await s.end()
})

history(
  'the hours that sparklines have read are written together, when the hour ends',
  async () => {
    const s = await crowded(3)
    const stored = () =>
      s.db.all("select 1 from samples where subject like 'guest/%' and step = 60 and start < ?", [
        NOON,
      ])
    curvesOf(s.cluster, s.cluster.snapshot(), s.clock.now(), 'UTC')
    await s.clock.advance(10_000)
    assert.equal([guestReads(s.w).length, stored().length], [3, 0])
    s.cluster.history.record(s.cluster.snapshot(), new Map(), NOON + HOUR)
    assert.is(stored().length, 3)
    await s.end()
  },
)

history('any guest is loaded on demand: once for all who ask, five guests a minute', async () => {
  const s = await crowded(300)
  const { load, series } = s.cluster.history
  const span = { from: NOON - 2 * HOUR, to: NOON - 2 * HOUR + MINUTE, step: 60 }
  await Promise.all([1, 2, 3].map(() => load('guest/1299', span.from)))
  assert.equal(series('guest/1299', 'cpu', span).values, [0.5])
  assert.equal(guestReads(s.w), ['rrd guest/1299 day'])
  await Promise.all(s.w.resources.guests.map(({ vmid }) => load(`guest/${vmid}`, span.from)))
  assert.is(guestReads(s.w).length, 5)
  await s.clock.advance(MINUTE)
  await load('guest/1200', span.from)
  assert.equal(series('guest/1200', 'cpu', span).values, [0.5])
  await s.end()
})

history('a failed read is not repeated at once, and an offline node is not asked', async () => {
  const s = await stage()
  nodeGoes(s.w, 'pve', false)
  await s.clock.advance(MINUTE)
  s.w.faults.all = appError('unreachable')
  for (const vmid of [100, 100, 300, 9]) await s.cluster.history.load(`guest/${vmid}`, NOON - DAY)
  assert.equal(guestReads(s.w), ['rrd guest/100 day'])
  await s.end()
})

/** The history without the poller, so that days pass without a poll every five seconds. */
const alone = async () => {
  const s = await stage()
  const snapshot = s.cluster.snapshot()
  const { db, drop } = await freshDb()
  const clock = fakeClock()
  const room = createHistory({ db, clock, log: silentLog, source: fakeSource(s.w) })
  await s.end()
  return {
    db,
    clock,
    room,
    snapshot,
    /** What a start on the same database finds, while `room` was not stopped. */
    afterCrash(site?: string) {
      const next = createHistory({ db, clock, log: silentLog, source: fakeSource(s.w), site })
      next.start()
      next.stop()
      return next
    },
    note: () => room.record(snapshot, new Map(), clock.now()),
    local: snapshot.storages[0]!.use!,
    end: () => {
      room.stop()
      drop()
    },
  }
}

/** Records twice a minute; the load of guest 100 is the number of the half minute, in 1/1024. */
const recordFor = async (h: Awaited<ReturnType<typeof alone>>, minutes: number) => {
  for (let i = 0; i < minutes * 2; i++) {
    h.snapshot.guests.find(({ vmid }) => vmid === 100)!.cpu = (h.clock.now() - NOON) / 30_000 / 1024
    h.note()
    await h.clock.advance(30_000)
  }
}

history(
  'a crash keeps all but the last five minutes, also if the start is days later',
  async () => {
    const h = await alone()
    // So that each write falls into the middle of a minute.
    await recordFor(h, 0.5)
    h.room.start()
    await recordFor(h, 79)
    const spans = [60, 900].map((step) => ({ from: NOON, to: NOON + 75 * MINUTE, step }))
    const read = ({ series }: typeof h.room) =>
      spans.flatMap((span) => [series('guest/100', 'cpu', span), series('node/Home', 'cpu', span)])
    const before = read(h.room)
    assert.not.ok(before.some(({ values }) => values.includes(null)))
    h.clock.jump(2 * DAY)
    h.afterCrash('berlin')
    assert.equal(read(h.afterCrash()), before)
    assert.equal(h.db.all('select id from recent_samples'), [])
    h.end()
  },
)

history('within an hour, one row is written every five minutes and no block', async () => {
  const h = await alone()
  h.room.start()
  const changes = () => h.db.first<{ n: number }>('select total_changes() n')!.n
  const before = changes()
  await recordFor(h, 27)
  h.room.sweep()
  await recordFor(h, 32)
  assert.is(changes() - before, 11)
  h.end()
})

history('days are written every six hours, also of a guest that has vanished', async () => {
  const h = await alone()
  const days = () => h.db.all(`select 1 from samples where step = 900 and subject = 'guest/100'`)
  const span = { from: NOON, to: NOON + HOUR, step: 900 }
  h.room.start()
  await recordFor(h, 60)
  const before = h.room.series('guest/100', 'cpu', span)
  assert.not.ok(before.values.includes(null))
  await h.clock.advance(4 * HOUR)
  h.room.sweep()
  assert.equal([days().length, h.room.series('guest/100', 'cpu', span)], [0, before])
  await h.clock.advance(HOUR)
  h.room.sweep()
  assert.equal([days().length, h.room.series('guest/100', 'cpu', span)], [1, before])
  assert.equal(h.db.all('select id from recent_samples'), [])
  h.end()
})

history('an hour whose blocks could not be written is stored later', async () => {
  const h = await alone()
  h.room.start()
  await recordFor(h, 59)
  const span = { from: NOON, to: NOON + 55 * MINUTE, step: 60 }
  const before = h.room.series('guest/100', 'cpu', span)
  h.db.exec('pragma query_only = on')
  await recordFor(h, 2)
  h.db.exec('pragma query_only = off')
  h.room.flush()
  assert.equal(h.room.series('guest/100', 'cpu', span), before)
  h.end()
})

history('a storage that fills steadily gets a forecast, a steady one gets none', async () => {
  const h = await alone()
  for (let i = 0; i < 32; i++) {
    h.note()
    await h.clock.advance(15 * MINUTE)
    h.local.used += GiB / 4
    if (i === 20) assert.is(h.room.forecasts().size, 0, 'six hours are needed')
  }
  const perDay = [...h.room.forecasts()].map(([id, bytes]) => [id, Math.round(bytes / GiB)])
  assert.equal(perDay, [['Home/local', 24]])
  h.end()
})

history('a storage with RRD data has a forecast from the start', async () => {
  const w = world()
  // 100 GiB, 20 used now, and a GiB more each day: 80 days are left.
  w.rrd = (subject, timeframe) =>
    subject === 'storage/Home/local' && timeframe === 'month'
      ? Array.from({ length: 1440 }, (_, i) => {
          const ago = (1440 - i) / 48
          return { time: NOON / 1000 - ago * 86_400, used: (20 - ago) * GiB, total: 100 * GiB }
        }).filter((s) => s.used > 0)
      : []
  const s = await stage(w)
  await s.clock.advance(MINUTE)
  const days = s.cluster.snapshot().storages.find((one) => one.id === 'Home/local')?.fullInDays
  assert.ok(days !== undefined && Math.abs(days - 80) <= 1, `${days} days`)
  assert.ok(w.calls.includes('rrd storage/Home/local month'))
  assert.is(
    w.calls.filter((c) => c.includes('cluster-backup month')).length,
    1,
    'a shared one once',
  )
  for (const storage of w.resources.storages) storage.disk = 5 * GiB
  await s.clock.advance(MINUTE)
  const after = s.cluster.snapshot().storages.find((one) => one.id === 'Home/local').fullInDays
  assert.is(after - days, 15, 'a clean-up counts at once')
  await s.end()
})

history('data that is already stored is not requested again after a restart', async () => {
  const w = world()
  w.rrd = (_subject, timeframe) => {
    const step = timeframe === 'day' ? 60 : 1800
    const from = NOON - (timeframe === 'day' ? DAY : 29 * DAY)
    return rrd(from, NOON + HOUR, step, 0.5).map((s) => ({ ...s, used: GiB }))
  }
  const s = await stage(w)
  await s.clock.advance(MINUTE)
  w.calls.length = 0
  const again = await s.restart()
  await again.clock.advance(MINUTE)
  assert.equal(
    w.calls.filter((c) => /^rrd .* (day|month)$/.test(c)),
    [],
  )
  await again.end()
})

history('old samples are deleted', async () => {
  const h = await alone()
  const rows = () => h.db.first<{ n: number }>('select count(*) n from samples')!.n
  for (let i = 0; i < 120; i++) {
    h.note()
    await h.clock.advance(MINUTE)
  }
  h.room.flush()
  const before = rows()
  await h.clock.advance(26 * HOUR)
  assert.ok(h.room.sweep() > 0)
  assert.equal(h.db.all('select distinct step from samples'), [{ step: 900 }])
  assert.ok(rows() < before)
  await h.clock.advance(31 * DAY)
  h.room.sweep()
  assert.is(rows(), 0)
  h.end()
})

history(
  'an unknown subject or metric returns only gaps, and a long time span is limited',
  async () => {
    const s = await stage()
    const span = { from: NOON - HOUR, to: NOON, step: 900 }
    assert.equal(s.cluster.history.series('guest/9', 'cpu', span).values, [null, null, null, null])
    assert.equal(s.cluster.history.series('node/Home', 'used', span).values.length, 4)
    const request = { from: 0, to: NOON, step: 60 }
    assert.is(s.cluster.history.series('node/Home', 'cpu', request).values.length, 3000)
    await s.end()
  },
)

history.run()
