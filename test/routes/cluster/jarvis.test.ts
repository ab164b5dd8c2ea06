/** Jarvis on his own screen, through the whole server. */
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('Jarvis on his own screen', { hasFiles: true })

const openScreen = async () => {
  const checked = await openChecked(open, ['home', 'adguard'])
  const { auth } = checked.stage
  const { site } = checked.stage.website()
  const accountId = auth.accounts.find('alice').id
  const cookie = `jv_session=${auth.sessions.open({ accountId, address: '', browser: '' }).secret}`
  const get = (path, headers) => site.request(`http://localhost${path}`, { headers })
  return {
    ...checked,
    get,
    page: async (path = '/jarvis') => (await get(path, { cookie, accept: 'text/html' })).text(),
    hear: async (more = '') =>
      (await get('/jarvis', { cookie: cookie + more, accept: 'application/json' })).json(),
  }
}

const listLit = (page, health) =>
  [...page.matchAll(/class="service"[^>]*data-is="(\w+)"[^>]*><title>([^:]+)/g)]
    .filter(([, is]) => is === health)
    .map(([, , name]) => name)
const readGists = (page) => [...page.matchAll(/data-gist="([^"]+)/g)].map(([, gist]) => gist)

test('a typo leads from watching to waiting, and a wall sees neither its lines nor a button', async () => {
  const { stage, alice, until, step, page, hear, get } = await openScreen()
  const calm = await hear()
  assert.is(calm.state, 'watching')
  assert.match(calm.says[0], /^Good \w+, sir\.$/)
  const [calmGist] = readGists(await page())

  stage.scenarios.on('config-typo', '303')
  await until(() => step()?.button?.runbook === 'take-back-change' && !stage.jobs.open().length)
  const outage = await hear()
  assert.equal([outage.state, outage.says[0]], ['waiting', 'home is down.'])
  const own = await page()
  assert.equal(listLit(own, 'cause'), ['home'])
  assert.match(own, /worked +timeout: 30.*now +timeuot: 30/s)
  assert.is(new Set([calmGist, ...readGists(own)]).size, 2)
  assert.not.match(await page('/jarvis?part=panel'), /is down|configuration\.yaml|sir/)

  const { secret } = stage.auth.wallKeys.create({
    name: 'hall',
    scope: 'view',
    by: 'alice',
    byKind: 'person',
  })
  const entry = await get(`/jarvis?key=${secret}`, { accept: 'text/html' })
  assert.is(entry.headers.get('location'), '/jarvis')
  for (const path of ['/jarvis', '/jarvis?part=screen']) {
    const wall = await (
      await get(path, { accept: 'text/html', cookie: `jv_wall=${secret}` })
    ).text()
    assert.match(wall, 'home is down.')
    assert.not.match(wall, /timeuot|<form|<button|class="btn/)
  }

  await alice.post(step().button.path)
  await until(() => stage.safety.approvals.waiting().length > 0)
  await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
  await until(() => !step())
  assert.match(await page(), /data-doing="repairing".*step \d of 7/s)
  await until(() => !step() && stage.jobs.open().length === 0, minutes(10))
  const after = await hear()
  assert.is(after.state, 'watching')
  assert.match(after.says.join(' '), /home is back\. .*you reverted/i)
  assert.not.match(await page(), 'is complete')
})

test('he tells of his own repair until the reader has seen it, in the address that she chose', async () => {
  const { stage, until, outages, page, hear } = await openScreen()
  stage.auth.accounts.setAddress('alice', 'name')
  stage.scenarios.on('unit-failed', '303')
  await until(() => stage.incidents.problems().some(({ step }) => step?.activity === 'repairing'))
  assert.is((await hear()).state, 'repairing')
  await until(() => !outages().length && stage.incidents.ended({ limit: 1 }).length, minutes(15))
  await stage.pass(seconds(5))
  assert.match((await hear()).says.join(' '), /^Good \w+, alice\..*I took the liberty of/)
  assert.match((await hear('; looked=soon')).says.join(' '), 'I took the liberty of')
  assert.not.match((await hear(`; looked=${stage.clock.now()}`)).says.join(' '), 'liberty')
  assert.match(await page(), 'class="repair"')
})

test('a lost node is the cause, and its services depend on it', async () => {
  const { stage, until, page, hear } = await openScreen()
  await stage.stop.press({ by: 'alice', from: 'page' })
  stage.scenarios.on('node-down', 'agent1')
  await until(() => stage.incidents.problems().some(({ object }) => object === 'node/agent1'))
  assert.equal(listLit(await page(), 'cause'), ['agent1'])
  assert.ok(listLit(await page(), 'affected').includes('home'))
  assert.ok(listLit(await page(), 'up').includes('adguard'))
  assert.is((await hear()).state, 'stopped')
})

test.run()
