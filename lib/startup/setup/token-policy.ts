/** What the datacenter option `token-policy` of Proxmox VE 9.3 demands of a new token. */
import { days, hours } from '../../base/clock.ts'
import { flag, number, row } from '../../cluster/proxmox/decode.ts'

export type TokenTerms = {
  /** When it must expire, in seconds since the epoch. */
  expire?: number | undefined
  /** It gets permissions of its own (privilege separation). */
  isSeparated?: boolean
}

/** A token lasts this long if the policy demands an expiry, and sets no limit. */
const USUAL_MS = days(365)
/** The clock of the node may be behind that of Jarvis. */
const MARGIN_MS = hours(1)

/** `options`: the answer of `/cluster/options`. `now` in ms. */
export const termsIn = (options: unknown, now: number): TokenTerms => {
  const policy = row(row(options)['token-policy'])
  const isSeparated = flag(policy['require-privilege-separation'])
  const longestMs = (number(policy['max-lifetime']) ?? 0) * 1000
  if (!longestMs && !flag(policy['require-expiry'])) return { isSeparated }
  const lastsMs = longestMs ? longestMs - Math.min(MARGIN_MS, longestMs / 10) : USUAL_MS
  return { isSeparated, expire: Math.floor((now + lastsMs) / 1000) }
}
