/** The mute and the maintenance window of a check, on its page. */
import { html } from 'hono/html'
import { dateTime } from '../../lib/base/format.ts'
import type { Mute } from '../../lib/incidents/mutes.ts'
import { maintenanceForm, windowText } from '../incidents/maintenance.ts'
import { quietForm } from '../incidents/object-problems.ts'
import type { Html } from '../layout.ts'

export type CheckMaintenance = {
  /** `check/NAME` */
  object: string
  hold: Mute | undefined
  window: Mute['repeats']
}

export const maintenanceFacts = (
  { hold, window }: CheckMaintenance,
  timeZone: string,
): [string, string | undefined][] => [
  ['Maintenance window', window && windowText(window)],
  ['Muted until', hold?.until ? dateTime(hold.until, timeZone).slice(0, 16) : undefined],
]

export const maintenanceForms = (
  maintenance: CheckMaintenance,
  moment: { now: number; timeZone: string },
): Html =>
  html`${quietForm(maintenance, moment)}${maintenanceForm(maintenance.object, maintenance.window, moment.timeZone)}`
