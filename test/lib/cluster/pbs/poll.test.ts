/** The poll of a backup server, and the problems that follow from it. */
import * as assert from 'uvu/assert'
import { type LabPbs, startPbs } from '../../../../lab/pbs/server.ts'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import type { BackupServerConfig } from '../../../../lib/base/config/backup-servers.ts'
import { holds } from '../../../../lib/cluster/pbs/rights.ts'
import { createBackupServers } from '../../../../lib/cluster/pbs/servers.ts'
import { lookForProblems } from '../../../../lib/incidents/problems/problems.ts'
import { fakeClock } from '../../../support/clock.ts'
import { sceneOf } from '../../../support/incidents.ts'
import { calmEvening } from '../../../support/snapshots.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('the poll of a backup server')

const open = (
  lab: LabPbs,
  clock: ReturnType<typeof fakeClock>,
  more: Partial<BackupServerConfig>,
) => {
  const servers = createBackupServers([{ ...lab.config, ...more }], {
    clock,
    everyMs: 0,
    onPolled() {},
  })
  let calls: string[] = []
  lab.onCall((call) => calls.push(call))
  const look = () => lookForProblems(sceneOf(calmEvening(), { backupServers: servers.list() }))
  return {
    ...{ lab, clock, servers, look, world: lab.world, main: lab.world.stores[0]! },
    problems: () => look().problems.filter(({ kind }) => kind.startsWith('pbs.')),
    state: () => servers.list()[0]!,
    /** Returns how often the poll has called each last word of a path. */
    async poll() {
      calls = []
      await servers.find('pbs').refresh()
      return (word: string) => calls.filter((call) => call.endsWith(`/${word}`)).length
    },
  }
}
type Opened = ReturnType<typeof open>

const check = (name: string, work: (t: Opened) => Promise<void>, more = {}) =>
  test(name, async () => {
    const clock = fakeClock()
    const t = open(await startPbs({ clock }), clock, more)
    try {
      await work(t)
    } finally {
      t.servers.close()
      await t.lab.stop()
    }
  })
const kinds = (t: Opened) => t.problems().map(({ kind }) => kind)

check('lists snapshots once, and then only those of a group that has changed', async (t) => {
  assert.is((await t.poll())('snapshots'), 4)
  assert.equal(kinds(t), [])
  const quiet = await t.poll()
  assert.equal([quiet('groups'), quiet('snapshots')], [0, 0])
  await t.clock.advance(minutes(11))
  assert.is((await t.poll())('groups'), 0, 'the disks may sleep while the usage stands still')
  for (const store of t.world.stores) store.used -= 4096
  const later = await t.poll()
  assert.equal([later('groups'), later('snapshots')], [3, 0])

  t.main.groups[1]!.snapshots.unshift({ time: t.world.now(), isUnfinished: true })
  Object.assign(t.world.startTask('backup', 'main:ct/501'), { end: t.world.now(), status: 'lost' })
  assert.is((await t.poll())('snapshots'), 1)
  const { count, snapshots } = t.state().reading!.datastores[0]!.contents!.groups[1]!
  assert.equal([count, snapshots?.complete, snapshots?.newest?.verification], [8, 7, 'ok'])
})

check('sees a verification that began before other tasks and ended after them', async (t) => {
  const long = t.world.startTask('verify', 'main')
  await t.poll()
  await t.clock.advance(minutes(1))
  t.world.startJob(t.world.jobs[0]!).finish()
  await t.poll()
  t.main.groups[0]!.snapshots[2]!.state = 'failed'
  Object.assign(long, { end: t.world.now(), status: 'failed' })
  await t.poll()
  assert.equal(
    t.problems().map(({ id, severity }) => [id, severity]),
    [['pbs.verification-failed backup-server/pbs/main', 'warn']],
  )
})

check('lists a datastore that hangs again only after half an hour', async (t) => {
  t.main.hangs = true
  const listing = new Promise<void>((done) =>
    t.lab.onCall((call) => call.endsWith('/namespace') && done()),
  )
  const polled = t.poll()
  await listing
  await t.clock.advance(seconds(60))
  await polled
  assert.equal(kinds(t), ['pbs.datastore-failing'])
  assert.is(t.state().reading!.datastores[1]!.condition, 'available')
  t.main.hangs = false
  await t.clock.advance(minutes(29))
  assert.is((await t.poll())('main/namespace'), 0)
  await t.clock.advance(minutes(2))
  await t.poll()
  assert.equal(kinds(t), [])
})

