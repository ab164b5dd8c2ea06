import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { putInFirstPerson } from '../../../lib/base/sentences/first-person.ts'
import { writeBriefing } from '../../../views/jarvis/briefing.ts'
import { listReadings } from '../../../views/jarvis/readings.ts'
import { drawRing } from '../../../views/jarvis/ring.ts'
import { divideRing } from '../../../views/jarvis/segments.ts'
import { hostileNames, nothingYet, staleEvening } from '../../support/snapshots.ts'
import { buildScene, SIZES } from './rings.ts'

const segmentsOf = (size) => divideRing(listReadings(...buildScene(size)))

for (const [title, size] of Object.entries(SIZES))
  test(`with ${title}, each cause has its own segment, and no other place moves`, () => {
    const [calm, broken] = [segmentsOf({ ...size, down: [] }), segmentsOf(size)]
    assert.ok(calm.length <= 60)
    assert.equal(
      broken.filter(({ is }) => is === 'cause').map(({ href }) => href),
      (size.down ?? []).map((i) => `/incidents/${i + 1}`),
    )
    for (const { from } of calm) assert.ok(broken.some((one) => one.from === from))
  })

test('a fault of a node lights the guests that it cuts off, and claims no other outage', () => {
  const [snapshot, extra] = buildScene({ down: [2] })
  const bridge = { incident: 9, object: 'node/pve0', name: 'pve0', severity: 'crit', guests: [101] }
  const readings = listReadings(snapshot, { ...extra, problems: [bridge, ...extra.problems] })
  assert.equal(
    readings.map(({ name, is, guest }) => `${name} ${is} ${guest?.vmid}`),
    ['jellyfin up 100', 'pve0 cause undefined', 'immich affected 101', 'adguard cause 102'],
  )
})

test('the ring of the dashboard names what is down', () => {
  const ring = `${drawRing(...buildScene({ down: [1] }), 'panel').html}`
  assert.match(ring, /class="sum down"[^>]*>immich</)
})

test('a new reading of the load does not redraw the ring', () => {
  const [snapshot, extra] = buildScene({})
  const busy = { ...snapshot, nodes: snapshot.nodes.map((node) => ({ ...node, cpu: 0.9 })) }
  const [before, after] = [snapshot, busy].map((one) => `${drawRing(one, extra, 'panel').html}`)
  assert.is(after, before)
})

test('without a current reading the ring is dark, and Jarvis neither greets nor reassures', () => {
  const [, extra] = buildScene({})
  for (const snapshot of [staleEvening(), nothingYet()]) {
    assert.match(
      `${drawRing(snapshot, extra, 'screen').html}`,
      'data-doing="blind" data-tone="dark"',
    )
    const { greeting, news } = writeBriefing(snapshot, extra, { lookedAt: 0 }, true)
    assert.equal([greeting, news], ['', ''])
  }
})

test('he makes a remark when all is well, and none while a muted service is down', () => {
  const [snapshot, extra] = buildScene({ checksEach: 1 })
  assert.ok(writeBriefing(snapshot, extra, { lookedAt: 0 }, true).news)
  const downChecks = [{ check: { name: 'DNS' }, since: 0 }]
  const { verdict, news, state } = writeBriefing(
    snapshot,
    { ...extra, downChecks },
    { lookedAt: 0 },
    true,
  )
  assert.equal([verdict, news, state.is], ['DNS is down.', '', 'watching'])
})

test('names stay text', () => {
  const drawn = `${drawRing(hostileNames(), buildScene({})[1], 'screen').html}`
  assert.match(drawn, '&lt;')
  assert.not.match(drawn, /<(script|img)/)
})

test('an account turns into the first person, but names and quotations stay', () => {
  const pairs = [
    ['It crashed, and Jarvis started it.', 'It crashed, and I started it.'],
    [
      'Jarvis keeps trying to start a.service, and its next try is at 10:00.',
      'I keep trying to start a.service, and my next try is at 10:00.',
    ],
    ['Jarvis waits until 10:00, and then restarts it.', 'I wait until 10:00, and then restart it.'],
    [
      'Jarvis has nothing else to try. Jarvis does not advise it.',
      'I have nothing else to try. I do not advise it.',
    ],
    ['Jarvis is back. Its log says: "Jarvis has failed"'],
    ['Jarvis does not reboot a guest by itself.', 'I do not reboot a guest by myself.'],
    ['Jarvis waits until it ends by itself.', 'I wait until it ends by itself.'],
    ['The guest of Jarvis is full.'],
  ]
  for (const [stored, said = stored] of pairs) assert.is(putInFirstPerson(stored), said)
})

test('the panels of one update share their readings, and another snapshot gets its own', () => {
  const [snapshot, extra] = buildScene({})
  assert.is(listReadings(snapshot, extra)[0], listReadings(snapshot, extra)[0])
  assert.is(listReadings({ ...snapshot, guests: snapshot.guests.slice(1) }, extra).length, 2)
})

test.run()
