/** `/healthz` is open to everybody; `/readyz` gives reasons and needs a login. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readiness } from '../../../routes/api/health.ts'
import { openSite, type Site } from '../../support/site.ts'
import { staleEvening, unreachable } from '../../support/snapshots.ts'

const health = suite<{ site: Site }>('health')
health.before.each(async (t) => {
  t.site = await openSite()
})
health.after.each((t) => t.site.close())

const ready = async (site: Site) => {
  const r = await site.ask('/readyz', { headers: { accept: 'application/json' } })
  return { status: r.status, ...readiness().parse(await r.json()) }
}

health('/healthz needs no login and reveals nothing', async ({ site }) => {
  site.world.snapshot = unreachable()
  site.world.failure = 'The disk is full.'
  const r = await site.ask('/healthz', { as: null })
  assert.is(r.status, 200)
  assert.is(await r.text(), 'ok\n')
})
health('it is ready when the cluster answers and the database accepts writes', async ({ site }) => {
  const r = await ready(site)
  assert.is(r.status, 200)
  assert.is(r.ready, true)
  assert.equal(
    r.reasons.map((x) => x.name),
    ['cluster', 'database', 'stop', 'level', 'breaker', 'approvals'],
  )
})
health('a cluster that does not answer is not ready, with the reason', async ({ site }) => {
  site.world.snapshot = unreachable()
  const r = await ready(site)
  assert.is(r.status, 503)
  assert.match(r.reasons[0]?.text ?? '', 'no data yet. No answer on port 8006')
  site.world.snapshot = staleEvening()
  assert.match((await ready(site)).reasons[0]?.text ?? '', 'updated 1 min ago.')
})
health('a database that refuses writes is not ready, with the reason', async ({ site }) => {
  site.world.failure = 'The disk is full.'
  const r = await ready(site)
  assert.is(r.status, 503)
  assert.equal(r.reasons[1], { name: 'database', ok: false, text: 'The disk is full.' })
})
health('a terminal gets one line per check', async ({ site }) => {
  const r = await site.ask('/readyz', { headers: { 'user-agent': 'curl/8' } })
  assert.is(
    await r.text(),
    'ready\nok    cluster: updated 3 s ago.\nok    database: writable.\nok    stop: not pressed.\nok    level: 4 operate.\nok    breaker: not tripped.\nok    approvals: none pending.\n',
  )
})

health('a tripped breaker is reported, and Jarvis is still ready', async ({ site }) => {
  for (const _ of [1, 2]) site.needs.safety.limits.triedForbidden('a script', 'service_restart')
  const { status, reasons } = await ready(site)
  assert.is(status, 200)
  assert.match(reasons.find((r) => r.name === 'level')?.text ?? '', '1 observe')
  assert.match(reasons.find((r) => r.name === 'breaker')?.text ?? '', 'tripped: a script tried')
})

health.run()
