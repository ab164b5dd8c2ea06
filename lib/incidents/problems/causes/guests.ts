/** Services that fail for one fault of their guest are listed in the incident of that fault. Pure. */
import { minutes } from '../../../base/clock.ts'
import { asPartOf } from '../part-of.ts'
import type { Problem } from '../problems.ts'
import type { ProblemKind } from '../registry.ts'
import type { Scene } from '../types.ts'

const FOLLOWS: readonly ProblemKind[] = [
  'guest.unit-failed',
  'guest.docker-down',
  'guest.docker-loop',
  'guest.many-problems',
]
const FULL_DISKS: readonly ProblemKind[] = ['guest.filesystem', 'guest.disk']
/** Looks see a full disk and its first victim within this time. */
const TOGETHER_MS = minutes(10)

const explains = (cause: Problem, problem: Problem, scene: Scene): boolean => {
  const sinceOf = ({ id }: Problem): number => scene.sinceOf?.(id) ?? scene.now
  const laterMs = sinceOf(problem) - sinceOf(cause)
  if (cause.kind === 'guest.read-only')
    return laterMs >= 0 && problem.kind !== 'guest.many-problems'
  if (laterMs < -TOGETHER_MS) return false
  // A loop has no repair that it would lose, and ends by itself once there is room.
  if (FULL_DISKS.includes(cause.kind))
    return (
      cause.severity === 'crit' && problem.kind === 'guest.docker-loop' && !scene.isMuted?.(cause)
    )
  const isDockerBroken =
    cause.kind === 'check.down' && cause.outage?.diagnoses[0]?.reason === 'docker-broken'
  return isDockerBroken && (problem.cause === 'not-startable' || problem.detail === 'down')
}

/** What had failed before its cause keeps its incident. */
export const withCausesInGuests = (problems: Problem[], scene: Scene): Problem[] => {
  const followers = problems.filter(({ kind }) => FOLLOWS.includes(kind))
  if (followers.length === 0) return problems
  const causes = new Map<Problem, Problem | undefined>()
  for (const problem of followers.filter((one) => !scene.hasOwnRunbook?.(one)))
    causes.set(
      problem,
      problems.find((one) => one.object === problem.object && explains(one, problem, scene)),
    )
  return problems.flatMap((problem) => {
    const cause = causes.get(problem)
    if (cause) return asPartOf(problem, cause, scene)
    const names = followers
      .filter((one) => causes.get(one) === problem && one.kind !== 'guest.many-problems')
      .map(({ detail = '' }) => detail)
    if (names.length === 0) return problem
    return {
      ...problem,
      evidence: [...problem.evidence, { label: 'Failed with it', value: names.join(', ') }],
      // A disk may have been full for days, and its owner must hear that something fails now.
      victims: FULL_DISKS.includes(problem.kind) ? names : problem.victims,
    }
  })
}
