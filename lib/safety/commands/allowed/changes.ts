/**
 * Commands that change something. Those that can be undone are YELLOW, each with exactly the flags
 * that keep it so. All others are RED; the known ones have a reason for the approval card.
 */
import { isStateless } from '../../tiers.ts'
import type { CommandRule, ParsedArguments, ShellTarget } from '../rule.ts'

const guest = ({ operands }: ParsedArguments): ShellTarget => ({ kind: 'guest', id: operands[0]! })
const container = ({ operands }: ParsedArguments): ShellTarget => ({
  kind: 'container',
  id: operands[0]!,
})
const service = ({ operands }: ParsedArguments): ShellTarget => ({
  kind: 'service',
  id: operands.at(-1)!,
})

type Rest = Partial<CommandRule>

const undoable = (
  name: string,
  flags: string,
  operands: string,
  why: string,
  match: readonly string[],
  notMatch: readonly string[],
  rest: Rest = {},
): CommandRule => ({ name, tier: 'YELLOW', flags, operands, why, match, notMatch, ...rest })

const ofGuest = (program: 'qm' | 'pct'): CommandRule[] => {
  const pve = { style: 'pve', target: guest } as const
  const p = program
  // `qm` and `pct` differ here, according to the help of PVE 9.2.11.
  const own =
    p === 'qm'
      ? {
          start: '--timeout:number',
          snapshot: '--description:text --vmstate',
          migrate: '--online --targetstorage:storage --with-local-disks --bwlimit:number',
        }
      : {
          start: '',
          snapshot: '--description:text',
          migrate: '--online --restart --timeout:number --target-storage:storage --bwlimit:number',
        }
  return [
    undoable(
      `${p} start`,
      own.start,
      'vmid',
      'starts a guest',
      [`${p} start 100`],
      [`${p} start 100 --skiplock 1`, `${p} start 100 101`],
      pve,
    ),
    undoable(
      `${p} shutdown`,
      '--timeout:number',
      'vmid',
      'asks a guest to shut down',
      [`${p} shutdown 100 --timeout 60`],
      [`${p} shutdown 100 --forceStop 1`, `${p} stop 100`],
      pve,
    ),
    undoable(
      `${p} reboot`,
      '--timeout:number',
      'vmid',
      'asks a guest to restart',
      [`${p} reboot 100`],
      [`${p} reboot 100 --force 1`],
      pve,
    ),
    undoable(
      `${p} resume`,
      '',
      'vmid',
      'resumes a guest',
      [`${p} resume 100`],
      [`${p} resume 100 --skiplock 1`],
      pve,
    ),
    undoable(
      `${p} suspend`,
      '',
      'vmid',
      'pauses a guest',
      [`${p} suspend 100`],
      [`${p} suspend 100 --todisk 1`],
      pve,
    ),
    undoable(
      `${p} snapshot`,
      own.snapshot,
      'vmid snapshot',
      'takes a snapshot',
      [`${p} snapshot 100 before-update`, `${p} snapshot 100 a1 --description x`],
      [`${p} delsnapshot 100 a1`, `${p} rollback 100 a1`],
      pve,
    ),
    undoable(
      `${p} migrate`,
      own.migrate,
      'vmid node',
      'migrates a guest to another node',
      [`${p} migrate 100 pve2 --online 1`],
      [`${p} migrate 100 pve2 --force 1`, `${p} remote-migrate 100 x`],
      pve,
    ),
    undoable(
      `${p} rescan`,
      '--vmid:vmid --dryrun',
      '',
      'searches for volumes without a guest',
      [`${p} rescan --dryrun 1`],
      [`${p} destroy 100`],
      { style: 'pve' },
    ),
  ]
}

const engine = (name: string): CommandRule[] =>
  ['start', 'stop', 'restart'].map((verb) =>
    undoable(
      `${name} ${verb}`,
      '-t:number --time:number --timeout:number',
      'container',
      `${verb}s a container`,
      [`${name} ${verb} web`],
      [`${name} ${verb} web db`, `${name} rm -f web`, `${name} kill web`],
      { target: container },
    ),
  )

