import { join } from 'node:path'
import type { OnStop } from '../../base/cleanup.ts'
import { sealFormerAppSecrets } from '../../base/db/app-secrets.ts'
import { markMode } from '../../base/db/backup-files.ts'
import { openDb } from '../../base/db/db.ts'
import { createWriteFailures } from '../../base/db/disk-full.ts'
import { lockFolder } from '../../base/db/lock.ts'
import { logMigration, migrate, readMigrations } from '../../base/db/migrate.ts'
import { sealFormerTexts } from '../../base/db/stored-texts.ts'
import { deleteOldUpdateCopies } from '../../base/db/update-copies.ts'
import { createWriteBuffer } from '../../base/db/write-buffer.ts'
import { messageOf } from '../../base/errors.ts'
import { createBus } from '../../base/event-bus.ts'
import { createEvents } from '../../base/events/events.ts'
import type { Events } from '../../base/events/types.ts'
import { createSchedule } from '../../base/periodic/timer.ts'
import { createAuditLog } from '../../safety/audit/audit-log.ts'
import type { Needs } from './services.ts'

/** Locks the data folder and opens the database, with the bus and the schedule. */
export const openDatabase = async (
  { config, clock, log }: Needs<'config' | 'clock' | 'log'>,
  onStop: OnStop,
): Promise<Needs<'bus' | 'db' | 'buffer' | 'failure' | 'schedule'>> => {
  const { data, root, timeZone } = config
  const lock = await lockFolder(data, 'serve')
  onStop(() => lock.release())
  const bus = createBus<Events>((kind, error) =>
    log.error('bus: a listener failed', { kind, reason: messageOf(error) }),
  )
  const disk = createWriteFailures({ log, bus })
  const db = await openDb(join(data, 'jarvis.db'), {
    onRefused: disk.refused,
    onStored: disk.stored,
  })
  onStop(() => db.close())
  markMode(db, config.mode)
  logMigration(log, db, migrate(db, readMigrations(join(root, 'migrations'))))
  sealFormerTexts(db)
  sealFormerAppSecrets(db)
  const buffer = createWriteBuffer(db, { clock, onFailure: disk.refused })
  onStop(() => buffer.close())
  const schedule = createSchedule({ clock, log, db, timeZone })
  return { bus, db, buffer, failure: disk.failure, schedule }
}

/** The audit log and the event log. */
export const openLogs = (
  needs: Needs<'config' | 'clock' | 'log' | 'bus' | 'db' | 'buffer' | 'schedule' | 'records'>,
): Needs<'auditLog' | 'events'> => {
  const { config, clock, log, bus, db, buffer, schedule } = needs
  const { keep } = config
  const auditLog = createAuditLog({
    db,
    clock,
    log,
    keep,
    onBroken: ({ brokenAt = 0, why = 'changed' }) =>
      bus.emit('audit.broken', { row: brokenAt, why }),
  })
  schedule.at('audit: delete old rows', '7 3 * * *', () => auditLog.sweep())
  schedule.at('audit: verify the log', '37 4 * * *', () => auditLog.check('the nightly check'))
  const events = createEvents({ db, bus, clock, buffer, keep, copies: needs.records.copies })
  schedule.at('events: delete old ones', '17 3 * * *', () => events.sweep())
  schedule.at('db: delete old copies from before updates', '27 3 * * *', () =>
    deleteOldUpdateCopies(config.data, clock.now()),
  )
  return { auditLog, events }
}
