/** Finds the suspects that must go back in one step, because each of them alone keeps the service down. Pure. */

import { isBelow } from '../../../base/sanitize.ts'
import type { VainRevert } from '../../../cluster/changes/types.ts'
import type { ServiceError } from '../errors/decisive-line.ts'
import { classifyLine } from '../errors/flaws.ts'
import { findSubject } from '../errors/log-text.ts'
import type { Suspect } from '../record.ts'
import { ROUNDING_MS } from './inquiry.ts'
import type { Candidate } from './types.ts'

/** An older version may fail on data that its successor has converted, so only the revert of a file proves anything. */
export const listParts = ({ kind, changes, difference }: Suspect): (number | string)[] => [
  ...(kind === 'files' || difference ? changes : []),
  ...(difference?.paths ?? []),
]

/** One job can take these back together with others. */
const isJoinable = (one: Suspect): boolean =>
  listParts(one).length > 0 && one.canRevert && !one.movedData && !one.onNode

/** `change_revert` takes no more. */
export const MOST_TOGETHER = 50

/** The same command may have closed other paths on purpose, so each needs a tie to the failure of its own. */
const isClosed = (one: Candidate): boolean =>
  isJoinable(one) &&
  (one.how === 'permissions' || one.difference?.how === 'closed') &&
  (one.isOwn === true || one.evidence === 'named')

const join = (all: readonly Candidate[]): Candidate => {
  const [lead] = all
  const paths = [...new Set(all.flatMap((one) => one.difference?.paths ?? []))]
  // The record may have a path for one service, while another knows it only from the baseline.
  const others = all.filter(({ subject }) => !paths.includes(subject))
  const changes = [...new Set(others.flatMap((one) => one.changes))]
  if (all.length === 1 || changes.length + paths.length === listParts(lead!).length) return lead!
  return {
    ...lead!,
    changes,
    difference: paths.length > 0 ? { ...lead!.difference, how: 'closed', paths } : undefined,
    hasSeveralFiles: true,
  }
}

/**
 * One command may close paths of several services, of which the record knows some and the baseline the others.
 * `ranked` has the likeliest first, which gives its name and its evidence to the group.
 */
export const joinClosed = (ranked: readonly Candidate[]): Candidate[] => {
  const groups: Candidate[][] = []
  for (const one of ranked) {
    const group = groups.find(
      (all) =>
        isClosed(one) &&
        isClosed(all[0]!) &&
        all[0]!.machine === one.machine &&
        Math.abs(all[0]!.at - one.at) <= ROUNDING_MS &&
        new Set([...all, one].flatMap(listParts)).size <= MOST_TOGETHER,
    )
    if (group) group.push(one)
    else groups.push([one])
  }
  return groups.map(join)
}

const toWords = ({ nextError = [] }: VainRevert): string => nextError.join().replace(/\d/g, '')

/** Returns the revert that has got furthest. A later one that has met the same error has only added an innocent change. */
export const findFurthest = (newestFirst: readonly VainRevert[]): VainRevert | undefined => {
  const last = newestFirst.find(({ nextError }) => nextError?.length)
  return last && newestFirst.findLast((one) => toWords(one) === toWords(last))
}

/** The record may learn of a change only after the baseline has shown it, so its path counts too. */
export const wasPartOf = (one: Suspect, { reverted }: VainRevert): boolean =>
  (listParts(one).length > 0 && listParts(one).every((part) => reverted.includes(part))) ||
  (one.kind === 'files' &&
    reverted.some(
      (part) =>
        part === one.subject ||
        (typeof part === 'string' && one.how !== 'edited' && isBelow(one.subject, part)),
    ))

export const canFollow = (one: Suspect, revert: VainRevert): boolean =>
  isJoinable(one) &&
  !wasPartOf(one, revert) &&
  listParts(one).length + revert.reverted.length <= MOST_TOGETHER

export const toNextError = ({ nextError = [] }: VainRevert): ServiceError => {
  const [flaw] = nextError.flatMap((line) => {
    const kind = classifyLine(line)
    return kind ? { kind, subject: findSubject(line, kind) } : []
  })
  return { lines: [...nextError], flaw: flaw ?? { kind: 'other' } }
}
