/** What happened, newest first, in one sentence each. */
import { html } from 'hono/html'
import type { Severity } from '../../lib/base/events/types.ts'
import { dateTime } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { signOf } from '../cluster/event-list.ts'
import { moment } from '../components/labels.ts'
import { iso, jsonOf, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { domId } from '../components/safe-text.ts'
import type { TextColumn } from '../components/text-table.ts'
import type { Html } from '../layout.ts'
import { wordsOf } from './event-sentences.ts'
import { historyOf, isNews } from './history.ts'
import type { Drawn, EventLine, Model, Panel, PanelData } from './types.ts'

export type EventPanelRow = {
  id: string
  at: string
  iso: string
  severity: Severity
  words: string
  kind: string
  href: string | undefined
  /** `14:31:40` today, `18 Nov` before. */
  when: string
}

type EventsModel = Model<EventPanelRow> & { events: EventLine[] }

const MOST_ROWS = 25
const MOST_IN_JSON = 50

const model = (_: ClusterSnapshot, extra: PanelData): EventsModel => ({
  events: extra.events,
  rows: historyOf(extra.events)
    .slice(0, MOST_ROWS)
    .map(({ key, at, severity, text, kind, href }) => ({
      id: domId('event', key),
      at: moment(at, extra),
      iso: iso(at),
      severity,
      words: text,
      kind,
      href,
      when: whenOf(at, extra),
    })),
  frame: frameOf({
    name: 'events',
    title: 'Events',
    // Stored by Jarvis and read when it is shown, so it is never stale.
    part: { at: extra.now, limit: Number.POSITIVE_INFINITY },
    moment: extra,
    rows: extra.events.filter(isNews).length,
    count: '',
    empty: 'No events.',
  }),
})

const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ')

const whenOf = (at: number, { now, timeZone }: PanelData) => {
  const full = dateTime(at, timeZone)
  if (full.slice(0, 10) === dateTime(now, timeZone).slice(0, 10)) return full.slice(11)
  return `${Number(full.slice(8, 10))} ${MONTHS[Number(full.slice(5, 7)) - 1]}`
}

const eventRow = (r: Drawn<EventPanelRow>): Html => {
  const time = html`<time datetime="${r.iso}">${r.when}</time>`
  const words = r.href ? html`<a href="${r.href}">${r.words}</a>` : r.words
  return html`<li id="${r.id}" data-severity="${r.severity}">${time}${signOf(r.severity, r.kind)}<p>${words}</p></li>
`
}

export const eventJson = (e: EventLine) => ({
  id: e.id,
  at: iso(e.at),
  kind: e.kind,
  severity: e.severity,
  subject: e.subject ?? null,
  words: wordsOf(e.kind, e.payload).replace(/\u2009/g, ' '),
  payload: e.payload,
})

const columns: TextColumn<EventPanelRow>[] = [
  { head: 'Time', text: (r) => r.at },
  { head: 'Severity', text: (r) => r.severity },
  { head: 'Event', text: (r) => r.words, most: 160 },
]

export const events = {
  name: 'events',
  title: 'Events',
  topic: false,
  model,
  html: (m) =>
    section(
      m.frame,
      html`<ol class="feed" tabindex="0" aria-label="What happened, newest first">
${m.rows.map(eventRow)}</ol>`,
      { action: html`<a class="quiet dim" href="${paths.activity()}">all activity</a>` },
    ),
  row: eventRow,
  // The single events are in the JSON alone.
  compared: (m) => ({ ...m, events: [] }),
  text: (m) => textOf(m.frame, columns, m.rows),
  json: (m) => jsonOf(m.frame, m.events.slice(0, MOST_IN_JSON).map(eventJson)),
} satisfies Panel<EventsModel>
