/**
 * Output of the scripts with which Jarvis looks at the health of a node. They need more of a shell than the
 * simulated one has, so each is recognised by a part of it.
 */

import { type Ailment, hasAilment, marksOf } from '../world/ailments.ts'
import { systemOf } from '../world/insides.ts'
import { kernelOf } from '../world/kernels.ts'
import { hasFailedMount, SHARE } from '../world/node-devices.ts'
import type { Place } from '../world/place.ts'
import { isRunning, type Node } from '../world/types.ts'
import type { World } from '../world/world.ts'
import { poolsOn } from '../world/zfs-pools.ts'
import { containerPart } from './inside-commands.ts'
import { bootFaultsOf } from './update-commands.ts'

/** Undefined: the script is none of them. */
export const answerToProbe = (script: string, place: Place, world: World): string | undefined => {
  if (script.endsWith('\npart containers')) return `${containerPart(world).join('\n')}\n`
  if (script.includes('/var/log/dpkg.log') && !/^qm |# jarvis (?:look|survey-files)\n/.test(script))
    return dpkgLog(script, place.node, world)
  if (place.guest || /^(?:pct exec|lxc-attach|qm guest exec) /.test(script)) return undefined
  const pool = /zfs list -Hp -o used,avail '(.+)'$/.exec(script)?.[1]
  if (pool) return poolSpace(pool, place.node, world)
  const found = answers.find(([part]) => script.includes(part))
  return found?.[1](place.node, world)
}

/** Containers were upgraded at the last midnight, UTC. */
const dpkgLog = (script: string, node: Node, world: World): string => {
  const now = Math.floor(world.now() / 1000)
  const vmid = /^lxc-attach \D*(\d+)/.exec(script)?.[1]
  const midnight = (now - (now % 86_400)) * 1000
  const nightly = { name: 'tzdata', from: '2025b-4', to: '2025b-4+deb13u1', at: midnight }
  const upgrades = (vmid ? world.guest(vmid) : systemOf(node))?.data?.upgrades ?? []
  const rows = (vmid ? [nightly, ...upgrades] : upgrades).map(({ name, from, to, at }) => {
    const time = new Date(at).toISOString().slice(0, 19).replace('T', ' ')
    return `${time} upgrade ${name}:all ${from} ${to}\n${time} = ${Math.floor(at / 1000)}\n`
  })
  return `${rows.join('')}now ${now}\n`
}

type Answer = (node: Node, world: World) => string

/** One of two outputs. */
const either =
  (ailment: Ailment, sick: string, well = ''): Answer =>
  (node) =>
    hasAilment(node, ailment) ? sick : well

const journal: Answer = (node) =>
  [
    (hasAilment(node, 'card-hangs') || hasAilment(node, 'hang-forged')) &&
      'e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:',
    hasAilment(node, 'card-stuck') && 'e1000e 0000:02:00.0 eno2: Detected Hardware Unit Hang:',
    hasAilment(node, 'out-of-memory') && 'Out of memory: Killed process 4711 (kvm)',
    hasAilment(node, 'key-unreadable') &&
      '/etc/pve/local/pveproxy-ssl.key: failed to load local private key (key_file or key)',
    `Archived and active journals take up ${hasAilment(node, 'log-large') ? '13.1G' : '96M'} in the file system.\n`,
  ]
    .filter(Boolean)
    .join('\n')

const failedUnits: Answer = (node) => {
  const units = []
  if (hasAilment(node, 'service-failed')) units.push(['smbd.service', 'Samba SMB Daemon'])
  for (const { name, desc, running, hasCrashed } of node.services)
    if (hasCrashed && !running) units.push([`${name}.service`, desc])
  if (hasFailedMount(node) && !node.share?.isUnmounted) units.push([SHARE.unit, SHARE.path])
  const rows = units.map(([unit, description]) => ({
    unit,
    load: 'loaded',
    active: 'failed',
    sub: 'failed',
    description,
  }))
  return `${JSON.stringify(rows)}\n`
}

const fstab: Answer = (node) => {
  if (!node.share) return ''
  const state = hasFailedMount(node) ? 'unmounted' : 'mounted'
  const keepers = (node.share.keepers ?? []).map((keeper) => `bare ${keeper}`)
  return [state, ...keepers].map((what) => `${what} ${SHARE.path}\n`).join('')
}

const usb = 'devices/2-1:1.0/bInterfaceClass\n'
const nfsd = '/proc/2041/status:Name:\tnfsd\n/proc/2041/status:voluntary_ctxt_switches:\t7\n'
const array = (disks: string) =>
  `Personalities : [raid1] \nmd0 : active raid1 sdb1[1] sda1[0]\n      976630464 blocks super 1.2 ${disks}\n\nunused devices: <none>\n`

const mounts: Answer = (node, world) =>
  [
    ...world
      .storagesOn(node.name)
      .filter((s) => s.type === 'nfs')
      .map(({ options }) => `ok ${options.server}:${options.export} ${options.path}`),
    ...(hasAilment(node, 'share-silent') ? [`hangs ${node.ip}:/srv/share /mnt/share`] : []),
    '',
  ].join('\n')

const samba = `# Global parameters
[global]

[media]
	guest ok = Yes
	path = /srv/media
	read only = No
== 2026/11/20
[2026/11/20 09:00:00.000000,  0] ../../source3/smbd/service.c:168(chdir_current_service)
`

const machines: Answer = (node, world) => {
  const own = world.guestsOn(node.name).filter((g) => g.kind === 'qemu')
  const running = own.filter(isRunning).map((g) => g.vmid)
  const strays = hasAilment(node, 'machine-stray') ? [999] : []
  return [
    ...[...running, ...strays].map((vmid) => `qemu-server/${vmid}.pid`),
    ...own.map((g) => `${g.vmid}.conf`),
    '',
  ].join('\n')
}

const loosePorts: Answer = (node, world) =>
  world
    .guestsOn(node.name)
    .filter((guest) => isRunning(guest) && hasAilment(node, 'ports-loose'))
    .map(({ kind, vmid }) => `loose ${kind === 'lxc' ? 'veth' : 'tap'}${vmid}i0 vmbr0\n`)
    .join('')

/** Of all mistakes in jobs.cfg, it knows only a schedule such as `2am`. */
const jobErrors: Answer = (node) => {
  const rows = systemOf(node).data?.files?.['/etc/pve/jobs.cfg']?.text.split('\n') ?? []
  const line = rows.findIndex((row) => /schedule \d+[ap]m/.test(row)) + 1
  const place = `file /etc/pve/jobs.cfg line ${line}`
  return line === 0
    ? ''
    : `${place} (section 'nightly') - unable to parse value of 'schedule': invalid format - invalid calendar event
${place} (skip section 'nightly'): missing value for required option 'schedule'\n`
}

const uploaded: Answer = (node) => {
  if (hasAilment(node, 'key-unreadable')) return 'broken\nsilent\n'
  return ownCertificate(node)
}
const ownCertificate = (node: Node) =>
  `${hasAilment(node, 'certificate-old') ? 'ending' : 'valid'}\nanswers\n`

const smart: Answer = (node) => `disk nvme0n1 0
Serial Number:                      S5LAB${node.nodeid}
SMART overall-health self-assessment test result: ${hasAilment(node, 'disk-failing') ? 'FAILED!' : 'PASSED'}
Media and Data Integrity Errors:    0
${marksOf(node).has('hard disk') ? hardDisk(node) : ''}`

const hardDisk = (node: Node): string => `disk sda 0
Serial Number:    LAB-HDD-1
SMART overall-health self-assessment test result: PASSED
197 Current_Pending_Sector  0x0012   100   100   000    Old_age   Always       -       ${hasAilment(node, 'sectors-pending') ? 8 : 0}
`

const largeFolders =
  '14680064\t/var/cache/apt/archives\n52428800\t/var/lib/vz/dump\n18874368\t/usr/lib/modules\n'

const kernels: Answer = (node) =>
  [
    'running 6.14.11-4-pve',
    'selected 6.14.11-4-pve',
    ...(hasAilment(node, 'root-full') ? [2, 3, 4] : [3, 4]).map(
      (build) => `ii  proxmox-kernel-6.14.11-${build}-pve-signed 588000`,
    ),
    '',
  ].join('\n')

const bootKernels: Answer = (node) => {
  const { running, installed, pinned, former = running } = kernelOf(node)
  const pin = pinned ? `pinned ${pinned}\n` : ''
  return `running ${running}\ninstalled ${former}\ninstalled ${running}\ninstalled ${installed}\n${pin}grub 0\n`
}

/** A simulated node has one card in one bridge. */
export const INTERFACES = 'auto vmbr0\niface vmbr0\n  address 192.168.1.2/24\n  bridge-ports eno1\n'

const bootChecks: Answer = (node, world) => {
  const { running, installed, former = running } = kernelOf(node)
  const address = { local: '192.168.1.2', prefixlen: 24, scope: 'global' }
  const links = [
    { ifname: 'eno1', master: 'vmbr0' },
    { ifname: 'vmbr0', linkinfo: { info_kind: 'bridge' }, addr_info: [address] },
  ]
  const file = systemOf(node).data?.files?.['/etc/network/interfaces']
  const settings = (file?.text ?? INTERFACES).split('\n')
  return [
    ...`${bootKernels(node, world)}== end`.split('\n').map((line) => `kernel ${line}`),
    ...bootFaultsOf({ node }),
    ...[former, running, installed].map((name) => `whole-initrd ${name}`),
    ...settings.map((line, index) => `setting /etc/network/interfaces ${index + 1} ${line}`),
    `links ${JSON.stringify(links)}`,
    `resolves ${address.local}\n`,
  ].join('\n')
}

const thinPools: Answer = (node, world) =>
  world
    .storagesOn(node.name)
    .filter(({ type }) => type === 'lvmthin')
    .flatMap((storage) => {
      const { total, used } = world.figures.storage(storage, node, world.now())
      const guests = world
        .guestsOn(node.name)
        .filter((g) => isRunning(g) && !g.lock && (g.kind === 'lxc' || g.agent))
      return [
        `pool ${total} ${((used / total) * 100).toFixed(2)}\n`,
        ...guests.map((g) => `${g.kind === 'lxc' ? 'ct' : 'vm'} ${g.vmid}\n`),
      ]
    })
    .join('')

const poolStates: Answer = (node, world) =>
  poolsOn(node, world)
    .map(({ name, health }) => `${health} ${name}\n`)
    .join('')

const poolSpace = (pool: string, node: Node, world: World): string =>
  poolsOn(node, world)
    .filter(({ name }) => name === pool)
    .map(({ used, avail }) => `${used}\t${avail}\n`)
    .join('')

/** The load that the guests of a node do not cause goes to one compressor, and a little to Proxmox. */
const busyProcesses: Answer = (node, world) => {
  const cores = world.guests
    .filter((guest) => guest.node === node.name && isRunning(guest))
    .reduce((sum, guest) => sum + guest.load.cpu * guest.cores, 0)
  const ticks = Math.round(Math.max(0, node.load.cpu - cores / node.cpus - 0.03) * 1000)
  return `total 1000\nprocess ${ticks} 1 zstd\nprocess 30 1 pvestatd\n`
}

const answers: [part: string, answer: Answer][] = [
  ['# jarvis boot-checks', bootChecks],
  ['# jarvis busy-processes', busyProcesses],
  ['# jarvis loose-ports', loosePorts],
  ['# jarvis job-errors', jobErrors],
  ['systemctl list-units --state=failed', failedUnits],
  ['/proc/self/mountinfo /etc/fstab', fstab],
  ['journalctl --disk-usage', journal],
  ['smartctl -n $mode', smart],
  ['du -xk -d 4', either('root-full', largeFolders)],
  ['proxmox-boot-tool kernel list', kernels],
  ['/boot/vmlinuz-*', bootKernels],
  ['lv_attr,lv_name,lv_size', thinPools],
  ['voluntary_ctxt_switches', either('nfs-stuck', `${nfsd}==\n${nfsd}`, '==\n')],
  ['/proc/mdstat', either('raid-degraded', array('[2/1] [U_]'), array('[2/2] [UU]'))],
  ['/proc/spl/kstat/zfs/*/state', poolStates],
  ['/proc/mounts', mounts],
  [
    'ps -C qmeventd',
    either(
      'no-evidence',
      'qmeventd: /usr/sbin/qmeventd /var/run/qmeventd.sock\n',
      '/etc/systemd/system/qmeventd.service.d/jarvis.conf\n/usr/share/lxc/config/common.conf.d/90-jarvis.conf\nqmeventd: /usr/sbin/qmeventd -f -v /var/run/qmeventd.sock\n',
    ),
  ],
  [
    'pgrep -x dockerd',
    either('docker-blocks', '1\n-P FORWARD DROP\n-A FORWARD -j DOCKER-USER\n-N DOCKER-USER\n'),
  ],
  ['ip -o route get', either('card-stuck', 'eno1\neno2\n', 'eno1\n')],
  ['cd /sys/class/net/eno2 ', either('card-stuck', '1514\n', '0\n')],
  ['byte_queue_limits', () => '0\n'],
  ['[ ! -e pveproxy-ssl.pem ]', uploaded],
  ['[ ! -e pve-ssl.pem ]', ownCertificate],
  ['ps -eww -o args=', machines],
  [
    'cd /sys/bus/usb',
    either('usb-hidden', usb, `${usb}devices/2-1:1.0/host2/target2:0:0/2:0:0:0/block/sdb\n`),
  ],
  ['testparm -s', either('samba-open', samba)],
  [
    'apt list --upgradable',
    either(
      'updates-waiting',
      'Listing...\nopenssl/stable-security 3.5.4-1 amd64 [upgradable from: 3.5.1-1]\n',
      'Listing...\n',
    ),
  ],
  [
    'sshd -T',
    (node) =>
      `passwordauthentication ${hasAilment(node, 'ssh-passwords') ? 'yes' : 'no'}\nkbdinteractiveauthentication no\n`,
  ],
]
