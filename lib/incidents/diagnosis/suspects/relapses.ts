/** Suspects the changes that a start has proved, where a service keeps failing or is reported as broken. Pure. */

import { days, hours } from '../../../base/clock.ts'
import { isKeyOf } from '../../../base/keys.ts'
import { CORE } from '../../../cluster/inside/home-assistant.ts'
import type { ServiceOwner } from '../../../cluster/inside/types.ts'
import { liesElsewhere } from '../causes.ts'
import { isSameService } from '../evidence/target.ts'
import { listDiagnoses } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { type OpenChange, ROUNDING_MS } from './inquiry.ts'
import { findPassedAt } from './onset.ts'
import { listOpenChanges } from './open-changes.ts'
import type { Candidate, FailingProblem } from './types.ts'

/** A relapse comes within half an hour, so a change that has worked for twice as long has outlasted it. */
const OUTLASTS_MS = hours(1)
/** A change of Friday evening may show only on Monday. */
export const RECENT_MS = days(3)

/** Lists the own changes of the services after `since` (ms), whatever their starts and checks have proved. */
const reopenChanges = (
  machine: string,
  services: readonly ServiceOwner[],
  { since, passedAt }: { since: number; passedAt: number },
  scene: OutageScene,
): OpenChange[] => {
  const survey = scene.changes?.surveyOf(machine)
  if (!scene.changes || !survey) return []
  const { copies } = scene.changes
  const changes = scene.changes.of(machine).filter((one) => !scene.isOwnRepair?.(machine, one))
  const inquiry = { survey, changes, copies, passedAt, doubtsChecks: true, error: '' }
  return survey.services
    .filter((known) => services.some((one) => isSameService(one, known)))
    .map((known) => ({ ...known, provedAt: since }))
    .flatMap((service) =>
      listOpenChanges({ ...inquiry, service, flaw: undefined, closedPorts: [] }),
    )
    .filter(({ isOwn }) => isOwn)
}

const toCandidate = (
  { earliest, ...change }: OpenChange,
  machine: string,
  evidence: Candidate['evidence'],
): Candidate => ({
  ...change,
  machine,
  evidence,
  isOfService: isKeyOf('node', machine) || undefined,
})

export const listRelapseSuspects = (problem: FailingProblem, scene: OutageScene): Candidate[] => {
  const { object: machine } = problem
  const { service, cause, failedNeed } = listDiagnoses(problem)[0] ?? {}
  const survey = service && scene.changes?.surveyOf(machine)
  const known = survey?.services.find((one) => isSameService(one, service))
  if (!survey || !known || !cause || liesElsewhere(cause) || failedNeed) return []
  const firstAt = problem.outage?.flapsSince ?? scene.relapsesSince?.(problem)
  if (firstAt === undefined) return []
  // The add-ons of Home Assistant work inside Core through their integrations.
  const parts =
    known.supervised && known.name === CORE
      ? survey.services.filter((one) => one.supervised)
      : [known]
  const times = { since: firstAt - OUTLASTS_MS, passedAt: findPassedAt(problem, scene) }
  // What was changed again after the first failure may have been the cure of that one.
  return reopenChanges(machine, parts, times, scene)
    .filter(({ at }) => at <= firstAt)
    .sort((a, b) => b.at - a.at)
    .slice(0, 1)
    .map((change) => toCandidate(change, machine, 'relapse'))
}

/** `at` is when the application with these services was reported as broken (ms). */
export const listRecentSuspects = (
  { machine, at }: { machine: string; at: number },
  services: readonly ServiceOwner[],
  scene: OutageScene,
): Candidate[] =>
  reopenChanges(machine, services, { since: at - RECENT_MS, passedAt: at }, scene)
    .filter(({ earliest }) => earliest <= at + ROUNDING_MS)
    .map((change) => toCandidate(change, machine, 'nearby'))
