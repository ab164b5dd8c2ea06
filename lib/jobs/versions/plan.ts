/** Decides which copies a machine gets, and which it gives up. */
import { days, isWithin, minutes } from '../../base/clock.ts'
import { isWorking } from '../../cluster/changes/services/surveyor.ts'
import type { VersionInspection } from '../../cluster/changes/version-store.ts'
import type { WorkingVersion } from '../../cluster/changes/working-version.ts'
import type { Inside } from '../../cluster/inside/types.ts'
import { awaitsUpdate, isSupervisorTaken } from './add-on/versions.ts'
import { isSameSubject } from './record.ts'
import { FULL_PERCENT, findDisk, measureLack, TIGHT_PERCENT } from './room.ts'

export type KeepingPlan = {
  keep: WorkingVersion[]
  /** Each has the state that it gets. */
  drop: WorkingVersion[]
  /** The programs that going back has set aside go now, and not after a week. */
  dropsSetAside: boolean
  baseline?: 'take' | 'drop' | 'drop-keys' | undefined
}

export type VersionSituation = {
  versions: readonly WorkingVersion[]
  inspection: VersionInspection | undefined
  inside: Inside
  /** Only the owner's no deletes all copies, and a lost answer does not. */
  hasConsent: boolean | undefined
  /** Without the consent to copies of files, a baseline may hold no private key. */
  keepsCopies: boolean
  /** The bytes that the fullest pool of the guest lacks. */
  poolLack: number
  /** In ms. A rollback or restore, which may take copies away, ends with a boot. */
  bootedAt: number
  /** The last start that a service has proved (ms). A machine without a surveyed service has none. */
  provedAt?: number | undefined
  now: number
}

type Machine = Pick<VersionSituation, 'versions' | 'inside'>

/** With an update every night, no version ever works for a whole day. */
const MOST_FORMER = 2
/** The copy of something that was removed stays this long. */
const ORPHAN_MS = days(14)
/** All arguments of a run must fit into one command line. */
const MOST_AT_ONCE = 150
const ORDER: readonly WorkingVersion['kind'][] = ['program', 'image', 'package']

const isFailing = ({ services }: WorkingVersion, { examined }: Inside): boolean =>
  examined?.services.some(({ name }) => services.includes(name)) === true

const isAtWork = (version: WorkingVersion, inside: Inside): boolean =>
  version.replacedAt === undefined &&
  !isFailing(version, inside) &&
  version.services.some((name) => isWorking({ name }, inside))

const listLater = (version: WorkingVersion, { versions }: Machine): WorkingVersion[] =>
  versions.filter((one) => isSameSubject(one, version) && one.seenAt > version.seenAt)

const isNeeded = (version: WorkingVersion, situation: Machine): boolean =>
  version.replacedAt !== undefined &&
  !listLater(version, situation).some((one) => isAtWork(one, situation.inside))

/** Lists the copies whose service fails, or has not worked since its update. */
export const listNeeded = (machine: Machine): WorkingVersion[] =>
  machine.versions.filter(
    (one) => one.state === 'kept' && (isNeeded(one, machine) || isFailing(one, machine.inside)),
  )

const isOutdated = (version: WorkingVersion, situation: VersionSituation): boolean => {
  const { now, inside } = situation
  if (version.replacedAt === undefined || isFailing(version, inside)) return false
  if (isNeeded(version, situation)) return now - (version.missedAt ?? now) > ORPHAN_MS
  const later = listLater(version, situation)
  return (
    later.length > MOST_FORMER ||
    later.some(({ seenAt, replacedAt = now }) => replacedAt - seenAt >= days(1))
  )
}

const sumBytes = (versions: readonly WorkingVersion[]): number =>
  versions.reduce((sum, { bytes }) => sum + bytes, 0)

/** Picks copies until they make up `lack` bytes: replaced versions first, and the largest of them first. */
export const pickForRoom = (kept: readonly WorkingVersion[], lack: number): WorkingVersion[] => {
  const rank = ({ replacedAt }: WorkingVersion): number => (replacedAt === undefined ? 1 : 0)
  const picked: WorkingVersion[] = []
  for (const one of kept.toSorted((a, b) => rank(a) - rank(b) || b.bytes - a.bytes))
    if (sumBytes(picked) < lack) picked.push({ ...one, state: 'no-room' })
  return picked
}

