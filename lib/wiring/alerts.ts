import { type Alerts, type AlertsOptions, createAlerts } from '../alerts/alerts.ts'
import { removeDevicesWithAccount } from '../alerts/devices-of-removed.ts'
import type { OnStop } from '../base/cleanup.ts'
import type { Needs } from './services.ts'

type ForAlerts = Needs<'config' | 'clock' | 'log' | 'db' | 'bus' | 'schedule'> &
  Needs<'auditLog' | 'secrets' | 'incidents'>

/** Messages to people outside of the pages. */
export const openAlerts = (
  { config, clock, log, db, bus, schedule, auditLog, secrets, incidents }: ForAlerts,
  { repairStatus, mailHtml }: Required<Pick<AlertsOptions, 'repairStatus' | 'mailHtml'>>,
  onStop: OnStop,
): Alerts => {
  const alerts = createAlerts({
    db,
    clock,
    log,
    bus,
    timeZone: config.timeZone,
    findIncident: incidents.find,
    problems: incidents.problems,
    activeIncidents: incidents.active,
    repairStatus,
    notesAbout: incidents.keptNotes.about,
    isOnHold: incidents.isOnHold,
    secret: (name, usedBy) => secrets.read(name, { usedBy, isUrgent: true }),
    storeSecret: secrets.set,
    mailHtml,
  })
  onStop(() => alerts.close())
  onStop(removeDevicesWithAccount({ alerts, secrets, auditLog, bus }))
  schedule.at('alerts: delete old ones', '57 4 * * *', () => alerts.sweep())
  return alerts
}