const oneStateless = ({ operands }: ParsedArguments) =>
  operands.length === 1 && isStateless(operands[0]!)

const services = ['restart', 'reload', 'try-restart', 'reload-or-restart', 'start'].map((verb) =>
  undoable(
    `systemctl ${verb}`,
    '--no-pager --quiet -q --no-block',
    'unit+',
    `${verb}s a stateless service`,
    [`systemctl ${verb} pveproxy`, `systemctl ${verb} pvestatd.service`],
    [
      `systemctl ${verb} corosync`,
      `systemctl ${verb} ssh`,
      `systemctl ${verb} pveproxy corosync`,
      `systemctl ${verb} 'pve*'`,
      `systemctl ${verb} networking`,
    ],
    { anywhere: true, check: oneStateless, target: service },
  ),
)

const API_YELLOW =
  /^\/?nodes\/[\w-]+\/(?:(?:qemu|lxc)\/[1-9]\d{2,8}\/(?:status\/(?:start|shutdown|reboot|resume|suspend)|snapshot)|vzdump|wakeonlan|aptupdate)\/?$/

const apiGuest = ({ operands, flags }: ParsedArguments): ShellTarget | undefined => {
  const id =
    /\/(?:qemu|lxc)\/(\d+)/.exec(operands[0]!)?.[1] ?? flags.find((f) => f.name === '--vmid')?.value
  return id === undefined ? undefined : { kind: 'guest', id }
}

