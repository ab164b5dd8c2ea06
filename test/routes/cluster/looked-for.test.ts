/** What owners know from other monitors: the load of containers, a status page, all snapshots, waiting updates. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours, minutes } from '../../../lib/base/clock.ts'
import { createCheckStore } from '../../../lib/cluster/checks/store.ts'
import { parseStats } from '../../../lib/tools/inside/docker-stats.ts'
import { type CheckedDemo, openCheckedDemo } from '../../support/checked-demo.ts'

const test = suite('what owners look for')
let demo: CheckedDemo
test.before(async () => {
  demo = await openCheckedDemo()
})
test.after(() => demo.close())

const send = (path, accept = 'text/html', form) =>
  demo.website().site.request(`http://localhost${path}`, {
    method: form ? 'POST' : 'GET',
    body: form && new URLSearchParams(form),
    headers: { accept, cookie: `jv_session=${demo.session()}`, origin: 'http://localhost' },
  })
const pageAt = async (path) => (await send(path)).text()
const jsonAt = async (path) => (await send(path, 'application/json')).json()

test('scripts can measure containers', async () => {
  const measure = (vmid) =>
    demo.website().site.request('http://localhost/api/tools/execute', {
      method: 'POST',
      body: JSON.stringify({ tool: 'guest_docker_stats', args: { vmid } }),
      headers: {
        'content-type': 'application/json',
        cookie: `jv_session=${demo.session()}`,
        origin: 'http://localhost',
      },
    })
  const { containers } = (await (await measure(103)).json()).result.data
  assert.ok(containers.every(({ cpu, memory }) => cpu > 0 && memory > 1e6))
  assert.is((await measure(100)).status, 409)
})

test('the rows of the Docker client 28 are read, and other rows are reported', () => {
  const rows =
    'web|12.50%|150MiB / 7.751GiB\nbare|0.00%|0B / 0B\n--|--|-- / --\nbig|250.00%|1000MiB / 2GiB\n'
  assert.equal(parseStats(rows), [
    { name: 'web', cpu: 0.125, memory: 150 * 2 ** 20 },
    { name: 'bare', cpu: 0, memory: null },
    { name: 'big', cpu: 2.5, memory: 1000 * 2 ** 20 },
  ])
  assert.throws(() => parseStats('web 12 % 150 MB'), /does not understand/)
})

test('the status page has a title, a note and 90 days', async () => {
  const [{ check }] = demo.checks.list()
  const at = Math.floor((demo.clock.now() - days(80)) / hours(1)) * hours(1)
  createCheckStore(demo.db).saveHour(check.name, { at, up: 0, down: 3600, answers: 0, ms: 0 })
  const name = encodeURIComponent(check.name)
  await send('/services/status-page', 'text/html', {
    name,
    title: 'Our <flat>',
    note: 'Back\nat 6',
  })
  // A program of an earlier release sends no texts.
  await send('/services/status-page', 'text/html', { name })
  const page = await pageAt('/wall/status')
  assert.match(page, /<title>Our &lt;flat&gt;.*Back\nat 6/s)
  const letters = [...page.matchAll(/<span class="([updn])">/g)].map(([, letter]) => letter)
  assert.equal([letters.length, letters.indexOf('d'), letters.at(-1)], [90, 9, 'u'])
  const { title, services } = await jsonAt('/wall/status')
  assert.ok(title === 'Our <flat>' && services[0].uptime < 1)
  const tooLong = await send('/services/status-page', 'application/json', { title: 'x'.repeat(81) })
  assert.is(tooLong.status, 422)
  assert.is((await jsonAt('/wall/status')).services.length, 1)
})

test('the page of a guest has its waiting updates, and no others', async () => {
  await pageAt('/updates')
  await demo.pass(minutes(1))
  const [panel] = /<section id="waiting-updates".*?<\/section>/s.exec(await pageAt('/guests/303'))
  assert.match(panel, /packages.*name="vmid" value="303"/s)
  assert.not.match(panel, /value="302"|name="node"/)
})

test('a click whose question stays open sends no alert', async () => {
  demo.received.length = 0
  assert.is((await send('/guests/302/shutdown', 'text/html', {})).status, 307)
  await demo.pass(minutes(4))
  assert.equal(demo.received, [])
})

test('all snapshots are one list, which names the guests that it lacks', async () => {
  const take = (vmid, name) => send(`/guests/${vmid}/snapshot`, 'text/html', { name })
  for (const [vmid, name] of [
    [303, 'first'],
    [300, 'second'],
  ])
    await Promise.all([take(vmid, name), demo.pass(minutes(1))])
  const names = async () => (await jsonAt('/snapshots')).snapshots.map(({ name }) => name)
  assert.equal((await names()).slice(-2), ['first', 'second'])
  assert.match(await pageAt('/snapshots'), /303 homeassistant.*first.*\d.min/s)
  demo.scenarios.on('node-down', demo.world.guest(303).node)
  const [page] = await Promise.all([pageAt('/snapshots'), demo.pass(minutes(1))])
  assert.match(page, /could not read the snapshots of .*303 homeassistant/)
})

test.run()
