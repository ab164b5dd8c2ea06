/** The list of applications, and the page of each. */
import * as assert from 'uvu/assert'
import { writeFile } from '../../../lab/world/files.ts'
import { DEMO_IMAGE } from '../../../lab/world/images.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { checkShape } from '../../../lib/base/config/checks.ts'
import { paths } from '../../../lib/base/urls.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('pages of applications', { hasFiles: true })
const HOME = '/apps/303-home-assistant'

const openDemo = async (level = 3) => {
  const opened = await openChecked(open, [], { level })
  const { stage, add, alice } = opened
  await add('Home Assistant', 303, 8123)
  await stage.pass(minutes(1))
  const asJson = { accept: 'application/json' }
  const getJson = async (path) => (await alice.ask(path, { headers: asJson })).json()
  const getPage = async (path) =>
    (await alice.ask(path, { headers: { accept: 'text/html' } })).text()
  const tile = async (name) => (await getJson('/apps')).apps.find((one) => one.name === name)
  const look = () => stage.sites.home.insides.look('guest/303')
  return { ...opened, getJson, getPage, tile, look }
}

test('a tile has an icon, a state and an address, and the guest and the dashboard lead to its page', async () => {
  const { stage, getPage, tile } = await openDemo()
  const { ip } = stage.world.guest(303).net
  const { state, address, page } = await tile('Home Assistant')
  assert.equal([state, address, page], ['up', `http://${ip}:8123/`, HOME])
  assert.is((await tile('Mosquitto')).address, null, 'MQTT has no page')
  assert.match(await getPage('/apps'), 'data-icon="homeassistant"')
  assert.match(await getPage('/apps?q=llama'), '<span>L</span>')
  assert.not.match(await getPage('/apps?q=llama'), HOME)
  for (const path of ['/', '/guests/303']) assert.match(await getPage(path), `href="${HOME}"`)
  assert.not.match(await getPage('/guests/303'), 'Docker containers')
})

test('Open prefers the site of a proxy in another guest', async () => {
  const { stage, tile } = await openDemo()
  const upstream = `${stage.world.guest(303).net.ip}:8123`
  insideOf(stage.world.guest(302)).sites = [{ name: 'cottage.home.arpa', upstream }]
  await stage.pass(minutes(6))
  assert.is((await tile('Home Assistant')).address, 'https://cottage.home.arpa/')
  assert.match((await tile('Prometheus')).address, ':9090')
})

test('an outage stands at the top of the list and of its page, and then goes into the history', async () => {
  const { stage, getJson, getPage, tile, unit, until, outages } = await openDemo(4)
  const guest = stage.world.guest(303)
  const path = '/etc/homeassistant/configuration.yaml'
  const { text } = guest.data.files[path]
  writeFile(guest, path, `${text}tmeout: 1\n`, stage.clock.now())
  unit().state = 'failed'
  await until(() => outages().length > 0)
  const [{ incident }] = outages()
  assert.match(await getPage(HOME), 'Its check has been failing since then')
  assert.is((await tile('Home Assistant')).state, 'down')
  for (const page of ['/apps', HOME]) assert.match(await getPage(page), `id="lead-${incident}"`)
  assert.equal((await getJson('/apps/303-mosquitto')).incidents, [])
  writeFile(guest, path, text, stage.clock.now())
  unit().state = 'active'
  await until(() => stage.incidents.find(incident).endedAt, minutes(30))
  const { history, incidents } = await getJson(HOME)
  assert.equal(incidents, [])
  assert.ok(history.some(({ page }) => page === `/incidents/${incident}`))
  assert.ok(history.some(({ text }) => text === 'A change was made to configuration.yaml.'))
  assert.equal((await getJson('/apps/303-mosquitto')).history, [])
})

