/** Which updates of a guest are due, and why the others are not. */
import { days, hours } from '../../base/clock.ts'
import { count } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import type { JobSite } from '../../job-steps/types.ts'
import { type UpdateKind, waitingIn } from '../looks.ts'
import type { Package } from '../packages.ts'
import type { UpdateServices } from '../services.ts'
import type { Bounds } from './store.ts'

/** Versions are first seen by a look at the hour of the schedule, which may be some minutes late. */
const LATE_MS = hours(1)

/** `held`: clauses about the updates that are not due. */
export type Selection = { due: Package[]; held: string[] }

const namesOf = (updates: readonly Package[]): string => {
  const names = updates.slice(0, 3).map(({ name }) => harmless(name, 100))
  const more = updates.length - names.length
  return `${names.join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

/** From the last look. */
export const selectionOf = (
  { looks, clock }: UpdateServices,
  site: JobSite,
  { guest: { vmid }, kind }: { guest: GuestState; kind: UpdateKind },
  bounds: Bounds,
): Selection => {
  const guest = { site: site.id, vmid }
  const isSecurityOnly = kind === 'packages' && bounds.packages === 'security'
  if (isSecurityOnly && looks.of(guest, 'packages')?.found?.manager === 'apk')
    return { due: [], held: ['apk does not say which updates are for security'] }
  const [due, young, tried]: [Package[], Package[], Package[]] = [[], [], []]
  const held: string[] = []
  const images = kind === 'images' ? looks.of(guest, kind)?.found : undefined
  let lastJob = 0
  for (const update of waitingIn(looks.of(guest, kind))) {
    // The package manager adds the new packages that the upgrades need.
    if (!update.from || !update.to || (isSecurityOnly && !update.isSecurity)) continue
    const { seenAt = clock.now(), triedIn = null } = looks.versionOf(guest, update) ?? {}
    lastJob = Math.max(lastJob, triedIn ?? 0)
    const outside = images?.outside[update.name] ?? []
    if (outside.length > 0)
      held.push(`${namesOf([update])} has no complete way back. ${outside.join(' ')}`)
    else if (triedIn !== null) tried.push(update)
    else if (clock.now() - seenAt < days(bounds.waitDays) - LATE_MS) young.push(update)
    else due.push(update)
  }
  for (const { reason, text } of images?.left ?? []) if (reason === 'login') held.push(text)
  if (tried.length > 0)
    held.push(
      `job ${lastJob} has already tried ${namesOf(tried)}, so only you can ask for that again`,
    )
  if (young.length > 0)
    held.push(`${namesOf(young)} must first have waited ${count(bounds.waitDays, 'day')}`)
  return { due, held }
}
