/** The answer to "Can I get it back?" for one guest. Pure. */

import { days } from '../../base/clock.ts'
import { age, capitalised, dateTime, someOf, timeOfDay } from '../../base/format.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import type { RestoreTest } from '../state/past.ts'
import type { BackupState, RestorePoint } from '../state/types.ts'
import { backupCondition, type Standard } from './condition.ts'

/** Released as `answer` in the JSON of `/backups`. */
export type RestorableAnswer =
  | 'none'
  | 'failed'
  | 'corrupt'
  | 'shared'
  | 'older'
  | 'old'
  | 'unknown'
  | 'partly'
  | 'untested'
  | 'tested'
  | 'exempt'

/** `from`: when the backup that the answer relies on was made (ms). */
export type Restorable = { answer: RestorableAnswer; text: string; from?: number }

export type BackupEvidence = Standard & {
  timeZone: string
  /** The newest first. */
  tests: readonly RestoreTest[]
  /** Keys of volumes that no backup holds. It is undefined until the configuration was read. */
  leftOut?: readonly string[] | undefined
  /** A guest of another site has the same number and the same newest backup. */
  isShared?: boolean
  isEnvironment?: boolean
}

type Judged = RestorePoint & { outcome: RestoreTest['outcome'] | undefined }

/** Finds the newest backup and the one to rely on. It judges no more than it must, because a page has up to 50,000. */
const findPoints = (points: readonly RestorePoint[], tests: readonly RestoreTest[]) => {
  const outcomeOf = ({ volid }: RestorePoint): Judged['outcome'] =>
    tests.find(({ backup }) => backup === volid)?.outcome
  const judge = (point: RestorePoint | undefined): Judged | undefined =>
    point && { ...point, outcome: outcomeOf(point) }
  const newest = judge(points[0])
  // After a failure, only a test shows how far back the fault reaches.
  const proven =
    newest?.outcome === 'failed' &&
    points.find((point) => !point.isCorrupt && outcomeOf(point) === 'passed')
  const best = proven || points.find((point) => !point.isCorrupt && outcomeOf(point) !== 'failed')
  return { newest, best: judge(best) }
}

export const isOnDisabledStorage = (
  { disabledStorages = [] }: BackupState,
  { storage }: RestorePoint,
): boolean => disabledStorages.includes(storage)

const describeUnread = ({ disabledStorages = [] }: BackupState): string => {
  if (disabledStorages.length === 0) return 'a storage could not be read'
  const names = disabledStorages.map((name) => nameOf(name)).join(' and ')
  return disabledStorages.length === 1
    ? `the storage ${names} is disabled`
    : `the storages ${names} are disabled`
}

export const restorable = (state: BackupState, evidence: BackupEvidence): Restorable => {
  const condition = backupCondition(state, evidence)
  if (evidence.isEnvironment && condition !== 'kept')
    return { answer: 'exempt', text: 'Only its set-up, from its file.' }
  const tests = evidence.tests.filter(({ outcome }) => outcome !== 'not-run')
  const { newest, best } = findPoints(state.points ?? [], tests)
  if (!newest || !best) return withoutGoodBackup(state, condition === 'never', newest)
  // A test has read whose it is.
  if (best.isOwnerUnknown && !best.outcome)
    return {
      answer: newest.outcome === 'failed' ? 'failed' : 'unknown',
      text: isOnDisabledStorage(state, best)
        ? `Not known; the backup of ${when(best.at, evidence)} cannot be read while ${describeUnread(state)}.`
        : `Not known; Jarvis has not read whose the backup of ${when(best.at, evidence)} is.`,
    }

  const own = tests.find(({ backup }) => backup === best.volid)
  const test = own ?? tests.find(({ backupAt = 0 }) => backupAt <= best.at)
  // After a failure or damage, only a test of this very backup shows that the fault has spared it.
  const isProven = (own || best.volid === newest.volid) && provesServices(test, best, evidence.now)
  const isReadable = !isOnDisabledStorage(state, best)
  const leftOut = listLeftOut(state, evidence.leftOut, best, tests)
  const ofNewer: [RestorableAnswer, string][] = []
  if (newest.outcome === 'failed')
    ofNewer.push([own ? 'older' : 'failed', 'a newer backup failed its test'])
  else if (newest.isCorrupt) ofNewer.push(['corrupt', 'a newer backup is corrupt'])
  const caveats: [RestorableAnswer, string][] = []
  if (evidence.isShared) caveats.push(['shared', 'it may belong to a guest of another site'])
  if (condition === 'missed') caveats.push(['old', 'its job missed a run'])
  if (condition === 'old') caveats.push(['old', 'there is no recent backup'])
  const isInDoubt = condition === 'unknown' && state.isIncomplete
  if (isInDoubt) caveats.push(['unknown', describeUnread(state)])
  if (leftOut?.length) caveats.push(['partly', `it leaves out ${someOf(leftOut)}`])
  if (!own || !isProven)
    caveats.push([isProven ? 'tested' : 'untested', describeTest(test, own, evidence.now)])
  if (!isInDoubt && !isReadable) caveats.push(['untested', describeUnread(state)])
  if (isProven && !leftOut)
    caveats.push(['untested', 'Jarvis has not yet read whether it leaves anything out'])

  const certainty = isProven && isReadable && leftOut ? 'Yes' : 'Probably'
  const source = `the backup of ${when(best.at, evidence)} on ${nameOf(best.storage)}`
  const start = `${leftOut?.length ? 'Partly' : certainty}, from ${source}`
  // The newer backup comes last, so that "it" and "that backup" mean the one to rely on.
  const sentences = [...caveats, ...ofNewer].map(([, words]) => capitalised(words))
  return {
    answer: [...ofNewer, ...caveats].find(([answer]) => answer !== 'tested')?.[0] ?? 'tested',
    text: `${[start, ...sentences].join('. ')}.`,
    from: best.at,
  }
}

