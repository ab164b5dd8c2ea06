/** `/activity`: one row for each job or cause, with its steps folded inside. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { signOf } from '../cluster/event-list.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import type { Html } from '../layout.ts'
import { wordsOf } from '../panels/event-sentences.ts'
import { type HistoryRow, historyOf } from '../panels/history.ts'
import type { EventLine } from '../panels/types.ts'

export type ActivityPage = {
  now: number
  timeZone: string
  site: string | undefined
  events: readonly EventLine[]
  /** The `before` of the next page; undefined on the last. */
  next: number | undefined
}

const time = (at: number, m: ActivityPage): Html =>
  html`<time datetime="${iso(at)}">${whenOf(at, m)}</time>`

const rowOf = ({ at, severity, kind, text, href, events }: HistoryRow, m: ActivityPage): Html => {
  const steps = events
    .toReversed()
    // Their ends say the same, with the result.
    .filter((event, i) => i === events.length - 1 || !event.kind.endsWith('.started'))
    .map((event) => ({ at: event.at, words: wordsOf(event.kind, event.payload) }))
    .filter(({ words }, i, all) => words !== all[i - 1]?.words)
    .map((step) => html`<li>${time(step.at, m)} ${step.words}</li>`)
  const body =
    steps.length > 1 || href
      ? html`<details><summary>${text}</summary><ol>${steps}</ol>${href ? html`<a href="${href}">View details</a>` : ''}</details>`
      : html`<p>${text}</p>`
  return html`<li data-severity="${severity}">${time(at, m)}${signOf(severity, kind)}${body}</li>
`
}

export const activityPage = (m: ActivityPage): PageBody => {
  const rows = historyOf(m.events)
  const older = m.next && paths.activity({ site: m.site, before: m.next })
  return {
    title: 'Activity',
    assets: ['lists.css'],
    body: html`${head([], { title: 'Activity', facts: ['Open a row to see its steps.'] })}
${panel({
  id: 'history',
  title: 'What happened',
  now: m.now,
  limit: Number.POSITIVE_INFINITY,
  state: rows.length === 0 ? 'empty' : 'fresh',
  body:
    rows.length === 0
      ? nothing('Nothing to show.')
      : html`<ol class="feed history">${rows.map((row) => rowOf(row, m))}</ol>`,
})}${older ? html`<nav class="pager" aria-label="Pages of the history"><a href="${older}">older</a></nav>` : ''}`,
  }
}

export const historyJson = ({ events }: ActivityPage) =>
  historyOf(events).map((row) => ({
    at: iso(row.at),
    severity: row.severity,
    text: row.text.replaceAll('\u2009', ' '),
    url: row.href ?? null,
    events: row.events.map(({ id }) => id),
  }))
