/**
 * Merges what a file extends with the file itself. Maps merge deeply, `null` deletes a setting, values
 * and lists are replaced, except for the lists below.
 */

export type RawSettings = Record<string, unknown>

/** Lists of both without duplicates. */
const joined = new Set(['provision.packages', 'platform.tags'])

export const isJoined = (path: readonly string[]): boolean => joined.has(path.join('.'))

/** Lists whose elements merge if they have the same value in this setting. */
export const identities: Record<string, string> = {
  'provision.scripts': 'name',
  'provision.files': 'path',
  on_start: 'name',
  services: 'name',
}

/** What identifies the elements of the list at `path`; undefined for lists that are replaced. */
export const identityAt = (path: readonly PropertyKey[]): string | undefined =>
  identities[path.join('.')]

/** `over` wins. Neither is changed. */
export const merge = (under: unknown, over: unknown, path: readonly string[] = []): unknown => {
  if (Array.isArray(over)) return mergeLists(Array.isArray(under) ? under : [], over, path)
  if (!isMap(over)) return over
  const merged: RawSettings = isMap(under) ? { ...under } : {}
  for (const [key, value] of Object.entries(over))
    if (value === null) delete merged[key]
    else merged[key] = merge(merged[key], value, [...path, key])
  return merged
}

const mergeLists = (under: unknown[], over: unknown[], path: readonly string[]): unknown[] => {
  if (over.length === 0) return []
  if (isJoined(path)) return [...new Set([...under, ...over])]
  const identity = identityAt(path)
  if (!identity) return over.map((item) => merge(undefined, item))
  const items = [...under]
  for (const item of over as RawSettings[]) {
    const at = items.findIndex((one) => (one as RawSettings)[identity] === item[identity])
    if (at < 0) items.push(merge(undefined, item))
    else items[at] = merge(items[at], item)
  }
  return items
}

const isMap = (value: unknown): value is RawSettings =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
