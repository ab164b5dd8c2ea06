/**
 * Turns a value into the JSON that its schema describes, so that the fields are listed only once.
 *
 *     encode(schemas.action, { ...action, started: action.startedAt })
 *
 * Only the fields of the schema are copied, in its order. A missing value becomes null where the
 * schema allows that, and milliseconds become text where it has a `moment`. Unlike `parse` of zod it
 * checks nothing, because one wrong row must not fail a whole answer.
 */
import * as z from 'zod'

export const moment = () => z.iso.datetime().meta({ description: 'ISO 8601, UTC' })

export type Encoded<Schema extends () => z.ZodType> = z.output<ReturnType<Schema>>

/** What can be encoded through a schema. */
type Source<Schema> = Schema extends z.ZodISODateTime
  ? number
  : Schema extends z.ZodNullable<infer Inner> | z.ZodOptional<infer Inner>
    ? Source<Inner> | null | undefined
    : Schema extends z.ZodArray<infer Item>
      ? readonly Source<Item>[]
      : Schema extends z.ZodObject<infer Shape>
        ? Fields<{ [Key in keyof Shape]: Source<Shape[Key]> }>
        : z.output<Schema>

/** A field that may be undefined may also be absent. */
type Fields<T> = Partial<T> & { [Key in keyof T as undefined extends T[Key] ? never : Key]: T[Key] }

/** The type of the value must name every field of the schema, or a renamed one would silently be null. */
export const encode = <Schema extends z.ZodObject, Value extends Source<Schema>>(
  schema: () => Schema,
  value: Value & Record<Exclude<keyof Schema['shape'], keyof Value>, never>,
): Encoded<() => Schema> => {
  const encoder = encoders.get(schema) ?? encoderOf(schema())
  encoders.set(schema, encoder)
  return encoder(value) as Encoded<() => Schema>
}

type Encoder = (value: unknown) => unknown

/** Making a schema takes far longer than encoding a row. */
const encoders = new WeakMap<() => z.ZodType, Encoder>()

const encoderOf = (schema: z.core.$ZodType): Encoder => {
  if (schema instanceof z.ZodISODateTime) return (at) => new Date(at as number).toJSON()
  if (schema instanceof z.ZodNullable || schema instanceof z.ZodOptional) {
    const inner = encoderOf(schema.unwrap())
    const missing = schema instanceof z.ZodNullable ? null : undefined
    return (value) => (value === undefined || value === null ? missing : inner(value))
  }
  if (schema instanceof z.ZodArray) {
    const item = encoderOf(schema.element)
    return (list) => (Array.isArray(list) ? list.map(item) : null)
  }
  if (schema instanceof z.ZodObject) {
    const fields = Object.entries(schema.shape).map(([key, one]) => [key, encoderOf(one)] as const)
    return (value) => {
      if (!value) return null
      const json: Record<string, unknown> = {}
      for (const [key, field] of fields) {
        const encoded = field((value as typeof json)[key])
        if (encoded !== undefined) json[key] = encoded
      }
      return json
    }
  }
  const isFree = schema instanceof z.ZodRecord && !(schema.valueType instanceof z.ZodObject)
  if (isFree || PLAIN.includes(schema._zod.def.type)) return (value) => value
  throw new Error(`Cannot encode a ${schema._zod.def.type}, because it could hide other fields.`)
}

const PLAIN: readonly string[] = ['string', 'number', 'boolean', 'enum', 'literal']
