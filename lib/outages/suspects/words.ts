/** Says what has changed, and names its way back. Alerts get no content of a file. Pure. */
import { basename } from 'node:path'
import type { Phrase } from '../../base/action-names.ts'
import { hours } from '../../base/clock.ts'
import { dayName, timeOfDay } from '../../base/format.ts'
import { list } from '../../problems/fact-rules.ts'
import type { Suspect } from '../record.ts'

type Moment = { now: number; timeZone?: string | undefined }

const MOST_NAMED = 3

const describeChange = ({ subject, how, before, after }: Suspect): string => {
  if (how === 'permissions') return `the permissions of ${subject} were changed`
  if (how) return `${subject} was ${how === 'unproved' ? 'edited' : how}`
  return after ? `${subject} went from ${before} to ${after}` : `${subject} was removed`
}

const describeTime = ({ at }: Suspect, { now, timeZone = 'UTC' }: Moment): string =>
  now - at < hours(12) ? `at ${timeOfDay(at, timeZone)}` : `on ${dayName(at, timeZone)}`

/** `passedAt`: when the service last worked (ms). */
export const describeSuspects = (
  suspects: readonly Suspect[],
  passedAt: number,
  moment: Moment,
): string => {
  const first = suspects[0]!
  const change = `${describeChange(first)} ${describeTime(first, moment)}`
  if (first.isCause)
    return first.at < passedAt
      ? `It has failed on loading an earlier change: ${change}.`
      : `It has failed since ${change}.`
  const isStrong = first.evidence === 'named' || first.evidence === 'first-start'
  const named = suspects.filter(({ evidence }) => !isStrong || evidence === first.evidence)
  const changes = list([...new Set(named.slice(0, MOST_NAMED).map(describeChange))])
  return isStrong
    ? `One of these changes may be the cause: ${changes}.`
    : `Shortly before, ${changes}, which may be unrelated.`
}

export const nameWayBack = ({ subject, how, before, after }: Suspect): Phrase => {
  if (how === 'permissions') return [['restore', `the permissions of ${basename(subject)}`]]
  if (how === 'added') return [['set', `${basename(subject)} aside`]]
  if (how === 'deleted') return [['restore', basename(subject)]]
  if (how) return [['revert', `the edit of ${basename(subject)}`]]
  return after ? [['go', `back to ${subject} ${before}`]] : [['install', `${subject} again`]]
}
