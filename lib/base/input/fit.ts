/**
 * Brings what a person typed into the form that a schema expects, before the schema checks it. A value
 * that the schema takes is never changed, and one that cannot be read is left for the schema to refuse.
 */
import * as z from 'zod'
import { layersOf } from '../yaml/schema-hints.ts'
import { type AmountUnit, parseAmount, parseBoolean, whyUnclear } from './values.ts'

type Schema = z.core.$ZodType
type Path = readonly PropertyKey[]
type Spelling = { unit?: AmountUnit; respell?: (text: string) => string | undefined }

const spellings = z.registry<Spelling>()

/** A number that may be typed with a unit. */
export const inUnit = <T extends Schema>(unit: AmountUnit, schema: T): T => {
  spellings.add(schema as Schema, { unit })
  return schema
}

/** A text with other spellings, which `respell` turns into the usual one. */
export const spelled = <T extends Schema>(respell: Required<Spelling>['respell'], schema: T): T => {
  spellings.add(schema as Schema, { respell })
  return schema
}

/** A text in small letters that may be typed in any case. */
export const anyCase = <T extends Schema>(schema: T): T =>
  spelled((text) => text.toLowerCase(), schema)

export type FitOptions = {
  /** A value of a file in its own spelling: `0644`, not 644; empty for a key without a value. */
  written?(path: Path): string | undefined
  /** A written `null` has a meaning, and a key without a value changes nothing. */
  keepsNull?: boolean
}

/** `unclear`: why values have two meanings, by their paths with dots. */
export type Fitted = { value: unknown; unclear: Map<string, string> }

type Context = FitOptions & Pick<Fitted, 'unclear'>

export const fit = (schema: Schema, value: unknown, options: FitOptions = {}): Fitted => {
  const unclear = new Map<string, string>()
  return { value: fitted(schema, value, [], { ...options, unclear }), unclear }
}

const innerOf = (schema: Schema) => layersOf(schema).at(-1)!
const takes = (schema: Schema, value: unknown) => z.safeParse(schema, value).success
const isMap = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const fitted = (schema: Schema, value: unknown, path: Path, context: Context): unknown => {
  const inner = innerOf(schema)
  if (value === null || value === undefined) return value
  if (inner instanceof z.ZodArray) return asList(inner.element, value, path, context)
  if (inner instanceof z.ZodObject || inner instanceof z.ZodRecord)
    return isMap(value) ? asMap(inner, value, path, context) : value
  if (inner instanceof z.ZodUnion) {
    if (takes(inner, value)) return value
    const tries = inner.options.map((option) => fitted(option, value, path, context))
    return tries.find((one) => takes(inner, one)) ?? value
  }
  return typeof value === 'object' ? value : asScalar(schema, value, path, context)
}

const asMap = (
  schema: z.ZodObject | z.ZodRecord,
  map: Record<string, unknown>,
  path: Path,
  context: Context,
) =>
  Object.fromEntries(
    Object.entries(map).flatMap(([key, value]) => {
      const place = [...path, key]
      if (schema instanceof z.ZodRecord)
        return [[key, fitted(schema.valueType, value, place, context)]]
      if (!Object.hasOwn(schema.shape, key)) return [[key, value]]
      const setting: Schema = schema.shape[key]
      if (value === null && saysNothing(setting, place, context)) return []
      return [[key, fitted(setting, value, place, context)]]
    }),
  )

/** A section or list whose lines are commented out. A single setting without a value is a mistake. */
const saysNothing = (schema: Schema, path: Path, { written, keepsNull }: Context): boolean => {
  if (!written) return false
  if (keepsNull) return !written(path)
  return ['object', 'record', 'array'].includes(innerOf(schema)._zod.def.type)
}

const asList = (item: Schema, value: unknown, path: Path, context: Context): unknown => {
  if (Array.isArray(value)) return value.map((one, i) => fitted(item, one, [...path, i], context))
  if (typeof value === 'object' || innerOf(item) instanceof z.ZodObject) return value
  const one = fitted(item, value, path, context)
  if (typeof value !== 'string' || !context.written) return [one]
  if (!takes(item, one)) {
    const words = value.split(/[\s,]+/).filter(Boolean)
    const several = words.map((word) => fitted(item, word, path, context))
    return several.length > 0 && several.every((word) => takes(item, word)) ? several : [one]
  }
  if (!value.includes(',')) return [one]
  const why = 'can be one entry or several; write [a, b] for several, or ["a, b"] for one'
  context.unclear.set(path.join('.'), why)
  return value
}

const asScalar = (schema: Schema, value: unknown, path: Path, context: Context): unknown => {
  const inner = innerOf(schema)
  const read = readerOf(schema)
  if (!read || takes(inner, value)) return value
  const text = typeof value === 'string' ? value.trim() : context.written?.(path)
  if (text === undefined) return value
  const found = read(text)
  const isAmount = inner instanceof z.ZodNumber && found === undefined
  const why = isAmount ? whyUnclear(text) : undefined
  if (why) context.unclear.set(path.join('.'), why)
  return found ?? value
}

const readerOf = (schema: Schema): ((text: string) => unknown) | undefined => {
  const layers = layersOf(schema)
  const inner = layers.at(-1)!
  const { unit, respell } = layers.map((layer) => spellings.get(layer)).find(Boolean) ?? {}
  if (inner instanceof z.ZodBoolean) return parseBoolean
  if (inner instanceof z.ZodNumber) {
    const isWhole = inner.format?.includes('int') ?? false
    return (text) => parseAmount(text, { unit, isWhole })
  }
  if (inner instanceof z.ZodEnum || inner instanceof z.ZodLiteral)
    return (text) =>
      [...inner._zod.values].find((one) => String(one).toLowerCase() === text.toLowerCase())
  return inner._zod.def.type === 'string' ? (text) => respell?.(text) ?? text : undefined
}
