/**
 * Common problems of a cluster at home, from what a node or Proxmox answers to the sentence that people
 * read: each is found when it is there, and only then. Where outputs come from: test/lib/cluster/commands.test.ts
 * and test/lib/cluster/proxmox/health.test.ts.
 */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days } from '../../../lib/base/clock.ts'
import { sentenceOf } from '../../../lib/base/sentences/problem.ts'
import { END, type ProbeCommand } from '../../../lib/cluster/probes/command.ts'
import { journal } from '../../../lib/cluster/probes/commands/journal.ts'
import { samba } from '../../../lib/cluster/probes/commands/samba.ts'
import { ceph } from '../../../lib/cluster/proxmox/ceph/health.ts'
import { thinPools } from '../../../lib/cluster/proxmox/health.ts'
import { storageConfigs } from '../../../lib/cluster/proxmox/storage.ts'
import type { ClusterSnapshot } from '../../../lib/cluster/state/types.ts'
import { dockerBlocksGuests } from '../../../lib/incidents/problems/docker-firewall.ts'
import type { ProblemKind } from '../../../lib/incidents/problems/registry.ts'
import { usbDisks } from '../../../lib/incidents/problems/subjects/disks.ts'
import { strayMachines } from '../../../lib/incidents/problems/subjects/guests.ts'
import { networkMounts } from '../../../lib/incidents/problems/subjects/network.ts'
import { acceptsPasswords } from '../../../lib/incidents/problems/subjects/security.ts'
import { stuckProcesses } from '../../../lib/incidents/problems/subjects/services.ts'
import { securityUpdates } from '../../../lib/incidents/problems/subjects/updates.ts'
import { NOON } from '../../support/clock.ts'
import { type Facts, probed, problemsIn } from '../../support/incidents.ts'
import { calmEvening } from '../../support/snapshots.ts'

/** One node, so that each problem is found once. */
const oneNode = (root = 0.2): ClusterSnapshot => {
  const calm = calmEvening()
  const [home] = calm.nodes
  return {
    ...calm,
    nodes: [{ ...home!, address: '10.0.0.1', root: { used: root * 100, total: 100 } }],
    guests: calm.guests.slice(0, 1).map((g) => ({ ...g, node: 'Home' })),
  }
}

const read = <T>({ parse }: ProbeCommand<T>, output: string): T => parse(output + END)

const SIZE = 'Archived and active journals take up 8.0M in the file system.\n'
const certificate = (daysLeft: number, isAcme = true) => ({
  certificates: [{ file: 'pveproxy-ssl.pem', expiresAt: NOON + days(daysLeft) + 1, isAcme }],
})
const pool = { vg: 'pve', lv: 'data', lv_size: 100, used: 1, metadata_size: 100, metadata_used: 1 }
const localLvm = { storage: 'local-lvm', type: 'lvmthin', vgname: 'pve', thinpool: 'data' }
const withLvm = (condition: 'available' | 'inactive'): ClusterSnapshot => {
  const snapshot = oneNode()
  const [local] = snapshot.storages
  const storages = [{ ...local!, id: 'Home/local-lvm', storage: 'local-lvm', condition }]
  return { ...snapshot, storages }
}
const process = (name: string, switches: number) =>
  `/proc/7/status:Name:\t${name}\n/proc/7/status:voluntary_ctxt_switches:\t${switches}\n`
const share = (access: string) =>
  `[global]\n\n[media]\n\tguest ok = Yes\n\tpath = /srv${access}== 2026/11/20\n`
const sambaLog = (level: number) =>
  `== 2026/11/20\n[2026/11/20 09:00:00.000000,  ${level}] ../../source3/smbd/service.c:168(x)\n  failed\n`
const docker = (policy: string) => `1\n-P FORWARD ${policy}\n`

type Issue = {
  issue: string
  kind: ProblemKind
  sick: Facts
  well: Facts
  says: string
  next: RegExp
  /** Where the snapshot tells, not a slow fact. */
  snapshots?: [sick: ClusterSnapshot, well: ClusterSnapshot]
}

