/** Guests: read-only commands of qm, pct and LXC, according to `help.json` of PVE 9.2.11. */
import { pveReadOnly, readOnly, rootOnly } from '../read-only-rule.ts'
import type { CommandRule } from '../rule.ts'

/** Read-only commands of the guest agent. */
const ASKS =
  /^(?:fsfreeze-status|get-fsinfo|get-host-name|get-memory-block-info|get-memory-blocks|get-osinfo|get-time|get-timezone|get-users|get-vcpus|info|network-get-interfaces|ping)$/

export const guests: readonly CommandRule[] = [
  pveReadOnly(
    'qm list',
    '--full',
    '',
    ['qm list', 'qm list --full 1', 'qm list -full'],
    ['qm list x', 'qm start 100'],
  ),
  pveReadOnly(
    'qm status',
    '--verbose',
    'vmid',
    ['qm status 100', 'qm status 100 --verbose', 'qm status 100 -verbose 1'],
    ['qm status', 'qm stop 100', 'qm status 100 101'],
  ),
  pveReadOnly(
    'qm config',
    '--current --snapshot:snapshot',
    'vmid',
    ['qm config 100', 'qm config 100 --current 1'],
    ['qm config', 'qm set 100 --memory 512'],
  ),
  pveReadOnly('qm pending', '', 'vmid', ['qm pending 100'], ['qm pending', 'qm unlock 100']),
  pveReadOnly(
    'qm listsnapshot',
    '',
    'vmid',
    ['qm listsnapshot 100'],
    ['qm delsnapshot 100 a', 'qm snapshot 100 a'],
  ),
  pveReadOnly(
    'qm showcmd',
    '--pretty --snapshot:snapshot',
    'vmid',
    ['qm showcmd 100', 'qm showcmd 100 --pretty'],
    ['qm monitor 100'],
  ),
  pveReadOnly(
    'qm cloudinit pending',
    '',
    'vmid',
    ['qm cloudinit pending 100'],
    ['qm cloudinit update 100'],
  ),
  pveReadOnly(
    'qm cloudinit dump',
    '',
    'vmid word',
    ['qm cloudinit dump 100 network', 'qm cloudinit dump 100 meta'],
    ['qm cloudinit dump 100 user'],
    { check: ({ operands }) => /^(?:network|meta)$/.test(operands[1]!) },
  ),
  pveReadOnly(
    'qm agent',
    '',
    'vmid word',
    ['qm agent 100 ping', 'qm agent 100 get-osinfo'],
    ['qm agent 100 shutdown', 'qm agent 100 fsfreeze-freeze'],
    { check: ({ operands }) => ASKS.test(operands[1]!) },
  ),
  pveReadOnly(
    'qm guest cmd',
    '',
    'vmid word',
    ['qm guest cmd 100 network-get-interfaces', 'qm guest cmd 100 get-fsinfo'],
    [
      'qm guest cmd 100 shutdown',
      'qm guest cmd 100 suspend-ram',
      'qm guest exec 100 ls',
      'qm guest passwd 100 root',
    ],
    { check: ({ operands }) => ASKS.test(operands[1]!) },
  ),
  pveReadOnly('qm help', '', 'word*', ['qm help', 'qm help start'], ['qm terminal 100']),

  pveReadOnly('pct list', '', '', ['pct list'], ['pct list x', 'pct start 105']),
  pveReadOnly(
    'pct status',
    '--verbose',
    'vmid',
    ['pct status 105', 'pct status 105 --verbose'],
    ['pct stop 105', 'pct status'],
  ),
  pveReadOnly(
    'pct config',
    '--current --snapshot:snapshot',
    'vmid',
    ['pct config 105'],
    ['pct set 105 --memory 512'],
    { hidesEnvironment: true },
  ),
  pveReadOnly('pct pending', '', 'vmid', ['pct pending 105'], ['pct unlock 105'], {
    hidesEnvironment: true,
  }),
  pveReadOnly(
    'pct listsnapshot',
    '',
    'vmid',
    ['pct listsnapshot 105'],
    ['pct rollback 105 a', 'pct snapshot 105 a'],
  ),
  pveReadOnly('pct df', '', 'vmid', ['pct df 105'], ['pct mount 105', 'pct exec 105 -- df']),
  pveReadOnly(
    'pct cpusets',
    '',
    '',
    ['pct cpusets'],
    ['pct enter 105', 'pct pull 105 /etc/shadow /tmp/x'],
  ),
  pveReadOnly('pct help', '', 'word*', ['pct help', 'pct help start'], ['pct console 105']),

  rootOnly(
    'lxc-ls',
    '-1f --fancy --active --running --frozen --stopped -F:columns --fancy-format:columns',
    '',
    ['lxc-ls --running', 'lxc-ls -f'],
    ['lxc-ls -P /tmp'],
  ),
  rootOnly(
    'lxc-info',
    '-n:vmid --name:vmid -s --state -p --pid -i --ips -S --stats -H --no-humanize -c:word',
    'vmid?',
    ['lxc-info -n 105', 'lxc-info 105 -s'],
    [
      'lxc-info -P /tmp 105',
      'lxc-attach -n 105 -- df',
      'lxc-stop -n 105',
      'lxc-info -n 105 -c lxc.environment',
    ],
    { check: ({ flags }) => !flags.some((f) => /environment/.test(f.value ?? '')) },
  ),
  // A guest writes its disk, and a forged header could name other files of the node. So the format is
  // never guessed, and no other file is opened.
  readOnly(
    'qemu-img info',
    '-U --force-share --output:word -f:word',
    'device',
    [
      'qemu-img info -f raw /dev/pve/vm-100-disk-0',
      'qemu-img info -U -f raw --output=json /dev/zvol/rpool/data/vm-100-disk-0',
    ],
    [
      'qemu-img info /dev/pve/vm-100-disk-0',
      'qemu-img info -f qcow2 /dev/pve/vm-100-disk-0',
      'qemu-img info -f raw --backing-chain /dev/pve/vm-100-disk-0',
      'qemu-img info json:{"driver":"x"}',
      'qemu-img resize /dev/pve/x 1G',
      'qemu-img info -f raw --object secret,id=a /dev/x',
    ],
    {
      access: ['dac_read_search'],
      needs: '-f',
      check: ({ flags }) => flags.every((f) => f.name !== '-f' || f.value === 'raw'),
    },
  ),
  rootOnly('vzdump help', '', '', ['vzdump help'], ['vzdump 100', 'vzdump --all']),
]
