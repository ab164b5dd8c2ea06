/**
 * Adds caution where the mistake itself lies in what looks like a rule of access, because its revert would lift that
 * rule. That a line passes here proves nothing: lib/cluster/changes/passages/beside.ts counts what else a revert takes back. Pure.
 */

import { linesOf, listHunks } from '../../../base/line-diff.ts'
import { findSecrets } from '../../../base/mask/file.ts'

/** A word too many only means that the owner is asked. Most new sites of Caddy have `tls internal`, which names no key. */
const OF_ACCESS =
  /auth|passw|secret|token|key|cert|\.pem|\.crt|ssl|tls(?! internal$)|ssh|sudo|allow|deny|whitelist|valid users|read.?only|permit|trust|protect|anonymous|guest|login|\bacl|hba|bind|firewall|iptables|nft|ufw/i

/** An owner who moves a service behind a proxy closes its port on purpose, and its check then fails. */
const LISTENS_LOCALLY =
  /(?:listen|host|addr|interface).*(?:127\.0\.0|localhost|::1\b)|127\.0\.0\.1:\d+:/i

export const isOfAccess = (text: string): boolean => OF_ACCESS.test(text)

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