test('a stop raises no alarm, and the check watches again once the application runs', async () => {
  const { stage, alice, tile, unit, look, outages, alerts, until } = await openDemo(5)
  await alice.post(`${HOME}/stop`)
  await stage.pass(minutes(30))
  assert.is(unit().state, 'inactive')
  assert.is((await tile('Home Assistant')).state, 'stopped')
  assert.equal([outages(), alerts()], [[], []])
  unit().state = 'active'
  await look()
  assert.not.ok(stage.checks.find('Home Assistant').isPaused)
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await until(() => outages().length > 0)
})

test('a check that was paused before a stop stays paused', async () => {
  const { stage, alice, unit, look } = await openDemo()
  stage.checks.setPaused('Home Assistant', true)
  await alice.post(`${HOME}/stop`)
  await stage.pass(minutes(1))
  assert.is(unit().state, 'inactive')
  unit().state = 'active'
  await look()
  assert.ok(stage.checks.find('Home Assistant').isPaused)
})

test('a check that a stop has paused follows its own application after a split', async () => {
  const { stage, alice, unit, look } = await openDemo()
  const isPaused = () => stage.checks.find('Home Assistant').isPaused
  await alice.post('/apps/303-mosquitto/join', { other: '303-home-assistant' })
  await alice.post('/apps/303-mosquitto/stop')
  await stage.pass(minutes(1))
  assert.ok(isPaused())
  await alice.post('/apps/303-mosquitto/split', { part: 'unit:homeassistant.service' })
  unit().state = 'active'
  await look()
  assert.not.ok(isPaused())
})

test('a new check inherits nothing from a deleted one of its name', async () => {
  const { stage, alice, tile } = await openDemo()
  const definition = checkShape.parse({ name: 'Shop', http: 'http://shop.invalid/' })
  stage.checks.add([{ definition }], 'alice')
  await alice.post(`${(await tile('Shop')).page}/settings`, { name: 'Old', hidden: 'on' })
  assert.is(await tile('Shop'), undefined)
  await alice.post(paths.checkAction('Shop', 'delete'))
  stage.checks.add([{ definition }], 'alice')
  assert.ok(await tile('Shop'))
})

test('deleting a check keeps the name of an application that runs on', async () => {
  const { alice, tile } = await openDemo()
  await alice.post(`${HOME}/settings`, { name: 'Cottage' })
  await alice.post(paths.checkAction('Home Assistant', 'delete'))
  assert.is((await tile('Cottage')).page, HOME)
})

test('Jarvis does not start a crashed part of an application that was just stopped', async () => {
  const { stage, alice, unit, actions, alerts, until } = await openDemo(5)
  await alice.post(`${HOME}/join`, { other: '303-mosquitto' })
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await until(() => alerts().length > 0 && stage.jobs.open().length === 0)
  unit().isBroken = false
  await alice.post(`${HOME}/stop`)
  await stage.pass(minutes(20))
  assert.equal([actions().at(-1), unit().state], ['application_stop', 'inactive'])
})

test('a name stays text, and an address must be one of the web', async () => {
  const { alice, getPage, getJson } = await openDemo()
  const name = '<img src=x onerror=1>'
  for (const address of [
    'javascript:alert(1)',
    'data:text/html,x',
    'https://a:b@cottage.lan/',
    'cottage',
  ]) {
    const refused = await alice.post(`${HOME}/settings`, { name: 'Kept', address })
    assert.is(refused.status, 422, address)
    assert.match(await refused.text(), /must begin with http/)
  }
  assert.is((await alice.post(`${HOME}/settings`, { name: 'mosquitto' })).status, 409)
  await alice.post(`${HOME}/settings`, { name, address: 'https://cottage.lan/"><b>' })
  for (const path of ['/apps', HOME, '/', '/guests/303', '/search?q=img']) {
    const page = await getPage(path)
    assert.match(page, '&lt;img src=x')
    assert.not.match(page, /<img src=x|"><b>"/)
  }
  assert.match(await getPage(HOME), 'data-icon="homeassistant"')
  await alice.post(`${HOME}/settings`, { name: '', address: '' })
  assert.is((await getJson(HOME)).name, 'Home Assistant')
})

