/** Asks guests which updates wait: once a day, and anew for each run of the schedule. */

import { days, hours, isWithin, minutes } from '../../../base/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import { windowsAround } from '../../schedules/window.ts'
import { holdsIn } from '../../steps/holds.ts'
import { readSettings } from '../../steps/settings.ts'
import type { JobSite } from '../../steps/types.ts'
import { readApplication } from '../application/look.ts'
import { dataOutside } from '../images/data.ts'
import { readImages } from '../images/look.ts'
import { readTags } from '../images/tag-look.ts'
import { keepWaiting, type UpdateKind, type UpdateLook } from '../looks.ts'
import { refreshWaiting } from '../manager.ts'
import { readNeedsReboot } from '../old-code.ts'
import { describeBroken, mayRecover } from '../repositories.ts'
import { covers } from './bounds.ts'
import { coveredBy, labelOf, lackOf, readWayBack, type ScheduleServices } from './standing.ts'
import type { ScheduleRun } from './store.ts'

/** Within a run, a repository or registry that failed is asked again after this time. */
const RETRY_MS = minutes(20)

/** Why the look is incomplete for a reason that may pass, as sentences. */
export const passingFaultIn = (look: UpdateLook<UpdateKind>): string | undefined => {
  const left = look.found && 'left' in look.found ? look.found.left : []
  const passing = left.filter(({ reason }) =>
    ['registry-down', 'rate-limit', 'slow'].includes(reason),
  )
  const broken = look.found && 'packages' in look.found ? (look.found.broken ?? []) : []
  const texts = [
    ...passing.map(({ text }) => text),
    ...broken.filter(mayRecover).map(describeBroken),
  ]
  return look.error ?? (texts.join(' ') || undefined)
}

/** If the clock was set back to before its start, no look could be new enough for it. */
const openRun = (
  { schedules, clock }: ScheduleServices,
  site: JobSite,
): ScheduleRun | undefined => {
  const run = schedules.runOf(site.id)
  const now = clock.now()
  return run && !run.report && now >= run.from && now < run.until ? run : undefined
}

const isNeededBy = (
  { from }: ScheduleRun,
  look: UpdateLook<UpdateKind> | undefined,
  now: number,
): boolean =>
  !look ||
  look.at < from ||
  (passingFaultIn(look) !== undefined && !isWithin(look.at, RETRY_MS, now))

const canBeAsked = (
  { jobs, copies }: ScheduleServices,
  site: JobSite,
  guest: GuestState,
): boolean =>
  guest.condition === 'running' &&
  !guest.lock &&
  !copies.has(site.id, guest.vmid) &&
  !jobs.whyHeld(holdsIn(site.id, { guests: [guest] }))

const attempt = async <T>(at: number, read: () => Promise<T>) => {
  try {
    return { at, found: await read() }
  } catch (thrown) {
    return { at, error: harmless(messageOf(thrown), 500) }
  }
}

export const lookAtImages = async (site: JobSite, ref: GuestRef, label: string) => {
  const found = await readImages(site, ref, label)
  const settings = found.waiting.length > 0 ? await readSettings(site, ref) : {}
  const outside: Record<string, string[]> = {}
  for (const image of found.waiting)
    outside[image.name] = dataOutside({ data: found.data, waiting: [image] }, settings, ref.kind)
  return { ...found, outside }
}

/** The guests of the schedule whose package lists it needs anew. */
export const listsDue = (services: ScheduleServices, site: JobSite): GuestState[] => {
  const { schedules, looks, clock, timeZone } = services
  const schedule = schedules.of(site.id)
  if (!schedule || schedule.packages === 'none' || services.whyPaused(schedule)) return []
  const [run, now] = [openRun(services, site), clock.now()]
  const today = windowsAround({ ...schedule, day: 'daily' }, timeZone, now).last.from
  return coveredBy(services, site, schedule).filter((guest) => {
    const where = { site: site.id, vmid: guest.vmid }
    const look = looks.of(where, 'packages')
    const isDue = run
      ? isNeededBy(run, look, now)
      : schedule.waitDays > 0 && (!look || look.at < today)
    const lacks = () => lackOf(services, site, guest) ?? looks.of(where, 'way back')?.found
    return isDue && !lacks() && canBeAsked(services, site, guest)
  })
}

