/**
 * Adds caution to the revert of lines that look like a rule of access, which only a person who is logged in may take
 * back. That a line passes here proves nothing: lib/outages/suspects/effect.ts decides whether it may be meant. Pure.
 */

import { linesOf, listHunks } from '../../base/line-diff.ts'
import { findSecrets } from '../../base/mask/file.ts'
import { isSetting } from '../../changes/passages/syntax.ts'

/** A word too many only means that the owner is asked. Most new sites of Caddy have `tls internal`, which names no key. */
const OF_ACCESS =
  /auth|passw|secret|token|key|cert|\.pem|\.crt|ssl|tls(?! internal$)|ssh|sudo|allow|deny|whitelist|valid users|read.?only|permit|trust|protect|anonymous|guest|login|\bacl|hba|bind|firewall|iptables|nft|ufw/i

/** An owner who moves a service behind a proxy closes its port on purpose, and its check then fails. */
const LISTENS_LOCALLY =
  /(?:listen|host|addr|interface).*(?:127\.0\.0|localhost|::1\b)|127\.0\.0\.1:\d+:/i

export const isOfAccess = (text: string): boolean => OF_ACCESS.test(text)

const countLocal = (lines: readonly string[]): number =>
  lines.filter((line) => LISTENS_LOCALLY.test(line)).length

const toBare = (lines: readonly string[]): string => lines.join('').replace(/\s/g, '')

/** Where several settings have gone or been replaced, as with a retired site that has left a bracket, only one is the mistake. */
const mayHoldMore = (removed: readonly string[], added: readonly string[]): boolean => {
  const [gone, come] = [removed.filter(isSetting), added.filter(isSetting)]
  return gone.length > 0 && Math.max(gone.length, come.length) > 1 && toBare(gone) !== toBare(come)
}

/** Names each passage in which two versions differ. Returns undefined if one of them may hold more than a mistake. */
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
      !mayHoldMore(removed, added) &&
      isPlain(former, formerAt, removed) &&
      isPlain(present, at, added) &&
      countLocal(added) <= countLocal(removed),
  )
  if (isOfAccess(path) || !areAllPlain || hunks.length === 0) return undefined
  return hunks.map(({ removed, added }) => JSON.stringify([path, removed, added]))
}
