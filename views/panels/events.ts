/** What happened, newest first, in one sentence each. */
import { html } from 'hono/html'
import { dateTime } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { Severity } from '../../lib/events/types.ts'
import { glyph, type Icon, icon } from '../components/icons.ts'
import { moment } from '../components/labels.ts'
import { iso, jsonOf, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import type { TextColumn } from '../components/text-table.ts'
import type { Html } from '../layout.ts'
import { wordsOf } from './event-sentences.ts'
import { withoutSteps } from './event-steps.ts'
import type { Drawn, EventLine, Model, Panel, PanelData } from './types.ts'

export type EventRow = {
  id: string
  at: string
  iso: string
  severity: Severity
  words: string
  kind: string
  source: EventLine
  /** `14:31:40` today, `18 Nov` before. */
  when: string
  who: string
}

const model = (_: ClusterSnapshot, extra: PanelData): Model<EventRow> => ({
  rows: withoutSteps(extra.events).map((e) => ({
    id: domId('event', e.id),
    at: moment(e.at, extra),
    iso: iso(e.at),
    severity: e.severity,
    words: wordsOf(e.kind, e.payload),
    kind: e.kind,
    source: e,
    when: whenOf(e.at, extra),
    // The end of an incident names its cause in the sentence.
    who: e.kind === 'incident.ended' ? '' : whoOf(e.payload),
  })),
  frame: frameOf({
    name: 'events',
    title: 'Events',
    // Stored by Jarvis and read when it is shown, so it is never stale.
    part: { at: extra.now, limit: Number.POSITIVE_INFINITY },
    moment: extra,
    rows: extra.events.length,
    count: extra.events.length > 0 ? `the last ${extra.events.length}` : '',
    empty: 'No events.',
  }),
})

const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ')

const whenOf = (at: number, { now, timeZone }: PanelData) => {
  const full = dateTime(at, timeZone)
  if (full.slice(0, 10) === dateTime(now, timeZone).slice(0, 10)) return full.slice(11)
  return `${Number(full.slice(8, 10))} ${MONTHS[Number(full.slice(5, 7)) - 1]}`
}

/** The person or token behind an event; empty = none. */
const whoOf = (payload: unknown): string => {
  if (typeof payload !== 'object' || payload === null) return ''
  const { by, user, account } = payload as Record<string, unknown>
  const who = by ?? user ?? account
  return typeof who === 'string' ? shown(who.replace(/@[^!]*/, '')).slice(0, 24) : ''
}

const eventRow = (r: Drawn<EventRow>): Html => {
  const time = html`<time datetime="${r.iso}">${r.when}</time>`
  const words = html`<p title="${r.words}">${r.words}</p><span class="who">${r.who}</span>`
  return html`<li id="${r.id}" data-severity="${r.severity}">${time}${signOf(r)}${words}</li>
`
}

const icons: Record<string, Icon> = {
  action: 'hand',
  guest: 'rack',
  node: 'rack',
  storage: 'box',
  task: 'clock',
  session: 'key',
  token: 'key',
  server: 'power',
  stop: 'pause',
}

/** Green only where the result was read back from the cluster. */
const signOf = ({ severity, kind }: Drawn<EventRow>): Html => {
  if (severity === 'crit') return glyph('failed', 'critical')
  if (severity === 'warn') return glyph('attention', 'warning')
  if (kind === 'action.finished') return glyph('proven', 'done')
  if (severity === 'good') return glyph('well', 'good')
  return icon(icons[kind.slice(0, kind.indexOf('.'))] ?? 'eye')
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

const columns: TextColumn<EventRow>[] = [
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
      { action: html`<a class="quiet dim" href="${paths.eventLog()}">all events</a>` },
    ),
  row: eventRow,
  text: (m) => textOf(m.frame, columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map((r) => eventJson(r.source)),
    ),
} satisfies Panel<Model<EventRow>>