/** One guest at a time. Only the tool `guest_update_lists` calls it, because it writes in the guests. */
export const refreshLists = async (
  { looks, clock }: ScheduleServices,
  site: JobSite,
  guests: readonly GuestState[],
  signal: AbortSignal,
): Promise<void> => {
  for (const guest of guests) {
    if (signal.aborted) return
    const where = { site: site.id, vmid: guest.vmid }
    const look = await attempt(clock.now(), () => refreshWaiting(site, guest, labelOf(guest)))
    keepWaiting(looks, where, 'packages', look)
    const reboot = await attempt(clock.now(), () => readNeedsReboot(site, guest))
    if (!reboot.error) looks.set(where, 'reboot', reboot)
    site.forgetUpdates(guest.vmid)
  }
}

/** Takes the looks that only read and are due, one at a time: at applications, images and the way back. */
export const lookWhereDue = async (
  services: ScheduleServices,
  site: JobSite,
  mayGoOn: () => boolean,
): Promise<void> => {
  const { schedules, looks, clock } = services
  const [schedule, run] = [schedules.of(site.id), openRun(services, site)]
  // With a little slack, or a daily look that comes a moment early would ask only every second day.
  const asksEveryMs =
    site.imageHours > 0 ? hours(Math.max(24, site.imageHours)) - minutes(5) : undefined
  for (const guest of site.cluster.snapshot().guests) {
    const [where, now] = [{ site: site.id, vmid: guest.vmid }, clock.now()]
    const isCovered = schedule !== undefined && covers(schedule, guest)
    const hasDocker = site.hasDocker(guest.vmid)
    const [way, images] = [looks.of(where, 'way back'), looks.of(where, 'images')]
    const isWayDue =
      isCovered && (!way || way.at < (run?.from ?? 0) || !isWithin(way.at, days(1), now))
    const isDaily =
      hasDocker === true &&
      site.imageHours > 0 &&
      !(images && isWithin(images.at, hours(site.imageHours), now))
    const isForRun =
      run?.bounds.images &&
      isCovered &&
      hasDocker !== false &&
      isNeededBy(run, images, now) &&
      !lackOf(services, site, guest)
    const application = looks.of(where, 'application')
    const isAsked = isCovered && run?.bounds.applications && isNeededBy(run, application, now)
    // `hasDocker` is known only for guests that Jarvis looks into.
    const isApplicationDue =
      guest.kind === 'lxc' &&
      (isAsked || (hasDocker !== undefined && !isWithin(application?.at ?? 0, days(1), now)))
    if (
      !(isWayDue || isDaily || isForRun || isApplicationDue) ||
      !mayGoOn() ||
      !canBeAsked(services, site, guest)
    )
      continue
    if (isWayDue) looks.set(where, 'way back', await attempt(now, () => readWayBack(site, guest)))
    if (isApplicationDue) {
      const last = application?.found?.application
      const earlier = looks.of(where, 'advisories')?.found
      const read = () =>
        readApplication(site, guest, last, isAsked ? RETRY_MS : asksEveryMs, earlier)
      keepWaiting(looks, where, 'application', await attempt(now, read))
    }
    if (!isDaily && !isForRun) continue
    const look = await attempt(now, () => lookAtImages(site, guest, labelOf(guest)))
    keepWaiting(looks, where, 'images', look)
    const { versioned = [] } = look.found ?? {}
    if (
      versioned.length > 0 &&
      asksEveryMs &&
      !isWithin(looks.of(where, 'tags')?.at ?? 0, asksEveryMs, now)
    )
      looks.set(where, 'tags', await attempt(now, () => readTags(site, guest, versioned)))
  }
}