const issues: Issue[] = [
  {
    issue: 'ACME renewal fails',
    kind: 'certificate.expiring',
    sick: certificate(20),
    well: certificate(29),
    says: 'Home cannot renew its certificate, which expires in 20 days.',
    next: /pvenode acme cert renew/,
  },
  {
    issue: 'network card e1000e hangs',
    kind: 'network.hangs',
    sick: {
      journal: read(journal, `e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:\n${SIZE}`),
    },
    well: { journal: read(journal, SIZE) },
    says: 'Home has repeated NIC hangs (eno1).',
    next: /ethtool -K eno1 tso off gso off/,
  },
  {
    issue: 'pveproxy cannot read its key',
    kind: 'certificate.key',
    sick: {
      journal: read(
        journal,
        `/etc/pve/local/pveproxy-ssl.key: failed to load local private key (key_file or key) at x line 1.\n${SIZE}`,
      ),
    },
    well: {
      journal: read(
        journal,
        `starting server\n/etc/pve/local/pveproxy-ssl.key: failed to load local private key\n${SIZE}`,
      ),
    },
    says: 'Home cannot read the key of its certificate, so its web page and API do not start.',
    next: /PEM format.*pvenode cert delete 1/,
  },
  {
    issue: 'thin pool switched off',
    kind: 'storage.disabled',
    sick: {
      thinPools: thinPools([pool]),
      storageConfigs: storageConfigs([{ ...localLvm, disable: 1 }]),
    },
    well: { thinPools: thinPools([pool]), storageConfigs: storageConfigs([localLvm]) },
    says: 'Storage local-lvm is disabled, so the thin pool on Home is not used.',
    next: /pvesm set local-lvm --disable 0/,
  },
  {
    issue: 'thin pool missing on a node',
    kind: 'storage.no-pool',
    sick: { thinPools: [], storageConfigs: storageConfigs([localLvm]) },
    well: { thinPools: [], storageConfigs: storageConfigs([{ ...localLvm, nodes: 'pve' }]) },
    snapshots: [withLvm('inactive'), withLvm('inactive')],
    says: 'Storage local-lvm has no thin pool on Home.',
    next: /Create the pool, or remove the storage/,
  },
  {
    issue: 'thin pool made after the pools were read',
    kind: 'storage.no-pool',
    sick: { thinPools: [], storageConfigs: storageConfigs([localLvm]) },
    well: { thinPools: [], storageConfigs: storageConfigs([localLvm]) },
    snapshots: [withLvm('inactive'), withLvm('available')],
    says: 'Storage local-lvm has no thin pool on Home.',
    next: /Create the pool, or remove the storage/,
  },
  {
    issue: 'Ceph warns, without any disk',
    kind: 'ceph.unhealthy',
    sick: { ceph: ceph({ health: { status: 'HEALTH_WARN' }, osdmap: { num_osds: 0 } }) },
    well: { ceph: ceph({ health: { status: 'HEALTH_OK' }, osdmap: { num_osds: 3 } }) },
    says: 'Ceph is set up, but has no OSDs.',
    next: /pveceph purge/,
  },
  {
    issue: 'root disk at 73 %',
    kind: 'node.disk',
    sick: {},
    well: {},
    snapshots: [oneNode(0.73), oneNode(0.69)],
    says: 'Home has a root disk that is 73 % full.',
    next: /Delete old kernels, logs or backups/,
  },
  {
    issue: 'security updates wait',
    kind: 'updates.security',
    sick: {
      securityUpdates: read(
        securityUpdates,
        'Listing...\napt/oldstable-security 2.6.2 amd64 [upgradable from: 2.6.1]\n',
      ),
    },
    well: {
      securityUpdates: read(
        securityUpdates,
        'Listing...\nappstream/oldstable 0.16.1-2+b1 amd64 [upgradable from: 0.16.1-2]\n',
      ),
    },
    says: 'Security updates are available on Home (1).',
    next: /on the page Updates/,
  },
  {
    issue: 'USB disks are invisible',
    kind: 'disk.hidden',
    sick: { usbDisks: read(usbDisks, 'devices/2-1:1.0/bInterfaceClass\n') },
    well: {
      usbDisks: read(
        usbDisks,
        'devices/2-1:1.0/bInterfaceClass\ndevices/2-1:1.0/host6/target6:0:0/6:0:0:0/block/sdb\n',
      ),
    },
    says: 'Home does not recognise a USB disk (port 2-1).',
    next: /another port/,
  },
  {
    issue: 'guests may write to a Samba share',
    kind: 'samba.open',
    sick: { samba: read(samba, share('\n\tread only = No\n')) },
    well: { samba: read(samba, share('\n')) },
    says: 'Home lets anybody in the network write to a Samba share (media).',
    next: /guest ok = no/,
  },
  {
    issue: 'SSH accepts passwords',
    kind: 'ssh.passwords',
    sick: { acceptsPasswords: read(acceptsPasswords, 'passwordauthentication yes\n') },
    well: { acceptsPasswords: read(acceptsPasswords, 'passwordauthentication no\n') },
    says: 'SSH on Home accepts passwords, which can be guessed.',
    next: /PasswordAuthentication no/,
  },
  {
    issue: 'no firewall',
    kind: 'firewall.off',
    sick: { hasFirewall: false },
    well: { hasFirewall: true },
    says: 'The firewall of the cluster is off.',
    next: /First allow SSH and port 8006/,
  },
  {
    issue: 'a node mounts its own NFS share, and it is broken',
    kind: 'share.silent',
    sick: { networkMounts: read(networkMounts, 'hangs 10.0.0.1:/export/tank /mnt/pve/tank\n') },
    well: { networkMounts: read(networkMounts, 'ok 10.0.0.1:/export/tank /mnt/pve/tank\n') },
    says: 'Home mounts a folder of its own over the network, and it is not responding (/mnt/pve/tank).',
    next: /Use the folder itself/,
  },
  {
    issue: 'a virtual machine without a configuration',
    kind: 'guest.stray',
    sick: { strayMachines: read(strayMachines, 'qemu-server/203.pid\n201.conf\n') },
    well: { strayMachines: read(strayMachines, 'qemu-server/201.pid\n201.conf\n') },
    says: 'Home runs a virtual machine that Proxmox does not know (203).',
    next: /Restore its configuration/,
  },
  {
    issue: 'errors of Samba',
    kind: 'samba.errors',
    sick: { samba: read(samba, `[global]\n${sambaLog(0)}`) },
    well: { samba: read(samba, `[global]\n${sambaLog(1)}`) },
    says: 'Home has Samba errors in its log.',
    next: /log\.smbd/,
  },
  {
    issue: 'nfsd is stuck',
    kind: 'process.stuck',
    sick: {
      stuckProcesses: read(stuckProcesses, `${process('nfsd', 5)}==\n${process('nfsd', 5)}`),
    },
    well: {
      stuckProcesses: read(stuckProcesses, `${process('nfsd', 5)}==\n${process('nfsd', 9)}`),
    },
    says: 'Home has an NFS server that is stuck: its clients wait.',
    next: /Check its disks and shares/,
  },
  {
    issue: 'Docker blocks bridged guests',
    kind: 'docker.blocks',
    sick: { dockerBlocksGuests: read(dockerBlocksGuests, docker('DROP')) },
    well: { dockerBlocksGuests: read(dockerBlocksGuests, docker('ACCEPT')) },
    says: 'Home runs Docker, which blocks the network of its guests.',
    next: /iptables -A FORWARD/,
  },
]

