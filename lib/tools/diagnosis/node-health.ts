/** Shows what the probes know about a node. Reads nothing itself, so it wakes no sleeping disk. */
import * as z from 'zod'
import { age, duration, percent } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { ToolTopic } from '../../base/topic-words.ts'
import { paths } from '../../base/urls.ts'
import type { ProbeResults } from '../../cluster/probes/results.ts'
import type { DiskHealth, NodeCertificate, ThinPool } from '../../cluster/proxmox/health.ts'
import { type Fact, factOn, topicName } from '../../incidents/problems/fact-rules.ts'
import { degradedArrays, isDegraded } from '../../incidents/problems/subjects/disks.ts'
import { securityUpdates } from '../../incidents/problems/subjects/updates.ts'
import type { NodeTopic } from '../../incidents/problems/types.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { findNode, joinNames, nodeInput } from '../find-target.ts'
import { joinLines } from '../text-table.ts'

const MAX_ITEMS = 24

const part = (field: string, title: string, words: string, beside: string): ToolTopic => ({
  ...{ field, title, words, beside },
  of: ['node'],
  page: paths.nodes(),
})

export const nodeHealth = defineReadOnlyTool({
  name: 'node_health',
  title: 'Health of a node',
  description:
    'Disks with SMART, ZFS, RAID and thin pools, pending updates, certificates, failed services, replication and clock of one node.',
  topic: 'nodes',
  rules: {
    tier: {
      lowest: 'GREEN',
      highest: 'GREEN',
      reason: 'reads the state of disks, pools, certificates and services',
    },
    taint: 'if suspicious',
  },
  asked: [
    part('zfsPools', 'ZFS pools', 'zfs zpool rpool', 'pool health status degraded storage'),
    part('thinPools', 'Thin pools', 'thin thinpool thin_pool', 'usage full metadata'),
    part(topicName(degradedArrays), 'Degraded RAID arrays', 'raid mdadm', 'degraded array status'),
    part(
      'certificates',
      'Certificates',
      'certificate cert ssl tls',
      'expire expiring expiry valid run_out until',
    ),
    part('replication', 'Replication', 'replication replicate replica', 'job task failed status'),
    part('clockAhead', 'Clock', 'clock ntp time_sync time_in_sync', 'drift sync'),
  ],
  input: () => z.strictObject({ node: nodeInput }),
  read: async ({ snapshot, probes, clock }, { node }) => {
    const { name, reach } = findNode(snapshot(), node)
    const found = facts.map((read) => read(probes, name, clock.now()))
    return {
      text: joinLines([`${nameOf(name)} is ${reach}.`, ...found.map(({ line }) => line)]),
      data: { node: name, ...Object.fromEntries(found.map(({ topic, value }) => [topic, value])) },
    }
  },
})

const fact =
  <K extends NodeTopic>(
    reads: K,
    title: string,
    describe: (value: Fact<K>, now: number) => string,
  ) =>
  (probes: ProbeResults, node: string, now: number) => {
    const topic = topicName(reads)
    const probed = factOn(probes, reads, node)
    if (!probed.isKnown) {
      const why = probed.failure ? 'reading it failed' : 'not read lately'
      return { topic, value: null, line: `${title}: unknown (${why})` }
    }
    const value = describe(probed.value, now)
    return { topic, value, line: `${title}: ${value} (${age(probed.at, now)} ago)` }
  }

const each =
  <T>(describe: (item: T, now: number) => string) =>
  (items: T[], now: number): string => {
    const shown = items.slice(0, MAX_ITEMS).map((item) => describe(item, now))
    if (items.length > MAX_ITEMS) shown.push(`${items.length - MAX_ITEMS} more`)
    return shown.join('; ') || 'none'
  }

const describeDisk = ({ name, state, lifeLeft }: DiskHealth) =>
  `${nameOf(name)} ${state}${lifeLeft === undefined ? '' : `, ${percent(lifeLeft)} life left`}`

const failingFirst = (disks: DiskHealth[]) =>
  disks.toSorted((a, b) => Number(b.state === 'failing') - Number(a.state === 'failing'))

const describeThinPool = ({ name, data, metadata }: ThinPool) =>
  `${nameOf(name)} data ${percent(data)}, metadata ${percent(metadata)}`

const describeCertificate = ({ file, expiresAt }: NodeCertificate, now: number) =>
  `${nameOf(file)} ${expiresAt > now ? `expires in ${duration((expiresAt - now) / 1000)}` : 'has expired'}`

/** Proxmox tells the time in whole seconds. */
const describeClock = (aheadMs: number) =>
  Math.abs(aheadMs) < 2000
    ? 'right'
    : `${duration(Math.abs(aheadMs) / 1000)} ${aheadMs > 0 ? 'ahead' : 'behind'}`

const facts = [
  fact('disks', 'Disks (SMART)', (disks, now) => each(describeDisk)(failingFirst(disks), now)),
  fact(
    'zfsPools',
    'ZFS pools',
    each((pool) => `${nameOf(pool.name)} ${nameOf(pool.health)}`),
  ),
  fact('thinPools', 'Thin pools', each(describeThinPool)),
  fact(degradedArrays, 'Degraded RAID arrays', (arrays) =>
    joinNames(arrays.filter(isDegraded).map(({ name }) => name)),
  ),
  fact('updates', 'Waiting updates', String),
  fact(securityUpdates, 'Security updates', String),
  fact('certificates', 'Certificates', each(describeCertificate)),
  fact('failedServices', 'Failed services of Proxmox', joinNames),
  fact('failedUnits', 'Failed units', joinNames),
  fact(
    'replication',
    'Replication',
    each((job) => `${nameOf(job.id)} ${job.failures > 0 ? 'fails' : 'ok'}`),
  ),
  fact('clockAhead', 'Clock', describeClock),
]
