/** What hides behind a healthy state: error counters of pools and disks, and backups that stand still. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours, minutes } from '../../../../lib/base/clock.ts'
import { type SmartDisk, smart } from '../../../../lib/cluster/probes/commands/smart.ts'
import { factProbes } from '../../../../lib/cluster/probes/fact-probes.ts'
import { createProbeResults } from '../../../../lib/cluster/probes/results.ts'
import { createHealth } from '../../../../lib/cluster/proxmox/health.ts'
import { zfsStatus } from '../../../../lib/cluster/proxmox/zfs/pools.ts'
import { createIncidents, type IncidentsOptions } from '../../../../lib/incidents/incidents.ts'
import { fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'
import { type Facts, probed, problemsIn } from '../../../support/incidents.ts'
import { recorded } from '../../../support/recordings.ts'
import { calmEvening } from '../../../support/snapshots.ts'

const snapshot = calmEvening()
const { now } = snapshot

const told = (facts: Facts, kind: string): string[] => [
  ...new Set(
    problemsIn(snapshot, { probes: probed(facts) })
      .filter((p) => p.kind === kind)
      .map((p) => `${p.severity} ${p.says}`),
  ),
]

/** In the shape that PVE/API2/Disks/ZFS.pm builds. */
const pool = (counters: object, errors = 'No known data errors') => {
  const calm = { state: 'ONLINE', read: 0, write: 0, cksum: 0, msg: '' }
  const disks = [
    { name: '/dev/sda1', ...calm },
    { name: '/dev/disk/by-id/ata-X-part1', ...calm, ...counters },
  ]
  const children = [
    { name: 'tank', ...calm, children: [{ name: 'mirror-0', ...calm, children: disks }] },
    { name: 'spares', msg: '', children: [{ name: '/dev/sdc1', state: 'AVAIL', msg: '' }] },
  ]
  return { zfsPools: [{ name: 'tank', health: 'ONLINE', status: zfsStatus({ errors, children }) }] }
}

test('errors in an online pool name the pool and the disk', () => {
  const says = 'has errors on a disk of ZFS pool tank (ata-X-part1)'
  assert.equal(told(pool({}), 'pool.errors'), [])
  assert.equal(told(pool({ cksum: 2 }), 'pool.errors'), [`info ${says}`])
  for (const counters of [{ cksum: 33 }, { cksum: 1.25 }, { read: 1 }, { write: 1 }])
    assert.equal(told(pool(counters), 'pool.errors'), [`warn ${says}`])
  assert.equal(told(pool({}, "3 data errors, use '-v' for a list"), 'pool.errors'), [
    'crit has damaged data in ZFS pool tank',
  ])
})

const recordedDisks = smart.parse(recorded('smartctl/three-disks'))
const [sick, asleep, healthy] = recordedDisks as [SmartDisk, SmartDisk, SmartDisk]
const old = { ...healthy, reallocated: 8 }

/** The incidents of one node, over a database that outlasts a restart. */
const watchDisks = async () => {
  const [db, clock, facts] = [await openTestDb(), fakeClock(now), {} as Facts]
  const site = {
    snapshot: () => ({
      ...snapshot,
      parts: { ...snapshot.parts, resources: { ...snapshot.parts.resources, at: clock.now() } },
      nodes: snapshot.nodes.slice(0, 1),
    }),
    probes: probed(facts),
    ends: { all: () => new Map(), crashes: () => new Map(), accept: () => {} },
  }
  const bus = { on: () => () => {}, emit: () => {} }
  const options = { db, clock, log: console, bus, sites: [site], own: () => [] }
  const start = () => createIncidents(options as unknown as IncidentsOptions)
  let incidents = start()
  const shown = () => incidents.problems().filter(({ kind }) => kind.startsWith('disk.counters'))
  return {
    clock,
    restart() {
      incidents.close()
      incidents = start()
    },
    acknowledge: () => shown().map(({ incident }) => incidents.dismiss(incident, 'alice')),
    /** What is shown after this reading, and one more poll. */
    read(disk: SmartDisk): string[] {
      facts.smart = [disk]
      incidents.check()
      incidents.check()
      return shown().map(({ says }) => says.replace('has a disk with ', ''))
    },
  }
}

const GROWING = 'a growing number of errors (sdc)'

test('errors that a disk has counted are one warning, which sleep does not end', async () => {
  const { read, restart } = await watchDisks()
  assert.equal(read(healthy), [])
  assert.equal(read(old), ['8 reallocated sectors (sdc)'])
  assert.equal(read(healthy), [])
  const all = [
    '8 unreadable sectors, 2 uncorrectable sectors, 3 failed reads and 24 reallocated sectors (sda)',
  ]
  assert.equal(read(sick), all)
  restart()
  assert.equal(read({ ...asleep, name: 'sda' }), all)
  assert.equal(read({ ...healthy, mediaErrors: 2 }), ['2 media errors (sdc)', ...all])
})