const known = suite('known issues')

for (const { issue, kind, sick, well, snapshots, says, next } of issues)
  known(issue, () => {
    const [ill, healthy] = snapshots ?? [oneNode(), oneNode()]
    const find = (snapshot: ClusterSnapshot, facts: Facts) =>
      problemsIn(snapshot, { probes: probed(facts) }).filter((p) => p.kind === kind)
    const found = find(ill, sick)
    assert.equal(found.map(sentenceOf), [says])
    assert.match(found[0]!.nextStep ?? '', next)
    assert.equal(find(healthy, well), [])
  })

known('a guest whose node was removed from the cluster', () => {
  const snapshot = oneNode()
  const [guest] = snapshot.guests
  const away = { ...guest!, node: 'old', condition: 'unknown' as const }
  const lost = { ...snapshot, guests: [away] }
  const found = problemsIn(lost).filter((p) => p.kind === 'guest.orphaned')
  assert.equal(found.map(sentenceOf), [
    '100 Ubuntu-Desktop belongs to old, which is no longer in the cluster.',
  ])
  assert.match(found[0]!.nextStep!, '/etc/pve/nodes/old/qemu-server/100.conf')
  assert.equal(
    problemsIn(snapshot).filter((p) => p.kind === 'guest.orphaned'),
    [],
  )
})

known.run()
