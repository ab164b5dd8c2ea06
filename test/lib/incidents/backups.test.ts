/** Backups that fail, hang on or leave a lock: each guest by itself, with the reason from the log. */
import * as assert from 'uvu/assert'
import { days, hours, minutes, seconds } from '../../../lib/base/clock.ts'
import { RESTORE_POOL } from '../../../lib/cluster/backups/restore-pool.ts'
import { FOR_REHEARSAL } from '../../../lib/cluster/proxmox/storage.ts'
import { hasStaleLock } from '../../../lib/cluster/state/locks.ts'
import { outcomeOf } from '../../../lib/cluster/state/tasks.ts'
import { OWN_TAG } from '../../../lib/workspaces/environments/build/ownership.ts'
import { person } from '../../support/actions.ts'
import type { Stage } from '../../support/stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('backups', { probes: 'all' })

const said = ({ incidents }: Stage, kind: string) =>
  incidents.problems().flatMap((p) => (p.kind === kind ? `${p.name} ${p.says}` : []))

/** One job for several guests of pve, as the scheduler of Proxmox runs it. */
const runJob = async (stage: Stage, vmid: string, notes = 'nightly') => {
  const guest = { node: 'pve', kind: 'lxc', vmid } as never
  const task = await stage.proxmox.guests.backup(guest, { storage: 'cluster-backup', notes })
  await task.outcome
  await stage.pass(seconds(10))
}

test('an environment needs no backup', async () => {
  const stage = await open({ isIdle: true })
  const never = () => said(stage, 'guest.no-backup').join()
  await stage.pass(seconds(20))
  assert.match(never(), '303 homeassistant has never been backed up')
  stage.world.guest(303)!.tags = [OWN_TAG]
  await stage.pass(seconds(30))
  assert.not.match(never(), '303')
})

test('a copy that was restored beside its guest needs a backup only once it runs', async () => {
  const stage = await open({ isIdle: true })
  const never = () => said(stage, 'guest.no-backup').join()
  const copy = stage.world.guest(303)!
  await stage.tools.call({ tool: 'guest_shutdown', args: { vmid: 303 }, caller: person })
  copy.pool = RESTORE_POOL
  await stage.pass(minutes(3))
  assert.not.match(never(), '303')
  await stage.tools.call({ tool: 'guest_start', args: { vmid: 303 }, caller: person })
  await stage.pass(minutes(1))
  assert.match(never(), '303 homeassistant has never been backed up')
})

test('a single backup does not end the advice to add a guest to a job', async () => {
  const stage = await open({ isIdle: true })
  await stage.pass(seconds(20))
  const guest = { node: stage.world.guest(303).node, kind: 'lxc', vmid: 303 }
  await (await stage.proxmox.guests.backup(guest, { storage: 'cluster-backup' })).outcome
  await stage.pass(seconds(60))
  assert.match(said(stage, 'guest.no-backup').join(), '303 homeassistant is in no backup job')

  // A restore locks the guest as a creation does.
  stage.world.guest(303).lock = 'create'
  await stage.pass(minutes(3))
  stage.world.guest(303).lock = undefined
  await stage.pass(seconds(60))
  assert.match(said(stage, 'guest.no-backup').join(), '303 homeassistant is in no backup job')

  await stage.tools.call({ tool: 'guest_backup', args: { vmid: 303 }, caller: person })
  await stage.pass(minutes(3), () => stage.tools.running().length === 0)
  assert.is(stage.tools.last('guest/303').state, 'done')
  assert.is(stage.incidents.active().find(({ object }) => object === 'guest/303').state, 'open')
})

test('a job names the guest that failed, until that guest is saved', async () => {
  const stage = await open({ isIdle: true })
  const failed = ['Backup of 302 adguard failed: another task held its lock']
  stage.world.guest(302)!.lock = 'snapshot'
  await runJob(stage, '300,302,103')
  delete stage.world.guest(302)!.lock
  assert.equal(said(stage, 'backup.failed'), failed)
  const problem = stage.incidents.problems().find((p) => p.kind === 'backup.failed')!
  assert.equal(stage.runbooks.planFor(problem)?.steps, [
    { tool: 'guest_backup', args: { vmid: 302 } },
  ])
  await runJob(stage, '300,103')
  await stage.skip(hours(2))
  assert.equal(said(stage, 'backup.failed'), failed, 'another job proves nothing about it')
  await runJob(stage, '302', FOR_REHEARSAL)
  await stage.pass(seconds(30))
  assert.equal(said(stage, 'backup.failed'), failed, 'nor does the backup of a rehearsal')
  await runJob(stage, '300,302')
  assert.equal(said(stage, 'backup.failed'), [])
})

test('every failure of a series is remembered, also after a backup has worked', async () => {
  const stage = await open({ isIdle: true, prepare: (world) => world.nightly.splice(0) })
  const start = stage.clock.now()
  for (let night = 0; night < 3; night++) {
    stage.world.guest(302)!.lock = 'snapshot'
    await runJob(stage, '300,302')
    delete stage.world.guest(302)!.lock
    await stage.skip(days(1))
  }
  await runJob(stage, '302')
  const failures = stage.incidents.backupFailures.since(start - minutes(1))
  assert.equal(
    failures.map(({ object, at }) => `${object} ${Math.round((at - start) / days(1))}`),
    ['guest/302 0', 'guest/302 1', 'guest/302 2'],
  )
})

test('a lock that a killed backup has left is an incident within a minute, and is removed', async () => {
  const stage = await open()
  stage.scenarios.on('stale-lock', '303')
  assert.ok(await stage.pass(minutes(1), () => !stage.world.guest(303)!.lock))
  await stage.pass(seconds(15))
  assert.is(stage.incidents.ended({ object: 'guest/303', limit: 1 })[0]?.kind, 'guest.locked')
})

const task = (type: string, object: string, node = 'pve') =>
  ({ type, object, node, outcome: 'running' }) as const
const locks = [
  ['a job for several guests', 'backup', [task('vzdump', '')], false],
  ['a job on another node', 'backup', [task('vzdump', '', 'agent')], true],
  ['a backup of another guest', 'backup', [task('vzdump', '104')], true],
  ['a job, for the lock of a snapshot', 'snapshot', [task('vzdump', '')], true],
  ['a clone, which names its source', 'clone', [task('qmclone', '9000', 'agent')], false],
  ['an open console', 'backup', [task('vncproxy', '103')], true],
  ['hibernation', 'suspended', [], false],
  ['pct mount', 'mounted', [], false],
] as const
for (const [what, lock, tasks, isStale] of locks)
  test(`the lock is ${isStale ? 'stale' : 'in use'} with ${what}`, () =>
    assert.is(hasStaleLock({ vmid: 103, node: 'pve', lock }, tasks), isStale))

test('a backup that somebody stopped has not failed', () => {
  assert.equal(['interrupted by signal', 'received interrupt'].map(outcomeOf), [
    'stopped',
    'stopped',
  ])
})

test.run()
