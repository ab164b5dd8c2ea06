/** Metrics in the text format of Prometheus, valid for every name. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { openSite, type Site } from '../../support/site.ts'
import {
  eightHundred,
  HOSTILE,
  hostileNames,
  nothingYet,
  oneNodeOff,
  staleEvening,
} from '../../support/snapshots.ts'

const metrics = suite<{ site: Site }>('metrics')
metrics.before.each(async (t) => {
  t.site = await openSite()
})
metrics.after.each((t) => t.site.close())

const SAMPLE = /^([a-z_]+)(?:\{((?:[a-z]+="(?:[^"\\\n]|\\["\\n])*",?)*)\})? (-?[\d.e+-]+)$/

/** Returns the samples; a line in another format fails the test. */
const read = async (site: Site) => {
  const r = await site.ask('/metrics')
  assert.is(r.status, 200)
  assert.match(r.headers.get('content-type') ?? '', 'text/plain; version=0.0.4')
  const text = await r.text()
  assert.ok(text.endsWith('\n'))
  const samples = new Map<string, number>()
  for (const line of text.trimEnd().split('\n')) {
    if (/^# (HELP|TYPE) [a-z_]+ .+$/.test(line)) continue
    const found = SAMPLE.exec(line)
    assert.ok(found, `not a sample: ${JSON.stringify(line)}`)
    const key = `${found![1]}{${found![2] ?? ''}}`
    assert.not.ok(samples.has(key), `twice: ${key}`)
    samples.set(key, Number(found![3]))
  }
  return samples
}

metrics('process, modules, nodes and guests are reported', async ({ site }) => {
  const m = await read(site)
  assert.ok(m.get('process_resident_memory_bytes{}')! > 1e6)
  assert.is(m.get('jarvis_part_age_seconds{part="resources"}'), 3)
  assert.is(m.get('jarvis_nodes{reach="online"}'), 4)
  assert.is(m.get('jarvis_guests{condition="running"}'), 4)
  assert.is(m.get('jarvis_node_cpu_ratio{node="pve"}'), 0.67)
  assert.is(m.get('jarvis_guest_cpu_ratio{vmid="303",name="homeassistant",node="agent1"}'), 0.034)
  assert.is(m.get('jarvis_quorate{}'), 1)
})
metrics('an unknown figure has no line; a node that is off is down', async ({ site }) => {
  site.world.snapshot = oneNodeOff()
  const off = await read(site)
  assert.is(off.get('jarvis_node_up{node="agent1"}'), 0)
  assert.is(off.get('jarvis_node_cpu_ratio{node="agent1"}'), undefined)
  assert.is(off.get('jarvis_guests{condition="unknown"}'), 2)
  site.world.snapshot = nothingYet()
  const none = await read(site)
  assert.is(none.get('jarvis_quorate{}'), undefined)
  assert.is(none.get('jarvis_part_age_seconds{part="status"}'), undefined)
  assert.is(none.get('jarvis_part_ok{part="status"}'), 0)
})
metrics('a stale figure is left out, not reported as current', async ({ site }) => {
  site.world.snapshot = staleEvening()
  const m = await read(site)
  const figures = [...m.keys()].filter((k) => /^jarvis_(node|guest|storage|quorate)(_|\{)/.test(k))
  // Backups are read less often, so their reading is still fresh.
  assert.equal(
    figures.filter((k) => !k.includes('_backup')),
    [],
  )
  assert.is(m.get('jarvis_part_age_seconds{part="resources"}'), 60)
})
metrics('each of 800 guests tells whether it runs', async ({ site }) => {
  site.world.snapshot = eightHundred()
  assert.is(
    [...(await read(site)).keys()].filter((k) => k.startsWith('jarvis_guest_up{')).length,
    800,
  )
})
metrics('each guest tells of its backups until their reading is stale', async ({ site }) => {
  const { snapshot } = site.world
  const m = await read(site)
  assert.ok(snapshot.backups.some(({ last }) => last))
  for (const { vmid, name, node, last } of snapshot.backups) {
    const labels = `{vmid="${vmid}",name="${name}",node="${node}"}`
    assert.is(m.get(`jarvis_guest_backup_timestamp_seconds${labels}`), last && last.at / 1000)
    if (!last) assert.is(m.get(`jarvis_guest_backup_overdue${labels}`), 1)
  }
  site.world.snapshot = { ...snapshot, parts: { ...snapshot.parts, backups: { at: 0, limit: 1 } } }
  assert.not.match([...(await read(site)).keys()].join(), '_backup')
})
metrics('the recipe for Homepage names fields of the real answer', async ({ site }) => {
  const recipe = /```yaml\n(.*?)```/s.exec(readFileSync('docs/reference/recipes.md', 'utf8'))![1]!
  const { url, mappings } = parse(recipe)[0].Cluster[0].Jarvis.widget
  const ask = async () => JSON.parse(await (await site.ask(new URL(url).pathname)).text())
  const answer = await ask()
  for (const { field } of mappings) assert.type(answer[field], 'number', field)
  assert.is(answer.guestsRunning, 4)
  site.world.snapshot = staleEvening()
  assert.is((await ask()).guestsRunning, null)
})
metrics('the dashboard for Grafana asks only for documented metrics', () => {
  const manual = readFileSync('docs/reference/metrics.md', 'utf8')
  for (const [name] of readFileSync('docs/deploy/grafana.json', 'utf8').matchAll(/jarvis_\w+/g))
    assert.match(manual, `\`${name}\``)
})
metrics('hostile names stay inside their label', async ({ site }) => {
  site.world.snapshot = hostileNames()
  const m = await read(site)
  const up = [...m.keys()].filter((k) => k.startsWith('jarvis_node_up'))
  assert.is(up.length, HOSTILE.length)
  assert.ok(up.some((k) => k.includes(`\\" onmouseover='x'`)))
})
metrics('requests are counted by route, polls and events by kind', async ({ site }) => {
  await site.ask('/f/nodes.txt')
  await site.ask('/f/guests.txt')
  await site.ask('/f/none.txt')
  await site.ask('/nowhere/jv_secret')
  await site.ask('/api/state', { as: null })
  site.bus.emit('cluster.polled', { version: 1 })
  site.world.snapshot = nothingYet({ kind: 'unreachable', text: 'x', since: 0 })
  site.bus.emit('cluster.polled', { version: 2 })
  site.bus.emit('node.lost', { node: 'agent1' })
  const m = await read(site)
  const requests = (route: string, status: number) =>
    m.get(`jarvis_http_requests_total{route="${route}",method="GET",status="${status}"}`)
  assert.is(requests('/f/:panel', 200), 2)
  assert.is(requests('/f/:panel', 404), 1)
  assert.is(requests('none', 404), 1)
  assert.is(requests('/api/state', 401), 1)
  assert.is(m.get('jarvis_polls_total{result="good"}'), 1)
  assert.is(m.get('jarvis_polls_total{result="failed"}'), 1)
  assert.is(m.get('jarvis_events_total{kind="node.lost"}'), 1)
  assert.not.ok([...m.keys()].some((k) => k.includes('jv_')))
})

metrics.run()
