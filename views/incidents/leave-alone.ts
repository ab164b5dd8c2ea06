/** "Leave it alone": its button with the durations, and the notes that say where it is in force. */
import { html } from 'hono/html'
import { minuteText, type TimeWindow } from '../../lib/base/time-window.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Mute } from '../../lib/incidents/mutes.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { icon } from '../components/icons.ts'
import { domId, shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** A POST of `fields` to `action` ends it. The button says End, unless it has a `text`. */
export type InForce = {
  text: string
  end?: { action: string; fields: Record<string, string>; text?: string } | undefined
}

export type LeaveAlone = {
  /** A key such as `guest/303`, `application/ID` or `incident/12`. */
  object: string
  /** What the sentence of the form calls the object. */
  name: string
  timeZone: string
  mayAct: boolean
  inForce: readonly InForce[]
}

type Now = { now: number; timeZone: string }

const WEEKDAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday']
const DURATIONS = [
  ['1', '1 hour'],
  ['8', '8 hours'],
  ['24', '1 day'],
  ['168', '1 week'],
] as const

/** `each Sunday from 23:00 to 02:00` */
export const windowText = ({ from, until, weekday }: TimeWindow): string =>
  `each ${weekday === undefined ? 'day' : WEEKDAYS[weekday]} from ${minuteText(from)} to ${minuteText(until)}`

/** A time to come has its day if it is more than 12 hours away. */
const untilOf = (until: number, { timeZone, now }: Now): string =>
  whenOf(until, { timeZone, now: until - now > 43_200_000 ? until + 86_400_000 : until })

export const describeSpan = ({ until, repeats }: Mute, m: Now): string => {
  if (repeats) return windowText(repeats)
  return until === undefined ? 'until somebody ends it' : `until ${untilOf(until, m)}`
}

export const describeMute = (mute: Mute, name: string, m: Now): string =>
  `Jarvis leaves ${shown(name)} alone ${describeSpan(mute, m)}, as ${shown(mute.madeBy)} asked.`

const hidden = (fields: Record<string, string>): Html[] =>
  Object.entries(fields).map(
    ([name, value]) => html`<input type="hidden" name="${name}" value="${value}">`,
  )

const windowFields = (id: string, timeZone: string): Html => {
  const time = (name: string, label: string): Html =>
    field({ id: `${id}-${name}`, name, label, type: 'time' })
  const days = WEEKDAYS.map((name, day) => html`<option value="${day}">each ${name}</option>`)
  return html`<details id="${id}-window"><summary>At regular times</summary><div class="times">${time('from', 'From')}${time('until', 'Until')}</div>
<select class="input" name="weekday" aria-label="Begins on"><option value="">each day</option>${days}</select>
<p class="note">The times are those of ${timeZone}.</p>${button({ text: 'Save', label: 'Save the regular times' })}</details>`
}

/** A popover opens without JavaScript. The times have their own form, so that Enter chooses no duration. */
export const leaveAlone = ({ object, name, timeZone, mayAct }: LeaveAlone): Html | '' => {
  if (!mayAct) return ''
  const id = domId('leave-alone', object)
  const form = (fields: Html): Html =>
    html`<form method="post" action="${paths.leaveAlone()}">${hidden({ object })}${fields}</form>`
  const choices = html`${DURATIONS.map(([value, text]) => button({ text, name: 'hours', value }))}${button({ text: 'Until I end it', name: 'endless', value: 'true' })}`
  return html`${button({ text: 'Leave it alone', opens: html` popovertarget="${id}"` })}<div id="${id}" class="confirm leave-alone" popover><p>For this long, Jarvis neither repairs ${shown(name)} nor sends alerts about it.</p>${form(choices)}${form(windowFields(id, timeZone))}</div>`
}

export const leftAloneNotes = ({ inForce }: Pick<LeaveAlone, 'inForce'>): Html =>
  html`${inForce.map(
    ({ text, end }) =>
      html`<div class="left-alone">${icon('pause')}<p>${text}</p>${
        end
          ? html`<form method="post" action="${end.action}">${hidden(end.fields)}${button({ text: end.text ?? 'End', label: `${end.text ?? 'End'}: ${text}` })}</form>`
          : ''
      }</div>`,
  )}`
