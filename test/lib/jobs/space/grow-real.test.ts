/** Enlarges file systems that are full to their last block, with the real programs on loop devices. */
import * as assert from 'uvu/assert'
import { GiB } from '../../../../lib/cluster/proxmox/guest-sizes.ts'
import { diskOf, parseLayout } from '../../../../lib/jobs/space/grow/layout.ts'
import { findDeadEnd, planGrowth } from '../../../../lib/jobs/space/grow/plan.ts'
import { GROW, LAYOUT, SIZE_NOT_SEEN } from '../../../../lib/jobs/space/grow/scripts.ts'
import {
  createLoopDisk,
  type LoopDisk,
  noLoopDisks,
  type Shape,
} from '../../../support/loop-disk.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const real = suiteNeeding('enlarging with real programs', noLoopDisks())

/** Debian's installer leaves only two sectors between the extended partition and the logical one. */
const DEBIAN_LVM: Shape = {
  type: 'ext4',
  table: 'label: dos\n2048,997376,83,*\n1001470,7385090,5\n1001472,7385088,8e',
  number: 5,
  volume: '100%FREE',
}
const UBUNTU_LVM: Shape = {
  type: 'ext4',
  table: 'label: gpt\n,1M,21686148-6449-6E6F-744E-656564454649\n,200M\n,',
  number: 3,
  volume: '50%FREE',
}
const SHAPES: Record<string, Shape> = {
  'a cloud image, whose first partition lies last': {
    type: 'ext4',
    table:
      'label: gpt\np1: start=262144, name="my root"\np14: start=2048, size=6144\np15: start=8192, size=253952, type=U',
    number: 1,
  },
  'XFS on MBR': { type: 'xfs', table: 'label: dos\n,,83,*', number: 1 },
  'ext4 on a whole disk': { type: 'ext4' },
  'XFS on LVM on a whole disk': { type: 'xfs', volume: '100%FREE' },
  "Debian's LVM in a logical partition": DEBIAN_LVM,
}

let disk: LoopDisk
real.after.each(() => disk.close())

const open = (shape: Shape): void => {
  disk = createLoopDisk(shape)
  disk.format()
  disk.fill()
}

const plan = () => {
  const layout = disk.readLayout()
  assert.is(findDeadEnd(layout), undefined)
  return planGrowth(layout, diskOf(layout).size)
}

const request = () => {
  const planned = plan()
  if (planned.by !== 'jarvis') throw new Error(JSON.stringify(planned))
  disk.enlarge(planned.to)
  return { ...disk.run(GROW, planned.args), to: planned.to }
}

const readStarts = (): string => disk.sh("sfdisk -d $DISK | sed '/^last-lba/d; s/size= *[0-9]*//'")

const assertGrown = (before: number, gain: number): void => {
  const { size, use } = disk.readLayout()
  assert.ok(Math.abs(size - before - gain) < GiB / 50, `from ${before} to ${size}`)
  assert.ok(use.used / use.total < 0.85)
  disk.sh(`device=\${LV:-$PART}; umount $MOUNT
if [ $(blkid -p -o value -s TYPE $device) = xfs ]; then xfs_repair -n $device; else e2fsck -fn $device; fi
mount $device $MOUNT; seq 200000 | cmp - $MOUNT/records`)
}

for (const [name, shape] of Object.entries(SHAPES))
  real(`${name} grows, and its records stay whole`, () => {
    open(shape)
    const [{ size }, starts] = [disk.readLayout(), readStarts()]
    const { status, stderr, to } = request()
    assert.equal([status, to], [0, 6 * GiB], stderr)
    assert.is(readStarts(), starts)
    if (shape.table) assert.match(disk.sh('sfdisk -V $DISK 2>&1'), 'No errors detected')
    assertGrown(size, 2 * GiB)
  })

real("the free half of Ubuntu's volume group is used before the disk grows", () => {
  open(UBUNTU_LVM)
  const { size } = disk.readLayout()
  const first = request()
  assert.equal([first.status, first.to], [0, 4 * GiB], first.stderr)
  assertGrown(size, size)
  const second = request()
  assert.equal([second.status, second.to], [0, 6 * GiB], second.stderr)
  assertGrown(size, size + 2 * GiB)
})

