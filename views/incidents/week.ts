/** The incidents of a week: who ended them, and at which hours they began. */

import { html } from 'hono/html'
import { days } from '../../lib/base/clock.ts'
import { timeOfDay } from '../../lib/base/format.ts'
import { hasEndedByItself, isMerged } from '../../lib/base/sentences/facts.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { shares } from '../components/meter.ts'
import { panel } from '../components/panel.ts'
import type { Html } from '../layout.ts'

type Week = {
  now: number
  timeZone: string
  open: readonly Incident[]
  ended: readonly Incident[]
}

export const weekPanel = (m: Week): Html => {
  const open = m.open.filter((i) => i.severity !== 'info')
  // The problem of a merged incident goes on in another one.
  const ended = m.ended.filter((one) => !isMerged(one))
  const alone = ended.filter(hasEndedByItself).length
  const rows: [string, number][] = [
    ['still open', open.length],
    ['resolved by themselves', alone],
    ['resolved by an action', ended.length - alone],
  ]
  const total = open.length + ended.length
  return panel({
    id: 'week',
    title: 'This week',
    now: m.now,
    limit: Number.POSITIVE_INFINITY,
    state: 'fresh',
    body: html`<p class="graph-head"><span><span class="fig">${total}</span> ${total === 1 ? 'incident' : 'incidents'}</span></p>
${total > 0 ? shares(rows.map(([, n]) => n)) : ''}<dl class="pairs">${rows.map(([what, n]) => html`<div><dt>${what}</dt><dd class="fig">${n}</dd></div>`)}</dl>
${hours([...open, ...ended], m)}`,
  })
}

const WIDTH = 288
const ROW = 14

/** One line a day, a mark at the hour in which each incident began: habits become visible. */
const hours = (all: readonly Incident[], { now, timeZone }: Week): Html => {
  const dayName = new Intl.DateTimeFormat('en-GB', { weekday: 'short', timeZone })
  const week = Array.from({ length: 7 }, (_, i) => now - days(6 - i))
  const dateOf = new Intl.DateTimeFormat('sv-SE', { timeZone })
  const marks = week.map((day, row) =>
    all
      .filter((i) => dateOf.format(i.seenSince) === dateOf.format(day))
      .map(
        (i) =>
          html`<rect class="${i.severity}" x="${32 + minuteOf(i.seenSince, timeZone) / 5}" y="${row * ROW + 2}" width="3" height="9"/>`,
      ),
  )
  return html`<svg class="week" viewBox="0 0 ${WIDTH + 36} ${7 * ROW + 12}" role="img" aria-label="${`When the ${all.length} incidents of the week began`}">
${week.map((day, row) => html`<text x="0" y="${row * ROW + 10}">${dayName.format(day)}</text><line x1="32" x2="${32 + WIDTH}" y1="${row * ROW + 6.5}" y2="${row * ROW + 6.5}"/>${marks[row]!}`)}
${[0, 6, 12, 18].map((hour) => html`<text x="${32 + hour * 12}" y="${7 * ROW + 10}">${String(hour).padStart(2, '0')}</text>`)}</svg>`
}

const minuteOf = (at: number, timeZone: string): number => {
  const [hour = 0, minute = 0] = timeOfDay(at, timeZone).split(':').map(Number)
  return hour * 60 + minute
}
