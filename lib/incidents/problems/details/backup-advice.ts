/** A backup of a guest whose checks fail would keep the fault, and push good backups out of the retention. */
import { isKeyOf, parseKey } from '../../../base/keys.ts'
import { paths } from '../../../base/urls.ts'
import type { Problem } from '../problems.ts'
import type { ProblemKind } from '../registry.ts'
import type { Scene } from '../types.ts'

const ADVISE_A_BACKUP: readonly ProblemKind[] = [
  'guest.no-backup',
  'guest.old-backup',
  'backup.failed',
  'backup.test-failed',
]

export const withoutHarmfulAdvice = (problem: Problem, { checks = [] }: Scene): Problem => {
  if (!ADVISE_A_BACKUP.includes(problem.kind) || !isKeyOf('guest', problem.object)) return problem
  const { ref } = parseKey(problem.object)
  // A check that has never passed may be mistyped, and any backup is better than none.
  const isDown = checks.some(
    (one) => one.check.guest === ref && one.status === 'down' && one.hasPassed,
  )
  if (!isDown || problem.kind === 'guest.no-backup') return problem
  return {
    ...problem,
    nextStep:
      'Its checks fail, so a new backup would keep the fault. Bring its services back first.',
    // A backup from after the outage began fails its test for the same reason.
    severity: problem.kind === 'backup.test-failed' ? 'info' : problem.severity,
    mayRepair: false,
    button: { text: 'View checks', path: paths.services(), isPage: true },
  }
}