real('a script that is killed before each of its steps never has the disk enlarged twice', () => {
  open(DEBIAN_LVM)
  const { size } = disk.readLayout()
  const kills = [
    ['sfdisk', '*"-N 2"*'],
    ['sfdisk', '*"-N 5"*'],
    ...['partx', 'pvresize', 'lvextend', 'resize2fs'].map((program) => [program, '*']),
  ]
  for (const [program = '', pattern] of kills) {
    disk.prefix(program, `case "$*" in ${pattern}) kill -9 $(cat $MOUNT/../pid); exit 1 ;; esac`)
    disk.prefix('flock', 'echo $PPID >$MOUNT/../pid')
    const { signal, to } = request()
    assert.equal([signal, to], ['SIGKILL', 6 * GiB], program)
    disk.prefix(program)
  }
  const { status, stderr, to } = request()
  assert.equal([status, to], [0, 6 * GiB], stderr)
  assertGrown(size, 2 * GiB)
})

real('the signal with which an agent restarts does not end the script', () => {
  open(SHAPES['XFS on MBR']!)
  const { size } = disk.readLayout()
  disk.prefix('partx', 'kill -TERM $PPID $$')
  assert.is(request().status, 0)
  assertGrown(size, 2 * GiB)
})

real('nothing is written while the VM sees the old size, or another device is mounted', () => {
  open(SHAPES['XFS on MBR']!)
  const planned = plan()
  const [mount = '', device = '', ...rest] = planned.by === 'jarvis' ? planned.args : []
  const table = disk.sh('sfdisk -d $DISK')
  disk.prefix('sleep', 'exit')
  assert.is(disk.run(GROW, [mount, device, ...rest]).status, SIZE_NOT_SEEN)
  disk.enlarge(planned.to)
  assert.match(disk.run(GROW, [mount, `${device}0`, ...rest]).stderr, 'Another device')
  assert.is(disk.sh('sfdisk -d $DISK'), table)
  const whileLocked = disk.run('flock /sys/block sh -c "$1" sh $MOUNT', [LAYOUT])
  assert.is(parseLayout(whileLocked.stdout, mount), 'busy')
})

real('a table in which more than a size has changed is written back', () => {
  open(DEBIAN_LVM)
  const table = disk.sh('sfdisk -d $DISK')
  disk.prefix('sfdisk', 'case "$*" in *-N*) /sbin/sfdisk -q --part-type $DISK 1 7 ;; esac')
  assert.match(request().stderr, 'the old table was written back')
  assert.is(disk.sh('sfdisk -d $DISK'), table)
})

real("the commands for Debian's swap behind the partition work as they are shown", () => {
  open({ type: 'ext4', table: 'label: dos\n,3G,83,*\n,,5\n,,82', number: 1 })
  const uuid = disk.sh('mkswap -q "$DISK"p5; blkid -p -o value -s UUID "$DISK"p5')
  const [{ size }, planned] = [disk.readLayout(), plan()]
  assert.is(planned.by, 'owner')
  disk.enlarge(planned.to)
  assert.is(plan().to, planned.to)
  disk.sh(planned.by === 'owner' ? planned.commands.join('\n') : '')
  assert.is(disk.sh('blkid -p -o value -s UUID "$DISK"p2'), uuid)
  assertGrown(size, 2 * GiB)
})

real('a partition behind it, and a table that Jarvis does not know, are dead ends', () => {
  open({ type: 'ext4', table: 'label: gpt\n,2G\n,', number: 1 })
  assert.match(findDeadEnd(disk.readLayout())?.why ?? '', 'Another partition lies behind it')
  disk.sh("wipefs -afq $DISK; echo 'label: sun' | sfdisk -q --no-reread --no-tell-kernel $DISK")
  assert.match(findDeadEnd(disk.readLayout())?.why ?? '', 'does not know the partition table')
})

real.run()
