/**
 * Adds caution where the mistake itself lies in what looks like a rule of access, because its revert would lift that
 * rule. That a line passes here proves nothing: lib/cluster/changes/passages/beside.ts counts what else a revert takes back. Pure.
 */

import { linesOf, listHunks } from '../../../base/line-diff.ts'
import { findSecrets } from '../../../base/mask/file.ts'
import { isOfAccess } from '../../../cluster/changes/access-words.ts'

/** An owner who moves a service behind a proxy closes its port on purpose, and its check then fails. */
const LISTENS_LOCALLY =
  /(?:listen|host|addr|interface).*(?:127\.0\.0|localhost|::1\b)|127\.0\.0\.1:\d+:/i

const countLocal = (lines: readonly string[]): number =>
  lines.filter((line) => LISTENS_LOCALLY.test(line)).length

/** Names each passage in which two versions differ. Returns undefined if one of them looks like a rule of access. */
export const listPlainPassages = (
  path: string,
  former: string,
  present: string,
): string[] | undefined => {
  const hunks = listHunks(linesOf(former), linesOf(present))
  const isPlain = (text: string, from: number, lines: readonly string[]): boolean =>
    !lines.some(isOfAccess) &&
    findSecrets(path, text)
      .slice(from, from + lines.length)
      .every(({ hidden }) => hidden.length === 0)
  const areAllPlain = hunks.every(
    ({ at, formerAt, removed, added }) =>
      isPlain(former, formerAt, removed) &&
      isPlain(present, at, added) &&
      countLocal(added) <= countLocal(removed),
  )
  if (isOfAccess(path) || !areAllPlain || hunks.length === 0) return undefined
  return hunks.map(({ removed, added }) => JSON.stringify([path, removed, added]))
}
