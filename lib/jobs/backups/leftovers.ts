/** Finishes what approved jobs have left: deletes their copies, and lifts the protection of their backups. */

import { days, minutes, stopwatch } from '../../base/clock.ts'
import { errorText, toAppError } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import { textIn } from '../../base/sites.ts'
import type { AuditLog } from '../../safety/audit/audit-log.ts'
import type { KillSwitch } from '../../safety/kill-switch.ts'
import type { Jobs } from '../jobs.ts'
import { backupsKey } from '../steps/holds.ts'
import { removeCopy } from './copies/copies.ts'
import type { Copy } from './copies/store.ts'
import { type BackupProtection, release } from './protected-backups.ts'
import type { JobServices } from './services.ts'

export type RestoreLeftovers = {
  /** Does nothing while STOP is pressed. Never rejects. */
  removeLeftovers(): Promise<void>
  /** Copies that should be gone and are not, as sentences. */
  stuck(): string[]
}

export type LeftoverOptions = {
  jobs: Pick<Jobs, 'find' | 'whyHeld'>
  stop: Pick<KillSwitch, 'state'>
  auditLog: Pick<AuditLog, 'write'>
  log: Pick<Log, 'warn'>
}

/** A copy counts as stuck after this time even if no attempt is known, as during STOP. */
const DELETED_MS = minutes(5)
/** By then its storage or site is most likely gone. */
const GIVE_UP_MS = days(30)

/** `isNeeded`: its backup is still the way back of something. */
export const createLeftovers = (
  services: JobServices,
  options: LeftoverOptions,
  isNeeded: (due: BackupProtection) => boolean,
): RestoreLeftovers => {
  const { copies, protections, clock } = services
  const { jobs, stop, auditLog, log } = options
  const reasons = new Map<string, string>()
  const sinceStart = stopwatch(clock, clock.now())

  const deleteCopy = async (copy: Copy): Promise<void> => {
    const job = jobs.find(copy.job)
    if (stop.state().pressed || (job?.state === 'running' && !job.workEnd)) return
    try {
      await removeCopy(services, copy)
      reasons.delete(copy.marker)
    } catch (thrown) {
      const reason = errorText(toAppError(thrown))
      reasons.set(copy.marker, reason)
      log.warn('restores: a copy is not deleted yet', { vmid: copy.vmid, reason })
    }
  }

  const liftProtection = async (due: BackupProtection): Promise<void> => {
    const target = backupsKey(due.site, due.vmid)
    if (stop.state().pressed || jobs.whyHeld({ changes: [target], needs: [] })) return
    try {
      const backups = await release(services.siteOf(due.site), due)
      if (backups) protections.remove(due)
      for (const backup of backups ?? [])
        auditLog.write({
          who: 'Jarvis',
          kind: 'machine',
          from: '',
          what: 'backup.unprotect',
          args: { backup },
          target,
          verdict: 'run',
          outcome: 'ok',
        })
    } catch (thrown) {
      const reason = errorText(toAppError(thrown))
      log.warn('restores: a backup is still protected', { vmid: due.vmid, reason })
      if (clock.now() - due.until > GIVE_UP_MS) protections.remove(due)
    }
  }

  const isNumberTaken = ({ site, vmid }: Copy): boolean => {
    try {
      return services.siteOf(site).cluster.guest(vmid) !== undefined
    } catch {
      // Its site has been removed.
      return false
    }
  }

  const removeAll = async (): Promise<void> => {
    for (const copy of copies.open()) await deleteCopy(copy)
    for (const due of protections.due(clock.now())) if (!isNeeded(due)) await liftProtection(due)
    // The owner's new guest may get the number of a copy, and must not be overlooked as one.
    copies.forgetReplaced(clock.now() - DELETED_MS, isNumberTaken)
  }

  const isStuck = ({ job: id, marker }: Copy): boolean => {
    const job = jobs.find(id)
    if (job?.state === 'running') return false
    const waitedMs = Math.min(sinceStart(), clock.now() - (job?.endedAt ?? 0))
    return reasons.has(marker) || waitedMs > DELETED_MS
  }

  let removing = Promise.resolve()
  return {
    removeLeftovers() {
      // It rejects only if the database has been closed.
      removing = removing.then(removeAll).catch(() => undefined)
      return removing
    },
    stuck: () =>
      copies
        .open()
        .filter(isStuck)
        .map(({ site, vmid, node, marker }) =>
          textIn(
            site,
            `The copy ${vmid} on ${node} is not deleted yet. ${reasons.get(marker) ?? ''}`.trim(),
          ),
        ),
  }
}
