/** The summary of a conversation that changed something: as a mail with text and HTML, by rules alone. */
import { html } from 'hono/html'
import type { ChatSession } from '../../lib/assistant/chat/sessions.ts'
import { count, dateTime, duration, timeOfDay } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import type { Action } from '../../lib/tools/action-store.ts'
import {
  type MailPlace,
  MONO,
  mailButton,
  mailCell,
  mailFrame,
  mailHeading,
  mailLead,
  mailTable,
} from '../alerts/mail.ts'
import { shown } from '../components/safe-text.ts'
import { actionWords } from '../panels/event-sentences.ts'
import { type DailyReport, endedLine, figureText, linesOf, sentenceOf } from './daily.ts'
import { figures } from './mail.ts'

export type SessionInput = {
  session: ChatSession
  actions: readonly Action[]
  /** What was wrong at some time during the session. */
  incidents: readonly Incident[]
  waiting: readonly Pick<Approval, 'id' | 'tool' | 'label'>[]
  /** The cluster now. */
  report: DailyReport
  place: MailPlace
  timeZone: string
}

export type SessionSummary = { subject: string; text: string; html: string }

const MOST_ACTIONS = 30
const MOST_PROBLEMS = 6
const MAX_TITLE = 80

export const sessionSummary = (input: SessionInput): SessionSummary => {
  const { session, place, timeZone } = input
  const day = dateTime(session.endedAt, timeZone).slice(0, 10)
  const parts = partsOf(input)
  return {
    subject: `[${place.cluster}] Session Summary - ${day} - ${descriptionOf(input)}`,
    text: textOf(parts, input.report),
    html: mailOf(parts, input),
  }
}

/** What was done, or what the conversation was about. */
const descriptionOf = ({ session, actions }: SessionInput): string => {
  const [first, ...more] = actions
  if (!first) return cut(shown(session.title), MAX_TITLE)
  const others = more.length === 0 ? '' : ` and ${count(more.length, 'more action')}`
  return `${cut(actionWords(first), MAX_TITLE)}${others}`
}

type Line = { time: string; text: string; proof: string }
type Parts = {
  first: string
  span: string
  problems: string[]
  actions: Line[]
  pending: string[]
  recommended: string[]
}

const proven = (action: Action) => action.state === 'done' || action.state === 'warnings'

const partsOf = (input: SessionInput): Parts => {
  const { session, actions, incidents, waiting, report, timeZone } = input
  const time = (at: number) => timeOfDay(at, timeZone)
  const good = actions.filter(proven).length
  const running = actions.filter(({ state }) => state === 'running')
  return {
    first:
      actions.length === 0
        ? 'Nothing was changed.'
        : `${good} of ${count(actions.length, 'action')} done and checked.`,
    span: `${cut(shown(session.title), MAX_TITLE)}: ${count(session.questions, 'message')} from ${time(session.startedAt)} to ${time(session.endedAt)}, ${duration((session.endedAt - session.startedAt) / 1000)}.`,
    problems: linesOf(
      incidents,
      MOST_PROBLEMS,
      (one) =>
        one.endedAt === undefined ? `${sentenceOf(one)} It is not resolved yet.` : endedLine(one),
      (rest) => `Also: ${rest}`,
    ),
    actions: actions.slice(-MOST_ACTIONS).map((action) => ({
      time: time(action.startedAt),
      text: `${actionWords(action)}: ${action.state}`,
      proof: shown(action.text, ''),
    })),
    pending: [
      ...running.map((action) => `${actionWords(action)} still runs.`),
      ...waiting.map((one) => `The ${actionWords(one)} needs approval.`),
    ],
    recommended: report.lookAt.map(({ text, next }) => [text, next].filter(Boolean).join(' ')),
  }
}

const textOf = (parts: Parts, report: DailyReport): string => {
  const block = (title: string, lines: readonly string[], empty: string) => [
    '',
    title.toUpperCase(),
    ...(lines.length === 0 ? [empty] : lines.map((line) => `- ${line}`)),
  ]
  return [
    parts.first,
    parts.span,
    ...block('Problems found', parts.problems, 'None.'),
    ...block(
      'Actions',
      parts.actions.map(({ time, text, proof }) => `${time} ${text}. ${proof}`.trim()),
      'None.',
    ),
    ...block('The cluster now', [report.first, ...report.figures.map(figureText)], ''),
    ...block('Pending', parts.pending, 'Nothing.'),
    ...block('Recommended', parts.recommended, 'Nothing.'),
  ].join('\n')
}

const mailOf = (parts: Parts, { session, actions, report, place }: SessionInput): string => {
  const list = (title: string, lines: readonly string[]) =>
    lines.length === 0
      ? ''
      : html`${mailHeading(title)}${mailTable(lines.map((line) => mailCell(line)))}`
  return mailFrame(
    {
      tone: actions.every(proven) ? 'good' : 'warn',
      first: parts.first,
      place,
      why: 'You get this after a conversation in which something was changed, or on request.',
    },
    html`${mailLead(parts.span)}
${list('Problems found', parts.problems)}
${
  parts.actions.length === 0
    ? ''
    : html`${mailHeading('Actions')}${mailTable(
        parts.actions.map(
          ({ time, text, proof }) =>
            html`${mailCell(time, { tone: 'quiet', style: `${MONO};width:48px` })}${mailCell(html`<b>${text}</b>${proof ? html`<br>${proof}` : ''}`)}`,
        ),
      )}`
}
${mailHeading('The cluster now')}<p style="margin:0 0 8px">${report.first}</p>${figures(report)}
${list('Pending', parts.pending)}
${list('Recommended', parts.recommended)}
${place.base ? mailButton('Open the conversation', `${place.base}${paths.conversation(session.conversation)}`) : ''}`,
  )
}
