/** Joins the suspects of an outage to an earlier revert that has uncovered a second fault. */

import { isKeyOf } from '../../../base/keys.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { findEntangled } from '../../../cluster/changes/baseline/entangled.ts'
import { canRevertFile } from '../../../cluster/changes/services/compare.ts'
import type { VainRevert } from '../../../cluster/changes/types.ts'
import type { ServiceError } from '../errors/decisive-line.ts'
import { classifyLine } from '../errors/flaws.ts'
import { findSubject } from '../errors/log-text.ts'
import type { Suspect } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { listVain } from './cleared.ts'
import { listCandidates } from './inside.ts'
import { compareSuspects } from './rank.ts'
import { isJoinable, joinClosed, listParts, MOST_TOGETHER } from './together.ts'
import type { Candidate, FailingProblem } from './types.ts'

const toWords = ({ nextError = [] }: VainRevert): string => nextError.join().replace(/\d/g, '')

/** Returns the revert that has got furthest. A later one that has met the same error has only added an innocent change. */
const findFurthest = (newestFirst: readonly VainRevert[]): VainRevert | undefined => {
  const last = newestFirst.find(({ nextError }) => nextError?.length)
  return last && newestFirst.findLast((one) => toWords(one) === toWords(last))
}

/** The record may learn of a change only after the baseline has shown it, so its path counts too. */
const wasPartOf = (one: Suspect, { reverted }: VainRevert): boolean =>
  (listParts(one).length > 0 && listParts(one).every((part) => reverted.includes(part))) ||
  (one.kind === 'files' &&
    reverted.some(
      (part) =>
        part === one.subject ||
        (typeof part === 'string' && one.how !== 'edited' && isBelow(one.subject, part)),
    ))

/** A file that needs a backup has a job of its own. */
const fitOneJob = (
  parts: VainRevert['reverted'],
  machine: string,
  { changes }: OutageScene,
): boolean => {
  if (!changes || parts.length > MOST_TOGETHER) return false
  const items = changes
    .of(machine)
    .flatMap((one) => (one.kind === 'files' && parts.includes(one.id) ? one.items : []))
  const differences = changes.surveyor?.comparisons.of(machine)?.files ?? []
  return (
    items.every((one) => canRevertFile(one, changes.copies)) &&
    !findEntangled(
      items.map(({ path, how }) => ({ path, isOfContent: how !== 'permissions' })),
      differences.filter(({ path }) => parts.includes(path)),
      isKeyOf('node', machine),
    )
  )
}

const toNextError = ({ nextError = [] }: VainRevert): ServiceError => {
  const [flaw] = nextError.flatMap((line) => {
    const kind = classifyLine(line)
    return kind ? { kind, subject: findSubject(line, kind) } : []
  })
  return { lines: [...nextError], flaw: flaw ?? { kind: 'other' } }
}

/** A revert that has led to another error was undone, so only its job still has the error that names the second fault. */
export const listInsideSuspects = (problem: FailingProblem, scene: OutageScene): Candidate[] => {
  const { name } = problem.outage?.diagnoses[0]?.service ?? {}
  const vain = listVain(problem.object, problem, scene)
  const furthest = findFurthest(vain.filter(({ started }) => started.some((one) => one === name)))
  const present = listCandidates(problem, scene)
  if (!furthest) return joinClosed(present.sort(compareSuspects))
  const canFollow = (one: Suspect): boolean =>
    one.machine === problem.object &&
    isJoinable(one) &&
    !wasPartOf(one, furthest) &&
    fitOneJob([...furthest.reverted, ...listParts(one)], one.machine, scene)
  const named = listCandidates(problem, scene, toNextError(furthest)).filter(
    (one) => one.evidence === 'named' && canFollow(one),
  )
  const parts = named.flatMap(listParts)
  // While the present error names what has gone back, no other revert can help without it.
  const isNeeded = present.some((one) => one.evidence === 'named' && wasPartOf(one, furthest))
  return joinClosed([...present, ...named].sort(compareSuspects)).map((one) =>
    canFollow(one) && (isNeeded || listParts(one).some((part) => parts.includes(part)))
      ? { ...one, liesBehind: furthest.reverted }
      : one,
  )
}
