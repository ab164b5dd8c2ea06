/** The format of memory entries, and their validation. */
import { AppError } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import {
  type MemoryEntry,
  type MemoryTier,
  type NewEntry,
  rememberable,
} from '../../tools/memory/entries.ts'
import { tiers } from './tiers.ts'

/** Ends the key of what Jarvis writes about conversations, since it keeps only answers with evidence. */
export const CHECKED = '.checked'

/** Version 0.2 and older kept every answer of a model. Pinning or editing vouches for an entry. */
export const mayBeInvented = (e: MemoryEntry): boolean =>
  e.madeBy === 'jarvis' &&
  e.about?.startsWith('conversation') === true &&
  !e.key?.endsWith(CHECKED) &&
  !e.pinned &&
  !e.edited

export const MAX_TEXT = 2000
const MAX_SOURCE = 120
/** Maximum confidence of untrusted entries. */
const UNTRUSTED_CONFIDENCE = 0.3

const ABOUT = /^[\w.:@%+/-]{1,120}$/
const KEY = /^[\w.:@%+/-]{1,120}$/
export const isSubject = (text: string): boolean => ABOUT.test(text)
export const isKey = (text: string): boolean => KEY.test(text)

/** Puts the text into one line without invisible characters, at most `most` characters long. */
export const plainText = (text: string, maxLength: number = MAX_TEXT): string => {
  const line = clean(text.slice(0, maxLength * 8))
    .replace(/\p{Cs}/gu, '\ufffd')
    .replace(/\s+/gu, ' ')
    .trim()
  if (line.length <= maxLength) return line
  return `${line.slice(0, maxLength - 1).replace(/[\ud800-\udbff]$/, '')}…`
}

/** Cleans the text. Throws `invalid` if nothing visible remains. */
export const cleanText = (text: string): string => {
  const line = plainText(text)
  if (/[^\s\p{M}\p{Cf}]/u.test(line)) return line
  throw new AppError('invalid', 'The text is empty.', {
    details: { text: 'expected at least one visible character' },
  })
}

/** Validates a new entry. Throws `invalid` with all errors. */
export const validateEntry = (e: NewEntry) => {
  const errors: Record<string, string> = {}
  if (!(rememberable as readonly string[]).includes(e.tier))
    errors.tier = `expected one of ${rememberable.join(', ')}`
  if (!(e.confidence >= 0 && e.confidence <= 1)) errors.confidence = 'expected 0 to 1'
  // Untrusted entries have no key, and no subject with an invalid format.
  const about = e.tainted && e.about && !isSubject(e.about) ? undefined : e.about || undefined
  const key = e.tainted ? undefined : e.key || undefined
  Object.assign(errors, findErrors({ about, key }))
  if (Object.keys(errors).length > 0)
    throw new AppError('invalid', 'The memory entry is invalid.', {
      details: errors,
      code: 'wrong-fields',
    })
  return {
    text: cleanText(e.text),
    about,
    key,
    source: plainText(e.source, MAX_SOURCE) || 'unknown',
    confidence: e.tainted ? Math.min(e.confidence, UNTRUSTED_CONFIDENCE) : e.confidence,
    tainted: e.tainted,
  }
}

export const findErrors = ({ about, key }: Pick<MemoryEntry, 'about' | 'key'>) => ({
  ...(about !== undefined &&
    !isSubject(about) && { about: 'expected a subject such as guest/303' }),
  ...(key !== undefined && !isKey(key) && { key: 'expected a short word such as ip' }),
  ...(key !== undefined && about === undefined && { about: 'a key needs a subject: guest/303' }),
})

export type MemoryRow = {
  id: number
  tier: MemoryTier
  text: string
  about: string | null
  key: string | null
  source: string
  confidence: number
  tainted: number
  made_at: number
  made_by: string
  edited_at: number | null
  edited_by: string | null
  checked_at: number
  used_at: number | null
  uses: number
  pinned_at: number | null
  pinned_by: string | null
  expires_at: number | null
  forgotten_at: number | null
  forgotten_by: string | null
  replaced_at: number | null
  replaced_by: number | null
}

export const decodeEntry = (r: MemoryRow, now: number): MemoryEntry => {
  const { verifyMs } = tiers[r.tier]
  return {
    id: r.id,
    tier: r.tier,
    text: r.text,
    about: r.about ?? undefined,
    key: r.key ?? undefined,
    source: r.source,
    confidence: r.confidence,
    tainted: r.tainted === 1,
    madeAt: r.made_at,
    madeBy: r.made_by,
    edited: byAt(r.edited_at, r.edited_by),
    checkedAt: r.checked_at,
    verified: verifyMs === undefined || now - r.checked_at < verifyMs,
    usedAt: r.used_at ?? undefined,
    uses: r.uses,
    pinned: byAt(r.pinned_at, r.pinned_by),
    expiresAt: r.expires_at ?? undefined,
    forgotten: byAt(r.forgotten_at, r.forgotten_by),
    replaced: r.replaced_at === null ? undefined : { at: r.replaced_at, by: r.replaced_by ?? 0 },
  }
}

const byAt = (at: number | null, by: string | null) =>
  at === null ? undefined : { at, by: by ?? 'unknown' }