test('a hidden application shows only while it is down', async () => {
  const { alice, getJson, getPage, tile, unit, until, outages } = await openDemo()
  await alice.post(`${HOME}/settings`, { hidden: 'on' })
  assert.is(await tile('Home Assistant'), undefined)
  assert.not.match(await getPage('/'), HOME)
  assert.is((await getJson('/apps?only=hidden')).apps[0].page, HOME)
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await until(() => outages().length > 0)
  assert.is((await tile('Home Assistant')).state, 'down')
})

test('a join and a split outlast a restart of Jarvis, and end no incident', async () => {
  const { stage, alice, getJson, tile, unit, until, outages } = await openDemo()
  const listParts = () =>
    stage.applications
      .list()
      .find(({ id }) => id === '303-home-assistant')
      .parts.map(({ name }) => name)
  assert.is((await alice.post(`${HOME}/join`, { other: '302-adguard-home' })).status, 422)
  assert.is((await alice.post(`${HOME}/split`, { part: 'unit:homeassistant.service' })).status, 422)
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await until(() => outages().length > 0)
  const [{ incident }] = outages()
  await alice.post('/apps/303-mosquitto/join', { other: '303-home-assistant' })
  await stage.pass(minutes(15))
  assert.is(await tile('Home Assistant'), undefined)
  assert.equal((await getJson('/apps/303-mosquitto')).incidents, [incident])
  await alice.post('/apps/303-mosquitto/split', { part: 'unit:homeassistant.service' })
  await alice.post(`${HOME}/split`, { part: 'check:Home Assistant' })
  await alice.post(`${HOME}/join`, { other: '303-node-red' })
  await stage.pass(minutes(15))
  assert.is(stage.incidents.find(incident).endedAt, undefined)
  const parts = ['homeassistant.service', 'app-node-red-1']
  assert.equal(listParts(), parts)
  await stage.restart()
  await stage.pass(minutes(1))
  assert.equal(listParts(), parts)
})

test('after a join, Open does not lead to the site of the other application', async () => {
  const { stage, alice, tile } = await openDemo()
  const { ip } = stage.world.guest(303).net
  insideOf(stage.world.guest(302)).sites = [{ name: 'broker.home.arpa', upstream: `${ip}:1883` }]
  await stage.pass(minutes(6))
  assert.is((await tile('Mosquitto')).address, 'https://broker.home.arpa/')
  await alice.post(`${HOME}/join`, { other: '303-mosquitto' })
  assert.is((await tile('Home Assistant')).address, `http://${ip}:8123/`)
})

test('one button undoes a join with all its parts', async () => {
  const { stage, alice, getPage, tile } = await openDemo()
  const RED = '/apps/303-node-red'
  const before = [await tile('Node-RED'), await tile('Home Assistant')]
  await alice.post(`${RED}/join`, { other: '303-home-assistant' })
  const page = await getPage(RED)
  assert.not.match(page, '<option value="check:Home Assistant"')
  const [, part] = /name="part" value="([^"]+)"><p>Home Assistant was joined/.exec(page)
  await alice.post(`${RED}/split`, { part })
  assert.equal([await tile('Node-RED'), await tile('Home Assistant')], before)
  assert.equal(
    stage.applications.list().flatMap(({ joined = [] }) => joined),
    [],
  )
})

test('"If it breaks" names the mounts that no backup covers', async () => {
  const { stage, getJson } = await openDemo()
  const guest = stage.world.guest(302)
  guest.own = {
    ...guest.own,
    mp0: '/mnt/tank/lists,mp=/srv/lists',
    mp1: 'local:302/x.raw,mp=/srv/kept,backup=1',
  }
  await stage.pass(minutes(65))
  const { ifItBreaks } = await getJson('/apps/302-adguard-home')
  const gaps = ifItBreaks.filter(({ isGood }) => !isGood).map(({ text }) => text)
  assert.ok(gaps.includes('No backup of Proxmox covers /srv/lists.'), gaps.join())
  assert.not.match(gaps.join(), '/srv/kept')
  assert.ok(ifItBreaks.some(({ text }) => text === 'Its configuration can be put back.'))
  assert.match(JSON.stringify((await getJson(HOME)).ifItBreaks), 'Its guest has no backup from')
})

