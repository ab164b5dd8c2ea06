/** The maintenance window of a guest, node, storage or check. */
import { html } from 'hono/html'
import { minuteText, type TimeWindow } from '../../lib/base/time-window.ts'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import type { Html } from '../layout.ts'

const WEEKDAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday']

/** `each Sunday from 23:00 to 02:00` */
export const windowText = ({ from, until, weekday }: TimeWindow): string =>
  `each ${weekday === undefined ? 'day' : WEEKDAYS[weekday]} from ${minuteText(from)} to ${minuteText(until)}`

export const maintenanceForm = (
  object: string,
  hours: TimeWindow | undefined,
  timeZone: string,
): Html => {
  const time = (name: 'from' | 'until', label: string) =>
    field({
      id: `maintenance-${name}`,
      name,
      label,
      type: 'time',
      value: hours ? minuteText(hours[name]) : '',
    })
  const days = WEEKDAYS.map(
    (name, day) =>
      html`<option value="${day}"${day === hours?.weekday ? ' selected' : ''}>${name}</option>`,
  )
  return html`<details class="limits"><summary>Maintenance window${hours ? `, ${windowText(hours)}` : ''}</summary>
<form class="stack" method="post" action="${paths.maintenance()}"><input type="hidden" name="object" value="${object}">
<p class="note">No alerts and no repairs in these hours (${timeZone}). Clear both times to remove the window.</p>
${time('from', 'From')}${time('until', 'Until')}
<div class="field"><label for="maintenance-day">Begins on</label>
<select id="maintenance-day" name="weekday"><option value="">each day</option>${days}</select></div>
<div class="steps">${button({ text: 'Set window' })}</div></form></details>`
}
