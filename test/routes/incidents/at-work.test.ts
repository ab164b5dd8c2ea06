/** While somebody works in a guest, Jarvis takes no step there unasked. */

import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import { RUNBOOK_CALLER } from '../../../lib/assistant/runbooks/tool-step.ts'
import { hours, minutes, seconds } from '../../../lib/base/clock.ts'
import { createAnnouncements } from '../../../lib/incidents/diagnosis/presence/announcements.ts'
import { butler, call } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('somebody at work')

const PATH = '/guests/303/work'
const openWith = async (names, options) => {
  const t = await openChecked(open, names, { level: 3, ...options })
  const send = (body) =>
    t.alice.ask(PATH, {
      method: 'POST',
      headers: { accept: 'application/json', 'content-type': 'application/json' },
      body: JSON.stringify(body),
    })
  return { ...t, send, inside: insideOf(t.stage.world.guest(303)) }
}

test('announced work holds a repair but not its alert, until the owner is done', async () => {
  const { stage, alice, unit, actions, alerts, outages, until } = await openWith(['home'])
  assert.is((await alice.post(PATH, { hours: '1' })).status, 303)
  assert.is(createAnnouncements(stage.db, stage.clock).of('guest/303').madeBy, 'alice')
  unit().state = 'failed'
  await until(() => alerts().length > 0)
  assert.match(alerts()[0].text, /alone until \d/)
  const { incident } = outages()[0]
  assert.match(await alice.read(`/incidents/${incident}`), /alice is working on this guest.*>End</s)
  assert.equal(actions(), [])
  const answer = await alice.post(`${PATH}?incident=${incident}`, { hours: '0' })
  assert.is(answer.headers.get('location'), `/incidents/${incident}`)
  await until(() => unit().state === 'active', minutes(1))
  assert.match(await alice.read('/audit?as=json'), 'work on guest/303')
})

test('bad input changes nothing, and an extension counts from now and runs out', async () => {
  const { stage, alice, send } = await openWith([])
  for (const body of [
    {},
    { hours: 13 },
    { hours: -1 },
    { hours: 1, snapshot: 'maybe' },
    { hours: 0, snapshot: true },
  ])
    assert.is((await send(body)).status, 422, JSON.stringify(body))
  assert.is((await alice.post('/guests/999/work', { hours: '1' })).status, 404)
  assert.is(stage.presence.of('guest/303'), undefined)
  await send({ hours: 1 })
  const { until } = await (await send({ hours: 2 })).json()
  assert.is(Date.parse(until), stage.clock.now() + hours(2))
  await stage.skip(hours(2))
  assert.is(stage.presence.of('guest/303'), undefined)
})

test('a snapshot is taken where it is possible, and its failure leaves the guest held', async () => {
  for (const type of ['lvmthin', 'dir']) {
    const { stage, send, until } = await openWith([])
    for (const storage of stage.world.storages) if (storage.type !== 'dir') storage.type = type
    const finish = async (request) => {
      let answer: unknown
      request.then((value) => {
        answer = value
      })
      await until(() => answer)
      return answer
    }
    const answer = await finish(send({ hours: 1, snapshot: true }))
    assert.match(
      await answer.text(),
      type === 'dir' ? 'No snapshot was taken' : 'has the snapshot before-work-',
    )
    assert.is(stage.presence.of('guest/303').sign, 'announced')
  }
})

test('a job of Jarvis that has not acted gives way, and a click does not', async () => {
  const { stage, alice, inside, unit, actions, outages, step, until } = await openWith(['home'])
  inside.shell = { usedAt: stage.clock.now() }
  unit().state = 'failed'
  await until(() => stage.presence.of('guest/303'))
  const { id } = stage.runbooks.start(outages()[0].incident, RUNBOOK_CALLER)
  await until(() => stage.jobs.find(id).state !== 'running')
  assert.equal(actions(), [])
  void alice.post(step().button.path)
  await until(() => unit().state === 'active', seconds(20))
})

test('a retry without a check sees a copy that began after the last look', async () => {
  const { stage, inside, unit, actions, until } = await openWith([])
  await stage.sites.home.insides.look('guest/303')
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await until(() => actions().length === 2, minutes(15))
  await stage.pass(seconds(20))
  inside.shell = { usedAt: stage.clock.now(), isBusy: true }
  unit().isBroken = false
  await stage.pass(minutes(13))
  assert.is(actions().length, 2)
  inside.shell = undefined
  await until(() => unit().state === 'active', minutes(2))
})

test('a dpkg that hangs holds a start for an hour, and leaves the reboot to a click', async () => {
  const { stage, inside, unit, actions, step, until } = await openWith(['home'], {
    mayReboot: true,
  })
  inside.installingSince = stage.clock.now() - minutes(55)
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await stage.pass(minutes(4))
  assert.equal(actions(), [])
  await until(() => actions().length === 3)
  assert.equal(
    [...new Set(actions()), step().button.runbook],
    ['guest_unit_restart', 'reboot-guest'],
  )
})

test('a script holds a guest, but asks if it is tainted or somebody else works there', async () => {
  const { stage, send } = await openWith([], { level: 4 })
  const hold = async (hours, as = butler) =>
    (await call(stage, 'guest_hold', { vmid: 303, hours }, { as })).state
  const holder = () => stage.presence.announcements.of('guest/303')?.madeBy
  assert.equal(
    [await hold(13), await hold(1, { ...butler, scope: 'view' })],
    ['refused', 'refused'],
  )
  assert.equal([await hold(2), holder()], ['done', 'butler'])
  assert.equal([await hold(0), holder()], ['done', undefined])
  stage.safety.taint.taint('token/8', 'a log')
  assert.is(await hold(1, { ...butler, token: { id: '8' } }), 'needs-approval')
  await send({ hours: 1 })
  assert.equal([await hold(0), holder()], ['needs-approval', 'alice'])
})

test('an alert names a shell whose wait would end just before the restart', async () => {
  const { stage, inside, unit, alerts, until } = await openWith(['home'])
  inside.shell = { usedAt: stage.clock.now() - minutes(1) }
  unit().conduct = { answers: 503 }
  await until(() => alerts().length > 0)
  assert.match(alerts()[0].text, 'If that work is over')
})

test.run()
