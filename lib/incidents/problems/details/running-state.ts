/** Adds to an outage how the running state of its machine differs from the baseline. Pure. */
import { seconds } from '../../../base/clock.ts'
import { isServiceOutage } from '../../../base/sentences/problem.ts'
import { findByService } from '../../../cluster/applications/find.ts'
import { isRemovable, toLine } from '../../../cluster/changes/baseline/comparisons.ts'
import { findMachine } from '../../../cluster/state/machines.ts'
import { findError } from '../../diagnosis/errors/decisive-line.ts'
import { isListedIn } from '../../diagnosis/evidence/groups.ts'
import { examinedIn, isSameService } from '../../diagnosis/evidence/target.ts'
import { describePast } from '../../diagnosis/reasons.ts'
import { isStrong, listDiagnoses, listSuspects } from '../../diagnosis/record.ts'
import { findPassedAt } from '../../diagnosis/suspects/onset.ts'
import {
  describeStateDifferences,
  isOfDocker,
  mayEndWithBoot,
  selectStateDifferences,
} from '../../diagnosis/suspects/running-state.ts'
import type { Problem } from '../problems.ts'
import type { Scene } from '../types.ts'
import { pageLine } from '../words.ts'

export const withRunningState = (problem: Problem, scene: Scene): Problem => {
  const { object, outage } = problem
  const comparison = scene.changes?.surveyor?.comparisons.of(object)
  const [diagnosis] = listDiagnoses(problem)
  if (!comparison || !outage || !diagnosis || !isServiceOutage(problem)) return problem
  if (listSuspects(problem).some(isStrong) || outage.restraint === 'may-be-meant') return problem
  const {
    roots = [],
    volumes = [],
    program,
  } = scene.changes
    ?.surveyOf(object)
    ?.services.find((one) => isSameService(one, diagnosis.service)) ?? {}
  const paths = [
    ...roots.map(({ path }) => path),
    ...volumes,
    ...Object.keys(program?.places ?? {}),
  ]
  const ports = (scene.checks ?? [])
    .filter((one) => isListedIn(problem, one))
    .flatMap(({ check }) => check.port ?? [])
  const { services = [] } = findByService(scene.applicationsOf?.(object), diagnosis.service) ?? {}
  const parts = services.map(({ name }) => name)
  const inside = scene.inside?.(object)
  const error = findError(
    examinedIn(inside, diagnosis.service),
    inside,
    outage.passedAt,
  )?.lines.join(' ')
  const clues = {
    diagnosis,
    ports,
    parts,
    error,
    paths: paths.concat(diagnosis.flaw?.subject ?? []),
  }
  const differences = selectStateDifferences(comparison, clues)
  if (differences.length === 0) return problem
  // What has come with a boot would come again with the next one.
  const bootedAt = scene.now - seconds(findMachine(scene.snapshot, object)?.uptime ?? 0)
  const hasDrifted = bootedAt < findPassedAt(problem, scene) && mayEndWithBoot(differences)
  const changed = describeStateDifferences(differences)
  const removable = differences.filter(isRemovable)
  // A mount is taken away in a trial of its own.
  const cover = removable.find(({ isCover }) => isCover)
  // A recent update is only a guess at why a service does not answer.
  const ofGuess = diagnosis.reason === 'just-updated' && {
    why: [],
    past: describePast('fails-inside'),
  }
  return {
    ...problem,
    outage: {
      ...outage,
      hasDrifted,
      isOfDocker: differences.every(isOfDocker),
      blockedBy: (cover ? [cover] : removable).map(toLine),
    },
    words: { ...problem.words, ...ofGuess, changed },
    evidence: [...problem.evidence, pageLine('What differs', changed)],
  }
}
