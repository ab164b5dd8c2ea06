/** Which guests an approved schedule of restore tests covers, and which are due. Pure. */
import { days, hours } from '../../base/clock.ts'
import { timeOfDay } from '../../base/format.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { ClusterSnapshot } from '../../cluster/state/types.ts'
import { type Times, windowsAround } from '../schedules/window.ts'
import type { JobSite } from '../steps/types.ts'
import type { JobServices } from './services.ts'
import type { TestPlan } from './test-store.ts'

/** Tests run one after the other, and none begins later than this. */
export const WINDOW_HOURS = 3

export const timesOf = ({ hour }: TestPlan): Times => ({ day: 'daily', hour, hours: WINDOW_HOURS })

/** Most backup jobs have ended after this many hours. */
const BACKUP_HOURS = 3

/** An hour after the last backup job of the night, so that a test gets the new backup and idle disks. */
export const proposeHour = (
  { backups }: Pick<ClusterSnapshot, 'backups'>,
  timeZone: string,
): number => {
  const starts = new Set(backups.flatMap(({ job }) => job?.nextRun ?? []))
  const sinceNoon = (hour: number): number => (hour + 12) % 24
  const [last = 2] = [...starts]
    .map((at) => Number.parseInt(timeOfDay(at, timeZone), 10))
    .sort((a, b) => sinceNoon(b) - sinceNoon(a))
  return (last + BACKUP_HOURS) % 24
}

export const coveredBy = (
  { vmids }: Pick<TestPlan, 'vmids'>,
  { backups, guests }: ClusterSnapshot,
): Vmid[] => {
  const real = new Set(guests.filter(({ template }) => !template).map(({ vmid }) => vmid))
  return (vmids ?? backups.filter(({ last }) => last).map(({ vmid }) => vmid)).filter((vmid) =>
    real.has(vmid),
  )
}

/** The one whose last test is oldest comes first. Empty outside the hours of the schedule. */
export const dueIn = (
  { tests, clock, timeZone }: JobServices,
  { id, cluster }: JobSite,
  now: number = clock.now(),
): Vmid[] => {
  const plan = tests.planOf(id)
  if (!plan || now >= windowsAround(timesOf(plan), timeZone, now).last.until) return []
  const lastTest = (vmid: Vmid) => {
    const [last] = tests.of(id, vmid)
    // One that could not run is tried again the next day, unless its copy booted and only lacked the network.
    const waitMs = days(last?.outcome === 'not-run' && !last.proof ? 1 : plan.everyDays)
    return { vmid, dueAt: last ? last.at + waitMs - hours(12) : 0 }
  }
  return coveredBy(plan, cluster.snapshot())
    .map(lastTest)
    .filter(({ dueAt }) => dueAt <= now)
    .sort((a, b) => a.dueAt - b.dueAt)
    .map(({ vmid }) => vmid)
}
