/** Services that fail for one fault of their guest are listed in the incident of that fault. Pure. */
import { minutes } from '../../../base/clock.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { Problem } from '../problems.ts'
import type { ProblemKind } from '../registry.ts'
import type { Scene } from '../types.ts'
import type { CauseLink, FindLinks } from './graph.ts'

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
    return cause.severity === 'crit' && problem.kind === 'guest.docker-loop'
  const isDockerBroken =
    cause.kind === 'check.down' && cause.outage?.diagnoses[0]?.reason === 'docker-broken'
  return isDockerBroken && (problem.cause === 'not-startable' || problem.detail === 'down')
}

const listFollowers = (cause: Problem, effects: readonly Problem[]): Problem => {
  const names = effects
    .filter(({ kind }) => kind !== 'guest.many-problems')
    .map(({ detail = '' }) => detail)
  if (names.length === 0) return cause
  return {
    ...cause,
    evidence: [...cause.evidence, { label: 'Failed with it', value: names.join(', ') }],
    // A disk may have been full for days, and its owner must hear that something fails now.
    victims: FULL_DISKS.includes(cause.kind) ? names : cause.victims,
  }
}

/** What had failed before its cause keeps its incident. */
export const linkInGuests: FindLinks = (problems, scene) => {
  const followers = groupBy(
    problems.filter(({ kind }) => FOLLOWS.includes(kind)),
    ({ object }) => object,
  )
  return problems.flatMap((cause): CauseLink | [] => {
    const effects = followers.get(cause.object)?.filter((one) => explains(cause, one, scene))
    return effects?.length ? { causes: [cause], effects, tell: listFollowers } : []
  })
}
