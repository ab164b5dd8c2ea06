/**
 * Parses the arguments of a tool call. Repairs them only where the schema shows what was meant:
 * `"303"` for a number, or JSON in a string. Never completes truncated JSON: `{"vmid": 30` may have
 * been the start of 303.
 */
import { tryParseJson } from '../../base/input/json.ts'

type Schema = Record<string, unknown>
type Fields = Record<string, unknown>

/** Undefined if the text is not a JSON object. */
export const parseArguments = (raw: string, schema: Schema | undefined): Fields | undefined => {
  const value = parseObject(raw)
  return isObject(value) ? repairArguments(value, schema) : undefined
}

/** Some servers encode the object as a string, and some models wrap it in a code fence. */
const parseObject = (raw: string): unknown => {
  const bare = raw
    .trim()
    .replace(/^```(?:json)?(.*)```$/s, '$1')
    .trim()
  if (bare === '') return {}
  const value = tryParseJson(bare)
  return typeof value === 'string' ? tryParseJson(value) : value
}

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** The same repairs for arguments that are parsed already. */
export const repairArguments = (args: Fields, schema: Schema | undefined): Fields => {
  const properties = isObject(schema?.properties) ? schema.properties : {}
  const required = Array.isArray(schema?.required) ? schema.required : []
  return Object.fromEntries(
    Object.entries(args).flatMap(([name, value]) => {
      const property = Object.hasOwn(properties, name) ? properties[name] : undefined
      if (!isObject(property)) return [[name, value]]
      // `null` for an optional argument means that it is absent.
      if (value === null && !required.includes(name) && !typesOf(property).includes('null'))
        return []
      return [[name, convert(value, property)]]
    }),
  )
}

const typesOf = ({ type }: Fields): unknown[] => (Array.isArray(type) ? type : [type])

const convert = (value: unknown, property: Fields): unknown => {
  const [type, ...others] = typesOf(property)
  if (others.length > 0) return value
  if (type === 'string' && typeof value === 'number') return String(value)
  if (typeof value !== 'string') return value
  if (type === 'integer' || type === 'number') return parseNumber(value, type) ?? value
  if (type === 'boolean') return { true: true, false: false }[value] ?? value
  if (type === 'array' || type === 'object') {
    const inside = tryParseJson(value)
    if (type === 'array' ? Array.isArray(inside) : isObject(inside)) return inside
  }
  return value
}

const parseNumber = (text: string, type: 'integer' | 'number'): number | undefined => {
  if (!/^-?\d{1,15}(\.\d+)?$/.test(text)) return undefined
  const n = Number(text)
  return type === 'number' || Number.isInteger(n) ? n : undefined
}
