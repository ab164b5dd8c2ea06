/** Mails a summary of a conversation that changed something: by itself, by a button, or asked in words. */

import * as z from 'zod'
import type { ChatSession, ChatSessions } from '../../lib/assistant/chat/sessions.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { sessionSummary } from '../../views/report/session.ts'
import { mailPlace } from '../alerts/mail.ts'
import type { AppContext } from '../context.ts'
import { noFields } from '../http/fields.ts'
import { baseOf } from '../http/public-url.ts'
import { idFrom } from '../http/request.ts'
import { route } from '../http/route.ts'
import { type ReportContext, reportNow } from './report.ts'

export type SessionContext = ReportContext &
  Pick<AppContext, 'alerts' | 'tools'> & { sessions: ChatSessions }

const MOST_INCIDENTS = 50

/** Queues the summary for every channel that wants summaries. */
export const sendSummary = (app: SessionContext, session: ChatSession, base: string) => {
  const { sessions, alerts } = app
  const summary = summaryOf(app, session, base)
  const url = `${base}${paths.conversation(session.conversation)}`
  alerts.tell({ topic: 'session', severity: 'info', ...summary, url })
  sessions.markSent(session)
}

/** Sends the summaries of all sessions that have ended since the last call. */
export const sendSummaries = (app: SessionContext, base: string) => {
  for (const session of app.sessions.due()) sendSummary(app, session, base)
}

const summaryOf = (app: SessionContext, session: ChatSession, base: string) => {
  const { incidents, safety, tools, config } = app
  const overlaps = ({ openedAt }: { openedAt: number }) => openedAt <= session.endedAt
  return sessionSummary({
    session,
    actions: session.actions.flatMap((id) => tools.action(id) ?? []),
    incidents: [
      ...incidents.active(),
      ...incidents.ended({ endedSince: session.startedAt, limit: MOST_INCIDENTS }),
    ].filter((one) => overlaps(one) && one.severity !== 'info'),
    waiting: safety.approvals.waiting(),
    report: reportNow(app),
    place: mailPlace(app, base),
    timeZone: config.timeZone,
  })
}

export const send = route(
  {
    method: 'post',
    path: paths.conversationSummary(':id'),
    scope: 'operate',
    person: 'Only a person sends summaries; other programs can use the tool send_mail.',
    summary: 'Mails a summary of the conversation to the channels that want summaries.',
    params: { id: 'The number of the conversation.' },
    body: noFields,
    response: () => z.strictObject({ conversation: z.number(), actions: z.number() }),
    outcomes: {
      404: 'You have no conversation with this number.',
      409: 'No channel wants summaries, or nothing was said since the last one.',
    },
  },
  ({ c, caller, params, done }, app) => {
    const { conversation } = app.chat.read(idFrom(params.id), caller)
    const { sessions, alerts } = app
    if (!alerts.channels().some(({ topics }) => topics.includes('session')))
      throw new AppError('conflict', 'No channel wants summaries.', {
        next: 'Add a mail channel in Settings, Alerts.',
      })
    const session = sessions.since(conversation.id)
    sendSummary({ ...app, sessions }, session, baseOf(c, app))
    return done(paths.conversation(conversation.id), {
      says: 'The summary is on its way.',
      json: () => ({ conversation: conversation.id, actions: session.actions.length }),
    })
  },
)
