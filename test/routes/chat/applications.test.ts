/** The chat and the ring speak of applications as their pages do. Through the whole server. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { createRules } from '../../../routes/chat/rule-answers.ts'
import { calls, desk, said } from '../../support/chat.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('applications in the chat and on the ring', {
  hasFiles: true,
  hasApplications: true,
})

const IMMICH = { vmid: 103, application: 'Immich' }
const PAPERLESS = { vmid: 103, application: 'Paperless-ngx' }
const JELLYFIN = { node: 'Home', application: 'Jellyfin' }

const openDemo = async () => {
  const { stage, alice, add, until } = await openChecked(open, [], { level: 2, marks: true })
  await add('Immich', 103, 2283)
  await stage.pass(minutes(1))
  const rules = createRules(stage)
  const ask = (text) => rules.answer(text, { reader: { caller: desk }, earlier: [] })
  const run = async (tool, args) => {
    const results = []
    void stage.tools.call({ tool, args, caller: desk }).then((result) => results.push(result))
    await until(() => results.length > 0)
    const [{ approval }] = results
    if (approval) await approveIn(stage, alice, approval.id)
    await until(() => stage.tools.running().length + stage.jobs.open().length === 0)
    await stage.sites.home.insides.look('guest/103')
  }
  const listStates = (id) =>
    stage.applications
      .list()
      .find((one) => one.id === id)
      .parts.flatMap(({ kind, state }) => (kind === 'check' ? [] : state))
  return { stage, alice, ask, run, listStates, until }
}

test('"start" starts all parts of an application, as its page does', async () => {
  const { ask, run, listStates } = await openDemo()
  await run('application_stop', IMMICH)
  assert.equal(listStates('103-immich'), ['stopped', 'stopped', 'stopped'])
  const [offer] = ask('please bring immich back up').offers
  const { call } = ask('start immich')
  assert.equal(ask(offer).call, call)
  await run(call.tool, call.args)
  assert.equal(listStates('103-immich'), ['up', 'up', 'up'])
})

test('"start" means the application if the guest of that name runs', async () => {
  const { ask, run } = await openDemo()
  const args = { vmid: 303, application: 'Home Assistant' }
  await run('application_stop', args)
  assert.equal(ask('start homeassistant').call, { tool: 'application_restart', args })
  assert.is(ask('start 303').call.tool, 'guest_start')
})

test('an order asks whether it means the application or the guest of the same name', async () => {
  const { ask } = await openDemo()
  for (const [order, tools] of Object.entries({
    'stop homeassistant': ['application_stop', 'guest_shutdown'],
    'kill homeassistant at 23:00': ['application_stop', 'guest_stop'],
    'start homeassistant at 07:00': ['application_restart', 'guest_start'],
  })) {
    const { call, text, offers } = ask(order)
    assert.is(call, undefined, order)
    assert.match(text, 'An application and a guest have this name.')
    assert.equal(
      offers.map((offer) => ask(offer).call.tool),
      tools,
    )
  }
  for (const order of [
    'stop 303',
    'stop the guest homeassistant',
    'shut down homeassistant',
    'stop homeassistant for 10 minutes',
  ])
    assert.is(ask(order).call.tool, 'guest_shutdown', order)
})

test('a request to cancel an order is not offered as that order', async () => {
  const { ask } = await openDemo()
  for (const message of [
    'cancel the planned reboot of homeassistant',
    'call off the restart of immich',
  ]) {
    const { call, offers = [] } = ask(message)
    assert.equal(
      [call, offers.filter((one) => /^(restart|reboot)/.test(one))],
      [undefined, []],
      message,
    )
  }
})

test('an order means the application, unless it names a container', async () => {
  const { ask } = await openDemo()
  assert.equal(ask('restart paperless').call, { tool: 'application_restart', args: PAPERLESS })
  assert.equal(ask('stop paperless').call, { tool: 'application_stop', args: PAPERLESS })
  assert.equal(ask('force stop immich').call, { tool: 'application_stop', args: IMMICH })
  const [offer] = ask('can you stop immich?').offers
  assert.equal(ask(offer).call, { tool: 'application_stop', args: IMMICH })
  assert.equal(ask('start paperless-db-1').call, {
    tool: 'guest_docker_start',
    args: { vmid: 103, container: 'paperless-db-1' },
  })
})

test('"start" does not interrupt an application that runs', async () => {
  const { stage, ask, until } = await openDemo()
  for (const [name, args] of Object.entries({ paperless: PAPERLESS, jellyfin: JELLYFIN })) {
    const { call, text, offers } = ask(`start ${name}`)
    assert.is(call, undefined)
    assert.match(text, 'all or part of it may be running')
    assert.equal(ask(offers[0]).call, { tool: 'application_restart', args })
  }
  const { id } = stage.chat.ask({ text: 'start immich in 5 seconds', caller: desk, origin: 'web' })
  await until(() => stage.chat.turn(id).state === 'done')
  const turn = stage.chat.turn(id)
  assert.match(said(turn), /^Start an application: Immich in 103 management, planned for/)
  assert.match(said(turn), 'Immich in 103 management is running already')
  assert.equal(calls(turn), [])
})

test('"start" does not interrupt one that is still starting, or has one failing part', async () => {
  const { stage, ask } = await openDemo()
  const { containers } = stage.world.docker
  const server = containers.find(({ name }) => name === 'immich-immich-server-1')
  for (const health of ['starting', 'unhealthy']) {
    server.health = health
    await stage.sites.home.insides.look('guest/103')
    assert.is(ask('start immich').call, undefined, health)
  }
})

test('the panel, the ring, the briefing and the chat agree on what is degraded', async () => {
  const { alice, ask, run } = await openDemo()
  assert.match(await alice.read(paths.jarvis()), 'All services are up.')
  for (const container of ['immich-redis-1', 'paperless-broker-1'])
    await run('guest_docker_stop', { vmid: 103, container })
  assert.match(await alice.read(paths.hud()), '14 up, 2 degraded')
  const both = 'Immich and Paperless-ngx are degraded.'
  const screen = await alice.read(paths.jarvis())
  for (const text of ['14 of 16 apps up', both, '<title>Immich: degraded</title>'])
    assert.ok(screen.includes(text), text)
  for (const question of [
    'is everything ok?',
    'is anything down?',
    'which services are down?',
    'is management up?',
  ]) {
    const { text, read } = ask(question)
    assert.match(read ? await read() : text, both, question)
  }
  assert.match(ask('is immich up?').text, /^Immich is degraded: immich-redis-1 is stopped\./)
  assert.not.match(ask('which guests are stopped?').text, 'Immich')
  assert.not.match(ask('is anything down on agent?').text, 'Immich')
})

test('answers say that an application is stopped, in a guest or on a node', async () => {
  const { alice, ask, run } = await openDemo()
  await run('application_stop', JELLYFIN)
  assert.not.ok((await alice.read(paths.jarvis())).includes('All services are up.'))
  await run('application_stop', IMMICH)
  assert.match(ask('is anything down?').text, /^Immich and Jellyfin are stopped\./)
  for (const name of ['Immich', 'Jellyfin'])
    for (const question of [`is ${name} up?`, `why is ${name} slow?`])
      assert.match(ask(question).text, new RegExp(`^${name} is stopped\\.`), question)
  assert.match(ask('why is paperless slow?').text, '103 management uses')
  assert.match(ask('why is samba slow?').text, 'Home: ')
})

test('"who stopped it?" reads the record that Activity shows', async () => {
  const { alice, ask, run } = await openDemo()
  await run('application_stop', IMMICH)
  await run('application_stop', JELLYFIN)
  await run('application_stop', { vmid: 303, application: 'Home Assistant' })
  const record = 'alice stopped Immich in 103 management.'
  assert.ok((await alice.read(`${paths.activity()}?as=text`)).includes(record))
  assert.match(ask('who stopped immich?').text, record)
  assert.match(ask('who stopped jellyfin?').text, 'alice stopped Jellyfin on Home.')
  assert.match(ask('who stopped homeassistant?').text, 'alice stopped Home Assistant in 303')
  assert.not.match(ask('who restarted immich?').text, 'alice')
  assert.match(ask('who stopped paperless?').text, /^I have no record of that for Paperless-ngx\./)
})

test('what is left alone has its name in the chat and in Activity', async () => {
  const { alice, ask } = await openDemo()
  assert.is(ask('what is left alone?').text, 'Nothing is muted.')
  ask('leave jellyfin alone').perform({ ...desk, session: 'desk' })
  for (const question of ['what is left alone?', 'is jellyfin left alone?', 'is jellyfin muted?'])
    assert.match(ask(question).text, '- Jellyfin: until', question)
  assert.is(ask('is immich left alone?').text, 'It is not muted.')
  const activity = await alice.read(`${paths.activity()}?as=text`)
  assert.match(activity, 'alice told Jarvis to leave Jellyfin alone')
})

test.run()
