/** Joins the suspects of an outage to an earlier revert that has uncovered a second fault. */

import type { OutageScene } from '../scene.ts'
import { listVain } from './cleared.ts'
import { listCandidates } from './inside.ts'
import { compareSuspects } from './rank.ts'
import {
  canFollow,
  findFurthest,
  joinClosed,
  listParts,
  toNextError,
  wasPartOf,
} from './together.ts'
import type { Candidate, FailingProblem } from './types.ts'

/** A revert that has led to another error was undone, so only its job still has the error that names the second fault. */
export const listInsideSuspects = (problem: FailingProblem, scene: OutageScene): Candidate[] => {
  const furthest = findFurthest(listVain(problem.object, problem, scene))
  const present = listCandidates(problem, scene)
  if (!furthest) return joinClosed(present.sort(compareSuspects))
  const named = listCandidates(problem, scene, toNextError(furthest)).filter(
    (one) => one.evidence === 'named' && one.machine === problem.object && canFollow(one, furthest),
  )
  const parts = named.flatMap(listParts)
  // While the present error names what has gone back, no other revert can help without it.
  const isNeeded = present.some((one) => one.evidence === 'named' && wasPartOf(one, furthest))
  return joinClosed([...present, ...named].sort(compareSuspects)).map((one) =>
    one.machine === problem.object &&
    canFollow(one, furthest) &&
    (isNeeded || listParts(one).some((part) => parts.includes(part)))
      ? { ...one, liesBehind: furthest.reverted }
      : one,
  )
}
