/** What the pages of backups show, and the words that they share. */

import { age, duration } from '../../lib/base/format.ts'
import { jobStatus, jobWords } from '../../lib/cluster/backups/condition.ts'
import type { Restorable } from '../../lib/cluster/backups/restorable.ts'
import type { RestoreTest } from '../../lib/cluster/state/past.ts'
import type { BackupState } from '../../lib/cluster/state/types.ts'
import { isoOr } from '../components/panel-frame.ts'

export type Scheduled = {
  /** Somebody has asked Jarvis for a backup, which has not ended. */
  isRunning: boolean
  /** The volumes and paths that its newest backup lacks. Undefined until they were read. */
  leftOut: readonly string[] | undefined
}

const PROOFS = { checks: 'services work', boot: 'boots', start: 'starts' }

export const testWords = (test: RestoreTest | undefined, now: number): string => {
  if (!test) return 'never'
  const { outcome, proof = 'start', recoverS, at } = test
  const result = {
    passed: `${PROOFS[proof]} after ${duration(recoverS)}`,
    failed: 'failed',
    'not-run': 'could not run',
  }
  return `${result[outcome]}, ${age(at, now)} ago`
}

export const testJson = (test: RestoreTest | undefined) =>
  test
    ? {
        at: isoOr(test.at)!,
        outcome: test.outcome,
        proof: test.proof ?? null,
        recoverS: test.recoverS ?? null,
        text: test.text,
        backup: test.backup ?? null,
        job: test.job ?? null,
      }
    : null

export const nextWords = (state: BackupState | undefined, now: number): string => {
  if (!state) return 'not known'
  const nextRun = state.job?.nextRun
  if (nextRun === undefined) return jobWords(state)
  const next = `in ${duration(Math.max(0, nextRun - now) / 1000)}`
  return jobStatus(state) === 'missed' ? `${next}; ${jobWords(state)}` : next
}

export const restorableJson = ({ text, from }: Restorable) => ({ text, from: isoOr(from) })

export const SAVED_STATE = 'saved before a restore or rollback'
