/** Says from the signs in a guest until when somebody counts as being at work there. Pure. Times in ms. */
import { hours, minutes, seconds } from '../../../base/clock.ts'
import { type GuestActivity, INSTALLS_S } from '../../../cluster/inside/activity.ts'

/** `announced` stands for work that a person or a script has announced. */
export type WorkSign = 'announced' | 'packages' | 'shell' | 'command'

/** `until` may have passed. */
export type AtWork = { sign: WorkSign; until: number }

/** `since`: the first of the readings in a row that have shown work. `busyAt`: the last that showed a busy command. */
export type WorkSighting = GuestActivity & { since: number; busyAt: number | undefined }

/** A person reads and thinks for this long between two commands. */
const IDLE_MS = minutes(10)
/** What goes on for longer is a server in a terminal, or a program that types. */
const LONGEST_MS = hours(6)

export const selectLongest = (all: readonly AtWork[]): AtWork | undefined =>
  all.toSorted((a, b) => b.until - a.until)[0]

const listSigns = ({ installingSince, terminals, busyAt }: WorkSighting): AtWork[] => {
  const all = terminals.map(({ usedAt }): AtWork => ({ sign: 'shell', until: usedAt + IDLE_MS }))
  if (busyAt !== undefined) all.push({ sign: 'command', until: busyAt + IDLE_MS })
  if (installingSince !== undefined)
    all.push({ sign: 'packages', until: installingSince + seconds(INSTALLS_S) })
  return all
}

export const judgeSighting = (sighting: WorkSighting): AtWork[] =>
  listSigns(sighting).map(({ sign, until }) => ({
    sign,
    until: Math.min(until, sighting.since + LONGEST_MS),
  }))

/** Returns undefined if nothing is left to follow. A logout ends the wait at once. */
export const followActivity = (
  before: WorkSighting | undefined,
  activity: GuestActivity,
  now: number,
): WorkSighting | undefined => {
  const terminals = activity.terminals.filter(({ usedAt }) => now - usedAt < LONGEST_MS)
  const wasBusyAt = terminals.length > 0 ? before?.busyAt : undefined
  const busyAt = terminals.some(({ isBusy }) => isBusy) ? now : wasBusyAt
  const wasAtWork = before && listSigns(before).some(({ until }) => until > now)
  const sighting = { ...activity, terminals, busyAt, since: wasAtWork ? before.since : now }
  const isAtWork = listSigns(sighting).some(({ until }) => until > now)
  return isAtWork || activity.installingSince !== undefined ? sighting : undefined
}
