/** The outages of a check, the newest first. */
import { html } from 'hono/html'
import { age, dateTime } from '../../lib/base/format.ts'
import type { CheckOutage } from '../../lib/cluster/checks/types.ts'
import { iso, isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

type Moment = { now: number; timeZone: string }

/** A flapping service can have hundreds. */
const MOST_SHOWN = 20
const NONE = 'No outages in the last 90 days.'

const cellsOf = ({ from, until, reason }: CheckOutage, { now, timeZone }: Moment) => ({
  start: dateTime(from, timeZone).slice(0, 16),
  length: until === undefined ? `${age(from, now)} so far` : age(from, until),
  reason: shown(reason),
})

const tableOf = (outages: readonly CheckOutage[], moment: Moment): Html =>
  html`<table class="plain outages"><thead><tr><th scope="col">Start</th><th scope="col">Length</th><th scope="col">Reason</th></tr></thead><tbody>${outages.map(
    (outage) => {
      const { start, length, reason } = cellsOf(outage, moment)
      return html`<tr><td>${start}</td><td>${length}</td><td>${reason}</td></tr>`
    },
  )}</tbody></table>`

export const outagesPart = (outages: readonly CheckOutage[], moment: Moment): Html => {
  if (outages.length === 0) return html`<p class="note">${NONE}</p>`
  const earlier = outages.slice(MOST_SHOWN)
  return html`${tableOf(outages.slice(0, MOST_SHOWN), moment)}${
    earlier.length > 0
      ? html`<details><summary>Earlier outages</summary>${tableOf(earlier, moment)}</details>`
      : ''
  }`
}

export const outageLines = (outages: readonly CheckOutage[], moment: Moment): string[] => [
  outages.length === 0 ? NONE : 'Outages',
  ...outages.map((outage) => {
    const { start, length, reason } = cellsOf(outage, moment)
    return `  ${start}  ${length}  ${reason}`
  }),
]

export const outageJson = ({ from, until, reason }: CheckOutage, now: number) => ({
  start: iso(from),
  end: isoOr(until),
  lengthS: Math.max(0, Math.round(((until ?? now) - from) / 1000)),
  reason: shown(reason),
})
