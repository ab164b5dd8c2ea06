/** How the actions of an incident went, and what ended it. */
import { inTense } from './action-names.ts'

/** Stored as `endedBy` of an incident that no action has ended; released in JSON, so it never changes. */
export const BY_ITSELF = 'by itself'

/** Begins `endedBy` of an incident whose problem goes on in another one; that one's number follows. */
export const MERGED_INTO = 'merged into incident #'

export const isMerged = (endedBy = ''): boolean => endedBy.startsWith(MERGED_INTO)

/** `resolved by itself`, `resolved after alice started 303 web`. Not cleaned. */
export const endText = (endedBy: string = BY_ITSELF): string => {
  if (endedBy === BY_ITSELF) return 'resolved by itself'
  if (isMerged(endedBy)) return endedBy
  const [, who, action] = /^(.+?): (.+)$/.exec(endedBy) ?? []
  if (!action) return `resolved because ${endedBy}`
  const done = action.includes(': ') ? undefined : inTense(action, 'past')
  return done ? `resolved after ${who} ${done}` : `resolved by ${endedBy}`
}

/** The state of an action; `begun`: it has started a job, which goes on. */
export type Progress = 'running' | 'begun' | 'done' | 'warnings' | 'failed' | 'stopped' | 'unknown'

/** Of an action, `text` is its name without the outcome. */
export type Joined<Entry> = Entry & { outcome?: Progress }

const ENDED_ACTION = /^(.+): (begun|done|warnings|failed|stopped|unknown)$/

/** The log has the start and the end of an action. This makes them one entry, at the time of the start. */
export const joinActions = <Entry extends { what: string; text: string }>(
  log: readonly Entry[],
): Joined<Entry>[] => {
  const joined: Joined<Entry>[] = []
  for (const entry of log) {
    if (entry.what !== 'action') {
      joined.push(entry)
      continue
    }
    const [, text = entry.text, state = 'running'] = ENDED_ACTION.exec(entry.text) ?? []
    const outcome = state as Progress
    const start = joined.findLast((one) => one.outcome === 'running' && one.text === text)
    if (start && outcome !== 'running') start.outcome = outcome
    else joined.push({ ...entry, text, outcome })
  }
  return joined
}
