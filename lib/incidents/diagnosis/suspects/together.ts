/** Finds the suspects that must go back in one step, because each of them alone keeps the service down. Pure. */

import { isOfAccess } from '../../../cluster/changes/access-words.ts'
import type { Suspect } from '../record.ts'
import { ROUNDING_MS } from './inquiry.ts'
import type { Candidate } from './types.ts'

/** An older version may fail on data that its successor has converted, so only the revert of a file proves anything. */
export const listParts = ({ kind, changes, difference }: Suspect): (number | string)[] => [
  ...(kind === 'files' || difference ? changes : []),
  ...(difference?.paths ?? []),
]

/** One job can take these back together with others. */
export const isJoinable = (one: Suspect): boolean =>
  listParts(one).length > 0 && one.canRevert && !one.movedData && !one.onNode

/** `change_revert` takes no more. */
export const MOST_TOGETHER = 50

/** A key that no error names must not be opened along with the fault. */
export const mayBeClosedOnPurpose = (path: string, naming = 0): boolean =>
  naming === 0 && isOfAccess(path)

/** The same command may have closed other paths on purpose, so each needs a tie to the failure of its own. */
const isClosed = (one: Candidate): boolean =>
  isJoinable(one) &&
  (one.how === 'permissions' || one.difference?.how === 'closed') &&
  !mayBeClosedOnPurpose(one.subject, one.naming) &&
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
