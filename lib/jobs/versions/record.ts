/** Decides which installed versions have worked, and notes when they were replaced. */
import { days, seconds } from '../../base/clock.ts'
import {
  isUnproved,
  isWorking,
  type SurveySighting,
} from '../../cluster/changes/services/surveyor.ts'
import type {
  InstalledVersion,
  SoftwareVersion,
  WorkingVersion,
} from '../../cluster/changes/working-version.ts'

/** The time of a start varies by this much between surveys. */
const ROUNDING_MS = seconds(5)
/** A backup may still have a version that was replaced this long ago. */
const REMEMBERED_MS = days(30)
/** An id names a folder, and the names that begin with a dot belong to the run. */
const ID = /^[\w+~%-][\w.+~%-]{0,249}$/

export const isSameSubject = (a: SoftwareVersion, b: SoftwareVersion): boolean =>
  a.kind === b.kind && a.subject === b.subject

const hasWorked = (
  { services, installedAt = 0 }: InstalledVersion,
  isFirstSight: boolean,
  { survey, inside }: SurveySighting,
): boolean => {
  const offBefore = (inside.servers ?? []).filter(({ goneAt = Infinity }) => goneAt < installedAt)
  const users = survey.services.filter(
    ({ name }) => services.includes(name) && !offBefore.some((one) => one.name === name),
  )
  const proved = users.filter((one) => isWorking(one, inside) && !isUnproved(one) && !one.rejection)
  if (isFirstSight || proved.length === 0) return proved.length > 0
  return users.every(
    (one) => proved.includes(one) && (one.provedAt ?? 0) + ROUNDING_MS >= installedAt,
  )
}

const followKnown = (
  known: WorkingVersion,
  installed: InstalledVersion | undefined,
  { survey, sameAt }: SurveySighting,
): WorkingVersion => {
  const { replacedAt, missedAt: _, ...rest } = known
  if (installed && replacedAt === undefined) return { ...known, ...installed }
  const state = known.state === 'kept' ? 'kept' : 'waiting'
  if (installed) return { ...rest, ...installed, state, seenAt: survey.at }
  if (replacedAt !== undefined || survey.runs === 'partial') return known
  return { ...known, replacedAt: Math.max(sameAt, known.seenAt), missedAt: survey.at }
}

export const followVersions = (
  known: readonly WorkingVersion[],
  installed: readonly InstalledVersion[],
  sighting: SurveySighting,
): WorkingVersion[] => {
  const { at } = sighting.survey
  const byId = new Map(installed.map((one) => [one.id, one]))
  const versions = known
    .map((one) => followKnown(one, byId.get(one.id), sighting))
    .filter(({ state, missedAt = at }) => state === 'kept' || at - missedAt < REMEMBERED_MS)
  for (const one of byId.values()) {
    if (!ID.test(one.id) || known.some(({ id }) => id === one.id)) continue
    const isFirstSight = !known.some((other) => isSameSubject(one, other))
    if (hasWorked(one, isFirstSight, sighting))
      versions.push({ ...one, state: 'waiting', bytes: 0, seenAt: at })
  }
  return versions
}

/** Lets an installed version without a copy wait for one again. */
export const wantAgain = (version: WorkingVersion): WorkingVersion =>
  version.state === 'kept' || version.replacedAt !== undefined
    ? version
    : { ...version, state: 'waiting' }
