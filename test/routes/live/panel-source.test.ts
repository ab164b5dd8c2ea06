/** The panels as live lists: rows are compared before they are rendered. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DEFAULTS, type Thresholds } from '../../../lib/incidents/thresholds.ts'
import { ROWS_PER_UPDATE, withFiguresInTurn } from '../../../routes/live/figures-in-turn.ts'
import { type LiveSource, livePanel } from '../../../routes/live/panel-source.ts'
import type { Html } from '../../../views/layout.ts'
import { approvals } from '../../../views/panels/approvals.ts'
import { backups } from '../../../views/panels/backups.ts'
import { costs } from '../../../views/panels/costs.ts'
import { events } from '../../../views/panels/events.ts'
import { guests } from '../../../views/panels/guests.ts'
import { hudGuests } from '../../../views/panels/hud-guests.ts'
import { jarvis } from '../../../views/panels/jarvis.ts'
import { nodes } from '../../../views/panels/nodes.ts'
import { power } from '../../../views/panels/power.ts'
import { quorum } from '../../../views/panels/quorum.ts'
import { storage } from '../../../views/panels/storage.ts'
import { tasks } from '../../../views/panels/tasks.ts'
import { temperatures } from '../../../views/panels/temperatures.ts'
import type { PanelData } from '../../../views/panels/types.ts'
import { NOON } from '../../support/clock.ts'
import { someCosts } from '../../support/costs.ts'
import * as cast from '../../support/snapshots.ts'

const source = suite('live panels')

const extra: PanelData = {
  now: NOON,
  thresholds: () => DEFAULTS,
  timeZone: 'UTC',
  costs: someCosts(),
  events: [{ id: 1, at: NOON, kind: 'node.lost', severity: 'crit', payload: { node: 'agent1' } }],
  waiting: [
    {
      id: 7,
      card: 'a',
      tool: 'guest_delete',
      args: { vmid: 100 },
      target: 'guest/100',
      label: '100 Ubuntu-Desktop',
      tier: 'RED',
      risk: 'RED',
      by: 'butler',
      kind: 'machine',
      since: NOON,
      expires: NOON,
    },
  ],
}

/** The guests panel, with a count of the rendered rows. */
const counted = (): { live: LiveSource; rendered: () => number } => {
  let rendered = 0
  const row = (r: Parameters<typeof guests.row>[0]): Html => {
    rendered += 1
    return guests.row(r)
  }
  return { live: livePanel({ ...guests, row }), rendered: () => rendered }
}

source('with 800 guests only changed rows are rendered', () => {
  const { live, rendered } = counted()
  const before = cast.eightHundred()
  assert.equal(live.look(before, extra), { whole: true })
  const later = { ...extra, now: NOON + 5000 }
  const same = { ...before, guests: before.guests.map((g) => ({ ...g, net: { in: 1, out: 2 } })) }
  assert.is(live.look(same, later), undefined)
  assert.is(rendered(), 0)
  const changed = before.guests.map((g, i) => (i === 9 ? { ...g, cpu: (g.cpu ?? 0) + 0.3 } : g))
  const change = live.look({ ...before, guests: changed }, later)
  const id = `guest-${before.guests[9]!.vmid}`
  assert.equal(change?.rows, [id])
  assert.equal([...live.panel.html!.rows(change!.rows!).keys()], [id])
  assert.is(rendered(), 1)
})

const all = {
  approvals,
  backups,
  costs,
  events,
  guests,
  nodes,
  power,
  quorum,
  storage,
  tasks,
  temperatures,
}
for (const [name, { model, row }] of Object.entries(all))
  source(`${name}: the HTML of a row depends only on what is compared`, () => {
    for (const snapshot of [cast.calmEvening(), cast.oneNodeOff(), cast.eightHundred()])
      for (const one of model(snapshot, extra).rows) {
        const guarded = Object.defineProperty({ ...one }, 'source', {
          get: () => assert.unreachable('the row reads its source'),
        })
        assert.match(String(row(guarded as never)), one.id)
      }
  })

for (const { name, model, row, parts = [] } of [guests, nodes])
  source(`${name}: replacing a part gives the same HTML as rendering the row again`, () => {
    for (const snapshot of [cast.calmEvening(), cast.eightHundred()]) {
      const [first, ...others] = model(snapshot, extra).rows.slice(0, 8) as never[]
      for (const other of others)
        for (const { fields, html } of parts) {
          const changes = Object.fromEntries(fields.map((field) => [field, other[field]]))
          const next = Object.assign({}, first, changes) as never
          const patched = String(row(first!)).replace(String(html(first!)), String(html(next)))
          assert.is(patched, String(row(next)))
        }
    }
  })

source(
  'of a guest that stops, pages get the count and its row, and scripts the whole panel',
  () => {
    const live = livePanel(guests)
    const before = cast.calmEvening()
    live.look(before, extra)
    const after = before.guests.map((g) =>
      g.vmid === 303 ? { ...g, condition: 'stopped' as const } : g,
    )
    const change = live.look({ ...before, guests: after }, extra)
    assert.ok(change?.whole)
    assert.equal(
      change.patch?.().map(({ target }) => target),
      ['panel-guests-title+.count', 'guest-303'],
    )
  },
)

source('the panel of Jarvis is not sent again just because time has passed', () => {
  const live = livePanel(jarvis)
  const after = (minutes: number) =>
    live.look(cast.calmEvening(), {
      ...extra,
      now: NOON + minutes * 60_000,
      today: { actions: 0, warnings: 0, events: [] },
    })
  assert.equal([0, 1, 14, 15].filter(after), [0])
})

source('the guests of the dashboard get their figures in turn, and a new state at once', () => {
  const live = livePanel(withFiguresInTurn(hudGuests))
  const big = cast.eightHundred()
  const at = (cpu: number, stopped?: number) => ({
    ...big,
    guests: big.guests.slice(0, 28).map((g, i) => ({
      ...g,
      cpu,
      condition: i === stopped ? ('stopped' as const) : ('running' as const),
    })),
  })
  live.look(at(0.1), extra)
  const updates = [0.2, 0.3, 0.4, 0.5].map((cpu) => live.look(at(cpu), extra)!.rows!)
  for (const rows of updates) assert.is(rows.length, ROWS_PER_UPDATE)
  assert.is(new Set(updates.flat()).size, 28)
  const id = updates[3]![0]!
  const index = big.guests.findIndex(({ vmid }) => `guest-${vmid}` === id)
  assert.match(JSON.stringify(live.look(at(0.6, index), extra)!.patch!()), `"target":"${id}"`)
})

source('a changed threshold reaches the row of its object, and no other', () => {
  const snapshot = cast.calmEvening()
  const rowsAfter = (live: LiveSource, key: string, own: Partial<Thresholds>) => {
    live.look(snapshot, extra)
    const thresholds = (object: string) => (object === key ? { ...DEFAULTS, ...own } : DEFAULTS)
    return live.look(snapshot, { ...extra, thresholds })?.rows
  }
  for (const own of [{ cpu: 0.99 }, { memory: 0.99 }, { diskWarn: 0.99 }])
    assert.equal(rowsAfter(livePanel(nodes), 'node/pve', own), ['node-pve'])
  const key = `storage/${snapshot.storages[0]!.id}`
  assert.is(rowsAfter(livePanel(storage), key, { storageWarn: 0.99 })?.length, 1)
})

source.run()
