import type { Job } from '../../../base/job.ts'
import { isBelow } from '../../../base/sanitize.ts'
import type { Change, FileChange, TimeSpan } from '../../../cluster/changes/types.ts'
import type { TrialInput } from '../types.ts'
import type { BaselinePart } from './kind.ts'

/** The record has no former state of such an item, by which it could see that the baseline has put it right. */
const isRepairedBy = (
  { path, how }: FileChange,
  group: BaselinePart['groups'][number],
): boolean => {
  if (group.movedTo) return isBelow(path, group.movedTo)
  return group.how !== 'closed' && path === group.path && (how === 'unproved' || how === 'added')
}

/** Tells whether a job has put the files of this change back from the baseline, and was not undone. */
export const wasPutBack = (change: TimeSpan | Change, jobs: readonly Job[]): boolean => {
  if (!('kind' in change) || change.kind !== 'files') return false
  const parts = (job: Job) => (job.input as TrialInput).parts
  const undone = jobs
    .flatMap(parts)
    .flatMap(({ kind, part }) => (kind === 'undo' ? (part as { job: number }).job : []))
  const groups = jobs
    .filter(
      ({ id, state, code }) => (state === 'done' || code === 'unsure') && !undone.includes(id),
    )
    .filter(({ endedAt = 0 }) => change.latest <= endedAt)
    .flatMap(parts)
    .flatMap(({ kind, part }) => (kind === 'baseline' ? (part as BaselinePart).groups : []))
  return change.items.every((item) => groups.some((group) => isRepairedBy(item, group)))
}
