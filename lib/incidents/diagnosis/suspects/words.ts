/** Says what has changed, and names its way back. Alerts get no content of a file. Pure. */

import { basename, extname } from 'node:path'
import type { Phrase } from '../../../base/action-names.ts'
import { hours, minutes } from '../../../base/clock.ts'
import { count, dateTime, dayName, list, timeOfDay } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { SettingChange, SmallestRevert } from '../../../cluster/changes/types.ts'
import type { RecentUpdate } from '../../../cluster/state/past.ts'
import type { Suspect } from '../record.ts'

type Moment = { now: number; timeZone?: string | undefined }

export const MOST_NAMED = 3

/** A network card has many options, of which only those that differ are named. */
const describeSetting = ({ key, before, after }: SettingChange): string => {
  const [was, is] = [before?.split(',') ?? [], after?.split(',') ?? []]
  const [gone, come] = [
    was.filter((one) => !is.includes(one)),
    is.filter((one) => !was.includes(one)),
  ]
  const setting = /^net\d+$/.test(key) ? `network card ${key}` : `setting ${key}`
  if (key.startsWith('lxc.') && !before !== !after)
    return `the line ${key} was ${after ? 'added' : 'removed'}`
  if (gone.length + come.length === 0) return `its ${setting} was changed`
  if (gone.length === 0) return `its ${setting} was given ${come.join(',')}`
  if (come.length === 0) return `its ${setting} lost ${gone.join(',')}`
  const [[option, from], [newOption, to]] = [gone[0]!.split('='), come[0]!.split('=')]
  if (gone.length + come.length === 2 && option === newOption && from && to)
    return `the ${option} of its ${setting} was changed from ${from} to ${to}`
  return `its ${setting} was changed from ${gone.join(',')} to ${come.join(',')}`
}

/** Each of them may be a file or a folder. */
const nameWithOthers = (name: string, paths: readonly unknown[]): string =>
  paths.length > 1 ? `${name} and ${count(paths.length - 1, 'other path')}` : name

const describeDifference = (
  path: string,
  { how, movedTo, paths, container }: NonNullable<Suspect['difference']>,
  changes: Suspect['changes'],
): string => {
  const subject = container ? `${path} in the container ${container}` : path
  const all = nameWithOthers(subject, [...changes, ...paths])
  if (how === 'closed') return `the permissions of ${all} were changed`
  if (paths.length > 1) return `${all} were ${how}`
  return how === 'moved' ? `${subject} was moved to ${movedTo}` : `${subject} was ${how}`
}

const describeChange = ({
  kind,
  subject,
  how,
  before,
  after,
  settings,
  included,
  update,
  isLostFolder,
  difference,
  changes,
}: Suspect): string => {
  if (difference) return describeDifference(subject, difference, changes)
  if (update) return `${update.label} got an update of ${subject}`
  if (settings) return harmless(list(settings.map(describeSetting)), 300)
  if (how === 'permissions')
    return `the permissions of ${nameWithOthers(subject, changes)} were changed`
  if (isLostFolder) return `its temporary folder ${subject} disappeared`
  if (included) return `${subject} was ${how} to use the new ${included}`
  if (how) return `${subject} was ${how === 'unproved' ? 'edited' : how}`
  if (kind === 'version' && !before) return `the program files of ${subject} were changed`
  return after ? `${subject} went from ${before} to ${after}` : `${subject} was removed`
}

const describeTime = (
  { at, notBefore = at }: Suspect,
  { now, timeZone = 'UTC' }: Moment,
): string => {
  if (now - at >= hours(12)) return `on ${dayName(at, timeZone)}`
  const [from, to] = [timeOfDay(notBefore, timeZone), timeOfDay(at, timeZone)]
  if (from === to) return `at ${to}`
  return now - notBefore < hours(12) ? `between ${from} and ${to}` : `before ${to}`
}

/** This sentence is for an edit that has not caused a failure yet. */
export const describeEdit = (suspect: Suspect, moment: Moment): string =>
  `${describeChange(suspect)} ${describeTime(suspect, moment)}.`

export const describeRelapses = (suspect: Suspect, moment: Moment): string =>
  `It has kept failing since ${describeChange(suspect)} ${describeTime(suspect, moment)}`

