/** Work that has been announced on a guest, in words and as JSON. */
import { timeOfDay } from '../../lib/base/format.ts'
import type { WorkAnnouncement } from '../../lib/incidents/diagnosis/presence/announcements.ts'
import { isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'

export type GuestWork = {
  /** With its site: `berlin:303`. */
  vmid: string
  announced: WorkAnnouncement | undefined
}

export const workText = ({ announced }: GuestWork, timeZone: string): string =>
  announced
    ? `${shown(announced.madeBy)} is working on this guest, so automatic repairs and updates wait until ${timeOfDay(announced.until, timeZone)}.`
    : 'Nobody has announced work on this guest.'

export const workJson = ({ announced }: GuestWork) => ({
  until: isoOr(announced?.until),
  by: announced?.madeBy ?? null,
})
