/** Which disk holds a file system of a VM, and who enlarges it. grow-real.test.ts has the real programs. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { GiB } from '../../../../lib/cluster/proxmox/guest-sizes.ts'
import { type DiskLayout, parseLayout } from '../../../../lib/jobs/space/grow/layout.ts'
import { matchDisk } from '../../../../lib/jobs/space/grow/match.ts'
import { findDeadEnd, planGrowth } from '../../../../lib/jobs/space/grow/plan.ts'

const test = suite('the layout of a disk in a VM')

type Seen = [name: string, gib: number, serial?: string]

/** Returns the match of the first disk that the VM sees. */
const match = (drives: Record<string, string>, ...seen: Seen[]): string | undefined => {
  const disks = seen.map(([name, gib, serial = '']) => ({
    path: `/dev/${name}`,
    size: gib * GiB,
    serial,
  }))
  return matchDisk({ all: drives }, disks, disks[0]!.path)?.disk
}
const drive = (gib: number, more = ''): string => `local-lvm:vm-101-disk-0,size=${gib}G${more}`

test('a serial decides, whatever the order of the disks', () => {
  const twins = { scsi1: drive(8), scsi10: drive(8) }
  assert.is(match(twins, ['sda', 8, 'drive-scsi10'], ['sdb', 8, 'drive-scsi1']), 'scsi10')
  assert.is(match(twins, ['sda', 6, '0QEMU_QEMU_HARDDISK_drive-scsi1']), 'scsi1')
  const named = { virtio0: drive(8), virtio1: drive(8, ',serial=data') }
  assert.is(match(named, ['vdb', 8, 'data'], ['vda', 8]), 'virtio1')
})

test('without a serial, the bus and a size that no other disk has decide', () => {
  assert.is(match({ virtio0: drive(8), virtio1: drive(9) }, ['vda', 9], ['vdb', 8]), 'virtio1')
  const sata = { sata0: drive(8), scsi0: drive(8), ide2: 'none,media=cdrom' }
  assert.is(match(sata, ['sdb', 8, 'QM00005'], ['sda', 8, 'drive-scsi0']), 'sata0')
})

test('no disk is chosen in doubt', () => {
  const doubts = {
    twins: match({ virtio0: drive(8), virtio1: drive(8) }, ['vda', 8], ['vdb', 8]),
    'a twin that has grown unnoticed': match(
      { sata0: drive(10), sata1: drive(8) },
      ['sda', 8, 'QM00005'],
      ['sdb', 8, 'QM00007'],
    ),
    iSCSI: match({ scsi0: drive(8) }, ['sdb', 8, '6001405abc']),
    'larger than in Proxmox': match({ scsi0: drive(8) }, ['sda', 9, 'drive-scsi0']),
    'passed through': match({ scsi0: '/dev/disk/by-id/x,size=8G' }, ['sda', 8, 'drive-scsi0']),
  }
  for (const [name, disk] of Object.entries(doubts)) assert.is(disk, undefined, name)
})

const SIZE = 8 * GiB
const PARTITION = [`layer part /dev/sda1 ${SIZE - 2 ** 20}`, `layer disk /dev/sda ${SIZE}`]
const TABLE = [
  'sector 512',
  'table label: gpt',
  `table /dev/sda1 : start= 2048, size= ${SIZE / 512 - 2048}, type=0FC63DAF`,
]
const parse = (...lines: string[]) => parseLayout([...lines, ...TABLE, '== end'].join('\n'), '/')
const layoutOf = (...lines: string[]) => parse(...lines) as DiskLayout

test('LUKS and btrfs get a larger disk and their commands', () => {
  const commandsOf = (...lines: string[]): string[] => {
    const plan = planGrowth(layoutOf(...lines, ...PARTITION), SIZE)
    assert.is(plan.to, 10 * GiB)
    return plan.by === 'owner' ? plan.commands.slice(1) : []
  }
  assert.equal(commandsOf('mounted ext4 rw', `layer crypt /dev/mapper/root ${SIZE}`), [
    'partx -u --nr 1 /dev/sda',
    'cryptsetup resize /dev/mapper/root',
    'resize2fs /dev/mapper/root',
  ])
  assert.is(commandsOf('mounted btrfs rw').at(-1), 'btrfs filesystem resize max /')
})

test('Home Assistant OS gets a larger disk once, and does the rest at its boot', () => {
  const layout = layoutOf('haos', 'mounted ext4 rw', ...PARTITION)
  for (const from of [SIZE, 10 * GiB])
    assert.equal(planGrowth(layout, from), { by: 'boot', to: 10 * GiB })
})

test('RAID, several disks, a snapshot of LVM and a read-only file system are dead ends', () => {
  const volume = `layer lvm /dev/mapper/vg-root ${SIZE}`
  const cases = {
    RAID: ['mounted ext4 rw', `layer raid1 /dev/md0 ${SIZE}`, ...PARTITION],
    several: ['mounted xfs rw', 'volume -wi-ao---- 1 0', volume, `layer disk /dev/sdb ${SIZE}`],
    snapshot: ['mounted ext4 rw', 'volume owi-aos--- 1 0', volume],
    'read-only': ['mounted ext4 ro,relatime'],
  }
  for (const [word, lines] of Object.entries(cases))
    assert.match(findDeadEnd(layoutOf(...lines, ...PARTITION))?.why ?? '', word)
})

test('a name that a shell would read, and an answer that is cut off, give no layout', () => {
  assert.is(parse('mounted ext4 rw', 'layer lvm /dev/a;reboot 9', ...PARTITION), 'no-disk')
  assert.is(parseLayout(['mounted ext4 rw', ...PARTITION].join('\n'), '/'), 'no-answer')
})

test.run()
