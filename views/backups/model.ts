/** What the pages of backups show, and the words that they share. */
import { age, duration } from '../../lib/base/format.ts'
import type { RestoreTest } from '../../lib/problems/history.ts'
import { isoOr } from '../components/panel-frame.ts'

export type Scheduled = {
  /** The next run of a job that includes the guest (ms). Undefined: none, or not known. */
  nextRun: number | undefined
  /** Somebody has asked Jarvis for a backup, which has not ended. */
  isRunning: boolean
  /** Keys of volumes that no backup holds. Undefined until its configuration was read. */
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

export const nextWords = ({ nextRun }: Scheduled, isUncovered: boolean, now: number): string =>
  nextRun === undefined
    ? isUncovered
      ? 'in no job'
      : 'not known'
    : `in ${duration(Math.max(0, nextRun - now) / 1000)}`

export const SAVED_STATE = 'saved before a restore'
