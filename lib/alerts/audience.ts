/** Which topics deliver an incident. */
import type { ProblemKind } from '../incidents/problem-kinds.ts'
import type { Incident } from '../incidents/store.ts'
import type { Topic } from './types.ts'

/** Warnings of these kinds say that something may fail later; every other kind has failed already. */
const ADVICE: ReadonlySet<ProblemKind> = new Set([
  'quorum.thin',
  'node.down',
  'node.cpu',
  'node.memory',
  'node.disk',
  'node.swap',
  'node.io-wait',
  'node.log',
  'node.maintenance',
  'node.no-evidence',
  'guest.disk',
  'guest.memory',
  'guest.no-backup',
  'disk.worn',
  'pool.full',
  'storage.disabled',
  'storage.full',
  'storage.filling',
  'samba.open',
  'updates.security',
  'updates.waiting',
  'updates.none',
  'ssh.passwords',
  'firewall.off',
])

/** A channel gets the incident if it has one of them. */
export const topicsOf = ({ severity, kind }: Pick<Incident, 'severity' | 'kind'>): Topic[] => {
  if (severity === 'info') return []
  if (severity === 'crit') return ['critical']
  return ADVICE.has(kind) ? ['warning'] : ['warning', 'failure']
}
