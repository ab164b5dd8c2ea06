/** Stop and Start of an application, where they could leave an outage unseen. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { checkShape } from '../../../lib/base/config/checks.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('stop and start of an application', { hasFiles: true })
const HOME = '/apps/303-home-assistant'
const CHECK = 'Home Assistant'

const openStopped = async () => {
  const t = await openChecked(open, [], { level: 3 })
  const { stage, alice } = t
  await t.add(CHECK, 303, 8123)
  await stage.pass(minutes(1))
  await alice.post(`${HOME}/stop`)
  await stage.pass(minutes(1))
  const edit = (name: string, port: number) => {
    const http = `http://${stage.world.guest(303).net.ip}:${port}/`
    stage.checks.change(CHECK, checkShape.parse({ name, guest: 303, http }))
  }
  const start = async () => {
    await alice.post(`${HOME}/restart`)
    await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
  }
  const read = async (path: string, accept = 'text/html') =>
    (await alice.ask(path, { headers: { accept } })).text()
  return { ...t, edit, start, read }
}

for (const [port, state] of [
  [8123, 'done'],
  [8124, 'failed'],
] as const)
  test(`Start is judged by the check that Stop has paused, and ends as ${state}`, async () => {
    const { stage, start, edit, until, alerts } = await openStopped()
    if (state === 'failed') edit(CHECK, port)
    await start()
    const findJob = () => stage.jobs.list({ target: 'guest/303' }).at(-1)
    await until(() => findJob()?.endedAt, minutes(30))
    assert.is(findJob().state, state, findJob().text)
    assert.not.ok(stage.checks.find(CHECK).isPaused)
    if (state === 'done') assert.equal(alerts(), [])
  })

test('the time that a start takes is no outage, but a start that never answers is', async () => {
  for (const isSlow of [true, false]) {
    const { stage, start, unit, until } = await openStopped()
    const { tcp } = unit()
    unit().tcp = []
    await start()
    await stage.pass(seconds(40))
    if (isSlow) unit().tcp = tcp
    await until(() => stage.checks.find(CHECK).status === (isSlow ? 'up' : 'down'))
    assert.is(stage.checks.outages(CHECK).length, isSlow ? 0 : 1)
    if (isSlow) assert.ok(stage.checks.historyByDay(CHECK).every(({ down }) => down === 0))
  }
})

test('Start asks about a start, and the page follows its job', async () => {
  const { stage, start, read, until } = await openStopped()
  const args = { vmid: 303, application: '303-home-assistant' }
  const { plan } = await stage.tools.dryRun({ tool: 'application_restart', args, caller: person })
  assert.equal(
    [plan.title, plan.button, plan.goes],
    ['Start Home Assistant in 303 homeassistant', 'Start', 'Nothing'],
  )
  await start()
  await stage.pass(seconds(5))
  const [{ id }] = stage.jobs.open()
  const page = await read(HOME)
  assert.match(page, `href="/jobs/${id}"`)
  assert.not.match(page, /Stopped ·|>Start</)
  await until(() => stage.jobs.open().length === 0)
  assert.match(await read(HOME), '>Restart<')
})

test('the page of a stopped application says when its check resumes', async () => {
  const { read } = await openStopped()
  const page = await read(HOME)
  assert.match(page, 'The check Home Assistant is paused until Home Assistant runs again.')
  assert.not.match(page, '>End<')
})

test('History and Activity name a stop, a start and a restart', async () => {
  const { stage, alice, start, read, until } = await openStopped()
  await start()
  await until(() => stage.jobs.open().length === 0)
  await alice.post(`${HOME}/restart`)
  await until(() => stage.jobs.open().length === 0)
  await alice.post(`${HOME}/settings`, { name: 'Cottage' })
  const listHistory = async (path: string) =>
    JSON.parse(await read(path, 'application/json')).history.map(({ text }) => text)
  assert.equal(
    await listHistory(HOME),
    ['restarted', 'started', 'stopped'].map(
      (verb) => `alice ${verb} Home Assistant in 303 homeassistant.`,
    ),
  )
  assert.equal(await listHistory('/apps/303-mosquitto'), [])
  assert.match(await read('/activity'), 'alice stopped Home Assistant in 303 homeassistant.')
})

test('a check that was renamed during a stop resumes too', async () => {
  const { stage, edit, unit } = await openStopped()
  edit('Home Assistant (web)', 8123)
  unit().state = 'active'
  await stage.sites.home.insides.look('guest/303')
  assert.not.ok(stage.checks.find('Home Assistant (web)').isPaused)
})

test('Jarvis does not stop itself', async () => {
  const { stage } = await openChecked(open, [], { marks: { self: 'guest/303' } })
  const { units } = insideOf(stage.world.guest(303))
  units.push({ name: 'jarvis.service', tcp: [7800], udp: [], state: 'active', runs: 1 })
  await stage.sites.home.insides.look('guest/303')
  await stage.pass(minutes(6))
  const planStop = (application: string) =>
    stage.tools.dryRun({
      tool: 'application_stop',
      args: { vmid: 303, application },
      caller: person,
    })
  assert.match((await planStop('jarvis')).whyNot ?? '', 'Jarvis itself')
  assert.not.ok((await planStop('mosquitto')).whyNot)
})

test.run()
