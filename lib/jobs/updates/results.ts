/** How the last update or rehearsal of each guest ended. It is read from their jobs. */
import { days, hours } from '../../base/clock.ts'
import type { Job, JobRequester } from '../../base/job.ts'
import { keyOf } from '../../base/keys.ts'
import { DEFAULT_SITE, type SiteId } from '../../base/sites.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { JobServices } from '../backups/services.ts'
import type { Jobs } from '../jobs.ts'
import type { ScheduleWindow } from '../schedules/window.ts'
import { memoryOf } from '../steps/step.ts'
import type { Step } from '../steps/types.ts'
import { nodeRecord } from './node-record.ts'
import type { Package } from './packages.ts'

export type UpdateResult = {
  /** `passed` and `broke` are those of a rehearsal. `unverified`: an updater has run, and no version tells what it did. */
  outcome: 'updated' | 'current' | 'unverified' | 'rolled-back' | 'failed' | 'passed' | 'broke'
  vmid: Vmid
  job: number
  at: number
  text: string
  packages: Package[]
}

/** One target for all of them: a site runs one update or rehearsal at a time. */
export const updatesTarget = ({ site }: { site?: SiteId | undefined }): string =>
  keyOf('updates', site ?? DEFAULT_SITE)

export const resultStep = (vmid: Vmid): string => `Result of ${vmid}`

/** Call it in the step `resultStep`. */
export const keepResult = (
  { clock }: JobServices,
  step: Step,
  result: Omit<UpdateResult, 'job' | 'at'>,
): void => memoryOf(step, 'result').set({ ...result, job: step.job, at: clock.now() })

export const resultIn = (saved: unknown): UpdateResult | undefined =>
  (saved as { result?: UpdateResult } | undefined)?.result

/** A schedule runs up to three jobs for each guest. */
export const MOST_JOBS = 200

export const lastResults = (
  jobs: Pick<Jobs, 'list' | 'saved'>,
  site: SiteId,
): Map<Vmid, UpdateResult> => {
  const results = new Map<Vmid, UpdateResult>()
  for (const { id, steps } of jobs.list({ target: updatesTarget({ site }), limit: MOST_JOBS }))
    for (const { name } of steps) {
      const result = name.startsWith('Result of ') && resultIn(jobs.saved(id, name))
      if (result && !results.has(result.vmid)) results.set(result.vmid, result)
    }
  return results
}

/** `at`: when the job asked for it; undefined while it is still to come. */
type Reboot = { node: string; at: number | undefined }

/** The reboots of nodes that jobs have asked for after `since`, and those that a running job plans. */
export const rebootsByJobs = (
  jobs: Pick<Jobs, 'list' | 'saved'>,
  site: SiteId | undefined,
  since: number,
): Reboot[] => {
  const reboots: Reboot[] = []
  for (const job of jobs.list({ target: updatesTarget({ site }), limit: MOST_JOBS })) {
    if (job.kind !== 'node-update') continue
    for (const { name } of job.steps) {
      const node = /^Reboot (.+)/.exec(name)?.[1]
      if (!node) continue
      const at = nodeRecord.of({ savedBy: (step) => jobs.saved(job.id, step) }, name).asked?.at
      if (at === undefined ? job.state === 'running' : at > since) reboots.push({ node, at })
    }
  }
  return reboots
}

const REHEARSAL_MS = days(3)

/** Whether it is a recent rehearsal that began from the versions that the guest still has. */
export const isRehearsalOf = (
  { outcome, at, packages }: UpdateResult,
  waiting: readonly Package[],
  now: number,
): boolean =>
  (outcome === 'passed' || outcome === 'broke') &&
  now - at < REHEARSAL_MS &&
  packages.every((p) => !p.from || waiting.some((w) => w.name === p.name && w.from === p.from))

/** That of the schedule which has started it. */
export const windowOf = ({ input }: Job): ScheduleWindow | undefined =>
  (input as { window?: ScheduleWindow }).window

/** The message after the run of a schedule tells of it, and its guest needs nobody. */
export const isToldBySchedule = (job: Job): boolean =>
  windowOf(job) !== undefined && job.by.continuedBy === undefined && job.left?.isAsBefore === true

/** Its approval was for then, and for an admin to give. */
export const whyNotResumed =
  ({ clock }: JobServices) =>
  (job: Job, by: JobRequester): string | undefined => {
    const { state: ending, endedAt = 0, steps, lapsed } = job
    const isAtResult = steps.some(
      ({ name, state }) => state === 'failed' && name.startsWith('Result of '),
    )
    if (isAtResult && ending === 'failed') return 'This update has its result. Start a new one.'
    if (lapsed) return `${lapsed} Start a new update.`
    if (clock.now() - endedAt > hours(1)) return 'It ended over an hour ago. Start a new update.'
    return by.scope === 'admin' ? undefined : 'Only an admin can continue an update.'
  }
