/** A disk that has turned read-only has that name, in a failed task and on a node. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { runbooksFor } from '../../../../lib/assistant/runbooks/registry.ts'
import { reasonIn } from '../../../../lib/base/failures/reasons.ts'
import { reportOf } from '../../../../lib/cluster/state/past.ts'
import { networkMounts } from '../../../../lib/incidents/problems/subjects/network.ts'
import { NOON } from '../../../support/clock.ts'
import { probed, problemsIn } from '../../../support/incidents.ts'
import { calmEvening } from '../../../support/snapshots.ts'

const LOG = [
  'INFO: Starting Backup of VM 303 (lxc)',
  'mkdir /mnt/usb/dump/vzdump-lxc-303.tmp: Read-only file system',
  "ERROR: Backup of VM 303 failed - command 'vzdump-hook' failed: exit code 1",
  'TASK ERROR: job errors',
]

test('a backup or replication to a read-only disk says so, and is not tried again', () => {
  const task = { upid: 'u', node: 'pve', type: 'vzdump', object: '303', outcome: 'failed' }
  const snapshot = { ...calmEvening(), tasks: [{ ...task, start: NOON, end: NOON }] }
  const reason = reasonIn(["cannot open '/tank/x': Read-only file system"])
  const replication = [{ id: '303-0', guest: 303, failures: 1, target: 'pve', reason }]
  const problems = problemsIn(snapshot, {
    reportOf: () => reportOf(LOG),
    probes: probed({ replication, backups: [] }),
  })
  for (const kind of ['backup.failed', 'replication.failed'] as const) {
    const problem = problems.find((one) => one.kind === kind)!
    assert.match(problem.says, 'read-only and may be failing')
    assert.is(runbooksFor(kind)[0]!.steps(problem, { snapshot, problems }), undefined)
  }
})

/** Runs the real script of the probe over these lines of `mountinfo`, of fstab and of a mount unit. */
const findReadOnly = (mountinfo: string, fstab = '', units = ''): string[] => {
  const folder = mkdtempSync(`${tmpdir()}/mountinfo-`)
  writeFileSync(`${folder}/info`, mountinfo)
  writeFileSync(`${folder}/fstab`, fstab)
  writeFileSync(`${folder}/disk.mount`, units)
  const script = networkMounts.script
    .replace('/var/lib/pve-cluster', folder)
    .replace('/etc/fstab', `${folder}/fstab`)
    .replace('/etc/systemd/system', folder)
    .replace('/proc/mounts', '/dev/null')
    .replace('/proc/self/mountinfo', `${folder}/info`)
  const output = execFileSync('sh', ['-c', script], { encoding: 'utf8' })
  rmSync(folder, { recursive: true })
  const probes = probed({ networkMounts: networkMounts.parse(output) })
  return problemsIn(calmEvening(), { probes })
    .filter(({ kind, object }) => kind === 'node.read-only' && object === 'node/pve')
    .map(({ detail }) => detail!)
    .sort()
}

test('a file system of a node that has turned read-only is a problem, on old and new kernels', () => {
  const turned = `30 1 252:1 / / rw,relatime shared:1 - ext4 /dev/mapper/pve-root ro,errors=remount-ro
31 30 8:17 / /mnt/usb rw,relatime shared:2 - ext4 /dev/sdb1 rw,emergency_ro
32 30 8:17 /media /srv/media rw,relatime shared:2 - ext4 /dev/sdb1 rw,emergency_ro
33 30 0:40 / /mnt/pool rw,relatime - btrfs /dev/sdc ro,space_cache=v2
34 30 8:49 / /mnt/unplugged rw,relatime - ext4 /dev/sdd1 rw,shutdown
`
  assert.equal(findReadOnly(turned), ['/', '/mnt/pool', '/mnt/unplugged', '/mnt/usb'])
})

test('a read-only mount of a node is a problem if fstab or its unit asks for a writable one', () => {
  const mounts = ['usb', 'pve/backup', 'archive', 'old']
    .map((name, i) => `3${i} 30 8:${i} / /mnt/${name} ro,relatime - ext4 /dev/sdb${i} ro\n`)
    .join('')
  const fstab = '/dev/sdb0 /mnt/usb ext4 nofail 0 2\n/dev/sdb2 /mnt/archive ext4 ro,nofail 0 2\n'
  const units = `[Mount]\nOptions=noatime,ro\nWhere=/mnt/old\n[Mount]\nOptions=defaults\nWhere=/mnt/pve/backup\n`
  assert.equal(findReadOnly(mounts, fstab, units), ['/mnt/pve/backup', '/mnt/usb'])
})

test('what is read-only on purpose is no problem', () => {
  const intended = `30 1 252:1 / / rw,relatime shared:1 - ext4 /dev/mapper/pve-root rw,errors=remount-ro
31 30 252:1 /srv /mnt/view ro,relatime shared:1 - ext4 /dev/mapper/pve-root rw,errors=remount-ro
32 30 8:17 / /mnt/archive ro,relatime shared:2 - ext4 /dev/sdb1 ro
33 30 8:17 /old /srv/old rw,relatime shared:2 - ext4 /dev/sdb1 ro
34 30 252:9 / /mnt/vzsnap0 ro,relatime - ext4 /dev/mapper/pve-snap ro,norecovery
35 30 0:41 / /tank/replica rw,noatime - zfs tank/replica ro,xattr
36 30 7:0 / /mnt/iso ro,relatime - iso9660 /dev/loop0 ro
`
  assert.equal(findReadOnly(intended), [])
})

test.run()
