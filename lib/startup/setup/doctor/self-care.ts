/** Checks how the nightly backup and the heartbeat ended last. */

import type { Config } from '../../../base/config/config.ts'
import { NIGHTLY_BACKUP } from '../../../base/db/backup-nightly.ts'
import type { Db } from '../../../base/db/db.ts'
import { lastOf } from '../../../base/periodic/timer.ts'
import { HEARTBEAT } from '../../../incidents/alerts/heartbeat.ts'
import { bad, type DoctorFinding, warn } from './finding.ts'

export const checkTasks = (db: Db, { backups }: Config): DoctorFinding[] => {
  const [backup = 'ok', heartbeat = 'ok'] = [NIGHTLY_BACKUP, HEARTBEAT].map(
    (task) => lastOf(db, task).lastResult,
  )
  const findings: DoctorFinding[] = []
  if (backup !== 'ok' && backups.count > 0)
    findings.push(
      bad(
        'nightly backup',
        backup,
        'Make room, or correct backups.folder. It is tried every hour.',
      ),
    )
  if (heartbeat !== 'ok')
    findings.push(warn('heartbeat', heartbeat, 'jarvis secret set heartbeat-url'))
  return findings
}