export const planFreeing = (versions: readonly WorkingVersion[]): KeepingPlan => ({
  keep: [],
  drop: versions.map((one) => ({ ...one, state: 'freed' })),
  dropsSetAside: true,
})

const listDropped = (
  kept: readonly WorkingVersion[],
  situation: VersionSituation,
): WorkingVersion[] => {
  const outdated = kept.filter(
    (one) => situation.hasConsent === false || isOutdated(one, situation),
  )
  const { drop } = planFreeing(outdated)
  const rest = kept.filter((one) => !outdated.includes(one))
  const needed = rest.filter((one) => isNeeded(one, situation))
  const spare = rest.filter((one) => !needed.includes(one))
  const disk = findDisk(situation.inside)
  const setAside = situation.inspection?.setAsideBytes ?? 0
  const lack = Math.max(measureLack(disk, TIGHT_PERCENT) - setAside, situation.poolLack)
  drop.push(...pickForRoom(spare, lack - sumBytes(drop)))
  drop.push(...pickForRoom(needed, measureLack(disk, FULL_PERCENT) - setAside - sumBytes(drop)))
  return drop
}

/** A service that restarts all the time must not keep the disk busy. */
const BASELINE_REST_MS = minutes(15)

/** A start that has proved itself has proved the files with it. During a failure, only an old baseline is renewed. */
const planBaseline = (situation: VersionSituation): KeepingPlan['baseline'] => {
  const { inspection, inside, hasConsent, keepsCopies, provedAt, now } = situation
  const { at = 0, exists, hasKeys } = inspection?.baseline ?? {}
  if (hasConsent === false && exists) return 'drop'
  if (hasKeys && !keepsCopies) return 'drop-keys'
  // The system disk of Home Assistant OS is an image that nobody can write.
  if (inside.supervisor) return undefined
  if (!hasConsent || provedAt === undefined || inside.silentShares?.length) return undefined
  const hasNews = provedAt > at && !inside.examined && !isWithin(at, BASELINE_REST_MS, now)
  return hasNews || !isWithin(at, days(1), now) ? 'take' : undefined
}

/** Undefined if no run is due. Each run also inspects the copies that stay. */
export const planKeeping = (situation: VersionSituation): KeepingPlan | undefined => {
  const { versions, inspection, inside, hasConsent, bootedAt, now } = situation
  if (isSupervisorTaken(inside)) return undefined
  const { at = 0, setAsideBytes = 0 } = inspection ?? {}
  const isStale = at < bootedAt || !isWithin(at, days(1), now)
  const kept = versions.filter(({ state }) => state === 'kept')
  const wanted = isStale ? ['waiting', 'no-room', 'failed'] : ['waiting']
  const drop = listDropped(kept, situation)
  // The data in the backup of an add-on ages, so it is renewed.
  const isOld = ({ id, state }: WorkingVersion): boolean =>
    isStale && state === 'kept' && !drop.some((one) => one.id === id)
  const isWanted = (one: WorkingVersion): boolean =>
    one.kind === 'add-on'
      ? awaitsUpdate(one, inside) && (wanted.includes(one.state) || isOld(one))
      : wanted.includes(one.state)
  const keep = versions
    .filter((one) => hasConsent && isWanted(one) && isAtWork(one, inside))
    .sort((a, b) => ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind))
    .slice(0, MOST_AT_ONCE)
  const dropsSetAside = setAsideBytes > 0 && measureLack(findDisk(inside), TIGHT_PERCENT) > 0
  const mayHaveFiles = kept.length > 0 || setAsideBytes > 0 || inspection?.at === 0
  const isDue = keep.length + drop.length > 0 || dropsSetAside || (isStale && mayHaveFiles)
  const baseline = planBaseline(situation)
  return isDue || baseline ? { keep, drop, dropsSetAside, baseline } : undefined
}
