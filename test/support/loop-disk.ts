/**
 * Plays the disk of a VM with a loop device, for the real sfdisk, LVM, ext4 and XFS. The scripts see no other
 * disk. Not every kernel has the device mapper, so a second loop device maps the logical volume.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type DiskLayout, parseLayout } from '../../lib/jobs/space/grow/layout.ts'
import { LAYOUT } from '../../lib/jobs/space/grow/scripts.ts'
import { missing } from './requirements.ts'

/** `table` is the input of sfdisk, and `number` the partition with the data. `volume` is the size of an LV. */
export type Shape = { type: string; table?: string; number?: number; volume?: string }

const PATH = '/usr/sbin:/usr/bin:/sbin:/bin'
const PROGRAMS = ['/sbin/sfdisk', '/sbin/lvm', '/sbin/mkfs.xfs', '/sbin/mkfs.ext4']
const CAP_SYS_RESOURCE = 1n << 24n

export const noLoopDisks = (): string | undefined => {
  if (process.getuid?.() !== 0 || !existsSync('/dev/loop-control'))
    return 'loop devices need root and a kernel that has them'
  return PROGRAMS.map(missing).find(Boolean)
}

const mayGrowMountedExt4 = (): boolean => {
  const [, bits] = /^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? []
  return (BigInt(`0x${bits}`) & CAP_SYS_RESOURCE) !== 0n
}

/** The ioctls are LOOP_GET_STATUS64 and LOOP_SET_STATUS64, and the size limit lies at byte 32. */
const LIMIT_LOOP = `perl -e 'open F, "+<", shift or die; ioctl F, 0x4C05, $s = "\\0" x 232 or die; substr($s, 32, 8) = pack "Q", shift; ioctl F, 0x4C04, $s or die'`
const LV_SIZE = '$(lvm lvs --noheadings --units b --nosuffix -o lv_size lab/root | tr -d " ")'
const NAME_LV =
  'for word; do shift; [ "$word" = "$LV" ] && word=lab/root; set -- "$@" "$word"; done'

const STAND_INS = {
  lsblk: `for last; do :; done
case $1 in
  -d*) echo "$(/bin/lsblk -dnrbp -o NAME,SIZE $DISK) drive-scsi0" ;;
  -s*) [ "$last" != "$LV" ] || { echo "lvm $LV $(blockdev --getsize64 $LV)"; last=$PART; }
    /bin/lsblk "$1" "$2" "$3" "$last" ;;
  *) exec /bin/lsblk "$@" ;;
esac`,
  lvs: `${NAME_LV}; exec /sbin/lvs "$@"`,
  lvextend: `${NAME_LV}; /sbin/lvextend "$@" && ${LIMIT_LOOP} $LV ${LV_SIZE}`,
  swapon: ':',
  swapoff: ':',
}

const UNMOUNTED_RESIZE = `umount $MOUNT && e2fsck -fp "$1" && /sbin/resize2fs "$1" && mount -o noinit_itable "$1" $MOUNT`

/**
 * Returns the process that holds the namespace. Another test that makes a namespace would copy a mount of the
 * machine, and the file system would then stay mounted after `umount`.
 */
const openMountNamespace = (): number => {
  const hold = 'sleep 600 >/dev/null 2>&1 & echo $!'
  const { stdout, stderr } = spawnSync('unshare', ['-m', 'sh', '-c', hold], { encoding: 'utf8' })
  if (!Number(stdout)) throw new Error(stderr)
  return Number(stdout)
}

export const createLoopDisk = ({ type, table, number, volume }: Shape) => {
  const home = mkdtempSync(join(tmpdir(), 'jarvis-disk-'))
  const [bin, mount] = [join(home, 'bin'), join(home, 'mount')]
  const env: Record<string, string> = { PATH: `${bin}:${PATH}`, MOUNT: mount, LVM_SYSTEM_DIR: home }
  const holder = openMountNamespace()
  const enter = ['-m', '-t', String(holder), `--wdns=${home}`]
  const run = (script: string, args: string[] = []) => {
    const own = script.replace(' PATH=', ` PATH=${bin}:`)
    return spawnSync('nsenter', [...enter, 'sh', '-c', own, 'sh', ...args], {
      env,
      encoding: 'utf8',
    })
  }
  const sh = (script: string): string => {
    const { status, stdout, stderr } = run(`set -e\n${script}`)
    if (status !== 0) throw new Error(`${script}\n${stderr}`)
    return stdout.trim()
  }
  const standIns: Record<string, string> = { ...STAND_INS }
  if (!mayGrowMountedExt4()) standIns.resize2fs = UNMOUNTED_RESIZE
  /** Lets a program run `first` before its own work. Without it, the program is as it was. */
  const prefix = (name: string, first = ''): void => {
    const script = `#!/bin/sh\n${first}\n${standIns[name] ?? `PATH=${PATH} exec ${name} "$@"`}\n`
    writeFileSync(join(bin, name), script, { mode: 0o755 })
  }
  const configureLvm = (archive: string): void =>
    writeFileSync(
      join(home, 'lvm.conf'),
      `global { activation = 0 }
devices { use_devicesfile = 0 hints = "none" global_filter = ["a|^${env.PART}$|", "r|.*|"] }
backup { archive_dir = "${archive}" backup_dir = "${archive}" }`,
    )
  const format = (): void => {
    env.DISK = sh('truncate -s 4G image; losetup -fP --show image')
    env.PART = table ? `${env.DISK}p${number}` : env.DISK
    if (table) sh(`echo '${table}' | sfdisk -q --no-reread --no-tell-kernel $DISK; partx -a $DISK`)
    configureLvm(home)
    if (volume) {
      sh(`vgcreate lab $PART; lvcreate -an -Zn -l ${volume} -n root lab`)
      env.LV = sh(`losetup -f --show -o 1M --sizelimit ${LV_SIZE} $PART`)
    }
    const [options, how] = type === 'ext4' ? ['-N 999', 'noinit_itable'] : ['', 'rw']
    sh(`mkfs.${type} -q ${options} \${LV:-$PART}; mount -o ${how} \${LV:-$PART} $MOUNT`)
    sh('mkdir $MOUNT/etc; seq 200000 >$MOUNT/records')
    configureLvm(join(mount, 'etc'))
    env.TMPDIR = join(mount, 'etc')
  }
  mkdirSync(bin)
  mkdirSync(mount)
  for (const name of Object.keys(standIns)) prefix(name)
  return {
    mount,
    run,
    sh,
    prefix,
    format,
    fill: (): string =>
      sh(`for size in 256M 16M 1M 64K 4K; do
  while fallocate -l $size $MOUNT/filler$((n += 1)); do :; done
done; sync -f $MOUNT; ! head -c 8K /dev/zero >$MOUNT/etc/more`),
    enlarge: (size: number): string => sh(`truncate -s ${size} image; losetup -c $DISK`),
    readLayout(): DiskLayout {
      const { stdout, stderr } = run(LAYOUT, [mount])
      const layout = parseLayout(stdout, mount)
      if (typeof layout === 'string') throw new Error(`${layout}: ${stdout}${stderr}`)
      return layout
    },
    close(): void {
      run('umount $MOUNT; for loop in $LV $DISK; do losetup -d $loop; done')
      process.kill(holder)
      rmSync(home, { recursive: true, force: true })
    },
  }
}

export type LoopDisk = ReturnType<typeof createLoopDisk>
