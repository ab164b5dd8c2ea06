/** The time that a machine is off on purpose is no outage, and the time around it still is. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { uptimeOf } from '../../../views/checks/uptime.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('the uptime of what is off on purpose', { hasFiles: true })

const openWatched = async (settings = {}) => {
  const t = await openChecked(open, ['home'], { level: 3, ...settings })
  const { stage, alice } = t
  await stage.pass(minutes(2))
  return {
    ...t,
    async call(tool, args = { vmid: 303 }) {
      await stage.tools.call({ tool, args, caller: person })
      for (const { id } of stage.safety.approvals.waiting()) await approveIn(stage, alice, id)
    },
    readUptime: () => uptimeOf(stage.checks.history('home')),
    /** The oldest comes first. */
    listOutageMinutes: () =>
      stage.checks
        .outages('home')
        .map(({ from, until = stage.clock.now() }) => Math.round((until - from) / minutes(1)))
        .reverse(),
    readPage: async () =>
      (await alice.ask('/apps/303-home-assistant', { headers: { accept: 'text/html' } })).text(),
  }
}

for (const retries of [0, 3])
  test(`a guest that is shut down and started has had no outage, with ${retries} retries`, async () => {
    const { stage, call, until, readUptime, listOutageMinutes, readPage } = await openWatched({
      retries,
    })
    await call('guest_shutdown')
    await stage.pass(minutes(10))
    assert.equal([readUptime(), listOutageMinutes()], [1, []])
    await call('guest_start')
    await until(() => stage.checks.find('home').status === 'up')
    await stage.pass(minutes(5))
    assert.equal([readUptime(), listOutageMinutes()], [1, []])
    assert.not.match(await readPage(), /Its check (failed|has been failing)|is down/)
  })

test('a node that is shut down and woken has had no outage', async () => {
  const { stage, call, until, readUptime, listOutageMinutes } = await openWatched()
  const { node } = stage.world.guest(303)
  await call('node_shutdown', { node })
  await stage.pass(minutes(15))
  assert.equal([readUptime(), listOutageMinutes()], [1, []])
  await call('wake_node', { node })
  await until(() => stage.checks.find('home').status === 'up')
  assert.equal([readUptime(), listOutageMinutes()], [1, []])
})

test('an outage counts until the shutdown, and again once the guest has had time to boot', async () => {
  const { stage, call, readUptime, listOutageMinutes } = await openWatched()
  stage.incidents.mutes.add({ object: 'guest/303', reason: 'left alone', madeBy: 'alice' })
  stage.scenarios.on('config-typo', '303')
  await stage.pass(minutes(5), () => stage.checks.find('home').status === 'down')
  await stage.pass(minutes(4))
  await call('guest_shutdown')
  await stage.pass(minutes(10))
  assert.equal(listOutageMinutes(), [4])
  assert.ok(readUptime() < 0.6 && readUptime() > 0.25, `${readUptime()}`)
  await call('guest_start')
  await stage.pass(minutes(8))
  assert.equal(listOutageMinutes(), [4, 5])
})

test('a crash counts until its owner keeps the guest stopped', async () => {
  const { stage, until, listOutageMinutes } = await openWatched()
  stage.incidents.mutes.add({ object: 'guest/303', reason: 'left alone', madeBy: 'alice' })
  stage.scenarios.on('guest-crashed', '303')
  await until(() => stage.checks.find('home').status === 'down')
  await stage.pass(minutes(5))
  const { id } = stage.incidents.active().find(({ kind }) => kind === 'guest.crashed')
  stage.incidents.acceptOff(id, 'alice')
  await stage.pass(minutes(10))
  assert.equal(listOutageMinutes(), [5])
})

test.run()
