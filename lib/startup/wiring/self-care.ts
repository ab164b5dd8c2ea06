/** What Jarvis does for itself: the nightly backup, the heartbeat, and the report of its own outage. */

import { isWithin, minutes } from '../../base/clock.ts'
import { backUpIfDue, NIGHTLY_BACKUP } from '../../base/db/backup-nightly.ts'
import { unlessFull } from '../../base/db/disk-full.ts'
import { lastOf } from '../../base/periodic/timer.ts'
import {
  HEARTBEAT,
  HEARTBEAT_URL,
  outageMessage,
  sendHeartbeat,
} from '../../incidents/alerts/heartbeat.ts'
import type { OwnFailure } from '../../incidents/problems/types.ts'
import type { Needs } from './services.ts'

type ForSelfCare = Needs<'config' | 'db' | 'clock' | 'log' | 'schedule' | 'auditLog' | 'secrets'> &
  Needs<'cluster' | 'incidents' | 'alerts' | 'failure'>

/** A restart or an update is shorter. */
const OUTAGE_MS = minutes(5)
/** A monitor that restarts is no problem. */
const MISSED_HEARTBEATS = 5

export const scheduleSelfCare = (services: ForSelfCare): void => {
  if (services.config.mode !== 'real') return
  if (services.config.backups.count > 0) scheduleBackup(services)
  scheduleHeartbeat(services)
  const { fallback } = services.config
  if (fallback)
    services.incidents.watchOwn(() => [{ part: 'configuration', text: fallback.reason }])
}

const failureOf = ({ schedule }: ForSelfCare, name: string, part: OwnFailure['part']) => {
  const text = schedule.list().find((task) => task.name === name)?.lastResult ?? 'ok'
  return text === 'ok' ? [] : [{ part, text }]
}

const scheduleBackup = (services: ForSelfCare): void => {
  const { config, clock, schedule, auditLog, incidents } = services
  // Every hour, so that a night that failed or was missed is made up for.
  schedule.every(NIGHTLY_BACKUP, { cron: '42 * * * *', timeZone: config.timeZone }, async () => {
    const file = await backUpIfDue(config, clock.now())
    if (!file) return
    auditLog.write({
      who: 'jarvis',
      kind: 'jarvis',
      from: 'local',
      what: 'database.backup',
      args: { file, ...(config.backups.withSecrets && { with: 'secrets' }) },
      verdict: 'run',
      outcome: 'ok',
    })
  })
  incidents.watchOwn(() => failureOf(services, NIGHTLY_BACKUP, 'backup'))
}

const scheduleHeartbeat = (services: ForSelfCare): void => {
  const { config, clock, log, db, schedule, secrets, cluster, alerts, incidents } = services
  // The task runs without an address too: its last run is the last sign of life.
  let lastAlive = lastOf(db, HEARTBEAT).lastRun
  const startedAt = clock.now()
  let missed = 0

  const reportOutage = () => {
    const from = lastAlive
    lastAlive = undefined
    if (from === undefined || startedAt - from < OUTAGE_MS) return
    const message = outageMessage(from, startedAt, config.timeZone)
    log.warn(`serve: ${message.subject}`)
    unlessFull(
      () => alerts.tell(message),
      () => 0,
    )
  }
  const isPolling = (): boolean => {
    const { at, failure, limit } = cluster.snapshot().parts.resources
    return at !== undefined && !failure && isWithin(at, limit, clock.now())
  }

  const beat = async () => {
    reportOutage()
    if (!isPolling() || !secrets.has(HEARTBEAT_URL)) return
    // The monitor has to raise the alarm that Jarvis may be unable to store or deliver.
    if (services.failure() !== undefined || alerts.isCutOff()) return
    missed += 1
    await sendHeartbeat(secrets.read(HEARTBEAT_URL, { usedBy: 'heartbeat', isUrgent: true })!)
    missed = 0
  }
  schedule.every(HEARTBEAT, { seconds: 60 }, beat, { storesEveryRun: true })
  incidents.watchOwn(() =>
    missed >= MISSED_HEARTBEATS ? failureOf(services, HEARTBEAT, 'heartbeat') : [],
  )
}
