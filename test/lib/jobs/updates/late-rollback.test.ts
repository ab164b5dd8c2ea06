/** When a rollback is advised, and what it saves first. */
import * as assert from 'uvu/assert'
import { approve, owner } from '../../../../cli/drills/owner.ts'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { updateSuite } from '../../../support/update-scene.ts'

const { test, open } = updateSuite('a late rollback')

const offersOf = ({ step }) => [step?.button?.text, step?.otherButton?.text].filter(Boolean).join()

const updated = async () => {
  const t = await open()
  await t.update('2')
  const [{ snapshot }] = t.scene.jarvis.probations.all()
  return Object.assign(t, { rollback: { vmid: 302, snapshot, backUp: true } })
}

test('an answer such as 404 or 401 names the update, keeps its advice and holds no version', async () => {
  for (const answers of [404, 401]) {
    const t = await updated()
    t.unit().conduct = { answers }
    await t.until(() => t.problem('check.down'))
    await t.scene.pass(minutes(3))
    const problem = t.problem('check.down')
    assert.ok(problem.evidence.some(({ label }) => label === 'Recent update'))
    assert.match(problem.nextStep, 'Open the address')
    assert.not.match(`${offersOf(problem)} ${problem.nextStep}`, 'Roll back')
    assert.not.ok(t.scene.jarvis.probations.all()[0].isHeld)
  }
})

test('a service that fails inside gets the rollback only after its restart has not helped', async () => {
  const t = await updated()
  const { runbooks } = t.scene.jarvis
  const unit = t.unit()
  unit.onStart = () => Object.assign(unit, { conduct: { answers: 500 } })
  unit.onStart()
  await t.until(() => /^Restart [\w.-]+$/.test(t.problem('check.down')?.step?.button?.text ?? ''))
  assert.not.match(offersOf(t.problem('check.down')), 'Roll back')
  await t.ended(runbooks.start(t.problem('check.down').incident, owner).id)
  await t.until(() => offersOf(t.problem('check.down')).includes('Roll back the update'))
})

test('it saves what the guest has written, before it goes back', async () => {
  const t = await updated()
  const before = t.backups().length
  const { data } = await t.call('guest_rollback', t.rollback)
  const job = await t.ended(data.job)
  assert.match(job.steps.at(-1).text, /is back at the snapshot .* Its state from before is in /)
  assert.equal(t.tasksOn().slice(-4), ['vzshutdown', 'vzdump', 'vzrollback', 'vzstart'])
  assert.equal([t.version(), t.statusOf(), t.backups().length], ['1.0', 'running', before + 1])
})

test('a backup that fails leaves the guest running, and not rolled back', async () => {
  const t = await updated()
  const fill = () => {
    for (const storage of t.world.storages)
      if (storage.content.includes('backup')) storage.full = true
  }
  const job = await t.ended(await t.runUntil('Save', 'guest_rollback', t.rollback, fill))
  assert.equal([job.state, t.version(), t.statusOf()], ['failed', '2', 'running'])
  assert.equal(job.left.followUp.args, t.rollback)
})

test('it goes on after a restart of Jarvis, but not if the owner has started the guest meanwhile', async () => {
  for (const [isStarted, state, version] of [
    [false, 'done', '1.0'],
    [true, 'failed', '2'],
  ]) {
    const t = await updated()
    const id = await t.killAt('Roll it back', 'guest_rollback', t.rollback)
    await t.away(minutes(2), async () => isStarted && t.owner('start'))
    assert.equal(
      [(await t.ended(id)).state, t.version(), t.statusOf()],
      [state, version, 'running'],
    )
  }
})

test('after days of absence it rolls nothing back, and the guest runs again', async () => {
  const t = await updated()
  const id = await t.killAt('Roll it back', 'guest_rollback', t.rollback)
  await t.away(hours(72))
  assert.equal([(await t.ended(id)).state, t.version(), t.statusOf()], ['failed', '2', 'running'])
})

test('the owner can untick the backup, which makes a new request', async () => {
  const t = await updated()
  const { jarvis } = t.scene
  const request = { tool: 'guest_rollback', args: t.rollback, caller: owner }
  const { id } = (await t.scene.during(jarvis.tools.call(request))).approval
  await t.scene.during(jarvis.tools.setOption(id, { ...owner, approvesAfter: 0 }, false))
  const now = jarvis.safety.approvals.current(id)
  assert.equal([now.replaces, now.args.backUp, now.plan.option.isOn], [id, false, false])
  await t.scene.during(approve(jarvis, now.id))
  await t.until(() => t.version() === '1.0')
  assert.not.ok(t.tasksOn().includes('vzdump'))
})

test('without room for a backup, the card says so and the rollback stays possible', async () => {
  const t = await updated()
  for (const storage of t.world.storages)
    if (storage.content.includes('backup')) storage.full = true
  const { plan, whyNot } = await t.plan('guest_rollback', t.rollback)
  assert.match(plan.warnings.join(), 'Jarvis cannot back it up first')
  assert.equal([whyNot, plan.option], [undefined, undefined])
})

test('its card lists the settings that go back, and warns of a volume that it detaches', async () => {
  const t = await updated()
  const path = `/nodes/${t.world.guest(302).node}/lxc/302/config`
  await t.asRoot('PUT', path, { memory: '3072', mp0: 'local-lvm:4,mp=/data', description: 'notes' })
  const { plan } = await t.plan('guest_rollback', t.rollback)
  const { lines } = plan.listings.find(({ title }) => title === 'These settings go back too')
  assert.is(lines.length, 2)
  assert.match(lines[0], /^memory goes from 3072 to \d+$/)
  assert.match(lines[1], /^mp0 /)
  assert.match(plan.warnings.join(), 'The rollback detaches mp0')
})

test.run()