export const changes: readonly CommandRule[] = [
  ...ofGuest('qm'),
  ...ofGuest('pct'),
  undoable(
    'qm disk rescan',
    '--vmid:vmid --dryrun',
    '',
    'searches for volumes without a guest',
    ['qm disk rescan'],
    ['qm disk unlink 100 --idlist x'],
    { style: 'pve' },
  ),
  undoable(
    'pct fstrim',
    '--ignore-mountpoints',
    'vmid',
    'frees unused blocks on the storage',
    ['pct fstrim 105'],
    ['pct fsck 105'],
    { style: 'pve', target: guest },
  ),
  undoable(
    'vzdump',
    '--storage:storage --mode:word --compress:word --node:node --notes-template:text --protected --bwlimit:number --quiet',
    'vmid',
    'backs up a guest',
    ['vzdump 100 --storage cluster-backup --mode snapshot', 'vzdump 105 --compress zstd'],
    [
      'vzdump --all 1',
      'vzdump 100 101',
      'vzdump 100 --remove 1',
      'vzdump 100 --prune-backups keep-last=1',
      'vzdump 100 --script /tmp/x',
      'vzdump 100 --dumpdir /',
      'vzdump 100 --stop 1',
    ],
    { style: 'pve', target: guest },
  ),
  undoable(
    'pvesh create',
    '--timeout:number --snapname:snapshot --description:text --vmid:vmid --storage:storage --mode:word --compress:word --output-format:word',
    'text',
    'makes one change to a guest that can be undone',
    [
      'pvesh create /nodes/pve1/qemu/100/status/start',
      'pvesh create /nodes/pve1/vzdump --vmid 100 --storage x',
    ],
    [
      'pvesh create /nodes/pve1/qemu/100/status/stop',
      'pvesh create /nodes/pve1/stopall',
      'pvesh create /nodes/pve1/qemu/100/agent/exec --command id',
      'pvesh create /nodes/pve1/status --command reboot',
      'pvesh create /nodes/pve1/qemu/100/status/shutdown --forceStop 1',
    ],
    { style: 'pve', check: ({ operands }) => API_YELLOW.test(operands[0]!), target: apiGuest },
  ),
  undoable(
    'pvenode wakeonlan',
    '',
    'node',
    'wakes a node',
    ['pvenode wakeonlan pve4'],
    ['pvenode stopall'],
    { style: 'pve' },
  ),
  undoable(
    'wakeonlan',
    '-i:address',
    'mac',
    'wakes a machine',
    ['wakeonlan bc:24:11:2e:5f:01'],
    ['wakeonlan -f /tmp/x'],
  ),

  ...services,
  undoable(
    'systemctl reset-failed',
    '--no-pager',
    'unit?',
    'clears the failed state of a service',
    ['systemctl reset-failed', 'systemctl reset-failed pveproxy'],
    ['systemctl reset-failed --root=/x'],
    { anywhere: true },
  ),
  ...engine('docker'),
  ...engine('podman'),

  undoable(
    'zpool scrub',
    '-psw',
    'pool',
    'checks a pool and repairs errors',
    ['zpool scrub rpool', 'zpool scrub -p tank'],
    ['zpool clear tank', 'zpool scrub a b'],
  ),
  undoable(
    'zpool trim',
    '-c',
    'pool',
    'frees unused blocks on the disks',
    ['zpool trim rpool'],
    ['zpool initialize rpool'],
  ),
  undoable(
    'zfs snapshot',
    '-r',
    'dataset',
    'takes a snapshot',
    ['zfs snapshot rpool/data@before'],
    ['zfs rollback rpool/data@before', 'zfs snapshot rpool/data'],
    { check: ({ operands }) => operands[0]!.includes('@') },
  ),
  undoable(
    'zfs hold',
    '-r',
    'word dataset',
    'protects a snapshot from deletion',
    ['zfs hold keep rpool/data@before'],
    ['zfs release keep rpool/data@before'],
  ),
  undoable(
    'btrfs scrub start',
    '',
    'place',
    'checks a file system',
    ['btrfs scrub start /'],
    ['btrfs balance start /'],
  ),
  undoable(
    'smartctl',
    '-t:selftest --test:selftest -d:columns',
    'device',
    'starts a self-test of a disk',
    ['smartctl -t short /dev/sda', 'smartctl --test=long /dev/sda'],
    [
      'smartctl -s off /dev/sda',
      'smartctl -t offline,x /dev/sda',
      'smartctl --set=security-freeze /dev/sda',
    ],
    { needs: '-t --test' },
  ),
  undoable(
    'fstrim',
    '-avnA --all --verbose --fstab',
    'place?',
    'frees unused blocks on the disks',
    ['fstrim -av', 'fstrim -v /'],
    ['fstrim -o 0 -l 1 /'],
  ),
  undoable(
    'apt update',
    '',
    '',
    'updates the package lists',
    ['apt update'],
    ['apt upgrade', 'apt update -o x=y'],
  ),
  undoable(
    'apt-get update',
    '',
    '',
    'updates the package lists',
    ['apt-get update'],
    ['apt-get dist-upgrade', 'apt-get -o x=y update'],
  ),
  undoable(
    'pveam update',
    '',
    '',
    'updates the list of templates',
    ['pveam update'],
    ['pveam remove local:vztmpl/x'],
  ),
]

