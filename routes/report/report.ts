/** The daily report of this moment. The same report is sent once a day. */

import { days } from '../../lib/base/clock.ts'
import type { EventKind } from '../../lib/base/events/types.ts'
import { isOutage } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import { selectDown } from '../../views/checks/down.ts'
import { wordsOf } from '../../views/panels/event-sentences.ts'
import { type DailyReport, reportOf, reportText } from '../../views/report/daily.ts'
import { reportMail } from '../../views/report/mail.ts'
import { mailPlace } from '../alerts/mail.ts'
import type { AppContext } from '../context.ts'
import { listUnused } from '../help/unused.ts'

export type ReportContext = Pick<
  AppContext,
  | 'checks'
  | 'cluster'
  | 'incidents'
  | 'safety'
  | 'events'
  | 'llm'
  | 'clock'
  | 'config'
  | 'projects'
  | 'environments'
  | 'claude'
>

const CHANGES: EventKind[] = [
  'guest.appeared',
  'guest.vanished',
  'guest.moved',
  'guest.renamed',
  'node.appeared',
  'node.vanished',
]

export const reportNow = (app: ReportContext): DailyReport => {
  const { cluster, incidents, safety, events, llm, clock } = app
  const since = clock.now() - days(1)
  return reportOf({
    snapshot: cluster.snapshot(),
    problems: incidents.problems(),
    leftAlone: incidents.active().filter((one) => one.isLeftAlone && isOutage(one)),
    downChecks: selectDown(app.checks.list(), app.incidents.isTurnedOff),
    ended: incidents.ended({ endedSince: since, limit: 100 }),
    changes: events
      .query({ since, kinds: CHANGES, limit: 1000 })
      .map(({ kind, payload }) => wordsOf(kind, payload)),
    projectChanges: listUnused(app).includes('environments')
      ? []
      : app.projects.changesSince(since),
    waiting: safety.approvals.countWaiting(),
    actions: events.query({ since, kinds: ['action.finished'], limit: 1000 }).length,
    spent: llm.costs().today.usd,
  })
}

/** Queues the report for every channel that wants it. `base`: the address of Jarvis. */
export const sendReport = (
  app: ReportContext & Pick<AppContext, 'alerts'>,
  base: string,
): number => {
  const report = reportNow(app)
  return app.alerts.tellReport({
    topic: 'report',
    severity: 'info',
    subject: report.subject,
    text: reportText(report),
    html: reportMail(report, mailPlace(app, base), app.config.report.at),
    url: `${base}${paths.dailyReport()}`,
  })
}
