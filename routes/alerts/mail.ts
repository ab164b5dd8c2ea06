/** What mails need to know: where they come from, and the incident that a message is about. */

import { days } from '../../lib/base/clock.ts'
import { dayName } from '../../lib/base/format.ts'
import { hasSeveralSites } from '../../lib/cluster/sites/rows.ts'
import type { AlertMessage } from '../../lib/incidents/alerts/types.ts'
import { withoutLogLines } from '../../lib/incidents/problems/log-evidence.ts'
import { incidentMail, RECENT_DAYS } from '../../views/alerts/incident-mail.ts'
import { type MailPlace, messageMail } from '../../views/alerts/mail.ts'
import { shown } from '../../views/components/safe-text.ts'
import type { AppContext } from '../context.ts'
import { readTimeline, type TimelineSources } from '../incidents/timeline.ts'

export type MailContext = Pick<AppContext, 'clock' | 'config'> & {
  cluster: Pick<AppContext['cluster'], 'snapshot'>
}

export const mailPlace = (
  { cluster, clock, config }: MailContext,
  base: string | undefined,
): MailPlace => ({
  cluster: hasSeveralSites(cluster.snapshot())
    ? 'All sites'
    : shown(cluster.snapshot().cluster.name, 'Cluster'),
  date: dayName(clock.now(), config.timeZone),
  base,
})

export const createMailHtml =
  (app: MailContext & TimelineSources) =>
  (message: AlertMessage, base: string | undefined): string => {
    const { incidents, clock, config } = app
    const place = mailPlace(app, base)
    const incident = message.incident === undefined ? undefined : incidents.find(message.incident)
    if (!incident) return messageMail(message, place)
    const entries = readTimeline(app, incident.id)
    const repeats = incidents
      .ended({ object: incident.object, endedSince: clock.now() - days(RECENT_DAYS) })
      .filter(({ id, kind }) => kind === incident.kind && id !== incident.id).length
    return incidentMail({
      message,
      incident: config.repairs.logLinesInAlerts > 0 ? incident : withoutLogLines(incident),
      entries,
      repeats,
      place,
      timeZone: config.timeZone,
    })
  }