test('"If it breaks" ticks only a backup that has passed its test', async () => {
  const { stage, getJson } = await openDemo()
  await stage.pass(minutes(2))
  const { ifItBreaks } = await getJson('/apps/302-adguard-home')
  const { text, isGood } = ifItBreaks.find(({ text }) => text.includes('be restored?'))
  assert.match(text, 'Probably')
  assert.not.ok(isGood)
})

test('an update shows on the page of its own application only', async () => {
  const { stage, getPage, tile } = await openDemo()
  const found = { hasDocker: true, waiting: [{ name: DEMO_IMAGE }], current: 1, left: [], data: [] }
  stage.clusterJobs.looks.set({ vmid: 303 }, 'images', { at: stage.clock.now(), found })
  assert.equal(
    [(await tile('Zigbee2MQTT')).hasUpdate, (await tile('Mosquitto')).hasUpdate],
    [true, false],
  )
  assert.match(await getPage('/apps/303-zigbee2mqtt'), 'action="/updates/guests"')
})

test('an image that no registry is asked about is not called current', async () => {
  const { stage, getPage } = await openDemo()
  const left = [{ name: DEMO_IMAGE, reason: 'built', text: 'It was built in the guest.' }]
  const found = { hasDocker: true, waiting: [], current: 1, left, data: [] }
  stage.clusterJobs.looks.set({ vmid: 303 }, 'images', { at: stage.clock.now(), found })
  assert.match(await getPage('/apps/303-zigbee2mqtt'), 'is an update. It was built in the guest.')
  assert.match(await getPage('/apps/303-mosquitto'), 'Jarvis knows of no update that waits.')
})

test('Terminal opens a shell at once, and then leads back to that shell', async () => {
  const { alice, getPage } = await openDemo()
  const page = '/apps/302-adguard-home'
  assert.match(await getPage(page), /action="\/terminals"><input [^>]*value="guest\/302"/)
  await alice.post('/terminals', { target: 'guest/302' })
  assert.match(await getPage(page), 'href="/terminals?at=guest')
})

test('the pages say what is done in Proxmox, and which backups can be browsed', async () => {
  const { getPage } = await openDemo()
  assert.match(await getPage('/apps'), 'Jarvis finds apps by itself')
  assert.match(await getPage('/guests/302'), /You add mounts and USB devices <a href="https:/)
  assert.match(await getPage(paths.guestBackups('302')), 'Proxmox Backup Server can be browsed')
})

test('a viewer gets no button, and 500 applications come in pages', async () => {
  const { stage, getPage, getJson } = await openDemo()
  const definitions = Array.from({ length: 490 }, (_, n) => ({
    definition: checkShape.parse({
      name: `site ${n}`,
      http: `http://127.0.0.1:1/${n}?key=secret`,
      everySeconds: 3600,
    }),
  }))
  stage.checks.add(definitions, 'alice')
  const page = await getPage('/apps')
  assert.is(page.match(/<li data-is/g).length, 100)
  assert.not.match(page, 'secret')
  assert.is((await getJson('/apps')).apps.length, 499)
  const viewer = await browserOf(stage, stage.website().site, 'vera', 'view')
  const seen = await (await viewer.ask(HOME, { headers: { accept: 'text/html' } })).text()
  assert.match(seen, 'If it breaks')
  assert.not.match(seen, /action="\/apps|files\/edit|\/terminals\?|action="\/terminals/)
  for (const verb of ['restart', 'stop', 'settings', 'join', 'split'])
    assert.is((await viewer.post(`${HOME}/${verb}`)).status, 403, verb)
})

test.run()
