/** Every probe against recordings of its real program, and against output that it must not trust. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../lib/base/clock.ts'
import { LEFT_OUT } from '../../../lib/base/mask/repeated.ts'
import { busyProcesses } from '../../../lib/cluster/probes/busy-processes.ts'
import { END } from '../../../lib/cluster/probes/command.ts'
import { hostContainers } from '../../../lib/cluster/probes/containers.ts'
import { sensorProbe } from '../../../lib/cluster/probes/parse-sensors.ts'
import { sharedCommands } from '../../../lib/cluster/probes/topics.ts'
import { createHealth } from '../../../lib/cluster/proxmox/health.ts'
import { ownProbes } from '../../../lib/incidents/problems/registry.ts'
import { certificateProbe } from '../../../lib/tools/cures/certificates.ts'
import { recorded } from '../../support/recordings.ts'

const commandTopics = Object.fromEntries(
  [...sharedCommands, ...ownProbes].map((command) => [command.name, { command }]),
)
const commands = {
  ...commandTopics,
  busyProcesses: {
    command: {
      parse: (output: string) =>
        busyProcesses
          .parse(output)
          .map(({ name, count, share }) => [name, count, share.toFixed(2)]),
    },
  },
  hostContainers: {
    command: {
      parse: (output: string) =>
        hostContainers.parse(output).map(({ name, state, health }) => [name, state, health]),
    },
  },
  temperatures: { command: sensorProbe({ drives: true }) },
  certificate: { command: certificateProbe('pve-ssl') },
}

const calm = { hungCards: [], outOfMemory: 0, brokenDisks: [], unreadableKey: undefined }
const MiB = 1024 ** 2
const counters = { pending: 0, uncorrectable: 0, reallocated: 0, readErrors: 0, mediaErrors: 0 }
const disk = { isAsleep: false, state: 'ok', ...counters }
const share = { server: '10.77.0.12', path: '/mnt/share' }

/** For each probe: its recordings, and what was true on the machine. */
const cases: Record<keyof typeof commands, Record<string, unknown>> = {
  failedUnits: {
    'systemctl/none': [],
    'systemctl/failed': ['backup@tank.service', 'media.service'],
  },
  journal: {
    'journalctl/calm': { ...calm, size: 8 * MiB },
    'journalctl/broken-key': { ...calm, size: 492.1 * MiB, unreadableKey: 'pveproxy-ssl.key' },
    'journalctl/disk-errors': { ...calm, size: 1.5 * MiB, outOfMemory: 1, brokenDisks: ['sdb'] },
  },
  degradedArrays: {
    'mdstat/no-arrays': [],
    'mdstat/healthy': [{ name: 'md0', missing: [], isDown: false }],
    'mdstat/firmware-raid': [{ name: 'md126', missing: [], isDown: false }],
    'mdstat/degraded': [{ name: 'md0', missing: [2], isDown: false }],
    'mdstat/inactive': [{ name: 'md0', missing: [], isDown: true }],
  },
  stuckProcesses: { 'proc/none-stuck': {}, 'proc/frozen-disk': { tar: 1, other: 1 } },
  networkMounts: {
    'nfs/answers': { shares: [{ state: 'ok', ...share }], readOnly: [] },
    'nfs/server-gone': { shares: [{ state: 'hangs', ...share }], readOnly: [] },
  },
  dockerBlocksGuests: { 'iptables/docker-blocks': true, 'iptables/bridge-allowed': false },
  jobErrors: {
    'pvesh/jobs-sound': [],
    'pvesh/job-without-colon': [1, 2].map((line) => ({
      line,
      text: `file /etc/pve/jobs.cfg line ${line} - ignore config line: ${LEFT_OUT}`,
      dropsJob: true,
    })),
  },
  loosePorts: {
    'ip/ports-attached': [],
    'ip/ports-loose': [
      { port: 'tap103i0', vmid: 103, bridge: 'vmbr0', state: 'loose' },
      { port: 'veth101i0', vmid: 101, bridge: 'vmbr0', state: 'loose' },
      { port: 'veth102i0', vmid: 102, bridge: 'vmbr0', state: 'loose' },
    ],
  },
  strayMachines: { 'ps/known-machine': [], 'ps/stray-machine': [201] },
  usbDisks: {
    'usb/disk': [{ port: '2-1', isHidden: false }],
    'usb/hidden-disk': [{ port: '2-1', isHidden: true }],
  },
  samba: {
    'samba/default': { openShares: [], errors: 0 },
    'samba/open-share': { openShares: ['media_files'], errors: 2 },
  },
  kernel: {
    'boot/newer': { running: '6.14.8-2-pve', next: '6.14.11-4-pve', isPinned: false },
    'boot/pinned': { running: '6.14.8-2-pve', next: '6.14.8-2-pve', isPinned: true },
  },
  fstabMounts: {
    'mountpoint/fstab': [
      { path: '/media/my disk', state: 'unmounted' },
      { path: '/media/gone', state: 'absent' },
    ],
  },
  largeFolders: {
    'du/room-left': [],
    'du/full': [
      { path: '/var/lib/vz/dump', size: 700 * MiB },
      { path: '/root/old_files', size: 520 * MiB },
    ],
  },
  smart: {
    'smartctl/three-disks': [
      {
        ...disk,
        name: 'sda',
        serial: 'TEST1',
        pending: 8,
        uncorrectable: 2,
        reallocated: 24,
        readErrors: 3,
      },
      { ...disk, name: 'sdb', serial: undefined, isAsleep: true, state: 'unknown' },
      { ...disk, name: 'sdc', serial: 'TEST2' },
    ],
  },
  securityUpdates: { 'apt/current': 0, 'apt/security-update': 1 },
  crashEvidence: { 'ps/evidence-on': 'on', 'ps/evidence-off': 'off' },
  boot: {
    'boot/sound': {
      remarks: [{ is: 'gap', clause: 'the contents of its next initrd', part: 'initrd' }],
      unread: [],
      late: [],
      isInstalling: false,
    },
  },
  busyProcesses: {
    'awk/busy-processes': [
      ['node', 6, '0.51'],
      ['tsc', 1, '0.23'],
      ['hog___x', 1, '0.11'],
      ['npm_exec_tsc', 1, '0.01'],
      ['kdamond.0', 1, '0.01'],
    ],
  },
  acceptsPasswords: { 'sshd/passwords': true, 'sshd/keys-only': false },
  hostContainers: {
    'podman/host': [
      ['crashed', 'exited', undefined],
      ['inited', 'initialized', undefined],
      ['made', 'created', undefined],
      ['paused', 'paused', undefined],
      ['sick', 'running', 'unhealthy'],
      ['well', 'running', 'healthy'],
    ],
  },
  temperatures: {
    'sensors/none': [],
    'sensors/drives': [
      { name: 'nvme Composite (QEMU NVMe Ctrl)', celsius: 49.9, warn: 69.9, crit: 99.9 },
      { name: 'sdb scsi_debug', celsius: 38, warn: 55, crit: 65 },
    ],
  },
  certificate: {
    'openssl/valid': { files: 'valid', answers: true },
    'openssl/ending': { files: 'ending', answers: true },
    'openssl/broken-key': { files: 'broken', answers: true },
    'openssl/foreign-key': { files: 'broken', answers: true },
    'openssl/broken-upload': { files: 'broken', answers: false },
    'openssl/missing': { files: 'missing', answers: true },
  },
}

