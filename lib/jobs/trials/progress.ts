/** Reads how far a trial has come from what its steps have stored. Pure. */
import type { Health } from '../judge/health.ts'
import type { Verdict } from '../judge/verdict.ts'
import { recall } from '../steps/step.ts'
import type { Step } from '../steps/types.ts'
import { CHANGE, CHECK, KEEP, RETURN, ROLL_BACK, START } from './types.ts'

export const FOUND = 'what worked'

export type TrialProgress = {
  before: Health | undefined
  /** The change could not be made or started. */
  error: string | undefined
  verdict: Verdict | undefined
  /** That error, or else what the judge has found broken. */
  fault: string | undefined
  needsUndo: boolean
  /** The verdict after the last way back. */
  afterwards: Verdict | undefined
  isRolledBack: boolean
}

export const readProgress = (saved: Pick<Step, 'savedBy'>): TrialProgress => {
  const [verdict, undone, rolledBack] = [CHECK, RETURN, ROLL_BACK].map((stage) =>
    recall<Verdict>(saved, stage, 'verdict'),
  )
  const error = [CHANGE, START].map((stage) => recall<string>(saved, stage, 'fault')).find(Boolean)
  const fault = error ?? (verdict?.is === 'broken' ? verdict.text : undefined)
  return {
    before: recall<Health>(saved, KEEP, FOUND),
    error,
    verdict,
    fault,
    needsUndo: fault !== undefined && !recall(saved, CHANGE, 'is unchanged'),
    afterwards: rolledBack ?? undone,
    isRolledBack: rolledBack !== undefined,
  }
}
