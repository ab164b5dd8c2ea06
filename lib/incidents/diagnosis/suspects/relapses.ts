/** Finds the last change of a service that works after each start, and then fails again. Pure. */

import { hours } from '../../../base/clock.ts'
import { isKeyOf } from '../../../base/keys.ts'
import { CORE } from '../../../cluster/inside/home-assistant.ts'
import { isSameService } from '../evidence/target.ts'
import { liesElsewhere } from '../reasons.ts'
import { listDiagnoses } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { findPassedAt } from './inside.ts'
import { listOpenChanges } from './open-changes.ts'
import type { Candidate, FailingProblem } from './types.ts'

/** A relapse comes within half an hour, so a change that has worked for twice as long has outlasted it. */
const OUTLASTS_MS = hours(1)

export const listRelapseSuspects = (problem: FailingProblem, scene: OutageScene): Candidate[] => {
  const { object: machine } = problem
  const { service, cause, failedNeed } = listDiagnoses(problem)[0] ?? {}
  const survey = service && scene.changes?.surveyOf(machine)
  const known = survey?.services.find((one) => isSameService(one, service))
  if (!scene.changes || !survey || !known || !cause || liesElsewhere(cause) || failedNeed) return []
  const firstAt = problem.outage?.flapsSince ?? scene.relapsesSince?.(problem)
  if (firstAt === undefined) return []
  const { copies } = scene.changes
  const changes = scene.changes.of(machine).filter((one) => !scene.isOwnRepair?.(machine, one))
  // The add-ons of Home Assistant work inside Core through their integrations.
  const parts =
    known.supervised && known.name === CORE
      ? survey.services.filter((one) => one.supervised)
      : [known]
  const open = parts.flatMap((part) =>
    listOpenChanges({
      // A start that has worked for some minutes has proved nothing about such a failure.
      service: { ...part, provedAt: firstAt - OUTLASTS_MS },
      survey,
      changes,
      copies,
      passedAt: findPassedAt(problem, scene),
      error: '',
      flaw: undefined,
      closedPorts: [],
    }),
  )
  // What was changed again after the first failure may have been the cure of that one.
  return open
    .filter(({ isOwn, at }) => isOwn && at <= firstAt)
    .sort((a, b) => b.at - a.at)
    .slice(0, 1)
    .map(({ earliest, ...change }) => ({
      ...change,
      machine,
      evidence: 'relapse',
      isOfService: isKeyOf('node', machine) || undefined,
    }))
}
