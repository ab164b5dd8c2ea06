/** Reads untrusted JSON: a value of the wrong type becomes an empty one. */
import { parseJson } from '../../base/input/json.ts'

export type JsonFields = Record<string, unknown>

export const parseObject = (line: string): JsonFields => {
  try {
    return fields(parseJson(line))
  } catch {
    return {}
  }
}

export const fields = (value: unknown): JsonFields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as JsonFields) : {}
export const text = (value: unknown): string => (typeof value === 'string' ? value : '')
export const number = (value: unknown): number =>
  typeof value === 'number' && Number.isFinite(value) && value > 0 ? value : 0
