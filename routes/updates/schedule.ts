/** The state of the schedule of updates for `/updates`, and its JSON. */
import * as z from 'zod'
import type { SiteId } from '../../lib/base/sites.ts'
import { dayAndTime, windowsAround } from '../../lib/jobs/schedules/window.ts'
import { describeBounds, summariseBounds } from '../../lib/jobs/updates/schedule/bounds.ts'
import { coveredBy, lackOf } from '../../lib/jobs/updates/schedule/standing.ts'
import type { ScheduleState } from '../../views/updates/schedule.ts'
import type { AppContext } from '../context.ts'

export const scheduleSchema = () =>
  z
    .strictObject({
      day: z.string(),
      hour: z.int(),
      hours: z.int(),
      tag: z.string().nullable(),
      packages: z.enum(['all', 'security', 'none']),
      images: z.boolean(),
      applications: z.boolean(),
      waitDays: z.int(),
      probationHours: z.int(),
      reboot: z.boolean(),
      approvedBy: z.string(),
      approvedAt: z.string(),
      nextRun: z.string().nullable(),
      running: z.boolean(),
      paused: z.string().nullable().meta({ description: 'Why nothing runs at present' }),
      leftOut: z.array(z.strictObject({ vmid: z.int(), reason: z.string() })),
      last: z.strictObject({ at: z.string(), subject: z.string(), text: z.string() }).nullable(),
    })
    .nullable()

export const scheduleIn = (
  { clusterJobs, clock, stop }: Pick<AppContext, 'clusterJobs' | 'clock' | 'stop'>,
  id: SiteId,
): ScheduleState => {
  const { schedules, looks, timeZone } = clusterJobs
  const [site, schedule, run] = [clusterJobs.siteOf(id), schedules.of(id), schedules.runOf(id)]
  const next = schedule && windowsAround(schedule, timeZone, clock.now()).next.from
  const last = run?.report ?? run?.earlier
  const lacking = (schedule ? coveredBy(clusterJobs, site, schedule) : []).flatMap((guest) => {
    const { vmid, name, lock } = guest
    // A lock usually passes, and is often that of the update itself.
    if (lock) return []
    const lack =
      lackOf(clusterJobs, site, guest)?.text ?? looks.of({ site: id, vmid }, 'way back')?.found
    return lack ? [{ vmid, name, lack }] : []
  })
  return {
    schedule,
    sentence: summariseBounds(schedule),
    words: describeBounds(schedule),
    next: next ? { at: next, text: dayAndTime(next, timeZone) } : undefined,
    isRunning: run !== undefined && !run.report,
    whyPaused:
      schedule && (stop.state().pressed ? 'STOP is pressed.' : clusterJobs.whyPaused(schedule)),
    lacking,
    last: last && { ...last, when: dayAndTime(last.at, timeZone) },
    tags: [...new Set(site.cluster.snapshot().guests.flatMap(({ tags }) => tags))].sort(),
  }
}
