/** State and events as JSON; all mistakes of a query are reported at once. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventsPage, state } from '../../../routes/cluster/schemas.ts'
import { failure } from '../../../routes/http/schemas.ts'
import { NOON } from '../../support/clock.ts'
import { openSite, type Site } from '../../support/site.ts'
import { hostileNames, noPermission, oneNodeOff, staleEvening } from '../../support/snapshots.ts'

const api = suite<{ site: Site }>('api')
api.before.each(async (t) => {
  t.site = await openSite()
})
api.after.each((t) => t.site.close())

const stateOf = async (site: Site) => state().parse(await (await site.ask('/api/state')).json())
const eventsOf = async (site: Site, query = '') => {
  const r = await site.ask(`/api/events${query}`)
  assert.is(r.status, 200, await r.clone().text())
  return eventsPage().parse(await r.json())
}
const mistakes = async (site: Site, query: string) => {
  const r = await site.ask(`/api/events${query}`)
  assert.is(r.status, 422)
  return failure().parse(await r.json()).error.details
}

api('the state is the whole snapshot, in bytes, fractions and times', async ({ site }) => {
  const s = await stateOf(site)
  assert.is(s.nodes.length, 4)
  assert.is(s.guests.length, 5)
  assert.is(s.nodes[1]?.cpu, 0.67)
  assert.is(s.parts.resources.at, new Date(NOON - 3000).toISOString())
  assert.is(s.parts.resources.ageS, 3)
  assert.is(s.parts.resources.stale, false)
})
api('an unknown figure is null, and a stale state says so', async ({ site }) => {
  site.world.snapshot = oneNodeOff()
  const off = (await stateOf(site)).nodes.find((n) => n.name === 'agent1')
  assert.is(off?.reach, 'offline')
  assert.is(off?.cpu, null)
  site.world.snapshot = staleEvening()
  const stale = await stateOf(site)
  assert.is(stale.parts.resources.stale, true)
  assert.is(stale.parts.resources.failure?.kind, 'unreachable')
  site.world.snapshot = noPermission()
  assert.match((await stateOf(site)).parts.resources.failure?.text ?? '', 'VM.Audit')
})
api('hostile names keep the answer valid', async ({ site }) => {
  site.world.snapshot = hostileNames()
  assert.match((await stateOf(site)).guests[0]?.name ?? '', '<script>')
})

api('events come newest first, page by page, without a gap or a repeat', async ({ site }) => {
  for (let i = 0; i < 25; i++) site.bus.emit('guest.appeared', { vmid: i, node: 'pve', name: 'g' })
  const seen: number[] = []
  let query = '?limit=10'
  for (let page = await eventsOf(site, query); ; page = await eventsOf(site, query)) {
    seen.push(...page.events.map((e) => e.id))
    if (page.next === null) break
    query = `?limit=10&before=${page.next}`
  }
  assert.is(seen.length, 25)
  assert.is(new Set(seen).size, 25)
  assert.equal(
    seen,
    [...seen].sort((a, b) => b - a),
  )
})
api('events can be filtered by kind, prefix, severity, subject and time', async ({ site }) => {
  site.bus.emit('node.lost', { node: 'agent1' })
  site.bus.emit('guest.appeared', { vmid: 303, node: 'pve', name: 'ha' })
  await site.clock.advance(60_000)
  site.bus.emit('node.back', { node: 'agent1' })
  const kinds = async (query: string) => (await eventsOf(site, query)).events.map((e) => e.kind)
  assert.equal(await kinds('?kind=node.lost'), ['node.lost'])
  assert.equal(await kinds('?kind=node'), ['node.back', 'node.lost'])
  assert.equal(await kinds('?kind=node.lost,guest'), ['guest.appeared', 'node.lost'])
  assert.equal(await kinds('?kind=node.lost&kind=node.back'), ['node.back', 'node.lost'])
  assert.equal(await kinds('?severity=crit'), ['node.lost'])
  assert.equal(await kinds('?subject=guest/303'), ['guest.appeared'])
  assert.equal(await kinds(`?since=${new Date(NOON + 1000).toISOString()}`), ['node.back'])
  assert.equal(await kinds('?limit=1'), ['node.back'])
})
api('a query with several mistakes gets all of them reported', async ({ site }) => {
  const all = await mistakes(
    site,
    '?since=soon&before=-1&kind=nod.lost&limit=0&colour=red&severity=loud&subject=',
  )
  assert.equal(Object.keys(all).sort(), ['before', 'kind', 'limit', 'severity', 'since', 'subject'])
  assert.match(all.kind ?? '', 'the nearest is node.lost')
  assert.match(all.since ?? '', '2026-')
})
for (const [query, name] of [
  ['?limit=1001', 'limit'],
  ['?limit=1e2', 'limit'],
  ['?limit=', 'limit'],
  ['?limit=5&limit=6', 'limit'],
  ['?since=2026-13-45', 'since'],
  ['?since=5', 'since'],
  ['?before=1.5', 'before'],
  ['?before=99999999999999999999', 'before'],
  ['?kind=', 'kind'],
  ['?kind=__proto__', 'kind'],
  ['?kind=constructor', 'kind'],
] as const)
  api(`${query} is refused with the name of the parameter`, async ({ site }) => {
    assert.equal(Object.keys(await mistakes(site, query)), [name])
  })
api('a hostile query is shown as text', async ({ site }) => {
  const all = await mistakes(site, `?limit=${encodeURIComponent('\u009b31m\u202e')}`)
  assert.not.match(JSON.stringify(all), /[\u009b\u202e]/)
})
api('without a login nothing can be read', async ({ site }) => {
  for (const path of ['/api/state', '/api/events', '/api/openapi.json', '/readyz', '/metrics'])
    assert.is((await site.ask(path, { as: null })).status, 401, path)
})

api.run()
