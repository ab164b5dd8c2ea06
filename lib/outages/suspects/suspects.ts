/** Begins the account of an outage with what has changed since its service worked. */

import { isKeyOf, keyOf } from '../../base/keys.ts'
import type { ServiceState } from '../../changes/services/types.ts'
import type { Inside, Owner } from '../../cluster/inside/types.ts'
import type { Problem } from '../../problems/problems.ts'
import { vmidOf } from '../../problems/repair.ts'
import type { Scene } from '../../problems/types.ts'
import { pageLine } from '../../problems/words.ts'
import { findError } from '../errors/decisive-line.ts'
import { isListedIn } from '../evidence/groups.ts'
import { listNeedStates } from '../evidence/need-states.ts'
import { examinedIn, isSameService, serviceOf } from '../evidence/target.ts'
import { meaningOf } from '../reasons.ts'
import type { Diagnosis } from '../record.ts'
import { listOpenChanges, ROUNDING_MS } from './open-changes.ts'
import { type Candidate, rankChanges } from './rank.ts'
import { describePastCause, describeSuspects } from './words.ts'

/** With these findings, no file or version of the service is at fault. */
const isExplained = ({ reason, cause, failedNeed }: Diagnosis): boolean =>
  failedNeed !== undefined ||
  ['frozen', 'migrating', 'installing', 'disk-failed', 'device-gone', 'never-passed'].includes(
    reason,
  ) ||
  (cause === 'stopped' && reason !== 'removed' && reason !== 'stopped') ||
  meaningOf(reason).lies === 'closed-guest'

const SIGKILL = 9

const wasKilled = ({ name }: Owner, { units = [], containers = [] }: Inside): boolean =>
  units.some(
    (one) => one.name === name && one.end?.result === 'signal' && one.end.status === SIGKILL,
  ) ||
  containers.some((one) => one.name === name && one.exitCode === 128 + SIGKILL && !one.isLooping)

/** A start that is merely slow has not failed, and a start during an outage has not begun that outage. */
const hasFailedToLoad = (
  diagnosis: Diagnosis,
  inside: Inside,
  loadedAt: number,
  since: number,
): boolean => {
  const { cause, service, flaw, reason } = diagnosis
  if (cause === 'stopped' || reason === 'ended' || wasKilled(service!, inside)) return false
  if (cause === 'crashed' || flaw) return true
  return cause !== 'starting' && loadedAt <= since + ROUNDING_MS
}

/** A unit without a port of its own, such as Docker's, can still fail by a file or package of the whole guest. */
const toUnrecorded = ({ kind, name }: Owner): ServiceState => ({
  kind,
  name,
  roots: [],
  packages: [],
  libraries: [],
  versions: {},
})

const addSuspects = (problem: Problem, scene: Scene): Problem => {
  const { outage, words } = problem
  const [diagnosis] = outage?.diagnoses ?? []
  const { changes } = scene
  if (!changes || !outage || !diagnosis?.service || !isKeyOf('guest', problem.object))
    return problem
  const vmid = vmidOf(problem)
  const inside = scene.inside?.(keyOf('guest', vmid))
  if (!inside?.fileDigest || isExplained(diagnosis)) return problem

  const { service, flaw } = diagnosis
  const examined = examinedIn(inside, service)
  const since = outage.since ?? scene.sinceOf?.(problem.id) ?? scene.now
  const passedAt = outage.passedAt ?? examined?.workedAt ?? 0
  const source = diagnosis.errorIn ?? { vmid, service }
  const look = scene.inside?.(keyOf('guest', source.vmid))
  const error = findError(examinedIn(look, source.service), look, outage.passedAt)
  const state = scene.checks?.find((one) => isListedIn(problem, one))
  const needs = state ? listNeedStates(state, scene).filter(({ tie }) => tie !== 'beside') : []
  const involved = [
    { vmid, service },
    // No change of a container keeps Docker itself from running.
    { vmid, service: diagnosis.reason === 'no-docker' ? undefined : state && serviceOf(state) },
    ...needs.map(({ need }) => need),
  ]

  const candidates: Candidate[] = []
  // An invalid unit has failed to load without a start.
  let loadedAt = examined?.isInvalid ? inside.at : (examined?.startedAt ?? 0)
  for (const [index, one] of involved.entries()) {
    const survey = changes.surveyOf(keyOf('guest', one.vmid))
    const recorded = survey?.services.find((other) => isSameService(other, one.service))
    const known = recorded ?? (index === 0 ? toUnrecorded(service) : undefined)
    if (!survey || !known) continue
    const isOfNeed = index > 1
    if (!isOfNeed) loadedAt = Math.max(loadedAt, known.loadedAt ?? 0)
    const inquiry = {
      service: known,
      survey,
      changes: changes.of(keyOf('guest', one.vmid)),
      copies: changes.copies,
      passedAt,
      error: error?.lines.join(' ') ?? '',
      around: error?.around?.join(' '),
      flaw,
    }
    for (const change of listOpenChanges(inquiry))
      candidates.push({ ...change, vmid: one.vmid, isOfNeed })
  }
  // A unit that has gone with its package is no mistake of its check.
  const removal =
    diagnosis.reason === 'no-such-unit' &&
    candidates.find((one) => one.kind === 'packages' && one.isOwn && !one.isOfNeed && !one.after)
  if (removal) removal.naming = 2
  const hasFailed =
    loadedAt > passedAt - ROUNDING_MS && hasFailedToLoad(diagnosis, inside, loadedAt, since)
  const suspects = rankChanges(candidates, {
    since,
    flaw,
    failedLoadAt: hasFailed ? loadedAt : undefined,
  })
  if (suspects.length === 0) return problem
  const changed = describeSuspects(suspects, passedAt, scene)
  const cause = suspects.find(({ isCause }) => isCause)
  const past = cause ? describePastCause(cause, words?.isPlural) : words?.past
  return {
    ...problem,
    button: removal ? undefined : problem.button,
    nextStep: removal ? 'If you meant to remove it, delete its check.' : problem.nextStep,
    outage: { ...outage, suspects },
    words: { ...words, changed, past },
    evidence: [...problem.evidence, pageLine('What changed', changed)],
  }
}

export const withSuspects = (problems: Problem[], scene: Scene): Problem[] =>
  problems.map((problem) => addSuspects(problem, scene))
