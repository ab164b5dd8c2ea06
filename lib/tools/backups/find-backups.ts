/** What the tools for restores share: their arguments, and how they find a backup. */
import * as z from 'zod'
import { dateTime } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { isSavedState, isUnfinished, isUsableBackup } from '../../cluster/proxmox/storage.ts'
import { readIdentity } from '../../jobs/backups/ownership.ts'
import type { Backup } from '../../jobs/backups/plan.ts'
import { outcomeOf } from '../../jobs/backups/retention.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { storageInput } from '../guests/backup.ts'
import { type FoundBackup, type GuestOnNode, listOnAllNodes, listOnNode } from '../guests/impact.ts'
import { clusterJobsOf } from '../start-job.ts'

export const backupInput = z
  .string()
  .regex(/^[A-Za-z][\w.-]*:backup\/[\w./:+-]{1,200}$/, 'expected a volume such as local:backup/…')
  .optional()
  .meta({ description: 'Volume of the backup. Default: the newest good one.' })

export const placeInput = {
  node: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/, 'expected the name of a node')
    .optional(),
  storage: storageInput
    .optional()
    .meta({ description: 'For its disks. Default: where they were.' }),
}

export const skipInput = z
  .array(z.string().max(100))
  .max(50)
  .optional()
  .meta({ description: 'Checks that cannot pass without a network.' })

/** Throws for a name that is none of `names`: a typing mistake would leave nothing out. */
export const requireChecks = (skip: readonly string[], names: readonly string[]): void => {
  const unknown = skip.find((one) => !names.some((n) => n.toLowerCase() === one.toLowerCase()))
  if (unknown === undefined) return
  throw refusal(
    'target',
    'not-found',
    `There is no check ${harmless(unknown)}.`,
    `Active checks: ${harmless(names.join(', '), 300) || 'none'}.`,
  )
}

const backupOf = ({ volid, ctime = 0, size = 0, node }: FoundBackup): Backup => ({
  node,
  volid,
  at: ctime * 1000,
  size,
})

/** The named backup, or all good ones but saved states, the newest first. Throws if there is none. `isPinned`: only those that the node sees. */
export const findBackups = async (
  context: ToolContext,
  where: GuestOnNode & { isPinned?: boolean },
  volid?: string,
): Promise<[Backup, ...Backup[]]> => {
  const { found, unread } = await (where.isPinned ? listOnNode : listOnAllNodes)(context, where)
  const chosen = found.filter((row) =>
    volid ? row.volid === volid : isUsableBackup(row) && !isSavedState(row),
  )
  const [first, ...rest] = chosen
  if (first && isUnfinished(first))
    throw refusal('backup', 'conflict', `${harmless(volid, 200)} is unfinished.`)
  if (first) return [backupOf(first), ...rest.map(backupOf)]
  const what = volid ? `no backup ${harmless(volid, 200)}` : 'no good backup'
  const who = where.isPinned ? where.node : 'Jarvis'
  throw unread.length > 0
    ? refusal(
        'backup',
        'unreachable',
        `${who} sees ${what} of ${where.vmid}, and cannot read ${unread.join(', ')}.`,
        'If its node or server sleeps, wake it and try again.',
      )
    : refusal('backup', 'not-found', `${who} sees ${what} of ${where.vmid}.`, 'See /backups.')
}

/** The configuration of each is read. */
const MOST_FOREIGN = 10

/**
 * The first `most` that are not of another guest with this number. If all are, it returns them for the
 * caller to refuse.
 */
export const withoutForeign = async (
  context: ToolContext,
  original: GuestRef,
  backups: readonly Backup[],
  { node, most }: { node: string; most: number },
): Promise<Backup[]> => {
  if (backups.length === 1) return [...backups]
  const { site } = clusterJobsOf(context)
  const guest = await readIdentity(site, original)
  const own: Backup[] = []
  for (const backup of backups.slice(0, most + MOST_FOREIGN)) {
    await site.owners.read([{ ...backup, node: backup.node ?? node }])
    if (site.owners.of(backup, guest) !== 'foreign') own.push(backup)
    if (own.length === most) break
  }
  return own.length > 0 ? own : backups.slice(0, 1)
}

/** Those that have failed their test come last. */
export const likelyFirst = (
  context: ToolContext,
  vmid: number,
  backups: readonly Backup[],
): Backup[] => {
  const { clusterJobs, site } = clusterJobsOf(context)
  const tests = clusterJobs.tests.of(site.id, vmid)
  const hasFailed = (one: Backup): number => Number(outcomeOf(tests, one) === 'failed')
  return backups.toSorted((a, b) => hasFailed(a) - hasFailed(b))
}

export const listTestWarnings = (context: ToolContext, vmid: number, backup: Backup): string[] => {
  const { clusterJobs, site } = clusterJobsOf(context)
  return outcomeOf(clusterJobs.tests.of(site.id, vmid), backup) === 'failed'
    ? ['This backup has failed its restore test, so the guest may not work afterwards']
    : []
}

/** The time is absolute, because the card may be read a day later. */
export const describeBackup = (context: ToolContext, { volid, at }: Backup): string =>
  `${harmless(volid, 200)}, of ${dateTime(at, clusterJobsOf(context).clusterJobs.timeZone)}`
