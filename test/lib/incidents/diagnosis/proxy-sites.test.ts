/** A proxy in 302 serves two sites, whose applications run in other guests. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../../../lab/world/insides.ts'
import { minutes } from '../../../../lib/base/clock.ts'
import { openChecked } from '../../../support/checked-stage.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('the sites of a proxy')

const HOME = { name: 'home.home.arpa', vmid: 303, port: 8123 }
const METRICS = { name: 'metrics.home.arpa', vmid: 103, port: 9090 }

/** No look has caught a connection to the application of HOME, but one to that of METRICS. */
const openProxy = async () => {
  const t = await openChecked(open, [], { level: 1 })
  const { world, sites } = t.stage
  const proxy = insideOf(world.guest(302))
  const caddy = { name: 'caddy.service', tcp: [443], udp: [], state: 'active', runs: 1 }
  proxy.units.push(caddy)
  proxy.servers = [METRICS]
  proxy.sites = [HOME, METRICS].map(({ name, vmid, port }) => ({
    name,
    upstream: `${world.guest(vmid).net.ip}:${port}`,
  }))
  for (const { name, vmid } of [HOME, METRICS]) {
    await sites.home.insides.look(`guest/${vmid}`)
    await t.add(name, 302, 443, { http: `https://${name}/`, connectTo: world.guest(302).net.ip })
  }
  await t.stage.pass(minutes(1))
  const listAffected = () =>
    t.stage.incidents
      .problems()
      .filter(({ affected, partOf }) => affected?.length && !partOf)
      .map(({ object, affected }) => [object, affected])
  return { ...t, proxy, caddy, listAffected }
}

const assertBlamesNoOther = (t) =>
  assert.not.match(JSON.stringify(t.outages()), /prometheus|guest\/103/i)

test('a site joins the incident of the guest to which it leads', async () => {
  const t = await openProxy()
  t.stage.scenarios.on('guest-crashed', '303')
  await t.stage.pass(minutes(4))
  assertBlamesNoOther(t)
  assert.equal(t.listAffected(), [['guest/303', [HOME.name]]])
  assert.equal(t.outages(), [])
})

test('a site joins the incident of its own application, to which no connection was seen', async () => {
  const t = await openProxy()
  t.unit().state = 'failed'
  await t.stage.pass(minutes(4))
  assertBlamesNoOther(t)
  assert.equal(t.listAffected(), [['guest/303', [HOME.name]]])
})

test('a site whose upstream is unknown blames the application of no other site', async () => {
  const t = await openProxy()
  t.proxy.sites[0].upstream = '$backend'
  await t.stage.pass(minutes(4))
  assert.equal(t.outages()[0].outage.checks, [HOME.name])
  assertBlamesNoOther(t)
})

test('a site does not wait for the guest of another site', async () => {
  const t = await openProxy()
  t.proxy.sites[0].upstream = '192.0.2.1:80'
  t.stage.scenarios.on('guest-crashed', '103')
  await t.stage.pass(minutes(4))
  assert.equal(t.listAffected(), [['guest/103', [METRICS.name]]])
  assert.is(t.outages()[0].outage.diagnoses[0].suspectedNeed, undefined)
})

test('a site does not join the incident of another application beside its proxy', async () => {
  const t = await openProxy()
  t.proxy.sites.push({ name: 'dns.home.arpa', upstream: 'localhost:80' })
  t.proxy.sites[0].upstream = '192.0.2.1:80'
  t.proxy.units[0].state = 'failed'
  await t.stage.pass(minutes(4))
  assert.equal([t.listAffected(), t.outages()[0].outage.checks], [[], [HOME.name]])
  assert.not.match(JSON.stringify(t.outages()[0].outage.diagnoses), /AdGuard/)
})

test('a proxy that has crashed keeps its own incident while an upstream is off', async () => {
  const t = await openProxy()
  t.stage.scenarios.on('guest-crashed', '303')
  await t.stage.pass(minutes(4))
  t.caddy.state = 'failed'
  await t.until(() => t.cause() === 'crashed')
})

test.run()
