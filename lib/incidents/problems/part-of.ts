import type { Problem } from './problems.ts'
import type { Scene } from './types.ts'

/** What another problem explains opens no incident. One that is open stays until it is merged. */
export const asPartOf = (problem: Problem, cause: Problem, { sinceOf }: Scene): Problem[] =>
  sinceOf?.(problem.id) === undefined ? [] : [{ ...problem, mayRepair: false, partOf: cause.id }]
