/** The day as a bar: lit while messages are sent, dark in the quiet hours, with a line at now. */

import { html } from 'hono/html'
import { timeOfDay } from '../../lib/base/format.ts'
import { parseTimeOfDay } from '../../lib/base/input/values.ts'
import { minutesLeft, minuteText, type TimeWindow } from '../../lib/base/time-window.ts'
import type { Moment } from '../components/panel-state.ts'
import { short } from '../components/svg-arc.ts'
import type { Html } from '../layout.ts'

const DAY = 24 * 60

const share = (minutes: number) => `${short((minutes / DAY) * 100)}%`
const lit = (from: number, until: number) =>
  html`<rect class="value" x="${share(from)}" width="${share(until - from)}" y="1" height="8"/>`

export const quietBar = (quiet: TimeWindow, { now, timeZone }: Moment): Html => {
  const { from, until } = quiet
  const x = share(parseTimeOfDay(timeOfDay(now, timeZone))!)
  return html`<p>${minutesLeft(quiet, now, timeZone) > 0 ? `Quiet hours are active until ${minuteText(until)}.` : `Quiet hours start at ${minuteText(from)}.`}</p>
<svg class="meter day-bar" aria-hidden="true"><rect class="track" width="100%" y="1" height="8"/>${
    from > until ? lit(until, from) : [lit(0, from), lit(until, DAY)]
  }<line x1="${x}" x2="${x}" y2="10"/></svg>
<p class="day-hours" aria-hidden="true">${['00', '06', '12', '18', '24'].map((hour) => html`<span>${hour}</span>`)}</p>`
}