const probes = suite('probes and real programs')

for (const [topic, { command }] of Object.entries(commands)) {
  const recordings = Object.entries(cases[topic as keyof typeof commands])

  probes(`${topic} reads its recordings`, () => {
    for (const [name, truth] of recordings) assert.equal(command.parse(recorded(name)), truth, name)
  })

  probes(`${topic} cannot read output that is empty, cut off or foreign`, () => {
    const foreign = [
      'Auflistung… Fertig\n',
      'Archivierte und aktive Journale belegen 1,2G im Dateisystem.\n',
      'smbd.service loaded failed failed Samba SMB Daemon\n',
      '{"error":"unknown option"}\n',
      'This account is currently not available.\n',
    ]
    const cutOff = recordings.flatMap(([name]) => {
      const whole = recorded(name)
      return Array.from(whole, (_, length) => whole.slice(0, length))
    })
    for (const output of [...cutOff, ...foreign, ...foreign.map((text) => text + END)])
      assert.throws(
        () => command.parse(output),
        /^Jarvis does not understand the output of/,
        output,
      )
  })
}

probes('a log without files is not a calm one', () => {
  assert.throws(
    () => commandTopics.journal.command.parse(recorded('journalctl/no-files')),
    /does not understand/,
  )
})

const healthWith = (answer: (path: string) => unknown) =>
  createHealth({
    read: async (path) => answer(path),
    clock: systemClock,
    canOperate: () => true,
    tokenIds: () => ['jarvis@pve!read'],
  })

probes('answers of Proxmox: a thin pool, and a job whose error has spaces', async () => {
  const { node } = healthWith(
    (path) =>
      JSON.parse(
        recorded(path.endsWith('lvmthin') ? 'proxmox/lvmthin' : 'proxmox/replication-failed'),
      ).data,
  )
  const [pool] = await node.thinPools('pve2')
  assert.equal(
    [pool?.name, pool?.data.toFixed(4), pool?.metadata.toFixed(4)],
    ['pve/data', '0.0072', '0.1068'],
  )
  const [job] = await node.replication('pve2')
  assert.equal(
    [job!.id, job!.guest, job!.failures, job!.reason?.code],
    ['101-0', 101, 1, 'no-snapshot'],
  )
})

probes('no probe of the API takes an answer of another shape for health', async () => {
  for (const answer of [null, '', 'OK', 0, ['text'], [{ other: 1 }]]) {
    const { node, cluster } = healthWith(() => answer)
    const reads = [
      ...Object.entries(node).map(([topic, read]) => [topic, () => read('pve')] as const),
      ...Object.entries(cluster),
    ]
    for (const [topic, read] of reads)
      assert.match(
        await read().then(JSON.stringify, String),
        'Could not read the answer of Proxmox',
        `${topic}: ${JSON.stringify(answer)}`,
      )
  }
})

probes.run()
