/** Jobs that ended badly. */

import { keyOf } from '../../../base/keys.ts'
import { harmless } from '../../../base/sanitize.ts'
import { withoutPaths } from '../../../base/sentences/actions.ts'
import { failure, ONE_OFF, subject } from '../define.ts'
import type { Reasoned } from '../manual.ts'
import type { Evidence, ProblemRule } from '../types.ts'
import { reasonLine, sentenceLine } from '../words.ts'
import { DOCTOR, JARVIS_HOST } from './access.ts'

const LONGEST_TEXT = 800

const shorten = (text: string): string => harmless(withoutPaths(text), LONGEST_TEXT)

/** The reason of a job repeats its result, so a message has only one of them. */
const listEvidence = (result: string | undefined, reason: string | undefined): Evidence[] => {
  const reasons = reason ? [reasonLine(shorten(reason))] : []
  if (!result) return reasons
  return [
    sentenceLine('Result', shorten(result)),
    ...reasons.map((line) => ({ ...line, sentence: '' })),
  ]
}

const endedBadly: ProblemRule = {
  reads: 'poll',
  find: ({ failedJobs = [] }) =>
    failedJobs.map(
      ({ id, title, says, endedAt, result, reason, left, isHarmless, nextStep, button }) => ({
        object: keyOf('job', id),
        name: harmless(title),
        says,
        severity: isHarmless ? 'warn' : 'crit',
        since: endedAt,
        evidence: listEvidence(result, reason),
        // Beside the button, also on the dashboard: nobody should press it without knowing the state.
        nextStep: `${harmless(left, LONGEST_TEXT)} ${nextStep}`.trim(),
        button,
      }),
    ),
  sees: () => true,
}

const examine: Reasoned = () => ({
  why: 'Jarvis does not repeat a job by itself. Its page shows the step that failed, and its log.',
  commands: [DOCTOR],
  on: JARVIS_HOST,
  tab: undefined,
})

// One-off, because a job that is tried again or dismissed has not recovered: nobody is told so.
export const jobProblems = subject({
  'job.failed': failure('Job failed', endedBadly, ONE_OFF, { manual: examine }),
})
