/** The mail about one incident: what is wrong or was, what happened when, and what to do. */
import { html } from 'hono/html'
import { count, dateTime } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { AlertMessage } from '../../lib/incidents/alerts/types.ts'
import type { Incident, IncidentLogEntry } from '../../lib/incidents/store.ts'
import { shown } from '../components/safe-text.ts'
import { rowText, timelineOf } from '../incidents/story.ts'
import type { Html } from '../layout.ts'
import {
  type MailPlace,
  type MailTone,
  MONO,
  mailButton,
  mailCell,
  mailFrame,
  mailHeading,
  mailLead,
  mailTable,
  tones,
  WHY,
} from './mail.ts'

export type IncidentMail = {
  message: Pick<AlertMessage, 'topic' | 'subject' | 'text' | 'url' | 'stopUrl' | 'isClosed'>
  incident: Incident
  /** The oldest first. */
  entries: readonly IncidentLogEntry[]
  /** Other incidents of this kind on the object within `RECENT_DAYS`. */
  repeats?: number
  place: MailPlace
  timeZone: string
}

const MOST_ENTRIES = 8
export const RECENT_DAYS = 14

export const incidentMail = ({
  message,
  incident,
  entries,
  repeats = 0,
  place,
  timeZone,
}: IncidentMail): string => {
  const { endedAt, seenSince, evidence, severity } = incident
  const time = (at: number) => dateTime(at, timeZone).slice(11)
  const isOver = message.topic === 'over'
  const endTone = message.isClosed ? 'info' : 'good'
  const page = paths.incident(incident.id)
  const link = message.url ?? (place.base && `${place.base}${page}`)
  const lead = message.text.split('\n')
  return mailFrame(
    {
      tone: isOver ? endTone : severity,
      first: `${shown(message.subject)}.`,
      place,
      stopUrl: message.stopUrl,
      why: isOver ? WHY : WHY_OPEN[severity],
    },
    html`${mailLead(shown(lead.join(' '), '') || `Since ${time(seenSince)}.`)}
${isOver && endedAt !== undefined ? phases(incident, entries, time) : ''}
${evidence.length > 0 ? html`${mailHeading('Evidence')}${mailTable(evidence.map((e) => html`${mailCell(shown(e.label), { tone: 'quiet', style: 'width:150px' })}${mailCell(shown(e.value))}`))}` : ''}
${mailHeading('Timeline', incident.times > 1 ? `reopened ${count(incident.times - 1, 'time')}` : '')}
${mailTable(
  timelineOf(entries)
    .slice(-MOST_ENTRIES)
    .map(
      (e) =>
        html`${mailCell(time(e.at), { tone: 'quiet', style: `${MONO};width:80px` })}${mailCell(rowText(e))}`,
    ),
)}
${repeats > 0 ? html`${mailHeading('Recurring incident')}<p style="margin:0">This happened ${repeats + 1} times in ${RECENT_DAYS} days.</p>` : ''}
${link ? mailButton(link.endsWith(page) ? 'View incident' : 'Review the approval', link) : ''}`,
  )
}

const WHY_OPEN = {
  info: '',
  warn: WHY,
  crit: 'This alert is critical. Reminders follow until it is resolved, or you act on it or leave it alone.',
}

/** Well, wrong, being repaired, well again: the widths are fixed, the times are true. */
const phases = (
  { seenSince, endedAt = seenSince }: Incident,
  entries: readonly IncidentLogEntry[],
  time: (at: number) => string,
): Html => {
  const repair = entries.find((e) => e.what === 'action' && e.at > seenSince && e.at < endedAt)
  const parts: [words: string, at: number | undefined, colour: string, tone?: MailTone][] = [
    ['OK', undefined, '#33839f'],
    ['Detected', seenSince, tones.crit, 'crit'],
    ...(repair ? [['Repairing', repair.at, '#8fa3b0'] as [string, number, string]] : []),
    ['Resolved', endedAt, tones.good, 'good'],
  ]
  const width = `${Math.floor(100 / parts.length)}%`
  return html`<table role="presentation" width="100%" cellpadding="0" cellspacing="0"><tr>${parts.map(([, , colour]) => html`<td width="${width}" style="height:12px;font-size:0;background:${colour}">&nbsp;</td>`)}</tr>
<tr>${parts.map(([words, at, , tone]) => html`<td class="${tone ?? ''}" valign="top" style="padding-top:4px;font-size:13px;${tone ? `color:${tones[tone]};font-weight:bold` : ''}">${words}${at === undefined ? '' : html`<br><span class="quiet" style="${MONO};font-weight:normal;color:#55636f">${time(at)}</span>`}</td>`)}</tr></table>`
}
