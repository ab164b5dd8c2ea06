/** Which backups a `prune-backups` rule keeps, and how many may be protected. Follows pve-storage. */
import { days } from '../../lib/base/clock.ts'
import { pairs } from '../proxmox/parameters.ts'
import type { Kind, Node, Storage, Volume } from './types.ts'
import { stamp } from './volumes.ts'

/** The period that a backup belongs to, in the order in which the options apply. Nodes run on UTC. */
const PERIODS: Record<string, (at: number) => string | number> = {
  'keep-last': (at) => at,
  'keep-hourly': (at) => stamp(at).slice(0, 13),
  'keep-daily': (at) => stamp(at).slice(0, 10),
  // Weeks begin on Monday, and 1970 began on a Thursday.
  'keep-weekly': (at) => Math.floor((at + days(3)) / days(7)),
  'keep-monthly': (at) => stamp(at).slice(0, 7),
  'keep-yearly': (at) => stamp(at).slice(0, 4),
}

export const ruleOf = ({ options }: Storage): string =>
  String(options['prune-backups'] ?? 'keep-all=1')

/** The sum of the `keep-` values; 0 if the rule keeps all. */
export const limitOf = (rule: string): number => {
  const { 'keep-all': all, ...counts } = pairs(rule)
  return all === '1' ? 0 : Object.values(counts).reduce((sum, count) => sum + Number(count), 0)
}

/** Newest first. Proxmox groups by type and VMID alone, whichever cluster made the backup. */
export const groupOf = (storage: Storage, node: Node, kind: Kind, vmid: number): Volume[] =>
  storage.volumes
    .filter((one) => one.vmid === vmid && one.subtype === kind)
    .filter((one) => (one.node ?? node.name) === node.name)
    .sort((a, b) => b.at - a.at)

/** The backups of a group that the rule removes. Protected ones stay, and do not count. */
export const prunedBy = (rule: string, group: Volume[]): Volume[] => {
  if (limitOf(rule) === 0) return []
  const candidates = group.filter((one) => !one.protected)
  const kept: Volume[] = []
  const decided = new Set<Volume>()
  for (const [option, periodOf] of Object.entries(PERIODS)) {
    const count = Number(pairs(rule)[option] ?? 0)
    const covered = new Set(kept.map(({ at }) => periodOf(at)))
    const periods = new Set<string | number>()
    for (const backup of candidates) {
      const period = periodOf(backup.at)
      if (decided.has(backup) || covered.has(period)) continue
      if (!periods.has(period)) {
        if (periods.size >= count) break
        periods.add(period)
        kept.push(backup)
      }
      decided.add(backup)
    }
  }
  return candidates.filter((one) => !kept.includes(one))
}

/** Without `max-protected-backups`, the limit is five, and none with Datastore.Allocate. */
export const whyNotProtected = (
  { name, options }: Storage,
  group: Volume[],
  mayAllocate: boolean,
): string | undefined => {
  const most = Number(options['max-protected-backups'] ?? (mayAllocate ? -1 : 5))
  return most >= 0 && group.filter((one) => one.protected).length >= most
    ? `The number of protected backups per guest is limited to ${most} on storage '${name}'`
    : undefined
}
