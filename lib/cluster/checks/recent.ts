/** The last results of a check. They stay in its memory, so that no result costs a write. */
import type { CheckMemory, CheckState, PastResult } from './types.ts'

export const MOST_RESULTS = 50

const verdictOf = ({ status, last, isInMaintenance }: CheckState): PastResult['status'] => {
  if (isInMaintenance) return 'maintenance'
  if (last?.code === 'ok') return 'up'
  if (last?.code === 'cannot-run') return 'pending'
  return status === 'down' ? 'down' : 'retrying'
}

export const keepResult = (memory: CheckMemory, state: CheckState): void => {
  if (!state.last) return
  const { at, code, text, ms } = state.last
  memory.results ??= []
  memory.results.push({ at, status: verdictOf(state), code, text, ms })
  if (memory.results.length > MOST_RESULTS) memory.results.shift()
}
