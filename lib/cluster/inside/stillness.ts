/** Follows the counters of a VM whose agent is silent, to tell a VM that stands still from a busy one. Pure. */
import type { AgentSigns } from './agent.ts'

/** `since`: the first look that saw these counters. `stillMs`: for how long they are seen not to move. */
export type Stillness = AgentSigns & { since: number; stillMs: number }

export const followSigns = (
  before: Stillness | undefined,
  signs: AgentSigns | undefined,
  at: number,
): Stillness | undefined => {
  if (!signs) return undefined
  const since = before?.counters === signs.counters ? before.since : at
  return { ...signs, since, stillMs: at - since }
}
