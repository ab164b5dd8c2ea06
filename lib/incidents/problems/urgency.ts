/** The order of severities. */

import type { Problem } from './problems.ts'
import type { ProblemSeverity } from './types.ts'

const urgency: Record<ProblemSeverity, number> = { crit: 0, warn: 1, info: 2 }

/** Rules are listed by importance, and sorting keeps their order within a severity. */
export const byUrgency = (a: Pick<Problem, 'severity'>, b: Pick<Problem, 'severity'>): number =>
  urgency[a.severity] - urgency[b.severity]
