/** What an owner has renamed or turned off looks the same on every page. */
import * as assert from 'uvu/assert'
import { insideOf, systemOf } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('renamed and stopped applications', { hasFiles: true })
const HOME = '/apps/303-home-assistant'
const CHECK = 'Home Assistant'

const openListed = async () => {
  const t = await openChecked(open, [], { level: 3 })
  const { stage, alice } = t
  await t.add(CHECK, 303, 8123)
  await stage.pass(minutes(1))
  await alice.post('/services/status-page', { name: CHECK })
  const read = async (path, accept = 'text/html') =>
    (await alice.ask(path, { headers: { accept } })).text()
  const readJson = async (path) => JSON.parse(await read(path, 'application/json'))
  const press = async (path, body) => {
    await alice.post(path, body)
    for (const { id } of stage.safety.approvals.waiting()) await approveIn(stage, alice, id)
  }
  return { ...t, read, readJson, press }
}

const leaveAlone = (stage) =>
  stage.incidents.mutes.add({ object: 'guest/303', reason: 'left alone', madeBy: 'alice' })

test('a rename reaches the wall and the status page, and Stop is no unknown state', async () => {
  const { stage, add, read, readJson, press } = await openListed()
  const listNames = async () =>
    (await readJson(paths.statusPage())).services.map(({ name }) => name)
  await press(`${HOME}/settings`, { name: 'Cottage' })
  assert.equal(await listNames(), ['Cottage'])
  assert.match(await read('/wall'), 'Cottage')
  assert.not.match(await read('/wall'), CHECK)
  await add(`${CHECK} (API)`, 303, 8123)
  await stage.pass(minutes(1))
  assert.match(await read('/wall'), 'Cottage (API)')
  await press(`${HOME}/stop`)
  await stage.pass(minutes(1))
  assert.is((await readJson(paths.statusPage())).headline, 'Cottage is in maintenance.')
})

for (const machine of ['guest', 'node'])
  test(`the applications of a ${machine} that was shut down are off, and not down`, async () => {
    const { stage, alice, read, readJson } = await openListed()
    const args = machine === 'guest' ? { vmid: 303 } : { node: stage.world.guest(303).node }
    await stage.tools.call({ tool: `${machine}_shutdown`, args, caller: person })
    for (const { id } of stage.safety.approvals.waiting()) await approveIn(stage, alice, id)
    await stage.pass(minutes(3))
    assert.is(stage.checks.find(CHECK).status, 'down')
    const { apps } = await readJson('/apps')
    for (const name of [CHECK, 'Mosquitto'])
      assert.is(apps.find((one) => one.name === name).state, 'stopped', name)
    assert.is((await readJson(paths.statusPage())).headline, `${CHECK} is in maintenance.`)
    assert.match(await read(HOME), `waits, because its ${machine} is`)
    for (const page of ['/', '/wall', paths.jarvis(), paths.dailyReport()])
      assert.not.match(await read(page), `${CHECK} is down`, page)
  })

test('a crashed guest that is left alone is still named as down', async () => {
  const { stage, read } = await openListed()
  leaveAlone(stage)
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(3))
  for (const page of [paths.jarvis(), paths.statusPage()])
    assert.match(await read(page), `${CHECK} is down`, page)
})

test('a node that may hang in a reboot is off only while that reboot could last', async () => {
  const { stage, readJson } = await openListed()
  const readHeadline = async () => (await readJson(paths.statusPage())).headline
  const status = `/nodes/${stage.world.guest(303).node}/status`
  await stage.sites.home.proxmox.post(status, { command: 'shutdown' }, { role: 'operate' })
  await stage.pass(minutes(3))
  assert.is(await readHeadline(), `${CHECK} is in maintenance.`)
  await stage.pass(minutes(40))
  assert.is(await readHeadline(), `${CHECK} is down.`)
})

test('a crash is no maintenance, also while its check is paused', async () => {
  const { stage, readJson } = await openListed()
  leaveAlone(stage)
  stage.checks.setPaused(CHECK, true)
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(3))
  assert.match((await readJson(paths.statusPage())).headline, 'unknown state')
})

test('a guest that should always run is down after a shutdown from inside', async () => {
  const { stage, read } = await openListed()
  leaveAlone(stage)
  stage.incidents.restartPolicies.set(303, 'always', 'alice')
  stage.scenarios.on('guest-powered-off', '303')
  await stage.pass(minutes(4))
  assert.match(await read(paths.jarvis()), `${CHECK} is down`)
})

test('the question about a shutdown names the applications of the node itself', async () => {
  const { stage } = await openListed()
  const { units } = insideOf(systemOf(stage.world.node('pve')))
  units.push({ ...units[0], name: 'jellyfin.service', tcp: [8096] })
  await stage.sites.home.insides.look('node/pve')
  const args = { node: 'pve' }
  const { plan } = await stage.tools.dryRun({ tool: 'node_shutdown', args, caller: person })
  assert.match(plan.goes, /the node itself runs [^;]*Jellyfin/)
})

test.run()
