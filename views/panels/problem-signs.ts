/** Which objects have a problem, for the signs beside their names. */

import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import type { CheckState } from '../../lib/cluster/checks/types.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { WallSign } from '../components/wall-screen.ts'
import type { PanelData } from './types.ts'

export type ProblemSigns = ReadonlyMap<string, 'attention' | 'failed'>

/** The most urgent problem of each object that needs somebody, by its key `guest/303`. */
export const worstOf = (
  problems: readonly PresentProblem[] = [],
): ReadonlyMap<string, PresentProblem> => {
  const worst = new Map<string, PresentProblem>()
  // The most urgent come first.
  for (const problem of problems)
    if (problem.severity !== 'info' && !worst.has(problem.object))
      worst.set(problem.object, problem)
  return worst
}

export const signOfProblem = ({ severity }: Pick<PresentProblem, 'severity'>) =>
  severity === 'crit' ? 'failed' : 'attention'

/** Whether a check speaks against the guest that it names. */
export const isFailing = ({ status, isOfEarlierGuest }: CheckState): boolean =>
  status === 'down' && !isOfEarlierGuest

/**
 * The sign of each object that is not well, by its key `guest/303`. A running guest follows its checks,
 * because their incident may be muted, or belong to a node or a storage.
 */
export const signsOf = (
  { guests }: Pick<ClusterSnapshot, 'guests'>,
  { problems, checks }: Pick<PanelData, 'problems' | 'checks'>,
): ProblemSigns => {
  const signs = new Map<string, 'attention' | 'failed'>()
  for (const [key, problem] of worstOf(problems)) signs.set(key, signOfProblem(problem))
  const failing = new Set((checks?.() ?? []).filter(isFailing).map(({ check }) => check.guest))
  for (const guest of guests)
    if (guest.condition === 'running' && failing.has(guestRef(guest)))
      signs.set(keyOf('guest', guestRef(guest)), 'failed')
  return signs
}

/** The sign of the object's problem, or `otherwise`. */
export const signFor = (signs: ProblemSigns, key: string, otherwise: WallSign): WallSign =>
  signs.get(key) ?? otherwise
