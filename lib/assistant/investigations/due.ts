/** Decides which incident gets a model without being asked, and for what. */

import { days, hours, isWithin, minutes } from '../../base/clock.ts'
import { count } from '../../base/format.ts'
import type { Job } from '../../base/job.ts'
import { isOutage, isServiceOutage } from '../../base/sentences/problem.ts'
import { listSuspects } from '../../incidents/diagnosis/record.ts'
import { findFault, isOnItsWay } from '../../incidents/diagnosis/same-fault.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import { guestKey } from '../../jobs/steps/holds.ts'
import type { TrialInput } from '../../jobs/trials/types.ts'
import { type FailedService, findFailedService } from './briefing.ts'
import { nameProposal } from './diagnosis.ts'
import { listFailedTries, listJobs, MOST_TRIES, toInvestigation } from './history.ts'
import { INVESTIGATION } from './kind.ts'
import { hasPermission } from './permission.ts'
import { recallFix } from './recall.ts'
import { type InvestigationContext, inputOf } from './types.ts'

/** What ends by itself within this time is not worth a model. */
const SETTLE_MS = minutes(2)
const RETRY_MS = hours(1)
/** Without a count of the owner's, so many incidents a day that are no outage get a model. */
const OTHERS_PER_DAY = 5
/** Their cause is known, or no tool can read anything about it. */
const NOT_INVESTIGATED =
  /^(?:cluster|jarvis|job|updates|firewall|ssh)\.|^samba\.open$|^backup\.no-job$|^guest\.(?:no-backup|old-backup|stopped)$/

export const isHard = (options: InvestigationContext, incident: number): boolean =>
  options.incidents.find(incident)?.state === 'escalated' ||
  options.runbooks.jobOf(incident)?.state === 'failed' ||
  listFailedTries(options, incident).length > 0

/** An outage is left to its repairs first. */
const hasLasted = (
  { incidents, runbooks, jobs, clock }: InvestigationContext,
  problem: PresentProblem,
): boolean => {
  const { openedAt = Infinity, state } = incidents.find(problem.incident) ?? {}
  const trial = jobs.latestOn('change-revert', problem.object)[0]
  if (trial?.state === 'running' || runbooks.isRepairAhead(problem.incident)) return false
  if (isOnItsWay(problem)) return false
  return state === 'escalated' || clock.now() - openedAt >= SETTLE_MS
}

const isWorthAnother = (options: InvestigationContext, last: Job): boolean => {
  const { incident, isHard: wasHard, isFromMemory } = inputOf(last)
  // The model may have been down together with the service.
  if (last.state === 'failed')
    return isFromMemory || options.clock.now() - last.startedAt > RETRY_MS
  const { diagnosis, tried } = toInvestigation(options, last)
  if (tried?.state === 'failed') return listFailedTries(options, incident).length < MOST_TRIES
  if (!diagnosis || nameProposal(diagnosis) || wasHard !== false) return false
  return isHard(options, incident) && options.fileConsent() !== undefined
}

const isOfInterest = ({ incidents }: InvestigationContext, problem: PresentProblem): boolean =>
  problem.severity !== 'info' &&
  !problem.isUncertain &&
  // No check could judge the fix of a model.
  problem.kind !== 'application.broken' &&
  !NOT_INVESTIGATED.test(problem.kind) &&
  !incidents.isOnHold(problem)

export const needsModel = (options: InvestigationContext, problem: PresentProblem): boolean => {
  const incident = options.incidents.find(problem.incident)
  if (!incident || !isOfInterest(options, problem)) return false
  const [last] = listJobs(options, incident.id)
  if (last) return isWorthAnother(options, last) && !options.runbooks.isRepairAhead(incident.id)
  if (isOutage(problem)) return hasLasted(options, problem)
  if (incident.state === 'escalated') return true
  return options.clock.now() - incident.openedAt >= SETTLE_MS && !options.runbooks.planFor(problem)
}

/** It costs nothing, so it waits only for the repair that runs. */
export const hasKnownFix = (options: InvestigationContext, problem: PresentProblem): boolean =>
  isServiceOutage(problem) &&
  isOfInterest(options, problem) &&
  listJobs(options, problem.incident).length === 0 &&
  !options.runbooks.isRepairAhead(problem.incident) &&
  recallFix(options, findFailedService(options.sites, problem)) !== undefined

/** Returns a sentence if a count keeps the model from this problem. */
export const whyCounted = (
  { jobs, clock, perDay }: InvestigationContext,
  problem: PresentProblem,
): string | undefined => {
  if (perDay === undefined && isOutage(problem)) return undefined
  const most = perDay ?? OTHERS_PER_DAY
  const today = jobs
    .list({ kind: INVESTIGATION, since: clock.now() - days(1), limit: 1000 })
    .map(inputOf)
    .filter(
      ({ isFromMemory, isOfOutage }) => !isFromMemory && (perDay !== undefined || !isOfOutage),
    )
  if (today.length < most) return undefined
  return `No model looks at this by itself, because the limit of ${count(most, 'investigation')} a day is reached (repairs.investigationsPerDay).`
}

/** A person who has undone a repair wants no model to make it again. */
const wasUndone = ({ jobs, clock }: InvestigationContext, guest: string): boolean =>
  jobs
    .latestOn('change-revert', guest)
    .some(
      ({ input, startedAt }) =>
        (input as TrialInput).parts[0]?.kind === 'undo' &&
        isWithin(startedAt, days(1), clock.now()),
    )

/** Returns the service that a model may fix now under the permission of its guest. An outage may come back as a new incident. */
export const findPermitted = (
  options: InvestigationContext,
  problem: PresentProblem,
): FailedService | undefined => {
  const { jobs, clock, incidents } = options
  if (!isOutage(problem) || !isOfInterest(options, problem) || incidents.repairsMuted(problem))
    return undefined
  // A script would undo the work of the person who has stopped, disabled or changed the service on purpose.
  const { restraint, flapsSince } = problem.outage ?? {}
  if (findFault(problem)?.cause === 'stopped' || restraint === 'disabled') return undefined
  if (listSuspects(problem)[0]?.effect === 'runs-cleanly') return undefined
  // A service that flaps passes its checks anyway, so any script would count as its cure.
  if (flapsSince !== undefined) return undefined
  const service = findFailedService(options.sites, problem)
  if (!service || !hasPermission(options, service.site, service.vmid)) return undefined
  const guest = guestKey(service.site, service.vmid)
  const hasHadOne =
    listJobs(options, problem.incident).some(
      (job) => job.state === 'running' || inputOf(job).mandate,
    ) ||
    jobs
      .latestOn(INVESTIGATION)
      .some(
        (job) =>
          inputOf(job).mandate?.guest === guest && isWithin(job.startedAt, RETRY_MS, clock.now()),
      )
  return hasHadOne || wasUndone(options, guest) || !hasLasted(options, problem)
    ? undefined
    : service
}
