/** Which updates of a guest are due, and why the others are not. */

import { days, hours } from '../../../base/clock.ts'
import { count } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import type { JobSite } from '../../steps/types.ts'
import { isHeld } from '../../versions/packages/holds.ts'
import type { UpdatableApplication } from '../application/look.ts'
import { isDowngrade, isNewMajor } from '../application/updater.ts'
import type { LeftImage, PendingImage } from '../images/types.ts'
import { describeLeftovers, type KeptPackage, keptFor, listOf } from '../leftovers.ts'
import { type UpdateKind, waitingIn } from '../looks.ts'
import type { Waiting } from '../manager.ts'
import type { Package } from '../packages.ts'
import { holderOf, type Probation } from '../probation/store.ts'
import { mayRecover } from '../repositories.ts'
import type { UpdateServices } from '../services.ts'
import { passingFaultIn } from './look.ts'
import type { Bounds } from './store.ts'

/** Versions are first seen by a look at the hour of the schedule, which may be some minutes late. */
const LATE_MS = hours(1)

/**
 * `held`: clauses about the updates that are not due.
 * `needsPerson`: something stays outdated against the owner's will, and no later run changes that.
 */
export type PackageSelection = { due: Package[]; held: string[]; needsPerson: boolean }

const STUCK_IMAGES: LeftImage['reason'][] = ['login', 'not-found', 'project', 'shared']

const isStuckFix = ({ isSecurity, reason }: KeptPackage): boolean =>
  isSecurity === true && reason !== 'held'

/** What apt keeps back, and what a schedule with these bounds never installs. */
export const keptUnder = (
  { manager, packages, kept = [] }: Waiting,
  bounds: Pick<Bounds, 'packages'> | undefined,
): KeptPackage[] => {
  if (manager !== 'apt' || bounds?.packages !== 'security') return kept
  const ordinary = packages.filter(({ isSecurity }) => !isSecurity)
  return [...kept, ...keptFor('not-security', ordinary)]
}

const namesOf = (updates: readonly Package[]): string =>
  listOf(
    updates.map(({ name }) => harmless(name, 100)),
    3,
  )

/** Returns a clause if a person has to read about the update of this application first. */
const findRisk = (application: UpdatableApplication, update: Package): string | undefined => {
  const name = namesOf([update])
  if (application.advisories?.length)
    return `a breaking change is announced for ${name}, so only you can ask for its update`
  if (isNewMajor(update))
    return `${name} ${update.to} is a new major version, which only you can ask for`
  if (!application.hasAllAdvisories)
    return `${name} waits, because Jarvis could not ask community-scripts.org for breaking changes`
  return undefined
}

/** From the last look. */
export const selectionOf = (
  { looks, clock, probations }: UpdateServices,
  site: JobSite,
  { guest: { vmid }, kind }: { guest: GuestState; kind: UpdateKind },
  bounds: Bounds,
): PackageSelection => {
  const guest = { site: site.id, vmid }
  const isSecurityOnly = kind === 'packages' && bounds.packages === 'security'
  const look = looks.of(guest, kind)
  const packages = kind === 'packages' ? looks.of(guest, kind)?.found : undefined
  if (isSecurityOnly && packages?.manager === 'apk')
    return {
      due: [],
      held: ['apk does not say which updates are for security'],
      needsPerson: false,
    }
  const [due, young, tried]: [Package[], Package[], Package[]] = [[], [], []]
  const held: string[] = []
  const images = kind === 'images' ? looks.of(guest, kind)?.found : undefined
  const suspects = new Map<Probation, Package[]>()
  let lastJob = 0
  const waiting: PendingImage[] = waitingIn(look)
  const { application } = (kind === 'application' && looks.of(guest, kind)?.found) || {}
  const risk = application && waiting[0] && findRisk(application, waiting[0])
  const uncovered = waiting.filter(
    (one) => !bounds.coversCompose && (one.oneShots || one.followers),
  )
  for (const update of waiting.filter((one) => !uncovered.includes(one))) {
    // The package manager adds the new packages that the upgrades need.
    if (!update.from || !update.to || (isSecurityOnly && !update.isSecurity)) continue
    const { seenAt = clock.now(), triedIn = null } = looks.versionOf(guest, update) ?? {}
    lastJob = Math.max(lastJob, triedIn ?? 0)
    const outside = images?.outside[update.name] ?? []
    const holder = holderOf(probations, update)
    if (isHeld(looks, guest, update))
      held.push(
        `this version of ${namesOf([update])} was reverted, and is held until you release it`,
      )
    else if (update.replaces)
      held.push(`its files now name ${namesOf([update])}, which only you can ask for`)
    else if (kind === 'application' && isDowngrade(update))
      held.push(`${namesOf([update])} would go back to ${update.to}, which only you can ask for`)
    else if (risk) held.push(risk)
    else if (outside.length > 0)
      held.push(`${namesOf([update])} cannot be rolled back completely. ${outside.join(' ')}`)
    else if (triedIn !== null) tried.push(update)
    else if (holder) suspects.set(holder, [...(suspects.get(holder) ?? []), update])
    else if (bounds.waitDays > 0 && clock.now() - seenAt < days(bounds.waitDays) - LATE_MS)
      young.push(update)
    else due.push(update)
  }
  if (tried.length > 0)
    held.push(
      `job ${lastJob} has already tried ${namesOf(tried)}, so only you can ask for that again`,
    )
  for (const [{ label, job }, updates] of suspects)
    held.push(
      `${namesOf(updates)} may have broken ${label} in job ${job}, so only you can ask for that`,
    )
  if (young.length > 0)
    held.push(`${namesOf(young)} must first have waited ${count(bounds.waitDays, 'day')}`)
  if (uncovered.length > 0)
    held.push(
      `${namesOf(uncovered)} would also run or restart other services. Save and approve the schedule again to allow that`,
    )
  // An application must not get ahead of a migration that has an image of its own, nor the other way round.
  const behind = waiting
    .filter((one) => !due.includes(one))
    .flatMap(({ oneShots = [] }) => oneShots)
  const ahead = due.filter(({ oneShots }: PendingImage) =>
    oneShots?.some((name) => behind.includes(name)),
  )
  if (ahead.length > 0)
    held.push(`${namesOf(ahead)} must wait for the other images of the same project`)

  const kept = packages ? keptUnder(packages, bounds) : []
  const broken = (packages?.broken ?? []).filter((one) => !mayRecover(one))
  const stuck = (images?.left ?? []).filter(({ reason }) => STUCK_IMAGES.includes(reason))
  held.push(...describeLeftovers({ kept, broken }))
  for (const image of images?.left ?? [])
    if (stuck.includes(image) || image.isOutdated) held.push(image.text)
  if (application?.obstacle) held.push(application.obstacle)
  else if (application && !(application.version && application.latest))
    held.push(
      application.fault ??
        `only its updater knows whether ${application.name} has a newer version, so only you can ask for that`,
    )
  for (const { image, newer } of looks.of(guest, 'tags')?.found ?? [])
    if (newer && images?.versioned?.some((one) => one.image === image))
      held.push(`${image} has the newer tag ${newer.tag}, which only you can ask for`)
  // It must also be named if the rest of the guest was updated.
  const fault = look && passingFaultIn(look)
  if (fault) held.push(fault)
  return {
    due: due.filter((one) => !ahead.includes(one)),
    held,
    needsPerson:
      risk !== undefined ||
      uncovered.length + broken.length + stuck.length > 0 ||
      kept.some(isStuckFix),
  }
}
