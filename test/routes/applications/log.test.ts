import * as assert from 'uvu/assert'
import { insideOf, systemOf } from '../../../lab/world/insides.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { checkShape } from '../../../lib/base/config/checks.ts'
import { paths } from '../../../lib/base/urls.ts'
import { taintContextOf } from '../../../lib/tools/policy-input.ts'
import { browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('the live log', { isDemo: true, isIdle: true, pollsRarely: true })

const openLog = async (vmid: number, options = {}) => {
  const stage = await open(options)
  await stage.sites.home.insides.look(`guest/${vmid}`)
  const application = stage.applications
    .listOn(undefined, `guest/${vmid}`)
    .find(({ services }) => services.length > 0)
  const { site, context } = stage.website()
  const path = paths.appLog(application.id)
  const token = stage.auth.tokens.create({ name: 'script', scope: 'operate', by: 'alice' })
  const ask = (query = '', at = path) =>
    site.request(`http://localhost${at}?${query}`, {
      headers: { authorization: `Bearer ${token.secret}`, accept: 'application/json' },
    })
  let readings = 0
  const { exec } = stage.ssh
  stage.ssh.exec = (host, command, more) => {
    if (String(command).includes('# jarvis application-log')) readings += 1
    return exec(host, command, more)
  }
  const audited = () =>
    stage.auditLog.list({ limit: 100 }).filter(({ what }) => what === 'application_log')
  return { stage, site, context, application, path, token, ask, audited, readings: () => readings }
}

for (const [kind, vmid] of [
  ['container', 303],
  ['VM', 103],
])
  test(`ten viewers of a log in a ${kind} cause one reading, and nobody causes none`, async () => {
    const { stage, ask, audited, readings } = await openLog(vmid)
    const answers = await Promise.all(Array.from({ length: 10 }, async () => (await ask()).json()))
    const [{ lines, next }] = answers
    assert.ok(lines.length > 10)
    assert.equal([answers[9], readings()], [answers[0], 1])
    await stage.pass(seconds(45))
    assert.is(readings(), 1)
    const later = await (await ask(`after=${next}`)).json()
    assert.equal([later.continues, readings(), audited().length], [true, 2, 1])
    assert.ok(later.lines.every(({ at }) => at > lines.at(-1).at))
    await stage.pass(minutes(2))
    assert.is((await (await ask(`after=${later.next}`)).json()).continues, false)
    assert.is(audited().length, 2)
  })

test('the page works without a script, and keeps markup and passwords out', async () => {
  const { stage, site, application, path } = await openLog(103)
  const { log } = stage.world.docker.find(application.services[0].name)
  log.push({ at: stage.world.now() - 2000, text: 'ERROR <img src=x> password=hunter2abc' })
  const alice = await browserOf(stage, site)
  const page = await alice.read(`${path}?q=%3Cimg&errors=1`)
  assert.match(page, 'ERROR &lt;img src=x&gt; password=***')
  assert.is(page.match(/<li class="(?:error|info|warning)"/g).length, 1)
  assert.not.match(await alice.read(`${path}?q=hunter`), '<li class="error"')
})

test('a viewer gets no log, a token is tainted, and an override of the log tool counts', async () => {
  const { stage, site, path, ask, token, readings } = await openLog(303)
  const viewer = await browserOf(stage, site, 'bob', 'view')
  assert.equal([(await viewer.ask(path)).status, readings()], [403, 0])
  await ask()
  const caller = { kind: 'machine', name: 'script', token: token.key }
  assert.is(stage.safety.taint.taintedBy(taintContextOf({ caller })), path)

  const overrides = [{ tool: 'guest_log', tier: 'BLACK', why: 'logs are private' }]
  const strict = await openLog(303, { safety: { overrides } })
  assert.equal([(await strict.ask()).status, strict.readings()], [403, 0])
  assert.is(strict.audited()[0].outcome, 'refused')
})

test('a log that cannot be read says why', async () => {
  const { stage, ask, readings } = await openLog(303)
  const explain = async (path?: string) => {
    await stage.pass(seconds(35))
    const answer = await ask('', path)
    assert.not(answer.ok)
    return `${answer.status} ${(await answer.json()).error.message}`
  }
  assert.match(await explain('/apps/nothing/log'), '404 Jarvis knows no such application')
  stage.checks.add(
    [{ definition: checkShape.parse({ name: 'Shop', http: 'https://shop.example/' }) }],
    'alice',
  )
  const [outside] = stage.applications.listOn(undefined, undefined)
  assert.match(await explain(paths.appLog(outside.id)), /^409 .*no unit or container/)
  stage.sites.home.hasSsh = false
  assert.match(await explain(), '409 Jarvis needs SSH')
  stage.sites.home.hasSsh = true
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(seconds(35))
  assert.match(await explain(), '409 The log can be read only while 303 homeassistant is running')
  assert.is(readings(), 0)
})

const ends = {
  'its client leaves': ({ reader }) => reader.cancel(),
  'its token is revoked': ({ stage, token }) => stage.auth.tokens.revoke(token.key.id, 'alice'),
  'Jarvis stops': ({ context }) => context.appLogs.close(),
}
for (const [reason, end] of Object.entries(ends))
  test(`following reads only as fast as the client, and ends when ${reason}`, async () => {
    const log = await openLog(303)
    const reader = (await log.ask('follow=1')).body.getReader()
    const take = async () => Buffer.from((await reader.read()).value ?? '').toString()
    assert.match(await take(), /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d \S+ \w/)
    await log.stage.pass(seconds(30))
    assert.is(log.readings(), 1)
    await take()
    const before = log.readings()
    assert.ok(before > 1)
    const pending = take()
    await end({ ...log, reader })
    assert.match(await pending, /^(?:# logout\n)?$/)
    await log.stage.pass(minutes(1))
    assert.equal([await take(), log.readings()], ['', before])
  })

test('a guest without a journal leads to its syslog', async () => {
  const { stage, site, path, ask } = await openLog(303)
  stage.world.guest(303).busybox = true
  const { notes } = await (await ask()).json()
  assert.match(notes.join(' '), /has no journal\..* \/guests\/303\/log\.$/)
  const alice = await browserOf(stage, site)
  assert.match(await alice.read(path), '<a href="/guests/303/log">')
})

test('an application on a node has a log, without the units of Proxmox', async () => {
  const { stage, context, ask, audited } = await openLog(303)
  const { units } = insideOf(systemOf(stage.world.node('pve')))
  units.push({ ...units[0], name: 'jellyfin.service', tcp: [8096] })
  await stage.sites.home.insides.look('node/pve')
  const application = stage.applications
    .listOn(undefined, 'node/pve')
    .find(({ services }) => services[0]?.name === 'jellyfin.service')
  const listParts = (lines) => [...new Set(lines.map(({ part }) => part))]
  const { lines } = await (await ask('', paths.appLog(application.id))).json()
  assert.equal([listParts(lines), audited()[0].target], [['jellyfin.service'], 'node/pve'])
  const services = [...application.services, { kind: 'unit', name: 'pveproxy.service' }]
  const { entries } = await context.appLogs.read({ ...application, id: 'joined', services }, {})
  assert.equal(listParts(entries), ['jellyfin.service'])
})

test('the passwords in the files of its machine are masked', async () => {
  const { stage, application, ask } = await openLog(103)
  const { log } = stage.world.docker.find(application.services[0].name)
  log.push({ at: stage.world.now() - 2000, text: 'cannot use Kettle9' })
  stage.sites.home.changes.surveyor.mask = (key, line) =>
    key === 'guest/103' ? line.replace('Kettle9', '***') : line
  assert.is((await (await ask('q=cannot+use')).json()).lines[0].text, 'cannot use ***')
})

test('only 20 logs are open at a time', async () => {
  const { stage, context, application, ask } = await openLog(303)
  for (let id = 0; id < 20; id++) context.appLogs.join({ ...application, id: `${id}` }, 'bob')
  assert.is((await ask()).status, 429)
  await stage.pass(seconds(61))
  assert.is((await ask()).status, 200)
})

test.run()