check('empty lists without rights are a problem, and end no other', async (t) => {
  t.world.acl = t.world.acl.filter(({ path, ugid }) => path !== '/datastore' || ugid.includes('!'))
  await t.poll()
  assert.equal(kinds(t), ['pbs.access'])
  assert.match(
    t.problems()[0]!.command!,
    'acl update /datastore DatastoreAudit --auth-id demo@pbs;',
  )
  assert.not.ok(t.look().isOver({ kind: 'pbs.datastore-full', object: 'backup-server/pbs/main' }))
})

check('a datastore that is unplugged or removed ends no incident', async (t) => {
  const isOver = () =>
    [
      t.look().isOver({ kind: 'pbs.datastore-failing', object: 'backup-server/pbs/main' }),
      t.look().isOver({ kind: 'pbs.datastore-full', object: 'backup-server/pbs/main' }),
      t.look().isOver({ kind: 'pbs.job-failed', object: 'backup-server/pbs/gc/main' }),
    ].filter(Boolean).length
  await t.poll()
  assert.is(isOver(), 3)
  t.main.isUnplugged = true
  await t.poll()
  assert.is(isOver(), 0)
  t.world.stores.shift()
  await t.poll()
  assert.is(isOver(), 0)
})

check(
  'a server that sleeps is no problem, keeps its last state, and has its disks left alone',
  async (t) => {
    await t.poll()
    await t.clock.advance(hours(2))
    assert.is((await t.poll())('groups'), 0)
    t.world.isOff = true
    await t.poll()
    assert.equal([t.state().condition, t.state().reading?.datastores.length], ['asleep', 2])
    assert.equal(kinds(t), [])
    assert.not.ok(t.look().isOver({ kind: 'pbs.job-failed', object: 'backup-server/pbs/gc/main' }))
  },
  { sleeps: true },
)

check(
  'sends no token to a server with another certificate, even one that sleeps',
  async (t) => {
    assert.is((await t.poll())('version'), 0)
    assert.equal(
      t.problems().map(({ says }) => says),
      ['shows an untrusted certificate'],
    )
  },
  { sleeps: true, fingerprint: Array(32).fill('AB').join(':') },
)

for (const [fault, kind] of Object.entries({
  'pbs-down': 'pbs.unreachable',
  'pbs-token-revoked': 'pbs.access',
  'pbs-datastore-full': 'pbs.datastore-full',
  'pbs-verify-fails': 'pbs.verification-failed',
  'pbs-sync-fails': 'pbs.job-failed',
}))
  check(`${fault} is ${kind}`, async (t) => {
    await t.poll()
    t.lab.scenarios.on(fault)
    await t.poll()
    assert.equal(kinds(t), [kind])
  })

check(
  'a first garbage collection that fails is seen, and stays a problem while it runs again',
  async (t) => {
    const gc = t.world.jobs[0]!
    delete gc.lastGood
    gc.error = 'no space left'
    t.world.startJob(gc).finish()
    await t.poll()
    assert.equal(kinds(t), ['pbs.job-failed'])
    await t.clock.advance(minutes(1))
    gc.error = undefined
    const { finish } = t.world.startJob(gc)
    await t.poll()
    assert.equal(kinds(t), ['pbs.job-failed'])
    finish()
    await t.poll()
    assert.equal(kinds(t), [])
  },
)

check(
  'jobs are overdue after an hour, except on a datastore that is unplugged or offline',
  async (t) => {
    await t.clock.advance(hours(25))
    t.world.stores[1]!.isUnplugged = true
    await t.poll()
    assert.equal(kinds(t), Array(3).fill('pbs.job-overdue'))
    t.main.maintenance = 'offline,message=new disks'
    await t.poll()
    const isOver = (job: string) =>
      t.look().isOver({ kind: 'pbs.job-overdue', object: `backup-server/pbs/${job}` })
    assert.equal(['gc/main', 'verify/verify-main', 'verify/deleted'].map(isOver), [
      false,
      false,
      true,
    ])
    assert.equal(kinds(t), [])
  },
)

test('a privilege that does not propagate holds only on its own path', () => {
  const permissions = { '/datastore': { 'Datastore.Audit': false, 'Datastore.Verify': true } }
  assert.ok(holds(permissions, '/datastore', 'Datastore.Audit'))
  assert.not.ok(holds(permissions, '/datastore/main', 'Datastore.Audit'))
  assert.ok(holds(permissions, '/datastore/main/a', 'Datastore.Verify'))
})

test.run()
