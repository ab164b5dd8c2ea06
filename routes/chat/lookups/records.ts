/** The audit log, the daily report and the memory of the assistant. */

import { listUrgentButtons } from '../../../lib/assistant/chat/intents/incidents.ts'
import { LAST_NIGHT } from '../../../lib/assistant/chat/intents/languages/en-messages.ts'
import { runsOf } from '../../../lib/assistant/chat/lookups/backups.ts'
import type { Asked, Lookup } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { asLines, inFull, plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { paths } from '../../../lib/base/urls.ts'
import { whenOf } from '../../../views/cluster/time-range.ts'
import type { RouteServices } from '../../context.ts'
import { type ReportContext, reportNow } from '../../report/report.ts'
import { byKey, momentOf } from './by-key.ts'

export const recordLookups = (
  app: ReportContext & Pick<RouteServices, 'auditLog' | 'memory' | 'jobs' | 'version'>,
): Lookup[] => {
  const auditOf = (asked: Asked, target?: string): string => {
    if (asked.reader?.caller.scope === 'view') return 'The audit log needs the right to operate.'
    const text = asked.says('login logged_in logging_in signed_in') ? 'login' : undefined
    const wanted = { target, text, since: asked.span?.from, until: asked.span?.to }
    const lines = app.auditLog.find(wanted, { limit: 8 }).actions.map(({ head, ends }) => {
      const outcome = ends.at(-1)?.outcome ?? head.outcome ?? head.verdict
      return `${whenOf(head.at, momentOf(asked))} ${plainText(`${head.who}: ${head.what} ${head.target ?? ''}`)}, ${plainText(outcome)}`
    })
    return lines.length > 0
      ? asLines(`The newest entries (the page has all)`, lines)
      : `The audit log has no such entry.${text ? ' A first visit or an invitation is not listed as a login.' : ''}`
  }

  return [
    {
      title: 'Audit log',
      words:
        'audit audit_log login logged_in logging_in signed_in who_did who_changed who_pressed who_deleted who_approved',
      weak: 'somebody someone anybody anyone',
      beside: 'change changed setting stop stop_button',
      page: paths.audit(),
      isOnlyOnPage: true,
      knowsPast: true,
      tainted: true,
      all: (asked) => auditOf(asked),
      ...byKey(auditOf),
    },
    {
      title: 'Version of Jarvis',
      words: 'jarvis_version version_of_jarvis your_version version_are_you',
      page: paths.help(),
      all: () => `I am Jarvis ${app.version}.`,
    },
    {
      title: 'Jobs',
      covers: ['job_status'],
      words: 'your_job',
      claims:
        /\bwhat (are|r) (you|u) (doing|working on|up to|busy)|\b(any|which|what) jobs? (are |is )?(running|going)/,
      page: paths.activity({ show: 'jobs' }),
      tainted: true,
      all(asked) {
        const lines = app.jobs
          .list({ limit: 8 })
          .map(
            (job) =>
              `${whenOf(job.startedAt, momentOf(asked))}, ${job.state}. ${plainText(job.title)}`,
          )
        return lines.length > 0
          ? asLines('My newest jobs (the page has all)', lines)
          : 'I have not run a job yet.'
      },
    },
    {
      title: 'Report',
      covers: ['daily_report'],
      words: 'daily_report morning_report briefing digest',
      claims: LAST_NIGHT,
      page: paths.dailyReport(),
      knowsPast: true,
      tainted: true,
      all(asked) {
        const { first, lookAt, happened, jarvis } = reportNow(app)
        const open = lookAt.map(({ text, next }) => inFull(`${text} ${next}`))
        return [
          `Now: ${inFull(first)}`,
          happened.length > 0
            ? asLines('In the last 24 hours', happened.map(inFull))
            : 'No incident has ended in the last 24 hours.',
          asked.span && `Backups: ${runsOf(asked)}`.trim(),
          open.length > 0 && asLines('These need attention', open),
          inFull(jarvis),
        ]
          .filter(Boolean)
          .join('\n\n')
      },
      offers: listUrgentButtons,
    },
    {
      title: 'Assistant memory',
      covers: ['memory_search'],
      words: 'you_remember you_remembered you_learned your_memory',
      page: paths.memory(),
      tainted: true,
      all({ reader }) {
        if (reader?.caller.scope === 'view') return 'The memory needs the right to operate.'
        const lines = app.memory
          .listAll()
          .filter(({ tier }) => tier === 'preference' || tier === 'fact')
          .map(({ text }) => plainText(text))
        return lines.length > 0
          ? asLines('Preferences and facts', lines)
          : 'I remember no preference and no fact.'
      },
    },
  ]
}
