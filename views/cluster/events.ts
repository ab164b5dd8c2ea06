/** The event log, newest first, filtered by kind, severity, subject and time. */

import { html } from 'hono/html'
import { count, dateTime } from '../../lib/base/format.ts'
import { paths, type Query } from '../../lib/base/urls.ts'
import type { Severity } from '../../lib/events/types.ts'
import { panel, says } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { domId, shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import { csv } from '../components/text-table.ts'
import type { Html } from '../layout.ts'
import { wordsOf } from '../panels/event-sentences.ts'
import { eventJson } from '../panels/events.ts'
import type { EventLine } from '../panels/types.ts'
import { signOf } from './event-list.ts'
import { filterForm, formLinks } from './filters.ts'
import { listLayout, tally } from './list-layout.ts'
import { PAGE_LIMIT_MS } from './loaded.ts'
import { head, type PageBody } from './page-header.ts'
import { whenOf } from './time-range.ts'

export type EventsPage = {
  now: number
  timeZone: string
  /** The filters of the request, for the form and the links. */
  request: { kind?: string; severity?: string; subject?: string; since?: string; before?: string }
  events: EventLine[]
  /** The `before` of the next page; undefined = this is the last. */
  next: number | undefined
  /** First parts of kinds: `guest` of `guest.moved`. */
  kinds: string[]
}

/** Severities in words. */
const severityWords: Record<Severity, string> = {
  info: 'info',
  good: 'good',
  warn: 'warning',
  crit: 'critical',
}

export const eventsPage = (m: EventsPage): PageBody => {
  const { request } = m
  const query: Query = { ...request }
  return {
    title: 'Event log',
    assets: ['lists.css'],
    body: html`${head([], { title: 'Activity', facts: [countWords(m)] })}
${listLayout({ filters: filtersOf(m), isFiltered: isFiltered(request), list: html`${listPanel(m)}${pagerOf(m)}`, aside: talliesOf(m) })}
${formLinks([
  { text: 'CSV', href: paths.eventLog({ ...query, as: 'csv' }) },
  { text: 'text', href: paths.eventLog({ ...query, as: 'text' }) },
  { text: 'JSON', href: paths.eventLog({ ...query, as: 'json' }) },
])}`,
  }
}

const isFiltered = (request: EventsPage['request']) => Object.values(request).some(Boolean)

const filtersOf = ({ request, kinds }: EventsPage) =>
  filterForm(
    paths.eventLog(),
    [
      { name: 'kind', label: 'Kind', choices: kinds, chosen: request.kind },
      {
        name: 'severity',
        label: 'At least',
        choices: Object.keys(severityWords),
        chosen: request.severity,
        words: (severity) => severityWords[severity as Severity],
      },
      { name: 'subject', label: 'About', text: request.subject, example: 'guest/303' },
      { name: 'since', label: 'Since', text: request.since, example: '2026-11-20' },
    ],
    isFiltered(request),
  )

const pagerOf = ({ request, next }: EventsPage) =>
  html`<nav class="pager" aria-label="Pages of the event log">${
    request.before
      ? html`<a href="${paths.eventLog({ ...request, before: undefined })}">newest</a>`
      : ''
  }${
    next === undefined
      ? ''
      : html`<a href="${paths.eventLog({ ...request, before: next })}">older</a>`
  }</nav>`

const talliesOf = ({ events, request }: EventsPage) =>
  tally(
    'By subject',
    events.flatMap(({ subject }) => subject ?? []),
    (subject) => ({
      text: shown(subject).replace('/', ' '),
      href: paths.eventLog({ ...request, subject }),
    }),
  )

const countWords = ({ events, next }: EventsPage) =>
  `${count(events.length, 'event')}${next === undefined ? '' : ', more on the next page'}`

const listPanel = (m: EventsPage): Html =>
  panel({
    id: 'event-log',
    title: 'Newest first',
    state: m.events.length === 0 ? 'empty' : 'fresh',
    at: m.now,
    now: m.now,
    limit: PAGE_LIMIT_MS,
    body: m.events.length === 0 ? says({ first: 'No events.' }) : tableOf(m).html(m.events),
  })

const tableOf = (m: EventsPage) =>
  createTable<EventLine>({
    class: 'event-log long',
    id: (e) => domId('event', e.id),
    is: (e) => e.severity,
    columns: [
      {
        key: 'time',
        head: 'Time',
        text: (e) => dateTime(e.at, m.timeZone),
        html: (e) =>
          html`<time datetime="${iso(e.at)}" title="${dateTime(e.at, m.timeZone)}">${whenOf(e.at, m)}</time>`,
      },
      {
        key: 'severity',
        head: 'Severity',
        text: (e) => e.severity,
        html: (e) => html`${signOf(e.severity, e.kind)} ${severityWords[e.severity]}`,
      },
      {
        key: 'subject',
        head: 'About',
        text: (e) => shown(e.subject, ''),
        html: (e) => aboutOf(e.subject ?? ''),
      },
      {
        key: 'what',
        head: 'What',
        class: 'what',
        text: (e) => wordsOf(e.kind, e.payload),
        most: 200,
      },
    ],
  })

/** Where the subject has a page, its name is the link there. */
export const aboutOf = (subject: string): Html | string => {
  const cut = subject.indexOf('/')
  const [kind, name] = cut < 0 ? [subject, ''] : [subject.slice(0, cut), subject.slice(cut + 1)]
  const href =
    kind === 'guest' && /^\d+$/.test(name)
      ? paths.guest(name)
      : kind === 'node' && name
        ? paths.node(name)
        : kind === 'storage' && name
          ? paths.storage(name)
          : undefined
  const words = shown(name || kind, '')
  return href ? html`<a href="${href}">${words}</a>` : words
}

export const eventsText = (m: EventsPage): string =>
  [
    `EVENTS  ${countWords(m)}`,
    ...tableOf(m).text(m.events),
    ...(m.next === undefined
      ? []
      : ['', `older: ${paths.eventLog({ ...m.request, before: m.next })}`]),
  ].join('\n')

export const eventsJson = (m: EventsPage) => ({
  events: m.events.map(eventJson),
  next: m.next ?? null,
})

export const eventsCsv = (m: EventsPage): string =>
  csv([
    ['id', 'time', 'kind', 'severity', 'subject', 'words'],
    ...m.events.map((e) => [
      e.id,
      iso(e.at),
      shown(e.kind),
      e.severity,
      shown(e.subject, ''),
      wordsOf(e.kind, e.payload).replace(/\u2009/g, ' '),
    ]),
  ])
