/** The runbooks that come with the problems. */
import { kindInfo, kinds, type ProblemKind } from '../problems/registry.ts'
import type { Runbook } from './types.ts'

/** Scripts may rely on the order of these in the JSON of `/runbooks`. Others follow without an entry. */
const FIRST: readonly ProblemKind[] = [
  'guest.crashed',
  'guest.stopped',
  'node.restarted',
  'guest.io-error',
  'guest.panicked',
  'guest.locked',
  'guest.memory',
  'guest.crash-loop',
  'guest.disk',
  'node.lost',
  'node.silent',
  'node.api',
  'cluster.unreachable',
  'service.failed',
  'node.log',
  'clock.wrong',
  'certificate.expiring',
  'certificate.key',
  'network.hangs',
  'docker.blocks',
  'disk.hidden',
  'share.silent',
  'container.unhealthy',
  'backup.failed',
  'replication.failed',
  'storage.away',
  'node.no-evidence',
]

const ordered = [...new Set([...FIRST, ...kinds])]

export const runbooks: readonly Runbook[] = [
  ...new Set(ordered.flatMap((kind) => kindInfo(kind).repair ?? [])),
].map((repair) => ({
  ...repair,
  kinds: ordered.filter((kind) => kindInfo(kind).repair === repair),
}))
