/** Backups are judged by their job. The stage begins at noon, and its job runs at 02:00. */
import * as assert from 'uvu/assert'
import { days, hours, minutes, seconds } from '../../../lib/base/clock.ts'
import { jobStatus } from '../../../lib/cluster/backups/condition.ts'
import { jobState } from '../../../lib/cluster/state/backup-jobs.ts'
import { type Stage, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('backup jobs', { probes: 'all' })

const KINDS = /^backup\.|^guest\.(?:old-backup|stopped|crashed|paused)|^storage\.away|^cluster\.hid/
const said = ({ incidents }: Stage): string[] =>
  incidents
    .problems()
    .filter(({ kind, severity }) => KINDS.test(kind) && severity !== 'info')
    .map(({ name, says }) => `${name} ${says}`)

const stateOf = ({ cluster }: Stage, vmid: number) =>
  cluster.snapshot().backups.find((state) => state.vmid === vmid)!

const backupsOf = ({ world }: Stage, vmid: number) =>
  world.storage('cluster-backup')!.volumes.filter((one) => one.vmid === vmid)

const reread = async (stage: Stage): Promise<void> => {
  void stage.cluster.readNow('backupLists')
  await stage.pass(seconds(15))
}

/** As if Jarvis saw the cluster for the first time. */
const openWith = async (prepare: (world: Stage['world']) => void, more = {}): Promise<Stage> =>
  open({ isIdle: true, prepare, ...more })

test('a run that is missed is a warning, until the guest is backed up', async () => {
  const stage = await openWith((world) => world.nightly.splice(0, 2))
  const due = stateOf(stage, 302).job!.nextRun!
  await stage.skip(due - stage.clock.now() + minutes(30))
  assert.equal(stateOf(stage, 302).job!.missed, undefined)
  await stage.skip(hours(1))
  // The list of backups ends after the poll, and is judged in the next pass of the rules.
  await stage.pass(seconds(1))
  assert.ok(said(stage).includes('302 adguard has missed a scheduled backup'), said(stage).join())
  const guest = { node: 'pve', kind: 'lxc', vmid: 302 } as const
  await (await stage.proxmox.guests.backup(guest, { storage: 'cluster-backup' })).outcome
  await stage.pass(seconds(20))
  assert.not.match(said(stage).join(), '302')
})

test('a monthly job raises nothing until its run is missed', async () => {
  const stage = await openWith((world) => {
    world.nightlySettings.schedule = 'monthly'
    const today = new Date(world.now())
    for (const one of world.storage('cluster-backup')!.volumes)
      one.at = Date.UTC(today.getUTCFullYear(), today.getUTCMonth(), 1, 0, 5)
  })
  await stage.skip(stateOf(stage, 302).job!.nextRun! - stage.clock.now() - hours(1))
  assert.equal(said(stage), [])
  await stage.skip(hours(3))
  assert.is(jobStatus(stateOf(stage, 302)), 'missed')
})

test('a guest that has moved away from the node of its job is a warning', async () => {
  const stage = await openWith((world) => {
    world.nightlySettings.node = 'agent1'
    world.nightly.splice(0, 3, 300)
    const storage = world.storage('cluster-backup')!
    storage.volumes = storage.volumes.filter(({ vmid }) => vmid === 300).slice(0, 1)
    storage.volumes[0]!.at -= days(30)
  })
  await stage.pass(seconds(15))
  assert.equal(said(stage), ['300 twingate was backed up regularly, but is in no backup job now'])
})

test('a guest that leaves its pool drops out, and owes no run when it returns', async () => {
  const stage = await openWith((world) => {
    world.nightlySettings.pool = 'environments'
    for (const vmid of world.nightly) world.guest(vmid)!.pool = 'environments'
  })
  assert.is(new Date(stateOf(stage, 302).job!.nextRun!).getUTCHours(), 2)
  delete stage.world.guest(302)!.pool
  await reread(stage)
  assert.equal(said(stage), [], 'it may be back in a moment')
  await stage.skip(minutes(31))
  assert.equal(said(stage), ['302 adguard was backed up regularly, but is in no backup job now'])
  for (const one of backupsOf(stage, 302)) one.at -= days(3)
  stage.world.guest(302)!.pool = 'environments'
  await reread(stage)
  assert.equal(said(stage), [])
})

test('backups made by hand, or by a script that still runs, need no job', async () => {
  const stage = await openWith((world) => {
    world.nightly.splice(1, 2)
    const own = world.storage('cluster-backup')!.volumes.filter(({ vmid }) => vmid === 300)
    for (const [i, one] of own.entries()) one.at -= days(20) + hours(103 * i * i)
  })
  await stage.skip(minutes(31))
  assert.equal(said(stage), [])
})

test('a job that is switched off is one warning', async () => {
  const stage = await open({ isIdle: true })
  stage.world.nightlySettings.enabled = 0
  await reread(stage)
  assert.match(
    said(stage).join('\n'),
    /^The backup job backup-nightly is switched off, .*302 adguard$/,
  )
  assert.is(jobStatus(stateOf(stage, 302)), 'off')
})

test('a storage on a server that sleeps is unknown, and broken only while the server is on', async () => {
  const stage = await openWith(
    (world) => Object.assign(world.nightlySettings, { storage: 'pbs' }),
    { isDemo: true, sleeps: true, pollsRarely: true },
  )
  stage.backupServers.start()
  const pbs = () => stage.cluster.snapshot().storages.find(({ id }) => id === 'pbs')!
  stage.world.storage('pbs')!.unpluggedAt = stage.clock.now()
  await stage.pass(minutes(1))
  stage.scenarios.on('pbs-down')
  await stage.pass(minutes(3))
  await stage.skip(days(1))
  assert.equal([pbs().condition, pbs().why, said(stage)], ['unknown', 'asleep', []])
  stage.scenarios.off('pbs-down')
  await stage.pass(minutes(4), () => said(stage).length > 0)
  assert.equal(said(stage), ['Storage pbs is not available'])
})

test('a backup that fails because its server sleeps is reported', async () => {
  const stage = await open({ isIdle: true, isDemo: true, sleeps: true, pollsRarely: true })
  stage.backupServers.start()
  stage.world.storage('pbs')!.unpluggedAt = stage.clock.now()
  stage.scenarios.on('pbs-down')
  await stage.pass(minutes(3))
  stage.scenarios.on('task-fails', 'vzdump')
  const guest = { node: 'pve', kind: 'lxc', vmid: 302 } as const
  await (await stage.proxmox.guests.backup(guest, { storage: 'pbs' })).outcome
  await stage.pass(seconds(30))
  assert.match(said(stage).join('\n'), /^Backup of 302 adguard (?:has )?failed[^\n]*$/)
})

test('of two jobs, each is judged by the backups on its own storage', () => {
  const now = Date.UTC(2026, 10, 20, 12)
  const guest = { vmid: 302, node: 'pve', condition: 'running' }
  const jobs = [
    {
      id: 'nightly',
      enabled: true,
      all: true,
      exclude: [],
      vmids: [],
      schedule: '02:00',
      storage: 'nas',
    },
    {
      id: 'weekly',
      enabled: true,
      all: true,
      exclude: [],
      vmids: [],
      schedule: 'sun 03:00',
      storage: 'far',
    },
  ]
  const missedBy = (farAt: number) => {
    const since = { 'nightly 02:00': 0, 'weekly sun 03:00': 0 }
    const points = [
      { storage: 'nas', at: now - hours(10) },
      { storage: 'far', at: farAt },
    ]
    return jobState(guest, points, {
      reading: {
        jobs,
        timeZones: new Map([['pve', 'UTC']]),
        listedAt: new Map(jobs.map(({ storage }) => [storage, now])),
      },
      memory: { guests: new Map([[302, { jobs: { seenAt: 0, since } }]]) },
      clocks: new Map(),
      runs: [],
      now,
    }).missed?.job
  }
  const sundays = [15, 8].map((day) => Date.UTC(2026, 10, day, 3, 5))
  assert.equal(sundays.map(missedBy), [undefined, 'weekly'])
})

for (const isLocked of [true, false])
  test(`a VM that is off stays so while a job runs its QEMU${isLocked ? '' : ' too briefly to show a lock'}`, async () => {
    const stage = await open({ isIdle: true })
    const { world } = stage
    const vm = world.guest(103)!
    const ref = { node: vm.node, kind: 'qemu', vmid: 103 } as const
    await (await stage.proxmox.guests.stop(ref)).outcome
    await stage.skip(minutes(10))
    const job = { ...ref, vmid: '300,302' } as never
    const task = await stage.proxmox.guests.backup(job, { storage: 'cluster-backup' })
    if (isLocked) vm.lock = 'backup'
    world.become(vm, 'running', isLocked ? 'prelaunch' : undefined)
    await stage.pass(seconds(isLocked ? 90 : 12))
    assert.is(stage.cluster.guest(103)!.condition, 'stopped')
    world.become(vm, 'stopped')
    delete vm.lock
    await task.outcome
    await stage.pass(minutes(1))
    assert.equal([said(stage), stage.cluster.guest(103)!.condition], [[], 'stopped'])
    await (await stage.proxmox.guests.start(ref)).outcome
    await stage.pass(seconds(15))
    assert.is(stage.cluster.guest(103)!.condition, 'running')
  })

test.run()
