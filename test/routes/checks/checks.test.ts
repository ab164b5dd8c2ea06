/** Service checks over HTTP, with the simulated cluster and a server on loopback. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { applyConfig, configOf } from '../../../lab/proxmox/endpoints/guests.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { checkShape } from '../../../lib/base/config/checks.ts'
import { asOuter } from '../../../lib/base/job.ts'
import { paths } from '../../../lib/base/urls.ts'
import * as schemas from '../../../routes/checks/schemas.ts'
import { allow, call } from '../../support/actions.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'
import { listInvalid, readField, readOutcome } from '../../support/visitor.ts'
import { mistakesOf } from '../../views/old-html.ts'

const routes = suite('service checks')
const server = createServer((_, response) => response.end('Welcome'))
let jarvis: TestJarvis
let place = ''
routes.before(async () => {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  place = `127.0.0.1:${server.address().port}`
  jarvis = await openTestJarvis({ probes: 'all', ssh: true, inside: true, repairs: true })
})
routes.after(async () => {
  server.close()
  await jarvis.close()
})

const send = (path, form, as = 'alice') => jarvis.post(path, { as, form })
const read = async (path, as = 'view', accept = 'text/plain') =>
  (await jarvis.get(path, as, accept)).text()
const ask = async (text) => {
  const messages = [{ role: 'user', content: text }]
  const answer = await jarvis.post('/v1/chat/completions', { json: { model: 'jarvis', messages } })
  return (await answer.json()).choices[0].message.content
}
const names = () => jarvis.services.checks.list().map(({ check }) => check.name)

routes(
  'an admin adds, renames and deletes a check; every format shows it, without its query',
  async () => {
    const form = {
      name: 'Fotos & <b>',
      type: 'http',
      target: `${place}/?key=hidden`,
      keyword: 'Welcome',
      everySeconds: '2 min',
      server: 'of another type',
    }
    const added = await send('/services', form)
    const page = added.headers.get('location')
    assert.is(page, '/checks/Fotos%20%26%20%3Cb%3E')
    await jarvis.services.checks.runNow(form.name)
    const [row] = (await (await jarvis.get('/f/checks.json')).json()).rows
    assert.equal([row.status, row.everySeconds, row.target], ['up', 120, `http://${place}/`])
    assert.match(await read('/metrics'), 'jarvis_check_up{check="Fotos & <b>",type="http"} 1')
    for (const path of ['/', '/services', '/wall/checks', page]) {
      const html = await read(path, 'view', 'text/html')
      assert.match(html, 'Fotos &amp; &lt;b&gt;', path)
      assert.not.match(html, 'key=hidden', path)
    }
    assert.match(await read(page, 'alice', 'text/html'), 'key=hidden')
    assert.is((await send(page, { ...form, name: 'photos' })).status, 303)
    assert.equal(names(), ['photos'])
    assert.is((await send('/checks/photos/delete', {})).status, 303)
    assert.equal(names(), [])
    assert.equal(
      jarvis.audit().flatMap(({ what }) => (what.startsWith('check.') ? what : [])),
      ['check.add', 'check.change', 'check.remove'],
    )
  },
)

routes('the form chooses the protocol by the port, and keeps a choice of none', async () => {
  const chosen = (page: string): string => {
    const [options] = /name="protocol">.*?<\/select>/s.exec(page)
    return (/value="([^"]*)" selected/.exec(options) ?? /value="([^"]*)"/.exec(options))[1]
  }
  const protocol = chosen(await read(paths.newCheck(), 'alice', 'text/html'))
  const { checks } = jarvis.services
  const { ip } = jarvis.lab.world.guest('303').net
  for (const [port, given, wanted] of [
    [5432, protocol, 'postgres'],
    [445, protocol, undefined],
    [5432, '', undefined],
  ]) {
    await send('/services', { name: 'db', type: 'tcp', target: `${ip}:${port}`, protocol: given })
    assert.is(checks.find('db').check.protocol, wanted)
    assert.is(chosen(await read('/checks/db', 'alice', 'text/html')), wanted ?? '')
    checks.remove('db')
  }
})

routes(
  'Services and the search list checks and containers, and ticks fill the status page',
  async () => {
    const { checks, sites } = jarvis.services
    const heart = 'Zoo 100% ❤\ufe0f'
    await sites.home.insides.look('guest/103')
    for (const name of ['Attic', heart])
      await send('/services', { name, type: 'push', guest: '303', schedule: 'sat 02:00' })
    checks.push(checks.tokenOf(heart), 'failure')
    const page = (query = '') => read(`/services${query}`, 'alice', 'text/html')
    const rows = async (query) =>
      [...(await page(query)).matchAll(/<th scope="row"><a [^>]+>(\w+)/g)].map(([, name]) => name)
    assert.equal(await rows('?only=checks'), ['Zoo', 'Attic'])
    assert.equal(await rows('?only=checks&q=HOMEassistant&sort=name&page=9'), ['Attic', 'Zoo'])
    assert.equal(await rows('?q=grafana'), ['monitoring'])
    assert.match(await page(), /failure <small>since \d\d:\d\d/)

    assert.match(
      await read('/search?q=grafana'),
      'container monitoring-grafana-1  /guests/103#docker',
    )
    assert.match(await read('/search?q=attic'), '/checks/Attic')

    const listed = async () =>
      JSON.parse(await read('/wall/status', 'view', 'application/json')).services.length
    const name = /value="(Zoo[^"]+)"/.exec(await page())[1]
    assert.is((await send('/services/status-page', { name })).status, 303)
    assert.is((await send('/services/status-page', { name: 'gone' })).status, 404)
    await send(`/checks/${name}`, { name: 'Zoo', type: 'tcp', target: place })
    assert.is(await listed(), 1)
    await send('/services/status-page', {})
    assert.is(await listed(), 0)
    for (const one of names()) checks.remove(one)
  },
)

routes('no token sets an address', async () => {
  for (const as of ['view', 'operate', 'admin'])
    assert.is((await send('/services', { name: 'a', type: 'tcp', target: place }, as)).status, 403)
  assert.equal(names(), [])
})

routes('a mistake names its field, and keeps what was typed', async () => {
  for (const [more, error] of [
    [{ type: 'tcp', target: '127.0.0.1' }, /^target: Expected a host and a port/],
    [{ type: 'ping', target: '-f' }, /^target: Expected a host without a port/],
    [{ target: 'file:///etc/hostname' }, /^target: Expected an http or https address/],
    [{ target: `http://me:pw@${place}` }, 'Must not hold a login'],
    [{ everySeconds: '4' }, /^everySeconds: Must be at least 5/],
    [{ status: '200, 99' }, /^status: Must be at least 100/],
    [{ json: 'a == 1' }, /^json: Has a syntax error near character/],
    [{ type: 'dns', target: '192.0.2.53' }, /^target: Expected the name to look up/],
    [{ unit: 'nginx' }, /^guest: Choose the guest/],
    [
      { target: '', status: 'ok', everySeconds: '1', timeoutSeconds: '900' },
      /^target,status,everySeconds,timeoutSeconds: /,
    ],
  ]) {
    const page = await jarvis
      .visit()
      .post(paths.newCheck(), '/services', { name: 'kept', type: 'http', target: place, ...more })
    assert.match(`${listInvalid(page)}: ${readOutcome(page)}`, error)
    assert.equal(readField(page, 'name'), ['kept'])
  }
})

routes('the form shows times with their unit, and saves them unchanged', async () => {
  await send('/services', {
    name: 'job',
    type: 'push',
    everySeconds: '1 day',
    graceSeconds: '5400',
  })
  const page = await read('/checks/job', 'alice', 'text/html')
  const [period, graceSeconds] = ['period', 'graceSeconds'].map(
    (name) => new RegExp(`name="${name}" type="text" value="(.*?)"`).exec(page)[1],
  )
  await send('/checks/job', { name: 'job', type: 'push', period, graceSeconds })
  const { check } = jarvis.services.checks.find('job')
  await send('/checks/job/delete', {})
  assert.equal([period, graceSeconds], ['1 d', '90 min'])
  assert.equal([check.everySeconds, check.graceSeconds], [86_400, 5400])
})

routes('the form takes ranges and headers as Uptime Kuma spells them', async () => {
  const typed = { status: '200-202, 401', headers: '{\r\n"X-Key": "a"\r\n}' }
  await send('/services', { name: 'kuma', type: 'http', target: place, ...typed })
  const { status, headers } = jarvis.services.checks.find('kuma').check
  await send('/checks/kuma/delete', {})
  assert.equal([status, headers], [[200, 201, 202, 401], { 'X-Key': 'a' }])
})

routes('a check with a unit finds its guest by the address', async () => {
  await until(() => jarvis.inventory.of(303))
  const target = `${jarvis.lab.world.guest(303).net.ip}:1883`
  await send('/services', { name: 'mqtt', type: 'tcp', target, unit: 'mosquitto' })
  assert.is(jarvis.services.checks.find('mqtt').check.guest, '303')
  await send('/checks/mqtt/delete', {})
})

routes('the chat answers about a check by its name', async () => {
  const added = ['photos', 'Home DNS', 'adguard', 'Pi-hole (DNS)', 'Pi-hole (web)']
  for (const name of added)
    await send('/services', { name, type: 'http', target: place, keyword: 'Welcome' })
  await send('/checks/adguard', { name: 'adguard', type: 'http', target: place, keyword: 'Bye' })
  for (const name of added) await jarvis.services.checks.runNow(name)
  try {
    for (const question of [
      'is photos up?',
      'Photos',
      'is photos down',
      'does photos work?',
      "what's the status of the photos check?",
      'response time of photos',
      'is photos still reachable?',
      'läuft photos?',
      'did photos run?',
    ])
      assert.match(await ask(question), /^The check photos is up\. .*HTTP 200/, question)
    assert.match(await ask('is pi-hole up?'), /DNS.* is up.*web.* is up/s)
    assert.match(await ask('uptime of home dns'), /^The check Home DNS is up.*24 hours: 100/)
    assert.match(
      await ask('is adguard up?'),
      /302 adguard is running.*The check adguard is down: keyword not found/s,
    )
    for (const other of [
      'restart photos',
      'is photoshop up?',
      'memory of adguard',
      'is photos backed up?',
    ])
      assert.not.match(await ask(other), /The check (photos|adguard)/, other)
    for (const question of ['which services are down?', 'which checks are down?']) {
      const answer = await ask(question)
      assert.match(answer, 'adguard is down: keyword', question)
      assert.not.match(answer, 'photos is up', question)
    }
  } finally {
    for (const name of added) await send(`/checks/${encodeURIComponent(name)}/delete`, {})
  }
})

routes('a paused check sends nothing and is not down, also after an edit', async () => {
  const { checks } = jarvis.services
  const form = { name: 'wiki', type: 'http', target: place, keyword: 'Bye' }
  const status = async () => (await (await jarvis.get('/checks/wiki')).json()).status
  await send('/services', form)
  await checks.runNow('wiki')
  let requests = 0
  server.on('request', () => requests++)
  try {
    assert.is(await status(), 'down')
    assert.is((await send('/checks/wiki/pause', { paused: 'true' }, 'admin')).status, 403)
    assert.is((await send('/checks/wiki/pause', { paused: 'true' })).status, 303)
    assert.equal([await status(), checks.find('wiki').status], ['paused', 'pending'])
    await send('/checks/wiki', { ...form, keyword: 'Welcome' })
    await checks.runNow('wiki')
    assert.equal([await status(), requests], ['paused', 0])
    assert.match(await read('/checks/wiki', 'alice', 'text/html'), 'is paused, so it does not run')
    await send('/checks/wiki/pause', { paused: 'false' })
    await checks.runNow('wiki')
    assert.is(await status(), 'up')
  } finally {
    await send('/checks/wiki/delete', {})
  }
})

routes('a check is muted and gets a window, which follow its name and end with it', async () => {
  const { checks, incidents } = jarvis.services
  const form = { name: 'My NAS', type: 'http', target: place, keyword: 'Bye' }
  const status = async (name) => (await (await jarvis.get(`/checks/${name}`)).json()).status
  const held = () => incidents.mutes.list().map(({ object }) => object)
  await send('/services', form)
  assert.is((await send('/incidents/quiet', { object: 'check/other', hours: '1' })).status, 404)
  const muted = await send('/incidents/quiet', { object: 'check/my nas', hours: '1' })
  assert.is(muted.headers.get('location'), '/checks/My%20NAS')
  await send('/incidents/maintenance', { object: 'check/My NAS', from: '01:00', until: '01:01' })
  await send('/checks/My%20NAS', { ...form, name: 'nas' })
  await checks.runNow('nas')
  assert.equal([await status('nas'), held()], ['maintenance', ['check/nas', 'check/nas']])
  assert.match(await read('/checks/nas'), /Maintenance window +each day from 01:00 to 01:01/)
  assert.match(
    await read('/checks/nas', 'alice', 'text/html'),
    /leaves the check \w+ alone each day from 01:00 to 01:01/,
  )
  await send('/incidents/maintenance', { object: 'check/nas' })
  await send('/incidents/quiet', { object: 'check/nas', hours: '0' })
  await checks.runNow('nas')
  await checks.runNow('nas')
  assert.is(await status('nas'), 'down')
  await send('/incidents/quiet', { object: 'check/nas', hours: '1' })
  await send('/checks/nas/delete', {})
  assert.equal(held(), [])
})

routes('the page shows results and outages in every format', async () => {
  await send('/services', { name: 'shop', type: 'http', target: place, keyword: 'Bye' })
  await jarvis.services.checks.runNow('shop')
  await jarvis.services.checks.runNow('shop')
  const { results, outages } = schemas
    .check()
    .parse(await (await jarvis.get('/checks/shop')).json())
  const [page, text] = [await read('/checks/shop', 'view', 'text/html'), await read('/checks/shop')]
  await send('/checks/shop/delete', {})
  assert.equal([results[0].status, results.at(-1).status], ['retrying', 'down'])
  assert.equal([outages.length, outages[0].end, outages[0].reason], [1, null, 'keyword not found'])
  assert.match(page, /<title>[\d-]+ [\d:]+ down: keyword not found/)
  assert.match(page, 'so far</td><td>keyword not found')
  assert.match(text, /so far +keyword not found.*down: keyword not found/s)
})

routes('advice comes first, and offers an admin the address of the guest', async () => {
  const { checks, sites } = jarvis.services
  await until(() => sites.home.insides.of('guest/303') && jarvis.inventory.of(303))
  const definition = checkShape.parse({ name: 'portal', http: 'https://app.test', guest: 303 })
  const advice = 'It only sees a login portal.'
  checks.provide([
    { definition, run: async () => ({ code: 'cannot-run', text: 'portal', advice }) },
  ])
  await checks.runNow('portal')
  const forAdmin = await read('/checks/portal', 'alice', 'text/html')
  const forOthers = await read('/checks/portal', 'operate', 'text/html')
  checks.provide([])
  assert.match(forAdmin, /login portal.*name="id" value="303 \S+ 8123".*Add this check/s)
  assert.match(forOthers, advice)
  assert.not.match(forOthers, 'Add this check')
})

routes('a key for the household opens names and states, and nothing else', async () => {
  const { checks } = jarvis.services
  const definitions = [
    { name: 'Films & <b>', http: `http://${place}`, keyword: 'Bye', guest: 303, statusPage: true },
    { name: 'private', tcp: place },
  ].map((one) => checkShape.parse(one))
  checks.add(
    definitions.map((definition) => ({ definition })),
    'alice',
  )
  await checks.runNow('Films & <b>')
  await checks.runNow('Films & <b>')
  const made = await send('/settings/wall-keys', { name: 'family', statusOnly: 'true' })
  const [url] = /\/wall\/status\?key=[\w-]+/.exec(await made.text())
  const [cookie] = (await jarvis.get(url, null)).headers.get('set-cookie').split(';')
  const look = (path, accept = 'text/html') =>
    jarvis.app.request(`http://localhost${path}`, { headers: { cookie, accept } })
  const page = await (await look('/wall/status')).text()
  const json = await (await look('/wall/status', 'application/json')).json()
  for (const { name } of definitions) checks.remove(name)
  assert.equal(mistakesOf(page), [])
  assert.match(page, /Films &amp; &lt;b&gt; is down.*<noscript><iframe/s)
  assert.not.match(page, /private|keyword|127\.0|homeassistant|<a /)
  assert.equal(
    json.services.map(({ name, status }) => [name, status]),
    [['Films & <b>', 'down']],
  )
  for (const path of ['/wall', '/wall/checks', '/f/checks.json', '/live?panels=wall&as=wall'])
    assert.is((await look(path, 'text/plain')).status, 401, path)
  assert.is((await jarvis.get('/wall/status', null)).status, 401)
})

routes('an outage that began before the maintenance is silent, but not resolved', async () => {
  const { checks, incidents } = jarvis.services
  await send('/services', { name: 'Night job', type: 'push', everySeconds: '1 day' })
  checks.push(checks.tokenOf('Night job'), 'failure')
  await until(() => incidents.problemsOf('check/night_job')[0])
  const [{ incident }] = incidents.problemsOf('check/night_job')
  await send('/incidents/quiet', { object: 'check/Night job', hours: '1' })
  incidents.check()
  assert.equal(
    [incidents.problemsOf('check/night_job'), incidents.find(incident).phase],
    [[], 'uncertain'],
  )
  await send('/checks/Night%20job/delete', {})
})

routes('a check that is named like its host silences no other check of that host', async () => {
  const { checks, incidents } = jarvis.services
  const object = 'check/127.0.0.1'
  await send('/services', { name: '127.0.0.1', type: 'http', target: place })
  await send('/services', { name: 'files', type: 'http', target: place, keyword: 'Bye' })
  await send('/incidents/quiet', { object, hours: '1' })
  await checks.runNow('files')
  await checks.runNow('files')
  const isSilent = () => incidents.isOnHold({ kind: 'check.down', object })
  assert.equal([checks.find('files').status, isSilent()], ['down', false])
  await send('/incidents/quiet', { object: 'check/files', hours: '1' })
  assert.ok(isSilent())
  for (const name of ['127.0.0.1', 'files']) await send(`/checks/${name}/delete`, {})
})

routes('the page of a guest proposes its own checks to an admin, and is returned to', async () => {
  await until(() => jarvis.services.sites.home.insides.of('guest/303') && jarvis.inventory.of(303))
  const page = await read('/guests/303', 'alice', 'text/html')
  const ids = [...page.matchAll(/name="id"\s+type="checkbox" value="(.*?)"/g)].map(([, id]) => id)
  assert.equal(
    ids.map((id) => id.replace(/ .* /, ' ')),
    ['303 1883', '303 8123'],
  )
  assert.not.match(await read('/guests/303', 'operate', 'text/html'), '/services/proposals')
  assert.match(await read('/services/new?guest=303', 'alice', 'text/html'), 'value="303" selected')
  const answer = await send('/services/proposals', { id: ids[0], next: '/guests/303' })
  assert.is(answer.headers.get('location'), '/guests/303')
  await send(`/checks/${encodeURIComponent(names()[0])}/delete`, {})
})

routes('a job calls its push URL without a login, which only admins see', async () => {
  await send('/services', { name: 'nightly', type: 'push', everySeconds: '1 day' })
  assert.is((await (await jarvis.get('/checks/nightly', 'operate')).json()).pushUrl, null)
  const { pathname } = new URL(
    (await (await jarvis.get('/checks/nightly', 'alice')).json()).pushUrl,
  )
  const status = () => jarvis.services.checks.find('nightly').status
  assert.equal([(await jarvis.get(`${pathname}x`, null)).status, status()], [404, 'pending'])
  assert.equal(await (await jarvis.get(`${pathname}?status=up&msg=OK&ping=`, null)).json(), {
    ok: true,
  })
  assert.is(status(), 'up')
  await jarvis.post(`${pathname}?status=down`, { as: null })
  const failed = () => jarvis.incidents.problemsOf('check/nightly')[0]
  await until(failed)
  assert.is(failed().says, 'is down: the job reported a failure')
  assert.match(
    await read(`/incidents/${failed().incident}`, 'alice', 'text/html'),
    'Read the log of the job.',
  )
  await send('/checks/nightly/delete', {})
})

routes('a push URL takes the forms of Uptime Kuma and Healthchecks', async () => {
  const { checks } = jarvis.services
  await send('/services', { name: 'job', type: 'push', everySeconds: '1 day' })
  const token = checks.tokenOf('job')
  const report = async (ending, method = 'GET', body?, type = 'application/json') => {
    const init = { method, body, headers: { 'content-type': type } }
    const answer = await jarvis.app.request(`http://localhost/api/push/${token}${ending}`, init)
    assert.not.match(await answer.text(), token)
    return `${answer.status} ${checks.find('job').status}`
  }
  for (const [expected, ...request] of [
    ['200 pending', '/start'],
    ['200 up', '/0'],
    ['200 down', '/1', 'HEAD'],
    ['200 down', '/log', 'POST', 'not JSON'],
    ['200 down', '/start/'],
    ['200 up', '/', 'PUT', Buffer.alloc(3_000_000)],
    ['200 down', '/fail', 'POST', '--', 'multipart/form-data'],
    ['200 up', '/?status=up&msg=OK&ping=', 'HEAD'],
    ['404 up', '/256'],
    ['404 up', '/failed'],
    ['200 down', '/255/', 'PUT'],
    ['200 up', '?status=&ping=12.5'],
    ['200 down', '/0?status=down'],
  ])
    assert.is(await report(...request), expected, request[0])
  assert.not.match(await read(`/api/push/${token}/0/more`), token)
  await send('/checks/job', { name: 'job', type: 'tcp', target: place })
  assert.match(await report('/0'), '404')
  await send('/checks/job/delete', {})
  assert.not.match(JSON.stringify([jarvis.audit(), jarvis.news]), token)
})

routes('an upload of monitors adds checks, and lists the others with the reason', async () => {
  const { accounts, sessions } = jarvis.auth
  const { secret } = sessions.open({
    accountId: accounts.find('alice').id,
    address: '',
    browser: '',
  })
  const upload = async (text) => {
    const body = new FormData()
    body.set('file', new File([text], 'backup.json'))
    const headers = {
      cookie: `jv_session=${secret}`,
      origin: 'http://localhost',
      accept: 'text/html',
    }
    return (
      await jarvis.app.request('http://localhost/services/import', {
        method: 'POST',
        headers,
        body,
      })
    ).text()
  }
  assert.match(await upload('<html>'), 'This file holds no monitors of Uptime Kuma.')
  const monitorList = [
    { name: 'cron', type: 'push', pushToken: 'a1b2c3d4e5' },
    { name: 'game', type: 'steam' },
  ]
  assert.match(
    await upload(JSON.stringify({ monitorList })),
    /Imported 1 check, and skipped 1.*no check of type steam/s,
  )
  assert.is((await jarvis.get('/api/push/a1b2c3d4e5', null)).status, 200)
  await send('/checks/cron/delete', {})
})

routes('a stored check takes its better form, and keeps its results and settings', async () => {
  const { checks, sites } = jarvis.services
  const { guests } = jarvis.lab.world
  const findResolver = () =>
    guests.find(({ vmid }) =>
      sites.home.insides
        .of(`guest/${vmid}`)
        ?.ports.some(({ port, isLocal }) => port === 53 && !isLocal),
    )
  await until(findResolver)
  const { vmid, net } = findResolver()
  await send('/services', {
    name: 'old',
    type: 'dns',
    target: 'localhost',
    server: net.ip,
    guest: `${vmid}`,
    retries: '2',
  })
  const [first] = checks.results('old')
  assert.match(await read('/services', 'alice', 'text/html'), 'Change old to')
  await send('/services/proposals', { id: `${vmid} ${net.ip} 53 for old` })
  const { uncached, retries } = checks.find('old').check
  assert.equal([uncached, retries, checks.results('old')[0].at], [true, 2, first.at])
  await send('/checks/old/delete', {})
})

routes('a proposed check is accepted, finds its failed unit, and proves the restart', async () => {
  const { checks, sites } = jarvis.services
  await until(() => sites.home.insides.of('guest/303') && jarvis.inventory.of(303))
  const page = await read('/services', 'alice', 'text/html')
  const [, id] = /name="id"\s+type="checkbox" value="(303 \S+ 8123)"/.exec(page)
  assert.not.match(page, /value="303 \S+ 22"/)
  assert.is((await send('/services/proposals', { id: id.replace('8123', '8124') })).status, 409)
  await send('/services/proposals', { id })
  const [name] = names()
  assert.is(name, 'Home Assistant')
  await checks.runNow(name)
  const { check, owner } = checks.find(name)
  assert.equal([check.type, check.guest, owner.name], ['http', '303', 'homeassistant.service'])
  assert.not.match(await read('/services', 'alice', 'text/html'), id)
  assert.match(await read('/f/guests', 'view', 'text/html'), '1/1 up')
  assert.match(await read('/guests/303', 'view', 'text/html'), 'href="/apps/303-')

  const [unit] = insideOf(jarvis.lab.world.guest(303)).units
  unit.state = 'failed'
  await checks.runNow(name)
  await checks.runNow(name)
  const kinds = (kind) =>
    jarvis.news.filter((news) => news.kind === kind && news.payload.target === 'guest/303')
  await until(() => kinds('incident.repaired').length > 0)
  assert.match(
    kinds('incident.repaired')[0].payload.before,
    'Home Assistant is down. Its service has failed.',
  )
  assert.equal([unit.runs, checks.find(name).status, jarvis.writes], [2, 'up', []])
  assert.is(kinds('incident.opened').filter(({ payload }) => payload.severity !== 'info').length, 1)
})

routes(
  'a card that was disconnected is the cause; its revert is one approval, proven by the check',
  async () => {
    const { checks, runbooks, jobs, safety, incidents, sites } = jarvis.services
    const name = 'dns'
    const guest = jarvis.lab.world.guest(302)
    await send('/services', { name, type: 'tcp', target: `${guest.net.ip}:53` })
    applyConfig(guest, { net0: `${configOf(guest).net0},link_down=1` }, Math.random)
    await checks.runNow(name)
    await checks.runNow(name)
    const down = () => incidents.problemsOf('guest/302').find(({ says }) => says.includes('card'))
    const change = () => sites.home.changes.of('guest/302').find(({ kind }) => kind !== 'packages')
    await until(() => down() && change())
    const { incident, says } = down()
    assert.is(says, 'is down. The network card of the guest is disconnected')
    assert.match(
      await read(`/incidents/${incident}`, 'alice', 'text/html'),
      'net0: link_down=1 added',
    )
    assert.match(
      await ask('which services are down?'),
      /Service checks: 1 down, 1 up.*is down: host unreachable/s,
    )
    assert.match((await call(jarvis, 'check_list', {})).text, '2 checks, 1 down')

    await send(`/incidents/${incident}/revert`, { change: String(change().id) })
    await until(() => safety.approvals.waiting().length > 0)
    await allow(jarvis, safety.approvals.waiting()[0].id)
    const { state, steps } = asOuter(await jobs.ended(runbooks.jobOf(incident).id))
    assert.equal([state, steps.length, checks.find(name).status], ['done', 2, 'up'])
  },
)

routes.run()
