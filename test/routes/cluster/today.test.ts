/** The events of today and the curves of the last hour. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { History } from '../../../lib/cluster/history/history.ts'
import { createIncidentStore } from '../../../lib/incidents/store.ts'
import { curvesOf } from '../../../routes/cluster/load-history.ts'
import { extraOf } from '../../../routes/cluster/panel-data.ts'
import { midnightOf, todayForEverybody, todayOf } from '../../../routes/cluster/today.ts'
import { NOON } from '../../support/clock.ts'
import { incidentOf } from '../../support/incidents.ts'
import { openSite } from '../../support/site.ts'
import { calmEvening, eightHundred } from '../../support/snapshots.ts'

const today = suite('events and curves of today')

/** A history whose load is the minute of the hour; it records its calls. */
const counting = () => {
  const asked: string[] = []
  const series: History['series'] = (subject, _, { from, to, step }) => {
    asked.push(subject)
    const times = Array.from({ length: Math.ceil((to - from) / (step * 1000)) }, (_, i) => from + i)
    return { times, values: times.map((_, i) => (i === times.length - 1 ? null : 0.5)) }
  }
  return { asked, history: { series, fillCount: () => 0 } as unknown as History }
}

today('midnight depends on the configured time zone, not on that of the machine', () => {
  const at = Date.parse('2026-11-20T23:30:15.250Z')
  const iso = (zone: string) => new Date(midnightOf(at, zone)).toISOString()
  assert.is(iso('UTC'), '2026-11-20T00:00:00.000Z')
  assert.is(iso('Europe/Berlin'), '2026-11-20T23:00:00.000Z')
  assert.is(iso('America/New_York'), '2026-11-20T05:00:00.000Z')
  assert.is(iso('Asia/Kolkata'), '2026-11-20T18:30:00.000Z')
})
today('events before midnight are left out', async () => {
  const site = await openSite()
  site.bus.emit('node.lost', { node: 'agent1' })
  await site.clock.advance(13 * 3_600_000)
  site.bus.emit('node.lost', { node: 'agent' })
  assert.is(todayOf(site.needs, site.clock.now()).warnings, 1)
  await site.close()
})
today(
  'warnings are counted beyond the events that are read, for viewers without logins',
  async () => {
    const site = await openSite()
    const counts = (openOnly = false) => todayOf(site.needs, site.clock.now(), openOnly)
    for (let n = 0; n < 70; n++) site.bus.emit('node.lost', { node: 'agent1' })
    for (let n = 0; n < 70; n++) site.bus.emit('node.back', { node: 'agent1' })
    site.bus.emit('account.password', { name: 'alice', from: '192.0.2.1' })
    assert.equal(
      [counts(), counts(true), todayForEverybody(counts())].map(({ warnings }) => warnings),
      [71, 70, 70],
    )
    await site.close()
  },
)
today('resolved incidents are counted since midnight, beyond the rows shown', async () => {
  const site = await openSite()
  const store = createIncidentStore(site.db)
  const midnight = midnightOf(site.clock.now(), 'UTC')
  for (let n = -1; n < 8; n++) {
    const problem = { ...incidentOf('303 homeassistant'), id: `problem ${n}` }
    store.end(store.open({ problem, since: 0 }, 0, 0).id, midnight + n, { cause: { is: 'itself' } })
  }
  assert.is(extraOf(site.needs, false).resolvedToday(), 8)
  await site.close()
})
today('curves are read once a minute, and again when a guest appears or goes', () => {
  const { asked, history } = counting()
  const calm = calmEvening()
  const past = curvesOf({ history }, calm, NOON, 'UTC')
  assert.is(past.nodes.size, 4)
  assert.is(past.guests.size, 5)
  assert.is(past.guests.get('303')?.length, 48)
  // The minute that has just begun is not a gap.
  assert.is(past.nodes.get('pve')?.at(-1), 0.5)
  const first = asked.length
  assert.is(curvesOf({ history }, calm, NOON + 30_000, 'UTC'), past)
  assert.is(asked.length, first)
  curvesOf({ history }, { ...calm, guests: calm.guests.slice(1) }, NOON + 30_000, 'UTC')
  assert.ok(asked.length > first)
  const second = asked.length
  curvesOf({ history }, calm, NOON + 60_000, 'UTC')
  assert.ok(asked.length > second)
})
today('with 800 guests no guest curves are read', () => {
  const { asked, history } = counting()
  curvesOf({ history }, eightHundred(), NOON, 'UTC')
  assert.equal(
    asked.filter((subject) => subject.startsWith('guest/')),
    [],
  )
})

today.run()
