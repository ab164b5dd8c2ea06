/** ZFS, LVM, Ceph and RAID: read-only commands, according to the manual pages of Debian 12. */
import { readOnly, rootOnly } from '../read-only-rule.ts'
import type { CommandRule } from '../rule.ts'

/**
 * Shared flags of the LVM reports. `--config` and `--devicesfile` are excluded, because they change
 * what runs.
 */
const LVM =
  '-a --all -o:columns --options:columns -O:columns --sort:columns -v --verbose --noheadings --nosuffix --units:word --separator:text --reportformat:word -S:pattern --select:pattern --segments --partial -P --readonly --nameprefixes --unbuffered --binary --unquoted --aligned --rows --logonly -q --quiet -m --maps -c -C --columns -s --short --foreign --shared --nohints'

const counted = (operands: readonly string[]) => {
  const figures = operands.filter((o) => /^[\d.]+$/.test(o))
  return figures.length !== 1 || operands.at(-1) !== figures[0]
}

export const storage: readonly CommandRule[] = [
  // `-c` of status and iostat runs scripts; `-T` only prints a time.
  readOnly(
    'zpool status',
    '-vxtPLDsigpej -T:word --json --json-int --json-flat-vdevs',
    'pool* count? count?',
    ['zpool status', 'zpool status -v rpool', 'zpool status -x', 'zpool status -Ltv rpool tank'],
    ['zpool status -c upgrade', 'zpool clear rpool', 'zpool status 5'],
    {
      access: ({ has }) => (has('-v') ? ['root'] : []),
      check: ({ operands }) => counted(operands),
    },
  ),
  readOnly(
    'zpool list',
    '-vHpPLgj -o:columns -T:word --json',
    'pool* count? count?',
    ['zpool list', 'zpool list -v rpool', 'zpool list -Hp -o name,size,alloc,free,cap,health'],
    ['zpool list 1', 'zpool destroy rpool'],
    { check: ({ operands }) => counted(operands) },
  ),
  readOnly(
    'zpool iostat',
    '-vlqrwHpyngLP -T:word',
    'pool* fraction? count?',
    ['zpool iostat', 'zpool iostat -v rpool', 'zpool iostat -v rpool 1 3'],
    ['zpool iostat 1', 'zpool iostat -c x', 'zpool iostat -v rpool 5'],
    { check: ({ operands }) => counted(operands) },
  ),
  rootOnly(
    'zpool history',
    '-il',
    'pool*',
    ['zpool history', 'zpool history rpool'],
    ['zpool history -c'],
  ),
  readOnly(
    'zpool get',
    '-Hp -o:columns',
    'columns pool*',
    ['zpool get all rpool', 'zpool get -H health'],
    ['zpool set autotrim=on rpool'],
  ),
  rootOnly(
    'zpool events',
    '-vH',
    'pool?',
    ['zpool events', 'zpool events -v rpool'],
    ['zpool events -f', 'zpool events -c'],
  ),
  readOnly('zpool version', '', '', ['zpool version'], ['zpool upgrade -a', 'zpool export rpool']),
  readOnly(
    'zfs list',
    '-rHpj -d:number -o:columns -s:word -S:word -t:columns --json --json-int',
    'dataset*',
    [
      'zfs list',
      'zfs list -t snapshot -o name,used -s creation',
      'zfs list -r -H -o name,used,avail rpool/data',
    ],
    ['zfs list -x', 'zfs destroy rpool/data'],
  ),
  readOnly(
    'zfs get',
    '-rHpj -d:number -o:columns -s:columns -t:columns',
    'columns dataset*',
    [
      'zfs get all rpool',
      'zfs get compression,compressratio rpool/data',
      'zfs get -H -o value used rpool',
    ],
    ['zfs set compression=off rpool', 'zfs inherit x rpool'],
  ),
  readOnly(
    'zfs holds',
    '-rH',
    'dataset+',
    ['zfs holds -r rpool/data@a'],
    ['zfs hold a rpool@a', 'zfs release a rpool@a'],
  ),
  rootOnly(
    'zfs diff',
    '-FHt',
    'dataset dataset',
    ['zfs diff rpool/data@a rpool/data@b'],
    ['zfs send rpool@a', 'zfs rollback rpool@a'],
  ),
  readOnly('zfs version', '', '', ['zfs version'], ['zfs upgrade -a']),
  readOnly('zfs mount', '', '', ['zfs mount'], ['zfs mount -a', 'zfs mount rpool/data']),
  rootOnly(
    'zfs userspace',
    '-Hp -o:columns',
    'dataset',
    ['zfs userspace rpool/data'],
    ['zfs allow x rpool'],
  ),
  readOnly(
    'arcstat',
    '-avp -f:columns',
    'count? count?',
    ['arcstat', 'arcstat 1 5'],
    ['arcstat -o /tmp/x 1 5', 'arcstat 1'],
    { check: ({ operands }) => operands.length !== 1 },
  ),
  readOnly(
    'arc_summary',
    '-adgr -s:word',
    '',
    ['arc_summary', 'arc_summary -s arc'],
    ['arc_summary x'],
  ),

  rootOnly(
    'lvs',
    LVM,
    'volume*',
    ['lvs', 'lvs -a -o +devices', 'lvs --noheadings -o lv_name,data_percent pve', 'lvs --units g'],
    ['lvs --config x', 'lvremove pve/data'],
  ),
  rootOnly(
    'vgs',
    LVM,
    'volume*',
    ['vgs', 'vgs -o +vg_free --units g pve'],
    ['vgs --devicesfile x', 'vgremove pve'],
  ),
  rootOnly(
    'pvs',
    LVM,
    'device*',
    ['pvs', 'pvs -a -o +pv_used', 'pvs /dev/sda3'],
    ['pvs --config=x', 'pvremove /dev/sda3'],
  ),
  rootOnly(
    'lvdisplay',
    LVM,
    'volume*',
    ['lvdisplay', 'lvdisplay -m pve/root', 'lvdisplay /dev/pve/data'],
    ['lvdisplay --config x', 'lvextend -L +1G pve/root'],
  ),
  rootOnly(
    'vgdisplay',
    LVM,
    'volume*',
    ['vgdisplay', 'vgdisplay -v pve', 'vgdisplay /dev/pve'],
    ['vgdisplay --config x', 'vgreduce pve /dev/sda'],
  ),
  rootOnly(
    'pvdisplay',
    LVM,
    'device*',
    ['pvdisplay', 'pvdisplay -m'],
    ['pvdisplay --config x', 'pvcreate /dev/sdb'],
  ),
  rootOnly('lvscan', '-av --all', '', ['lvscan', 'lvscan -a'], ['lvchange -an pve/root']),
  rootOnly('vgscan', '-v', '', ['vgscan'], ['vgscan --mknodes', 'vgchange -an']),
  rootOnly('pvscan', '-snu', '', ['pvscan'], ['pvscan --cache']),
  rootOnly(
    'dmsetup ls',
    '--tree -v --target:word',
    '',
    ['dmsetup ls', 'dmsetup ls --tree'],
    ['dmsetup ls --exec x', 'dmsetup remove x'],
  ),
  rootOnly(
    'dmsetup info',
    '-cv -o:columns --columns',
    'volume?',
    ['dmsetup info', 'dmsetup info -c'],
    ['dmsetup suspend x'],
  ),
  rootOnly('dmsetup status', '--target:word', 'volume?', ['dmsetup status'], ['dmsetup resume x']),
  // For a dm-crypt device, `table` shows the key only with --showkeys.
  rootOnly(
    'dmsetup table',
    '--target:word',
    'volume?',
    ['dmsetup table'],
    ['dmsetup table --showkeys x', 'dmsetup load x'],
  ),

  rootOnly(
    'ceph',
    '-s --status -f:word --format:word',
    '',
    ['ceph -s', 'ceph --status -f json'],
    ['ceph -w', 'ceph'],
    { needs: '-s --status' },
  ),
  rootOnly(
    'ceph status',
    '-f:word --format:word',
    '',
    ['ceph status', 'ceph status -f json'],
    ['ceph config set osd x y'],
  ),
  rootOnly(
    'ceph health',
    '-f:word --format:word',
    'word?',
    ['ceph health', 'ceph health detail'],
    ['ceph health mute X'],
    { check: ({ operands }) => operands.length === 0 || /^(?:detail|tree)$/.test(operands[0]!) },
  ),
  rootOnly(
    'ceph df',
    '-f:word --format:word',
    'word?',
    ['ceph df', 'ceph df detail'],
    ['ceph df x'],
    {
      check: ({ operands }) => operands.length === 0 || /^(?:detail|tree)$/.test(operands[0]!),
    },
  ),
  rootOnly('ceph versions', '-f:word --format:word', '', ['ceph versions'], ['ceph versions x']),
  ...[
    'tree',
    'df',
    'stat',
    'dump',
    'perf',
    'status',
    'pool ls',
    'pool stats',
    'crush tree',
    'blocked-by',
  ].map((what) =>
    rootOnly(
      `ceph osd ${what}`,
      '-f:word --format:word',
      'word?',
      [`ceph osd ${what}`],
      ['ceph osd out 3', 'ceph osd pool delete x x', 'ceph osd purge 3'],
      { check: ({ operands }) => operands.length === 0 || /^(?:detail|tree)$/.test(operands[0]!) },
    ),
  ),
  rootOnly('ceph pg stat', '', '', ['ceph pg stat'], ['ceph pg repair 1.0']),
  rootOnly('ceph mon stat', '', '', ['ceph mon stat'], ['ceph mon remove a']),
  rootOnly('ceph fs ls', '', '', ['ceph fs ls'], ['ceph fs rm x']),
  rootOnly('ceph fs status', '', 'word?', ['ceph fs status'], ['ceph fs fail x']),
  rootOnly(
    'rbd ls',
    '-l --long -p:word --pool:word --format:word',
    'volume?',
    ['rbd ls', 'rbd ls -l rbd'],
    ['rbd rm x', 'rbd ls --keyring /tmp/x'],
  ),
  rootOnly(
    'rbd info',
    '-p:word --pool:word --format:word',
    'volume',
    ['rbd info rbd/vm-100-disk-0'],
    ['rbd resize x'],
  ),
  rootOnly('rbd du', '-p:word --pool:word', 'volume?', ['rbd du'], ['rbd map x']),

  rootOnly(
    'mdadm',
    '-D --detail -E --examine -s --scan -Q --query -v --verbose -b',
    'device*',
    ['mdadm --detail /dev/md0', 'mdadm -D --scan', 'mdadm --examine /dev/sda1'],
    ['mdadm --stop /dev/md0', 'mdadm -S /dev/md0', 'mdadm /dev/md0', 'mdadm -s /dev/md0'],
    { needs: '-D --detail -E --examine -Q --query' },
  ),
  rootOnly(
    'multipath',
    '-l -ll',
    'volume?',
    ['multipath -ll', 'multipath -l'],
    ['multipath -F', 'multipath -f x', 'multipath'],
    { style: 'words', needs: '-l -ll' },
  ),
  rootOnly(
    'iscsiadm',
    '-m:word --mode:word -P:number',
    '',
    ['iscsiadm -m session', 'iscsiadm -m session -P 3'],
    [
      'iscsiadm -m node --logoutall=all',
      'iscsiadm -m discovery -t st -p 10.0.0.1',
      'iscsiadm -m node -o delete',
    ],
    { check: ({ flags }) => flags.some((f) => f.value === 'session') },
  ),
  rootOnly(
    'btrfs filesystem show',
    '',
    'place?',
    ['btrfs filesystem show'],
    ['btrfs filesystem resize 1G /'],
  ),
  rootOnly(
    'btrfs filesystem usage',
    '-bhHgmkT',
    'place',
    ['btrfs filesystem usage /'],
    ['btrfs subvolume delete /x'],
  ),
  rootOnly(
    'btrfs device stats',
    '',
    'place',
    ['btrfs device stats /'],
    ['btrfs device stats -z /', 'btrfs device remove x /'],
  ),
  rootOnly('btrfs scrub status', '', 'place', ['btrfs scrub status /'], ['btrfs scrub cancel /']),
  rootOnly(
    'btrfs subvolume list',
    '-apcgout',
    'place',
    ['btrfs subvolume list /'],
    ['btrfs subvolume delete /x'],
  ),
]
