/** An edit of a guest's fstab stays a suspect until its mount has come up with it. */
import * as assert from 'uvu/assert'
import { writeFile } from '../../../lab/world/files.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { mountsKind } from '../../../lib/jobs/trials/files/mounts.ts'
import { CHANGE } from '../../../lib/jobs/trials/types.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('an edit of fstab in a guest', { hasFiles: true })

const MEDIA = 'nas:/media /mnt/media nfs defaults 0 0\n'
const MISTYPED = MEDIA.replace('defaults', 'defautls')
const SCRATCH = 'tmpfs /srv/scratch tmpfs size=64MB 0 0\n'

const openWithShare = async () => {
  const checked = await openChecked(open, [], { marks: true })
  const { stage, alice, unit, until, add } = checked
  const guest = stage.world.guest(303)
  const look = async () => {
    await stage.sites.home.insides.look('guest/303')
    await stage.pass(seconds(10))
  }
  const save = (text: string) => writeFile(guest, '/etc/fstab', text, stage.world.now())
  const problem = () => stage.incidents.problems().find(({ kind }) => kind.includes('mount-'))
  writeFile(guest, '/etc/fstab', MEDIA, guest.states.at(-1).since)
  await add('home', 303, 8123)
  await stage.pass(minutes(6))
  return {
    ...checked,
    inside: () => insideOf(guest),
    look,
    save,
    problem,
    read: () => guest.data.files['/etc/fstab'].text,
    async bootWithout(path: string) {
      stage.world.restart(guest)
      insideOf(guest).unmounted.add(path)
      unit().state = 'failed'
      await until(() => problem()?.affected && problem().step, minutes(10))
      await stage.pass(minutes(2))
    },
    async revert() {
      await until(() => problem().step.button?.runbook === 'take-back-change')
      await alice.post(problem().step.button.path)
      await until(() => stage.safety.approvals.waiting().length > 0)
      await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
      await stage.pass(minutes(5))
    },
  }
}

test('a new line that fails at the boot is named, and one click takes only that line back', async () => {
  const t = await openWithShare()
  const other = 'nas:/photos /mnt/photos nfs defaults 0 0\n'
  t.save(other + MEDIA + SCRATCH)
  await t.bootWithout('/srv/scratch')
  assert.match(t.alerts()[0].text, '/etc/fstab was edited')
  const [{ isCause }] = t.problem().outage.suspects
  assert.equal([isCause, t.problem().step.fixesAt], [true, undefined])
  assert.not.ok(t.actions().includes('change_revert'))
  await t.revert()
  assert.equal([t.read(), t.unit().state, t.problem()], [other + MEDIA, 'active', undefined])
  assert.match(t.alerts().at(-1).subject, 'Resolved')
})

test('a changed line stays a suspect until a boot, and no service starts without its mount', async () => {
  for (const hasShareServer of [true, false]) {
    const t = await openWithShare()
    t.save(MISTYPED)
    await t.look()
    await t.stage.pass(minutes(20))
    await t.bootWithout('/mnt/media')
    t.inside().hasShareServer = hasShareServer
    await t.revert()
    assert.equal(
      [t.read(), t.unit().state],
      hasShareServer ? [MEDIA, 'active'] : [MISTYPED, 'failed'],
    )
  }
})

test('neither a line that has been mounted nor the edit of another line is a suspect', async () => {
  for (const path of ['/srv/scratch', '/mnt/media']) {
    const t = await openWithShare()
    t.save(MEDIA + SCRATCH)
    await t.stage.pass(seconds(10))
    await t.look()
    await t.bootWithout(path)
    assert.is(t.problem().outage, undefined)
  }
})

test('a move to another source is never taken back, because the former one may hold older data', async () => {
  const t = await openWithShare()
  t.save(MEDIA.replace('nas:', 'newnas:'))
  await t.look()
  await t.bootWithout('/mnt/media')
  assert.is(t.problem().outage, undefined)
})

test('a revert that is requested for such a move warns of that, also while the new source is mounted', async () => {
  const t = await openWithShare()
  t.save(MEDIA.replace('nas:', 'newnas:'))
  await t.look()
  const [{ id }] = t.stage.sites.home.changes.of('guest/303')
  const args = { vmid: 303, changes: [id] }
  await t.stage.tools.call({ tool: 'change_revert', args, caller: person })
  const card = await t.alice.read(paths.approval(t.stage.safety.approvals.waiting()[0].id))
  assert.match(card, 'mounted at /mnt/media. The former source may hold older data.')
})

test('a former line that has been mounted stays in the file if the trial fails afterwards', () => {
  const ask = (changed) =>
    mountsKind.whyStays({ step: { savedBy: (name) => (name === CHANGE ? changed : undefined) } }, [
      '/mnt/media',
    ])
  assert.match(ask({}), 'leaves the former line')
  assert.is(ask({ fault: 'The mount has failed.', error: 'The mount has failed.' }), undefined)
  assert.match(ask({ fault: 'It is in use.', 'stays mounted': true }), 'leaves the former line')
})

test('a line that nothing has tried yet is mounted before its revert is offered', async () => {
  const t = await openWithShare()
  t.save(MEDIA + SCRATCH)
  t.inside().unmounted.add('/srv/scratch')
  await t.until(() => t.problem()?.outage && t.problem().step, minutes(10))
  assert.is(t.problem().step.button.runbook, 'mount-in-guest')
  await t.alice.post(t.problem().step.button.path)
  await t.until(() => t.problem().step.button?.runbook === 'take-back-change')
})

test.run()
