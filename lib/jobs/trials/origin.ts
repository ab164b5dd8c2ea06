/** Tells the changes that a job of Jarvis has made from those that somebody made by hand. */
import { minutes, seconds } from '../../base/clock.ts'
import type { Job } from '../../base/job.ts'
import type { Change, TimeSpan, VainRevert } from '../../cluster/changes/types.ts'
import { wasPutBack } from './baseline/repaired.ts'
import { CHANGE, RETURN, type TrialInput } from './types.ts'

export type TrialOrigin = { is: 'edit' | 'revert' | 'undo'; job: number }

/** Guests report the times of files and packages in whole seconds. */
const ROUNDING_MS = seconds(1)
/** A change without a time of its own is seen by the look at the end of the job. */
const SEEN_WITHIN_MS = minutes(3)

const isDuring = ({ earliest, latest }: TimeSpan, job: Job, name: string): boolean => {
  const { startedAt, endedAt } = job.steps.find((step) => step.name === name) ?? {}
  if (!startedAt || !endedAt) return false
  return (
    earliest <= endedAt + ROUNDING_MS &&
    latest >= startedAt - ROUNDING_MS &&
    latest <= Math.min(endedAt + SEEN_WITHIN_MS, job.endedAt ?? Infinity)
  )
}

const isOfUndo = (span: TimeSpan, job: Job): boolean =>
  job.state === 'failed' && job.code !== 'unsure' && isDuring(span, job, RETURN)

/** `jobs` are those of the kind `change-revert` in the guest of the change, the newest first. */
export const findOrigin = (change: Change, jobs: readonly Job[]): TrialOrigin | undefined => {
  if (change.kind === 'configuration') return undefined
  for (const job of jobs) {
    if (isOfUndo(change, job)) return { is: 'undo', job: job.id }
    const kind = (job.input as TrialInput).parts.find((one) => one.kind !== 'guard')?.kind
    if (!isDuring(change, job, CHANGE)) continue
    if (kind === 'undo') return { is: 'undo', job: job.id }
    return { is: kind === 'edits' || kind === 'script' ? 'edit' : 'revert', job: job.id }
  }
  return undefined
}

/** An edit of a service that worked is the owner's change, although Jarvis has written it. */
export const isOwnRepair = (span: TimeSpan | Change, jobs: readonly Job[]): boolean =>
  wasPutBack(span, jobs) ||
  jobs.some(
    (job) =>
      (job.input as TrialInput).hasIncident && (isDuring(span, job, CHANGE) || isOfUndo(span, job)),
  )

/** `jobs` has the newest first. A change that has stayed may have removed what kept an earlier revert from helping. */
export const listVainReverts = (
  jobs: readonly Job[],
  readNextError?: (job: number) => string[] | undefined,
): VainRevert[] => {
  const stayed = jobs.findIndex(({ state, code }) => state === 'done' || code === 'unsure')
  return jobs
    .slice(0, stayed < 0 ? undefined : stayed)
    .flatMap(({ id, input, code, startedAt }) => {
      const { reverted = [], starts } = input as TrialInput
      if (reverted.length === 0 || code !== 'persists') return []
      return {
        at: startedAt,
        reverted,
        started: starts.map(({ name }) => name),
        nextError: readNextError?.(id),
      }
    })
}

/** Returns a unit or container that a restart or an Undo starts, or undefined for any other job. */
export const findRestarted = (job: Job | undefined): string | undefined => {
  if (job?.kind !== 'application-restart' && job?.kind !== 'change-revert') return undefined
  const { parts, starts } = job.input as TrialInput
  return parts.some(({ kind }) => kind === 'restart' || kind === 'undo')
    ? starts[0]?.name
    : undefined
}