test('errors that grow are another warning, at most one a day', async () => {
  const { read, acknowledge, clock } = await watchDisks()
  read(old)
  acknowledge()
  assert.equal(read({ ...old, reallocated: 9 }), [GROWING])
  acknowledge()
  assert.equal(read({ ...old, reallocated: 10 }), [])
  clock.jump(days(1))
  assert.equal(read({ ...old, reallocated: 11 }), [GROWING])
  clock.jump(days(8))
  assert.equal(read({ ...old, reallocated: 11 }), [])
  assert.equal(read({ ...old, reallocated: 12, serial: 'OTHER' }), [], 'another disk has this name')
})

test('errors that grow while Jarvis is stopped are a warning, once', async () => {
  const { read, acknowledge, restart, clock } = await watchDisks()
  const worse = { ...old, pending: 1, reallocated: 9 }
  read({ ...old, pending: 1 })
  acknowledge()
  restart()
  assert.equal(read({ ...asleep, name: 'sdc' }), [])
  assert.equal(read(worse), [GROWING])
  restart()
  assert.equal(read(worse), [GROWING])
  acknowledge()
  clock.jump(days(2))
  restart()
  assert.equal(read(worse), [])
  restart()
  const renamed = read({ ...worse, name: 'sdd', reallocated: 10 })
  assert.ok(renamed.includes('a growing number of errors (sdd)'))
})

test('attributes are read by number, unless their name gives them another meaning', () => {
  const read = (id: number, name: string, raw: string) => {
    const row = `${String(id).padStart(3)} ${name} 0x0032   099   099   000    Old_age   Always       -       ${raw}`
    const [disk] = smart.parse(`disk sda 0\n${row}\n== end\n`)
    return [disk!.reallocated, disk!.readErrors, disk!.pending, disk!.uncorrectable]
  }
  assert.equal(read(187, 'Uncorrectable_Error_Cnt', '12'), [0, 12, 0, 0])
  assert.equal(read(5, 'Retired_Block_Count', '3 (0 1)'), [3, 0, 0, 0])
  assert.equal(read(197, 'Pending_Sector_Count', '2'), [0, 0, 2, 0])
  assert.equal(read(198, 'Uncorrectable_Sector_Ct', '4/90210'), [0, 0, 0, 4])
  assert.equal(read(198, 'Host_Reads_GiB', '5120'), [0, 0, 0, 0])
  assert.equal(read(197, 'Current_Pending_ECC_Cnt', '1'), [0, 0, 0, 0])
})

test('the API, which wakes disks, is not asked while one sleeps', async () => {
  const clock = fakeClock()
  const { store, results } = createProbeResults(clock)
  const asked: string[] = []
  const health = createHealth({ read: async (path) => asked.push(path) && [], clock })
  let stdout = recorded('smartctl/three-disks')
  const ssh = { exec: async () => ({ stdout, code: 0, lost: false, timedOut: false }) }
  const probes = factProbes({ health, clock, ssh, store, results, online: () => ['pve'] })
  const disks = probes.find(({ name }) => name === 'disks')!
  await disks.read('pve')
  assert.equal(asked, [])
  const read = results.node('disks', 'pve')
  assert.equal(read.isKnown && read.value.map((d) => `${d.name} ${d.state}`), ['sda ok', 'sdc ok'])
  stdout = stdout.replace('disk sdb 3\n', '')
  await disks.read('pve')
  assert.equal(asked, ['/nodes/pve/disks/list'])
})

/** What is told of a backup whose log has these lines, and gets `later` ones after `ms`. */
const stalledAfter = async (lines: string[], ms: number, later: string[] = []) => {
  const clock = fakeClock()
  const log = [...lines]
  const { node } = createHealth({
    clock,
    read: async (path, query) =>
      path.endsWith('/log')
        ? log.map((t, i) => ({ n: i + 1, t: `INFO: ${t}` })).slice(Number(query?.start))
        : [{ upid: 'UPID:pve:1' }],
  })
  await node.runningBackups('pve')
  clock.jump(ms)
  log.push(...later)
  return told({ runningBackups: await node.runningBackups('pve') }, 'backup.stalled')
}

test('a backup that is silent by design, or waits for another, has not stalled', async () => {
  const start = (kind: string) =>
    `Starting Backup of VM ${snapshot.guests.find((g) => g.kind === kind)!.vmid} (${kind})`
  const copying = ['warn has stalled while copying']
  const small = [start('qemu'), '  3% (1.0 GiB of 32.0 GiB) in 3s, read: 340.0 MiB/s']
  assert.equal(await stalledAfter(small, minutes(35)), copying)
  assert.equal(await stalledAfter(small, minutes(35), ['  4% (1.3 GiB of 32.0 GiB) in 35m']), [])
  const large = [start('qemu'), '  3% (122.9 GiB of 4.0 TiB) in 20m, read: 104.0 MiB/s']
  assert.equal(await stalledAfter(large, hours(2)), [])
  const tar = [start('lxc'), "including mount point mp0 ('/data') in backup"]
  tar.push("creating vzdump archive '/mnt/dump/x.tar.zst'")
  assert.equal(await stalledAfter(tar, hours(11)), [])
  assert.equal(await stalledAfter(tar, hours(13)), copying)
  assert.equal(await stalledAfter(['trying to get global lock - waiting...'], hours(2)), [])
})

test.run()
