/** "Leave it alone" stops the repairs and alerts of its object, and of nothing else. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import { hours, minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { reportNow } from '../../../routes/report/report.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('leave it alone')

const openWith = async (names: string[]) => {
  const t = await openChecked(open, names, { level: 3 })
  await t.stage.sites.home.insides.look('guest/303')
  const leave = (object: string, fields: Record<string, string> = { hours: '8' }) =>
    t.alice.post(paths.leaveAlone(), { object, ...fields })
  const end = () => {
    const [{ id, object }] = t.stage.incidents.mutes.list()
    return t.alice.post(paths.endLeaveAlone(), { object, id: String(id) })
  }
  const keyOf = (service: string): string =>
    `application/${t.stage.applications.list().find(({ services }) => services.some(({ name }) => name === service)).id}`
  return { ...t, leave, end, keyOf }
}

for (const [what, checks] of [
  ['with a check', ['home']],
  ['without a check', []],
] as const)
  test(`an application ${what} gets no repair and no alert, while its neighbour gets both`, async () => {
    const t = await openWith([...checks])
    const neighbour = insideOf(t.stage.world.guest(303)).units[1]
    assert.is((await t.leave(t.keyOf(t.unit().name))).status, 303)
    t.unit().state = 'failed'
    await t.stage.pass(minutes(20))
    assert.equal([t.actions(), t.alerts()], [[], []])

    neighbour.state = 'failed'
    await t.until(() => neighbour.state === 'active' && t.alerts().length > 0, minutes(15))
    assert.is(t.unit().state, 'failed')

    await t.end()
    await t.until(() => t.unit().state === 'active', minutes(6))
  })

test('an incident leaves only its application alone, says so on each page, and runs out', async () => {
  const t = await openWith(['home'])
  Object.assign(t.unit(), { state: 'failed', isBroken: true })
  await t.until(() => t.alerts().length > 0)
  const { incident } = t.outages()[0]
  assert.match(await t.alice.read(paths.incident(incident)), `value="incident/${incident}"`)
  await t.leave(`incident/${incident}`, { hours: '1' })
  assert.equal(
    t.stage.incidents.mutes.list().map(({ object }) => object),
    [t.keyOf(t.unit().name)],
  )
  const [{ check }] = t.stage.checks.list()
  const guest = paths.guest('303')
  for (const page of [paths.incident(incident), paths.incidents(), paths.check(check.name), guest])
    assert.match(await t.alice.read(page), /leaves home alone until \d.*, as alice asked/)
  for (const page of [guest, `${guest}?as=text`])
    assert.not.match(await t.alice.read(page), /Next step|keeps trying/)
  assert.match(await t.alice.read('/audit?as=json'), 'leave application/')
  await t.stage.skip(hours(1))
  assert.is(t.outages().length, 1)
})

test('the report and the dashboard say that a crashed guest is left alone', async () => {
  const t = await openWith([])
  await t.leave('guest/300')
  t.stage.scenarios.on('guest-crashed', '300')
  await t.until(() => t.stage.incidents.active().some(({ kind }) => kind === 'guest.crashed'))
  const { subject, first } = reportNow(t.stage)
  assert.match(subject, ': 1 outage left alone')
  assert.match(first, /^twingate .*crashed\. Jarvis leaves it alone\.$/)
  const row = (await t.alice.read('/'))
    .split('<tr')
    .findLast((one) => /twingate .*crashed/.test(one))
  assert.match(row, 'Jarvis leaves it alone.')
  assert.not.match(row.split('</tr>')[0], 'Start')
})

test('an application that is left alone can be neither joined nor split', async () => {
  const t = await openWith(['home'])
  const key = t.keyOf(t.unit().name)
  const id = key.replace('application/', '')
  await t.leave(key)
  assert.is((await t.alice.post('/apps/303-mosquitto/join', { other: id })).status, 409)
  assert.is((await t.alice.post(`/apps/${id}/split`, { part: 'check:home' })).status, 409)
})

test('an outage of two applications starts no repair of the one that is left alone', async () => {
  const t = await openWith(['home'])
  await t.add('second', 303, 8123)
  const key = t.keyOf(t.unit().name)
  await t.alice.post(`/apps/${key.replace('application/', '')}/split`, { part: 'check:second' })
  await t.leave(key)
  t.unit().state = 'failed'
  await t.stage.pass(minutes(10))
  assert.equal(t.actions(), [])
  assert.ok(t.alerts().length > 0)
})

test('a duration replaces the last one, and leaves the regular times in force', async () => {
  const t = await openWith([])
  await t.leave('guest/303', { from: '22:00', until: '23:00', weekday: '0' })
  await t.leave('guest/303')
  await t.leave('guest/303', { endless: 'true' })
  const page = await t.alice.read(paths.guest('303'))
  assert.equal(page.match(/(?<=<p>Jarvis leaves the guest homeassistant alone )[^,]+/g), [
    'each Sunday from 22:00 to 23:00',
    'until somebody ends it',
  ])
})

test('bad input changes nothing', async () => {
  const t = await openWith([])
  for (const object of ['guest/999', 'node/none', 'check/none', 'application/none', 'incident/999'])
    assert.is((await t.leave(object)).status, 404, object)
  assert.is((await t.leave('cluster')).status, 422)
  for (const fields of [{}, { hours: '0' }, { hours: '1', endless: 'true' }, { from: '22:00' }])
    assert.is((await t.leave('guest/303', fields)).status, 422, JSON.stringify(fields))
  assert.equal(t.stage.incidents.mutes.list(), [])
  const { id } = t.stage.incidents.mutes.add({ object: 'node/pve', reason: '', madeBy: 'bob' })
  await t.alice.post(paths.endLeaveAlone(), { object: 'guest/303', id: String(id) })
  assert.is(t.stage.incidents.mutes.list().length, 1)
})

test.run()
