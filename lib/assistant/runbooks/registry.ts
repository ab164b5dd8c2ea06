/** The runbooks that come with the problems. */
import { kindInfo, kinds, type ProblemKind } from '../../incidents/problems/registry.ts'
import type { Repair } from '../../incidents/repairs/repair.ts'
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

const repairsOf = (kind: ProblemKind): readonly Repair[] => {
  const { repair, sequence } = kindInfo(kind)
  return sequence ?? (repair ? [repair] : [])
}

const usual = ordered.flatMap((kind) => kindInfo(kind).repair ?? [])
export const repairs: readonly Repair[] = [...new Set([...usual, ...ordered.flatMap(repairsOf)])]

export const runbooks: readonly Runbook[] = repairs.map((repair) => ({
  ...repair,
  kinds: ordered.filter((kind) => repairsOf(kind).includes(repair)),
}))

/** In the order in which they are tried. */
export const runbooksFor = (kind: ProblemKind): Runbook[] =>
  repairsOf(kind).map((repair) => runbooks[repairs.indexOf(repair)]!)
