/**
 * Tolerant decoding of Proxmox responses: numbers may be strings, flags are 0 or 1, and keys may be
 * missing (measured on PVE 9.2.11). Never throws; unreadable values are `undefined`.
 */
export type ProxmoxRow = Record<string, unknown>

/** The object, or an empty one. */
export const row = (value: unknown): ProxmoxRow =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as ProxmoxRow) : {}

/** The objects of a list; other items are dropped. `null` counts as an empty list. */
export const rows = (value: unknown): ProxmoxRow[] =>
  Array.isArray(value) ? value.filter((v) => typeof v === 'object' && v !== null) : []

/** A finite number, also from a string such as "2.37", but not from '' or 'N/A'. */
export const number = (value: unknown): number | undefined => {
  // The most frequent case first: 12,000 numbers per poll with 800 guests.
  if (typeof value === 'number') return Number.isFinite(value) ? value : undefined
  if (value === undefined) return undefined
  if (typeof value === 'boolean') return value ? 1 : 0
  const n = typeof value === 'string' && value.trim() !== '' ? Number(value) : value
  return typeof n === 'number' && Number.isFinite(n) ? n : undefined
}

/** A text; numbers are converted, because ids may be either. An empty text stays empty. */
export const text = (value: unknown): string | undefined =>
  typeof value === 'string'
    ? value
    : typeof value === 'number' || typeof value === 'boolean'
      ? String(value)
      : undefined

/** A trimmed text; undefined if it is empty. */
export const filled = (value: unknown): string | undefined => text(value)?.trim() || undefined

/** True for 1, '1', true, 'true', 'yes' and 'on'. */
export const flag = (value: unknown): boolean =>
  typeof value === 'string' ? /^(1|true|yes|on)$/i.test(value) : value === true || value === 1

/** Like `flag`, but undefined if the value is missing. */
export const maybeFlag = (value: unknown): boolean | undefined =>
  value === undefined || value === null ? undefined : flag(value)

/**
 * Splits a list of words and sorts it, because its order varies between calls. Results are cached:
 * the same few texts appear in every row, and splitting them took half of the decoding time (0.1 of
 * 0.2 ms with 800 guests). They are frozen because rows share them.
 */
const splitter = (separator: RegExp) => {
  const known = new Map<string, string[]>()
  return (value: unknown): string[] => {
    const whole = text(value)
    if (!whole) return []
    let words = known.get(whole)
    if (!words) {
      if (known.size >= MAX_CACHED) known.clear()
      words = [...new Set(whole.split(separator).filter((s) => s !== ''))].sort(byText)
      known.set(whole, Object.freeze(words) as string[])
    }
    return words
  }
}
const MAX_CACHED = 2000

/** Compares by code units, so that the order does not depend on the locale. */
export const byText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

/** Sorts by several keys; numbers are compared as numbers. */
export const sorted = <T>(list: T[], ...keys: ((item: T) => string | number)[]): T[] =>
  [...list].sort((a, b) => {
    for (const key of keys) {
      const x = key(a)
      const y = key(b)
      if (x === y) continue
      if (typeof x === 'number' && typeof y === 'number') return x - y
      return byText(String(x), String(y))
    }
    return 0
  })

/** Removes undefined items. */
export const present = <T>(list: (T | undefined)[]): T[] =>
  list.filter((item): item is T => item !== undefined)

/** A list separated by commas (storage content, vmids). */
export const commas = splitter(/[,\s]+/)

/** Tags: `a;b`; older releases also use commas or spaces. */
export const tags = splitter(/[;,\s]+/)