/** A Proxmox Backup Server names the backup of a container so. */
export const obeysExcludeFiles = ({ volid }: Pick<RestorePoint, 'volid'>): boolean =>
  volid.includes(':backup/ct/')

/** Returns undefined while nothing is known to be left out, but something was not read. */
export const listLeftOut = (
  { exclusions = [], hasUnreadExclusions }: BackupState,
  volumes: readonly string[] | undefined,
  point: RestorePoint | undefined,
  tests: readonly RestoreTest[],
): string[] | undefined => {
  const onStorage = point?.storage
  const files =
    point && obeysExcludeFiles(point) ? tests.find((one) => one.excludeFiles)?.excludeFiles : []
  const paths = exclusions
    .filter(({ storage = onStorage }) => storage === onStorage)
    .map(({ path }) => harmless(path, 100))
  const all = [
    ...(volumes ?? []),
    ...new Set(paths),
    ...(files ?? []).map((file) => `what ${file} lists`),
  ]
  return all.length > 0 || (volumes && files && !hasUnreadExclusions) ? all : undefined
}

/** The usual schedule tests every 30 days, and a test that could not run is repeated on the next days. */
const PROOF_LASTS_MS = days(35)

/** A late test of a much older backup says little about this one. */
const provesServices = (
  test: RestoreTest | undefined,
  { at }: RestorePoint,
  now: number,
): boolean =>
  test?.outcome === 'passed' &&
  test.proof === 'checks' &&
  now - test.at <= PROOF_LASTS_MS &&
  at - (test.backupAt ?? at) <= PROOF_LASTS_MS

/** `own` is the test of the backup itself. Without one, `test` is that of an earlier backup. */
const describeTest = (
  test: RestoreTest | undefined,
  own: RestoreTest | undefined,
  now: number,
): string => {
  if (!test) return 'that backup has not been tested'
  if (test.outcome === 'failed') return 'an earlier backup failed its test'
  if (test.proof !== 'checks')
    return `${own ? 'its copy' : 'the copy of an earlier backup'} started, but the test did not show that all services work`
  if (own) return `it passed its test ${age(test.at, now)} ago`
  return `an earlier backup, made ${age(test.backupAt ?? test.at, now)} ago, passed its test`
}

const withoutGoodBackup = (state: BackupState, isNever: boolean, newest?: Judged): Restorable => {
  if (newest && !state.isIncomplete)
    return newest.isCorrupt
      ? { answer: state.last ? 'corrupt' : 'none', text: 'No; no backup is intact.' }
      : { answer: 'failed', text: 'No; its backup failed its test.' }
  if (newest)
    return {
      answer: newest.isCorrupt ? 'corrupt' : 'failed',
      text: 'Not known; no backup that could be read is good.',
    }
  if (isNever && state.foreign)
    return { answer: 'none', text: 'No; the backups with its number are of another guest.' }
  return isNever
    ? { answer: 'none', text: 'No; it has no backup.' }
    : { answer: 'unknown', text: `Not known; ${describeUnread(state)}.` }
}

/** A time alone means today. */
const when = (at: number, { now, timeZone }: BackupEvidence): string => {
  const made = dateTime(at, timeZone)
  const isToday = made.slice(0, 10) === dateTime(now, timeZone).slice(0, 10)
  return isToday ? timeOfDay(at, timeZone) : made.slice(0, 16)
}
