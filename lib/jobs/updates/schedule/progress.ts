/** How far a run of the schedule has come. It is computed anew from jobs and looks, so a restart loses nothing. */
import { isWithin, minutes } from '../../../base/clock.ts'
import type { Job } from '../../../base/job.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import type { JobSite } from '../../steps/types.ts'
import { type GuestsInput, kindIn } from '../guest-input.ts'
import type { UpdateKind } from '../looks.ts'
import type { Package } from '../packages.ts'
import { resultIn, resultStep, type UpdateResult, updatesTarget, windowOf } from '../results.ts'
import { kindsOf } from './bounds.ts'
import { passingFaultIn } from './look.ts'
import { selectionOf } from './selection.ts'
import { coveredBy, isBackingUp, lackOf, type ScheduleServices } from './standing.ts'
import type { ScheduleRun } from './store.ts'

/** A job of the run. Each is for one guest. */
export type UpdateAttempt = {
  job: Job
  vmid: number
  kind: UpdateKind
  isRehearsal: boolean
  result: UpdateResult | undefined
}

/**
 * `settled`: nothing more happens to it in this run. `waits`: it may still become ready.
 * `reasons`: why it is not updated, or not wholly.
 */
type State = { reasons: string[]; needsPerson?: boolean | undefined } & (
  | { is: 'settled' | 'waits' }
  | { is: 'ready'; due: Package[] }
)

/** `rehearsed`: what its rehearsal has installed, if that passed. */
export type ScheduledUpdate = State & {
  guest: GuestState
  kind: UpdateKind
  rehearsal: UpdateAttempt | undefined
  rehearsed: Package[] | undefined
}

/** `whyOver`: why nothing more may begin, as sentences. */
export type ScheduleProgress = {
  attempts: UpdateAttempt[]
  items: ScheduledUpdate[]
  whyOver: string | undefined
}

/** A refusal may come from a lock that the last poll did not show yet. */
const TRIES = 3
const RETRY_MS = minutes(5)
const MOST_JOBS = 5000
/** The clock may have been set back during the run. */
const EARLY_MS = minutes(120)

export const keyOfItem = ({ guest, kind }: Pick<ScheduledUpdate, 'guest' | 'kind'>): string =>
  `${guest.vmid} ${kind}`

const attemptsOf = ({ jobs }: ScheduleServices, site: JobSite, run: ScheduleRun): UpdateAttempt[] =>
  jobs
    .list({
      target: updatesTarget({ site: site.id }),
      since: run.from - EARLY_MS,
      limit: MOST_JOBS,
    })
    .filter((job) => windowOf(job)?.from === run.from)
    .reverse()
    .map((job) => {
      const input = job.input as GuestsInput
      const { vmid } = input.guests[0]!.ref
      const result = resultIn(jobs.saved(job.id, resultStep(vmid)))
      return {
        job,
        vmid,
        kind: kindIn(input),
        isRehearsal: job.kind === 'update-rehearsal',
        result,
      }
    })

/** An attempt that has changed nothing and has proven nothing bad does not hold up the other guests. */
export const isFailure = ({ job, result }: UpdateAttempt): boolean =>
  result?.outcome === 'rolled-back' ||
  result?.outcome === 'broke' ||
  job.state === 'cancelled' ||
  (job.state === 'failed' && !job.left?.isAsBefore)

const whyOver = (
  services: ScheduleServices,
  site: JobSite,
  run: ScheduleRun,
  attempts: readonly UpdateAttempt[],
) => {
  const schedule = services.schedules.of(site.id)
  const failure = attempts.find(isFailure)
  if (failure)
    return failure.job.state === 'cancelled'
      ? 'The run was stopped.'
      : 'The run ended at the first failure.'
  if (!schedule || schedule.approvedAt !== run.approvedAt)
    return 'The schedule was changed during the run.'
  const now = services.clock.now()
  if (now < run.from) return 'The clock was set back.'
  return services.whyPaused(schedule) ?? (now >= run.until ? 'The window has ended.' : undefined)
}

const stateOf = (
  services: ScheduleServices,
  site: JobSite,
  run: ScheduleRun,
  { guest, kind }: Pick<ScheduledUpdate, 'guest' | 'kind'>,
  hasFailed: boolean,
): State => {
  const { looks, clock } = services
  const where = { site: site.id, vmid: guest.vmid }
  const waits = (reason: string): State => ({ is: 'waits', reasons: [reason] })
  const lack = lackOf(services, site, guest)
  if (lack) return { is: lack.mayPass ? 'waits' : 'settled', reasons: [lack.text] }
  const [way, look] = [looks.of(where, 'way back'), looks.of(where, kind)]
  if (way?.found && way.at >= run.from) return { is: 'settled', reasons: [way.found] }
  if (!look || look.at < run.from) return waits('Jarvis had not yet asked it for its updates')

  const {
    due,
    held: reasons,
    needsPerson,
  } = selectionOf(services, site, { guest, kind }, run.bounds)
  const fault = passingFaultIn(look)
  if (due.length === 0) return { is: fault ? 'waits' : 'settled', reasons, needsPerson }
  const refusal = run.refusals[keyOfItem({ guest, kind })]
  if (refusal && refusal.tries >= TRIES) return { is: 'settled', reasons: [refusal.text] }
  if (refusal && isWithin(refusal.at, RETRY_MS, clock.now())) return waits(refusal.text)
  // The backup would lock the guest when it comes to it, and a rollback would have to wait.
  // After a failure, nothing waits any more, and the backup may be that of the rollback.
  return !hasFailed && isBackingUp(site, guest.node)
    ? waits('a backup was running on its node')
    : { is: 'ready', due, reasons }
}

export const progressOf = (
  services: ScheduleServices,
  site: JobSite,
  run: ScheduleRun,
): ScheduleProgress => {
  const attempts = attemptsOf(services, site, run)
  const items: ScheduledUpdate[] = []
  for (const guest of coveredBy(services, site, run.bounds))
    for (const kind of kindsOf(run.bounds)) {
      const own = attempts.filter((one) => one.vmid === guest.vmid && one.kind === kind)
      if (kind === 'images' && own.length === 0 && site.hasDocker(guest.vmid) === false) continue
      const found = services.looks.of({ site: site.id, vmid: guest.vmid }, 'application')?.found
      if (kind === 'application' && (guest.kind !== 'lxc' || (found && !found.application)))
        continue
      const rehearsal = own.find(({ isRehearsal }) => isRehearsal)
      const rehearsed =
        rehearsal?.result?.outcome === 'passed' ? rehearsal.result.packages : undefined
      const isDone = own.some((one) => !one.isRehearsal || isFailure(one))
      const rest =
        isDone && !own.some(isFailure)
          ? selectionOf(services, site, { guest, kind }, run.bounds)
          : undefined
      const state: State = isDone
        ? { is: 'settled', reasons: rest?.held ?? [], needsPerson: rest?.needsPerson }
        : stateOf(services, site, run, { guest, kind }, attempts.some(isFailure))
      items.push({ ...state, guest, kind, rehearsal, rehearsed })
    }
  return { attempts, items, whyOver: whyOver(services, site, run, attempts) }
}
