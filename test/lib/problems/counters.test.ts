/** What hides behind a healthy state: error counters of pools and disks, and backups that stand still. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours, minutes } from '../../../lib/base/clock.ts'
import { type SmartDisk, smart, withEarlier } from '../../../lib/cluster/probes/commands/smart.ts'
import { factProbes } from '../../../lib/cluster/probes/fact-probes.ts'
import { createProbeResults } from '../../../lib/cluster/probes/results.ts'
import { createHealth, zfsErrors } from '../../../lib/proxmox/health.ts'
import { fakeClock } from '../../support/clock.ts'
import { type Facts, probed, problemsIn } from '../../support/incidents.ts'
import { recorded } from '../../support/recordings.ts'
import { calmEvening } from '../../support/snapshots.ts'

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
  return { zfsErrors: [zfsErrors({ name: 'tank', state: 'ONLINE', errors, children })] }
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

test('unreadable sectors warn at once, totals only while they grow', () => {
  const after = (disk: SmartDisk, earlier: SmartDisk, at = now) =>
    told({ smart: withEarlier([disk], [earlier], at) }, 'disk.counters')
  assert.equal(after(sick, sick), ['warn has a disk with 8 unreadable sectors (sda)'])
  assert.equal(after(old, old), [])
  assert.equal(after(old, healthy), ['warn has a disk with a growing number of errors (sdc)'])
  assert.equal(after(old, healthy, now - days(8)), [])
  assert.equal(after(old, { ...healthy, serial: 'OTHER' }), [], 'another disk had this name')
  const nvme = { ...healthy, mediaErrors: 2 }
  assert.equal(after(nvme, nvme), ['info has a disk with 2 past media errors (sdc)'])
  assert.is(after({ ...asleep, name: 'sda' }, sick).length, 1, 'sleep does not end it')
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
