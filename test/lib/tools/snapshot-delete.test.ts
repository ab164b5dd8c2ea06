/** The deletion of a snapshot, and what prevents it. */
import * as assert from 'uvu/assert'
import { approve, owner } from '../../../cli/drills/owner.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { updateSuite } from '../../support/update-scene.ts'

const { test, open } = updateSuite('the deletion of a snapshot')

const TOOL = 'guest_snapshot_delete'
const take = async (t, name) => {
  await t.call('guest_snapshot', { vmid: 302, name })
  await t.scene.pass(minutes(2))
}
const whyNot = async (t, snapshot) => (await t.plan(TOOL, { vmid: 302, snapshot })).whyNot
const listNames = (t) => t.world.guest(302).snapshots.map(({ name }) => name)

test('an approval deletes its own snapshot, and no later one of that name', async () => {
  const t = await open()
  const { jarvis } = t.scene
  await take(t, 'old')
  await take(t, 'new')
  const args = { vmid: 302, snapshot: 'old' }
  const { approval } = await t.scene.during(jarvis.tools.call({ tool: TOOL, args, caller: owner }))
  t.world.guest(302).snapshots[0].at += minutes(1)
  const person = { name: owner.name, session: 'one' }
  const card = await t.scene.during(jarvis.tools.open(approval.id, person))
  assert.is(jarvis.safety.approvals.find(approval.id).state, 'void')
  assert.equal(listNames(t), ['old', 'new'])
  await t.scene.during(approve(jarvis, card.approval.id))
  await t.until(() => listNames(t).length === 1)
  assert.equal(listNames(t), ['new'])
  assert.match(await whyNot(t, 'old'), 'has no snapshot old')
  t.world.guest(302).lock = 'backup'
  assert.match(await whyNot(t, 'new'), 'locked')
})

test('the way back from an update stays during its probation', async () => {
  const t = await open()
  await take(t, 'mine')
  await t.update('2')
  const [{ snapshot }] = t.scene.jarvis.probations.all()
  assert.match(await whyNot(t, snapshot), 'probation')
  assert.is(await whyNot(t, 'mine'), undefined)
})

test('the last snapshot from before an open outage stays', async () => {
  const t = await open()
  await take(t, 'old')
  await take(t, 'new')
  Object.assign(insideOf(t.world.guest(302)).units[0], { state: 'failed', isBroken: true })
  await t.until(() => t.problem('check.down'))
  assert.match(await whyNot(t, 'new'), 'incident')
  assert.is(await whyNot(t, 'old'), undefined)
})

test.run()
