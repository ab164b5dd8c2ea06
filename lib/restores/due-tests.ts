/** Which guests an approved schedule of restore tests covers, and which are due. Pure. */
import { days, hours } from '../base/clock.ts'
import { timeOfDay } from '../base/format.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import type { JobSite } from '../job-steps/types.ts'
import type { Vmid } from '../proxmox/types.ts'
import type { JobServices } from './services.ts'
import type { TestPlan } from './test-store.ts'

/** Tests run one after the other, and none begins later than this. */
export const WINDOW_HOURS = 3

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
): Vmid[] => {
  const plan = tests.planOf(id)
  const now = clock.now()
  if (
    !plan ||
    (Number.parseInt(timeOfDay(now, timeZone), 10) - plan.hour + 24) % 24 >= WINDOW_HOURS
  )
    return []
  const lastTest = (vmid: Vmid) => {
    const [last] = tests.of(id, vmid)
    // One that could not run is tried again the next day.
    const waitMs = days(last?.outcome === 'not-run' ? 1 : plan.everyDays)
    return { vmid, dueAt: last ? last.at + waitMs - hours(12) : 0 }
  }
  return coveredBy(plan, cluster.snapshot())
    .map(lastTest)
    .filter(({ dueAt }) => dueAt <= now)
    .sort((a, b) => a.dueAt - b.dueAt)
    .map(({ vmid }) => vmid)
}
