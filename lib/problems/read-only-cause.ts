import { asPartOf } from './part-of.ts'
import type { Problem } from './problems.ts'
import type { ProblemKind } from './registry.ts'
import type { Scene } from './types.ts'

const FOLLOWS: readonly ProblemKind[] = [
  'guest.unit-failed',
  'guest.docker-down',
  'guest.docker-loop',
]

/** Services fail one after the other once they cannot write. What had failed before keeps its incident. */
export const withReadOnlyCause = (problems: Problem[], scene: Scene): Problem[] => {
  const causes = problems.filter(({ kind }) => kind === 'guest.read-only')
  if (causes.length === 0) return problems
  const sinceOf = ({ id }: Problem): number => scene.sinceOf?.(id) ?? scene.now
  const causeOf = (problem: Problem): Problem | undefined =>
    FOLLOWS.includes(problem.kind) && !scene.hasOwnRunbook?.(problem)
      ? causes.find(
          (cause) => cause.object === problem.object && sinceOf(cause) <= sinceOf(problem),
        )
      : undefined
  return problems.flatMap((problem) => {
    const cause = causeOf(problem)
    if (cause) return asPartOf(problem, cause, scene)
    const names = problems.filter((one) => causeOf(one) === problem).map(({ detail }) => detail)
    if (names.length === 0) return problem
    return {
      ...problem,
      evidence: [...problem.evidence, { label: 'Failed with it', value: names.join(', ') }],
    }
  })
}
