/** Every kind of problem: its title, and how long it must last before it counts and before it is over. */
import { minutes, seconds } from '../base/clock.ts'

type KindInfo = {
  title: string
  /** How long it must be seen before it is reported, in ms. */
  opensAfter: number
  /** How long it must be gone before it is over, in ms. */
  closesAfter: number
  /** It tells of a past event and expires: there is no recovery to report, and no reminder. */
  isOneOff?: true
  /** Its node is probed again before it counts, without waiting for the next regular reading. */
  isRechecked?: true
}

/** States are reported at once; Proxmox itself sees them late. */
const state = (title: string): KindInfo => ({ title, opensAfter: 0, closesAfter: seconds(20) })
/** Loads count only when they last. */
const load = (title: string): KindInfo => ({
  title,
  opensAfter: minutes(10),
  closesAfter: minutes(5),
})
/** A reading of a slow fact may be wrong once; `every`: minutes from one to the next. */
const twice = (title: string, every: number): KindInfo => ({
  title,
  opensAfter: minutes(every + 1),
  closesAfter: 0,
})
const rechecked = (title: string): KindInfo => ({
  title,
  opensAfter: seconds(25),
  closesAfter: 0,
  isRechecked: true,
})
/** Slow facts are read rarely and change rarely. */
const fact = (title: string): KindInfo => ({ title, opensAfter: 0, closesAfter: 0 })

export const problemKinds = {
  'cluster.unreachable': state('Cluster does not answer'),
  'cluster.hidden': {
    title: 'Jarvis cannot see everything',
    opensAfter: seconds(20),
    closesAfter: 0,
  },
  'quorum.unknown': { title: 'Quorum unknown', opensAfter: seconds(20), closesAfter: 0 },
  'quorum.lost': state('Quorum lost'),
  'quorum.thin': state('Quorum at risk'),
  'node.lost': state('Node lost'),
  'node.down': { title: 'Node down as requested', opensAfter: 0, closesAfter: 0 },
  'node.restarted': { ...fact('Node restarted unexpectedly'), isOneOff: true },
  'node.silent': { title: 'Node sends no readings', opensAfter: seconds(10), closesAfter: 0 },
  'node.cpu': load('Processor busy'),
  'node.memory': load('Memory full'),
  'node.disk': { title: 'Root disk full', opensAfter: 0, closesAfter: minutes(2) },
  'node.swap': load('Swap full'),
  'node.io-wait': load('Disks too slow'),
  'node.out-of-memory': fact('Node ran out of memory'),
  'node.log': fact('Log too large'),
  'node.no-evidence': fact('Crash evidence off'),
  'node.maintenance': fact('Node in maintenance'),
  'node.api': rechecked('API of a node does not answer'),
  'node.ssh': twice('No access over SSH', 5),
  'node.hot': { title: 'Too hot', opensAfter: minutes(1), closesAfter: minutes(5) },
  'guest.crashed': state('Guest crashed'),
  'guest.stopped': state('Guest down'),
  'guest.io-error': state('Guest frozen on an I/O error'),
  'guest.panicked': state('Guest panicked'),
  'guest.ha-error': state('HA gave up on a guest'),
  'guest.crash-loop': fact('Guest stops again and again'),
  'guest.orphaned': { title: 'Guest without a node', opensAfter: minutes(5), closesAfter: 0 },
  'guest.stray': twice('Machine without a configuration', 15),
  'guest.locked': { title: 'Guest locked', opensAfter: seconds(30), closesAfter: 0 },
  'guest.disk': { title: 'Guest disk full', opensAfter: minutes(2), closesAfter: minutes(5) },
  'guest.memory': load('Guest memory full'),
  'guest.no-backup': fact('Guest without a backup'),
  'guest.old-backup': fact('Backup too old'),
  'backup.failed': fact('Backup failed'),
  'replication.failed': fact('Replication fails'),
  'disk.failing': fact('Disk about to fail'),
  'disk.errors': fact('Disk with errors'),
  'disk.worn': fact('SSD worn out'),
  'disk.hidden': twice('USB disk not recognised', 15),
  'pool.degraded': fact('ZFS pool not complete'),
  'raid.degraded': fact('RAID not complete'),
  'pool.full': fact('Thin pool full'),
  'storage.no-pool': fact('Thin pool missing'),
  'storage.disabled': fact('Storage switched off'),
  'storage.full': { title: 'Storage full', opensAfter: 0, closesAfter: minutes(2) },
  'storage.filling': {
    title: 'Storage fills up',
    opensAfter: minutes(5),
    closesAfter: minutes(30),
  },
  'storage.away': {
    title: 'Storage not available',
    opensAfter: seconds(40),
    closesAfter: seconds(20),
  },
  'share.silent': twice('Network share does not answer', 5),
  'network.hangs': fact('Network card hangs'),
  'process.stuck': { title: 'Processes stuck', opensAfter: minutes(5), closesAfter: 0 },
  'service.failed': fact('Service failed'),
  'docker.blocks': fact('Docker blocks guests'),
  'container.unhealthy': fact('Docker container unhealthy'),
  'samba.open': fact('Samba share open to anybody'),
  'samba.errors': fact('Errors of Samba'),
  'clock.wrong': rechecked('Clock wrong'),
  'certificate.expiring': fact('Certificate ends'),
  'certificate.key': fact('Key of the certificate not readable'),
  'updates.security': fact('Security updates'),
  'updates.waiting': fact('Updates'),
  'updates.none': fact('No updates'),
  'ssh.passwords': fact('SSH accepts passwords'),
  'firewall.off': fact('No firewall'),
  'ceph.unhealthy': twice('Ceph', 5),
  'task.failed': { ...fact('Task failed'), isOneOff: true },
  'jarvis.failing': fact('Jarvis does not work as it should'),
} as const satisfies Record<string, KindInfo>

export type ProblemKind = keyof typeof problemKinds

export const kindInfo = (kind: ProblemKind): KindInfo => problemKinds[kind]
