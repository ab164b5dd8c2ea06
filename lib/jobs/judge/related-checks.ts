/** The checks of other guests and hosts that `dependsOn` ties to those of a guest. Pure. */
import type { CheckState } from '../../cluster/checks/types.ts'
import { parentIn } from '../../incidents/diagnosis/evidence/target.ts'

const ancestorsOf = (all: readonly CheckState[], state: CheckState): CheckState[] => {
  const chain: CheckState[] = []
  let next = parentIn(all, state)
  while (next && !chain.includes(next)) {
    chain.push(next)
    next = parentIn(all, next)
  }
  return chain
}

/** `needs`: what its own checks depend on. `dependants`: what depends on them. */
export const relatedChecks = (
  all: readonly CheckState[],
  own: readonly CheckState[],
): { needs: CheckState[]; dependants: CheckState[] } => {
  const isOwn = ({ check }: CheckState): boolean => own.some((one) => one.check.name === check.name)
  const needs = new Set(own.flatMap((state) => ancestorsOf(all, state)))
  const others = all.filter((state) => !isOwn(state))
  return {
    needs: others.filter((state) => needs.has(state)),
    dependants: others.filter((state) => !needs.has(state) && ancestorsOf(all, state).some(isOwn)),
  }
}