export const describeRecent = (suspects: readonly Suspect[], moment: Moment): string => {
  const changes = suspects
    .slice(0, MOST_NAMED)
    .map((one) => (one.settings ? describeChange(one) : describeEdit(one, moment).slice(0, -1)))
  return `${changes.length > 1 ? 'One of these changes' : 'This change'} may be the cause: ${list(changes)}.`
}

const describeEvidence = (
  suspects: readonly Suspect[],
  passedAt: number,
  moment: Moment,
): string => {
  const first = suspects[0]!
  // Proxmox does not record when a setting was changed.
  const change = first.settings
    ? describeChange(first)
    : `${describeChange(first)} ${describeTime(first, moment)}`
  if (first.isCause)
    return first.at < passedAt - minutes(1)
      ? `It has failed on loading an earlier change: ${change}.`
      : `It has been down since ${change}.`
  if (first.evidence === 'relapse')
    return `${describeRelapses(first, moment)}, so that may be the cause.`
  const isStrong = first.evidence === 'named' || first.evidence === 'first-start'
  const named = suspects.filter(({ evidence }) => !isStrong || evidence === first.evidence)
  // An update stays a suspect for its whole probation, so it may be a day old.
  const describe = (one: Suspect): string =>
    one.update ? `${describeChange(one)} ${describeTime(one, moment)}` : describeChange(one)
  const before = named.some(({ update }) => update) ? 'Earlier' : 'Shortly before'
  const changes = list([...new Set(named.slice(0, MOST_NAMED).map(describe))])
  if (isStrong && named.length === 1) return `This change may be the cause: ${changes}.`
  return isStrong
    ? `One of these changes may be the cause: ${changes}.`
    : `${before}, ${changes}, which may be unrelated.`
}

/** `passedAt`: when the service last worked (ms). */
export const describeSuspects = (
  suspects: readonly Suspect[],
  passedAt: number,
  moment: Moment,
): string => {
  const evidence = describeEvidence(suspects, passedAt, moment)
  const { movedData } = suspects[0]!
  return movedData
    ? `${evidence} Its data has left ${movedData}, so Jarvis does not put the whole former file back.`
    : evidence
}

/** Returns the clause for the account of a resolved outage. */
export const describePastCause = (cause: Suspect, isPlural = false): string =>
  `${isPlural ? 'They' : 'It'} failed after ${describeChange(cause)}`

export const nameWayBack = ({
  kind,
  subject,
  how,
  before,
  after,
  smallest,
  formerVersion,
  difference,
  changes,
}: Suspect): Phrase => {
  // "Restore nginx" would not read as the folder /var/log/nginx.
  const name = extname(subject) ? basename(subject) : subject
  if (difference?.how === 'closed')
    return [
      ['revert', `the permissions of ${nameWithOthers(name, [...changes, ...difference.paths])}`],
    ]
  if (difference) return [['put', `back ${nameWithOthers(name, difference.paths)}`]]
  if (kind === 'image')
    return [['go', `back to ${formerVersion ?? 'the former image'} of ${subject}`]]
  if (kind === 'version') return [['go', `back to ${formerVersion ?? 'the former version'}`]]
  if (how === 'permissions')
    return [['revert', `the permissions of ${nameWithOthers(name, changes)}`]]
  if (how === 'added') return [['set', `${basename(subject)} aside`]]
  if (how === 'deleted') return [['restore', name]]
  if (smallest) return [['revert', `${basename(subject)} to the last version that worked`]]
  if (how) return [['revert', `the edit of ${basename(subject)}`]]
  return after ? [['go', `back to ${subject} ${before}`]] : [['install', `${subject} again`]]
}

export const nameSmallestRevert = ({ path, lines }: SmallestRevert): Phrase => [
  ['revert', `${lines ? 'the faulty passage' : 'the last edit'} of ${basename(path)}`],
]

export const describeUpdate = (
  { label, what, at, snapshot, backup, oldImages }: RecentUpdate,
  timeZone = 'UTC',
): string => {
  const gone = snapshot || backup || oldImages ? '' : '. It can no longer be rolled back'
  return `The guest ${label} got an update of ${what} on ${dateTime(at, timeZone).slice(0, -3)}${gone}`
}
