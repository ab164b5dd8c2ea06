/** Compares what an environment was built with to what its file says now. */
import { identityAt, isJoined } from './merge.ts'
import type { EnvironmentSettings } from './schema.ts'

/** Without `before` it was added, without `after` removed. */
export type SettingDiff = {
  /** `platform.memory`, `provision.scripts.checkout.run` */
  setting: string
  before?: string | undefined
  after?: string | undefined
  /** An apply cannot make this change. */
  needsRebuild?: boolean | undefined
}

/** The file is as it was, and only the rules in the container do not fit it. */
export const isOnlyPorts = (differences: readonly SettingDiff[]): boolean =>
  differences.length > 0 && differences.every(({ setting }) => setting.startsWith('closed_ports.'))

/** In the order of the settings. Names and parents of the files do not count. */
export const differencesOf = (
  built: EnvironmentSettings,
  wanted: EnvironmentSettings,
): SettingDiff[] => {
  const [old, now] = [new Map(flatten(built)), new Map(flatten(wanted))]
  const names = [...new Set([...now.keys(), ...old.keys()])]
  return names
    .map((name) => ({
      setting: name.split('\n')[0]!,
      before: old.get(name),
      after: now.get(name),
    }))
    .filter(({ before, after }) => before !== after)
}

/** Elements of joined lists get an entry each: their key has the element in its second line. */
const flatten = (value: unknown, path: readonly string[] = []): [string, string][] => {
  const name = path.join('.')
  if (value === undefined) return []
  if (typeof value !== 'object' || value === null) return [[name, String(value)]]
  if (!Array.isArray(value))
    return Object.entries(value)
      .filter(([key]) => path.length > 0 || !['name', 'file', 'parents'].includes(key))
      .flatMap(([key, item]) => flatten(item, [...path, key]))
  if (isJoined(path)) return value.map((item) => [`${name}\n${item}`, String(item)])
  const identity = identityAt(path)
  if (!identity) return value.length > 0 ? [[name, value.join(', ')]] : []
  return value.flatMap(({ [identity]: own, ...item }) => flatten(item, [...path, own]))
}
