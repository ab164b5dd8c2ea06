/** Whether a guest takes part in a schedule, and which of its updates are due. */
import { days, hours } from '../../base/clock.ts'
import { count } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import { guestKey } from '../../job-steps/holds.ts'
import { readSettings, type Settings } from '../../job-steps/settings.ts'
import type { JobSite } from '../../job-steps/types.ts'
import { readZfs } from '../../job-steps/zfs.ts'
import { replacedByRestore } from '../../job-steps/zfs-guard.ts'
import { describeUnseen, foreignOf, propertiesOf } from '../../job-steps/zfs-losses.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { disksIn } from '../../proxmox/guest-disks.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import type { Vmid } from '../../proxmox/types.ts'
import { type UpdateKind, waitingIn } from '../looks.ts'
import type { Package } from '../packages.ts'
import type { UpdateServices } from '../services.ts'
import { canSnapshot } from '../way-back.ts'
import { covers } from './bounds.ts'
import type { Bounds, UpdateSchedule } from './store.ts'

export type ScheduleServices = UpdateServices & {
  jobs: Pick<Jobs, 'list' | 'openOn' | 'saved' | 'needingAttention' | 'whyHeld'>
  /** Jarvis depends on it, and so could not finish its rollback. */
  isVital(site: JobSite['id'], vmid: Vmid): boolean
  /** Why its approval does not count at present, as sentences. */
  whyPaused(schedule: Pick<UpdateSchedule, 'approvedBy'>): string | undefined
}

/** `text` is a clause about the guest: `it has no service check`. `mayPass`: perhaps within minutes. */
export type Lack = { text: string; mayPass?: boolean }

export const labelOf = ({ vmid, name }: GuestState): string =>
  `${vmid} ${harmless(name, 80)}`.trim()

export const coveredBy = (
  { copies }: UpdateServices,
  site: JobSite,
  bounds: Bounds,
): GuestState[] =>
  site.cluster
    .snapshot()
    .guests.filter((one) => covers(bounds, one) && !copies.has(site.id, one.vmid))

/** From what Jarvis knows already. It leaves out the way back, which `whyNoWayBack` reads. */
export const lackOf = (
  { jobs, isVital }: ScheduleServices,
  site: JobSite,
  { vmid, condition, lock }: GuestState,
): Lack | undefined => {
  const checks = site.checksOf(vmid).filter(({ check }) => check.type !== 'push')
  const unsettled = jobs
    .needingAttention()
    .find(({ left }) => left?.key === guestKey(site.id, vmid) && !left.isAsBefore)
  if (isVital(site.id, vmid)) return { text: 'Jarvis depends on it' }
  if (checks.length === 0) return { text: 'it has no service check' }
  if (unsettled) return { text: `job ${unsettled.id} has left it in need of attention` }
  if (lock) return { text: `it is locked (${harmless(lock, 40)})`, mayPass: true }
  if (condition === 'unknown') return { text: 'its state is unknown', mayPass: true }
  if (condition !== 'running') return { text: 'it is not running' }
  const passes = checks.some(({ last }) => last?.code === 'ok')
  return passes ? undefined : { text: 'none of its checks passes', mayPass: true }
}

/** What a rollback would not bring back, as a clause. Without snapshots, the way back is a backup. */
export const whyNoWayBack = async (
  site: JobSite,
  ref: GuestRef,
  settings: Settings,
): Promise<string | undefined> => {
  if (await canSnapshot(site, ref)) return undefined
  const unsaved = disksIn(settings).filter(
    ({ isCdrom, isBackedUp, storage, options }) =>
      !isCdrom && !isBackedUp && (storage !== undefined || !options.includes('ro=1')),
  )
  if (unsaved.length > 0)
    return `it can take no snapshot, and no backup holds ${unsaved.map(({ key }) => key).join(', ')}`
  if (settings.protection === '1')
    return 'it can take no snapshot, and Protection forbids a restore'
  const snapshots = await site.proxmox.guests.snapshots(ref)
  if (snapshots.length > 0)
    return 'it can take no snapshot, and a restore would delete those that it has'
  const zfs = await readZfs(site, ref.node, replacedByRestore(ref, settings))
  if (zfs.whyUnseen) return `it can take no snapshot, and ${describeUnseen(zfs.whyUnseen)}`
  return foreignOf(zfs, []).length + propertiesOf(zfs).length > 0
    ? 'it can take no snapshot, and a restore would delete its ZFS snapshots or properties'
    : undefined
}

export const readWayBack = async (site: JobSite, ref: GuestRef): Promise<string | undefined> =>
  whyNoWayBack(site, ref, await readSettings(site, ref))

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
