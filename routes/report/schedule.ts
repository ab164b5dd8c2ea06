import type { Needs } from '../../lib/startup/wiring/services.ts'
import { sendReport } from './report.ts'
import { type SessionContext, sendSummaries } from './session.ts'

/** Schedules the daily report and the summaries of sessions. */
export const scheduleReports = (services: SessionContext & Needs<'schedule'>) => {
  const base = () => services.alerts.link('') ?? ''
  services.schedule.every('chat: send summaries of sessions', { seconds: 60 }, () =>
    sendSummaries(services, base()),
  )
  const { report, timeZone } = services.config
  const [hour, minute] = report.at.split(':').map(Number)
  if (minute === undefined) return
  services.schedule.every(
    'report: send the daily report',
    { cron: `${minute} ${hour} * * *`, timeZone },
    () => sendReport(services, base()),
  )
}