/** Reasons for approval cards, by the longest matching prefix. */
export const RISKS: Readonly<Record<string, string>> = {
  'qm destroy': 'the guest and its disks are deleted permanently',
  'pct destroy': 'the guest and its disks are deleted permanently',
  'qm stop': 'a forced stop loses unsaved data',
  'pct stop': 'a forced stop loses unsaved data',
  'qm reset': 'a reset loses unsaved data',
  'qm rollback': 'everything written since the snapshot is lost',
  'pct rollback': 'everything written since the snapshot is lost',
  'qm delsnapshot': 'a deleted snapshot cannot be restored',
  'pct delsnapshot': 'a deleted snapshot cannot be restored',
  'qm unlock': 'the lock may protect a task that is still running',
  'pct unlock': 'the lock may protect a task that is still running',
  'qm set': 'it changes the settings of a guest',
  'pct set': 'it changes the settings of a guest',
  'qm create': 'it creates a guest',
  'pct create': 'it creates a guest',
  'pct restore': 'it overwrites a guest with a backup',
  'qm disk': 'it changes the disks of a guest',
  'qm resize': 'a disk can grow but not shrink',
  'pct resize': 'a disk can grow but not shrink',
  'pvesm free': 'the volume is deleted permanently',
  'pvesm remove': 'guests on that storage lose access to their disks',
  'pvesm prune-backups': 'pruned backups cannot be restored',
  'zfs destroy': 'the dataset is deleted permanently',
  'zfs rollback': 'everything written since the snapshot is lost',
  'zpool replace': 'a disk of the pool is overwritten',
  'zpool offline': 'the pool loses redundancy',
  'zpool export': 'everything on the pool becomes unavailable',
  lvremove: 'the volume is deleted permanently',
  rm: 'deleted files cannot be restored',
  reboot: 'all guests of the node go down',
  shutdown: 'all guests of the node go down',
  poweroff: 'all guests of the node go down',
  halt: 'all guests of the node go down',
  iptables: 'it changes the firewall, so the node may become unreachable',
  'pve-firewall': 'it changes the firewall, so the node may become unreachable',
  nft: 'it changes the firewall, so the node may become unreachable',
  'ip link': 'the node may become unreachable',
  'ip route': 'the node may become unreachable',
  'ip addr': 'the node may become unreachable',
  ifdown: 'the node may become unreachable',
  ifreload: 'the node may become unreachable',
  pveum: 'it changes users or permissions',
  passwd: 'it changes users or permissions',
  useradd: 'it changes users or permissions',
  userdel: 'it changes users or permissions',
  usermod: 'it changes users or permissions',
  'ha-manager': 'it changes high availability',
  'systemctl cat': 'the unit may contain passwords',
  'systemctl show': 'the unit may contain passwords',
  'qemu-img info': 'it may open other files that are named in the disk',
  getent: 'the name would be looked up outside of the node',
  systemctl: 'users of that service are disconnected',
  service: 'users of that service are disconnected',
  apt: 'it changes the installed software',
  'apt-get': 'it changes the installed software',
  dpkg: 'it changes the installed software',
  kill: 'a process is interrupted',
  killall: 'processes are interrupted',
  pkill: 'processes are interrupted',
  ...Object.fromEntries(
    ['awk', 'gawk', 'mawk', 'nawk'].map((name) => [
      name,
      'its program can write files and run commands',
    ]),
  ),
  tmux: 'tmux can run commands, even from a format string',
  printf: 'printf can set shell variables through an option or its format',
}

/** Programs that are never run, because an approval card could not show what they really do. */
export const OPAQUE: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    'bash sh dash ash zsh ksh fish csh tcsh python python2 python3 perl ruby node nodejs php lua expect tclsh busybox toybox gdb'
      .split(' ')
      .map((name) => [name, 'it runs code that cannot be checked']),
  ),
  ...Object.fromEntries(
    'ssh scp sftp rsync curl wget nc ncat netcat telnet ftp socat rclone mail sendmail mutt git nslookup dig host nmap tcpdump'
      .split(' ')
      .map((name) => [name, 'it connects to other machines']),
  ),
  ...Object.fromEntries(
    'sudo su doas env timeout nohup setsid nice ionice chrt stdbuf xargs parallel nsenter unshare chroot systemd-run runuser watch script time eval exec source . command builtin flock strace ltrace at batch trap alias export set unset declare enable screen capsh unbuffer ld.so coproc lxc-attach lxc-execute nspawn systemd-nspawn'
      .split(' ')
      .map((name) => [name, 'it only runs another command; use that command directly']),
  ),
  ...Object.fromEntries(
    'less more most pg man info vi vim nvim nano emacs ed ex mc htop btop nmon pager view cfdisk iftop nethogs'
      .split(' ')
      .map((name) => [name, 'it needs a terminal']),
  ),
  tee: 'it writes to files',
}
