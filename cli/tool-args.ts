/**
 * Converts command line options to the arguments of a tool, and prints its help from its schema.
 */

import { AppError } from '../lib/base/errors.ts'
import { parseBoolean, parseNumber } from '../lib/base/input/values.ts'
import { nearest } from '../lib/base/suggest.ts'
import type { Tool } from '../lib/tools/define-tool.ts'

export type Signature = Pick<Tool, 'name' | 'schema'>

type Property = {
  type?: string
  description?: string
  enum?: unknown[]
  default?: unknown
  anyOf?: Property[]
  items?: Property
}
type Schema = { properties?: Record<string, Property>; required?: string[] }

/**
 * Converts texts to the types of the schema: `--vmid=303` becomes a number. Throws `invalid` and
 * suggests the nearest name.
 */
export const argsFor = (
  tool: Signature,
  options: Record<string, string | true>,
): Record<string, unknown> => {
  const { properties = {} } = tool.schema as Schema
  return Object.fromEntries(
    Object.entries(options).map(([name, text]) => {
      const property = Object.hasOwn(properties, name) ? properties[name] : undefined
      if (!property) throw unknownArgument(tool, name, Object.keys(properties))
      return [name, readAs(property, text)]
    }),
  )
}

const unknownArgument = ({ name: tool }: Signature, name: string, names: string[]): AppError => {
  const suggestion = nearest(name, names)
  return new AppError('invalid', `${tool} has no argument --${name}.`, {
    next: suggestion
      ? `Did you mean --${suggestion}?`
      : `To see its arguments: jarvis tool ${tool} --help`,
  })
}

/** Text that does not fit the type is passed on: the tool reports what it expected. */
const readAs = (property: Property, text: string | true): unknown => {
  const types = [property, ...(property.anyOf ?? [])].map((p) => p.type)
  if (text === true) return true
  const number =
    types.includes('integer') || types.includes('number') ? parseNumber(text) : undefined
  const flag = types.includes('boolean') ? parseBoolean(text) : undefined
  const choice = property.enum?.find((one) => String(one).toLowerCase() === text.toLowerCase())
  const value = number ?? flag ?? choice
  if (value !== undefined) return value
  if (types.includes('array') && !/^\s*(?:[[{"]|null$)/.test(text))
    return text.split(',').map((item) => readAs(property.items ?? {}, item.trim()))
  return types.includes('object') || types.includes('array') ? fromJson(text) : text
}

const fromJson = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

/** The help text of a tool. */
export const argsHelp = (tool: Tool): string => {
  const { properties = {}, required = [] } = tool.schema as Schema
  const rows = Object.entries(properties).map(([name, p]) => [
    `--${name}=${placeholderFor(p)}`,
    [p.description, required.includes(name) ? '' : optionalNote(p)].filter(Boolean).join(' '),
  ])
  const width = Math.max(0, ...rows.map(([left]) => left!.length))
  return [
    `${tool.name}: ${tool.title}`,
    '',
    tool.description,
    '',
    ...(rows.length > 0
      ? rows.map(([left, right]) => `  ${left!.padEnd(width)}  ${right}`)
      : ['It takes no arguments.']),
  ].join('\n')
}

const optionalNote = ({ default: value }: Property) =>
  value === undefined ? '(optional)' : `(default: ${JSON.stringify(value)})`

const placeholderFor = ({ type, enum: values, anyOf }: Property): string => {
  if (values) return values.join('|')
  if (anyOf) return anyOf.map(placeholderFor).join('|')
  if (type === 'integer' || type === 'number') return 'NUMBER'
  if (type === 'boolean') return 'true|false'
  return type === 'array' ? 'A,B' : type === 'object' ? 'JSON' : 'TEXT'
}
