/** Faults of hardware, services and settings that show only in slow readings of a node. */
import type { Node } from './types.ts'

/** Each with what it does, as a sentence without its subject. */
export const ailments = {
  'disk-failing': 'has a disk that SMART gives up',
  'pool-degraded': 'has lost a disk of its ZFS pool',
  'pool-errors': 'has a ZFS pool that is online, with checksum errors on a disk',
  'sectors-pending': 'has a disk with unreadable sectors that SMART still passes',
  'root-full': 'has a root disk full of old kernels and downloaded packages',
  'log-floods': 'has a service whose log fills its root disk',
  'pool-untrimmed': 'has a thin pool full of blocks that its guests have deleted',
  'raid-degraded': 'has lost a disk of its software RAID',
  'metadata-full': 'has a thin pool without room for metadata',
  'service-failed': 'has a failed service',
  'log-large': 'has a log that takes up 13 GiB',
  'clock-wrong': 'has a clock that is 42 s ahead',
  'replication-fails': 'cannot copy a guest to another node',
  'certificate-old': 'has a certificate that ends in five days',
  'card-hangs': 'has a network card that hangs again and again',
  'card-stuck': 'has a second network card that sends nothing until its link is reset',
  'hang-forged': 'has a forged line in its kernel log about a network card that is well',
  'out-of-memory': 'has ended a process because its memory was full',
  'key-unreadable': 'cannot read the key of its certificate',
  'key-in-pmxcfs': 'has the SSH key of Jarvis only in /etc/pve',
  'web-blank': 'has a blank web interface',
  'share-silent': 'mounts an NFS share of its own that does not answer',
  'nfs-stuck': 'has an NFS server that is stuck',
  'docker-blocks': 'runs Docker, which blocks bridged guests',
  'ports-loose': 'has restarted its network, which has taken its guests off their bridge',
  'usb-hidden': 'does not recognise a USB disk',
  'samba-open': 'has a Samba share for everybody, and errors in its log',
  'machine-stray': 'runs a virtual machine without a configuration',
  'updates-waiting': 'has security updates waiting',
  'ssh-passwords': 'accepts passwords over SSH',
  'no-evidence': 'does not log whether a guest crashed or was shut down',
  'firewall-off': 'is in a cluster without a firewall',
  'ceph-empty': 'is in a cluster with Ceph but without disks for it',
} as const

export type Ailment = keyof typeof ailments

/** What a restart of the node ends. */
export const endedByBoot: readonly Ailment[] = [
  'service-failed',
  'clock-wrong',
  'card-stuck',
  'nfs-stuck',
  'ports-loose',
  'usb-hidden',
]

const ailing = new WeakMap<Node, Set<Ailment>>()

const CLOCK_AHEAD_MS = 42_000

export const hasAilment = (node: Node, ailment: Ailment): boolean =>
  ailing.get(node)?.has(ailment) ?? false

export const setAilment = (node: Node, ailment: Ailment, isOn: boolean): void => {
  const all = ailing.get(node) ?? new Set()
  if (isOn) all.add(ailment)
  else all.delete(ailment)
  ailing.set(node, all)
  if (ailment === 'root-full' && isOn) marksOf(node).add('package cache')
  // The disk stays when its fault ends, because one that vanishes has not recovered.
  if (ailment === 'sectors-pending' && isOn) marksOf(node).add('hard disk')
  if (ailment !== 'clock-wrong') return
  if (isOn) node.clockOff = CLOCK_AHEAD_MS
  else delete node.clockOff
}

/** What repairs have left on a node, or removed: paths of files, names of units and packages. */
const marks = new WeakMap<Node, Set<string>>()

export const marksOf = (node: Node): Set<string> => {
  if (!marks.has(node)) marks.set(node, new Set())
  return marks.get(node)!
}

/** Bytes in use on the root disk. */
export const rootUsed = (node: Node): number =>
  hasAilment(node, 'root-full') || hasAilment(node, 'log-floods')
    ? node.root.total * 0.88
    : node.root.used
