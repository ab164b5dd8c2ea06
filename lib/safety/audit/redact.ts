/**
 * Masks secrets and limits lengths before something is written to the audit log: values of keys
 * that look secret, and known patterns inside commands and addresses.
 */

import { createHash } from 'node:crypto'
import { STARS, valueWithoutSecrets, withoutSecrets } from '../../base/mask/mask.ts'

/** Longer text is cut; its length and hash are kept as evidence. */
const MAX_TEXT_LENGTH = 4000
const MAX_MEMBERS = 200
const MAX_DEPTH = 20
/** Limit for a whole entry. */
const MAX_CHARS = 64_000

const secretKeys =
  /pass(word|wd|phrase)?$|secret|token$|credential|(private|api|access|encryption).?key$|authorization|cookie/i

/** Replaces lone surrogates: they are invalid UTF-8 and would make libsql end the process. */
const withoutSurrogates = (text: string) => text.replace(/\p{Cs}/gu, '\ufffd')

const shortened = (text: string): string => {
  if (text.length <= MAX_TEXT_LENGTH) return withoutSurrogates(withoutSecrets(text))
  const sum = createHash('sha256').update(text).digest('hex').slice(0, 16)
  // Cut first, so that megabytes take no time. A word at the cut is dropped completely.
  const head = withoutSecrets(text.slice(0, MAX_TEXT_LENGTH)).replace(/\S{1,200}$/, '')
  return `${withoutSurrogates(head)}… (${text.length} characters, sha256 ${sum})`
}

/**
 * Returns a copy with masked secrets and limited lengths; values that JSON cannot represent become
 * text.
 */
export const masked = (value: unknown): unknown => {
  let left = MAX_CHARS
  const text = (long: string) => {
    const short = left > 0 ? shortened(long) : '…'
    left -= short.length
    return short
  }
  const walk = (v: unknown, depth: number): unknown => {
    if (typeof v === 'string') return text(v)
    if (typeof v === 'number') return Number.isFinite(v) ? v : String(v)
    if (v === null || v === undefined || typeof v === 'boolean') return v
    if (typeof v !== 'object' || v instanceof Date) return text(String(v))
    if (depth > MAX_DEPTH) return '…'
    if (Array.isArray(v))
      return limited(v, (rest) => `… (${rest} more)`).map((x) => walk(x, depth + 1))
    return Object.fromEntries(
      limited(Object.entries(v), (rest): [string, unknown] => ['…', `${rest} more`]).map(
        ([key, x]) => [
          text(key),
          secretKeys.test(key) && x !== undefined && x !== null ? STARS : walk(x, depth + 1),
        ],
      ),
    )
  }
  return walk(value, 0)
}

const limited = <T>(list: T[], more: (rest: number) => T): T[] =>
  list.length <= MAX_MEMBERS
    ? list
    : [...list.slice(0, MAX_MEMBERS), more(list.length - MAX_MEMBERS)]

/**
 * A stored entry as it may be shown. Rows never change, so a secret that was not recognised when its row
 * was written is masked on reading. Undefined if there is none.
 */
export const maskedOnReading = (text: string): string | undefined => {
  try {
    const stored = JSON.parse(text) as { what?: string; args?: { topic?: unknown } }
    const entry = valueWithoutSecrets(stored)
    if (entry.what?.startsWith('alert-channel.') && entry.args?.topic) entry.args.topic = STARS
    const shown = JSON.stringify(entry)
    return shown === JSON.stringify(stored) ? undefined : shown
  } catch {
    const shown = withoutSecrets(text)
    return shown === text ? undefined : shown
  }
}
