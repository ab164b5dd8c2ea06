/** Trees of names, such as the fields of an answer, and their notation in `names.txt`: `a b{c d}`. */

export type Names = { [name: string]: Names }
/** By where they are found: a route, a command, a tool. */
export type Survey = Record<string, Names>

export const flat = (names: Iterable<string>): Names =>
  Object.fromEntries([...names].map((name) => [name, {}]))

export const merged = (trees: readonly Names[]): Names => {
  const all: Names = {}
  for (const [name, below] of trees.flatMap((tree) => Object.entries(tree)))
    all[name] = Object.hasOwn(all, name) ? merged([all[name]!, below]) : below
  return all
}

/** Their fields depend on which events and calls happen to be listed. */
const VARYING = ['payload', 'args']

/** The fields of a JSON value; a list has those of all its items. */
export const fieldsOf = (value: unknown): Names => {
  if (Array.isArray(value)) return merged(value.map(fieldsOf))
  if (typeof value !== 'object' || value === null) return {}
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => [name, VARYING.includes(name) ? {} : fieldsOf(one)]),
  )
}

export type Schema = {
  properties?: Record<string, Schema>
  items?: Schema
  additionalProperties?: Schema | boolean
  anyOf?: Schema[]
  oneOf?: Schema[]
  allOf?: Schema[]
  enum?: unknown[]
}

/** The fields that a JSON schema declares. Of input, also the values to choose from: `=value`. */
export const declaredBy = (schema: Schema | undefined, io: 'input' | 'output'): Names => {
  if (!schema) return {}
  const { properties = {}, items, additionalProperties: rest, anyOf, oneOf, allOf } = schema
  const parts = [items, anyOf, oneOf, allOf].flat()
  return merged([
    ...Object.entries(properties).map(([name, one]) => ({ [name]: declaredBy(one, io) })),
    ...parts.map((part) => declaredBy(part, io)),
    typeof rest === 'object' && !schema.properties ? declaredBy(rest, io) : {},
    flat(io === 'input' ? (schema.enum ?? []).map((value) => `=${value}`) : []),
  ])
}

/**
 * The paths in `before` that `now` lacks. Free text lacks no value, and with `mayBeEmpty`, an empty list
 * or null lacks no field.
 */
export const lost = (before: Names, now: Names, mayBeEmpty = false): string[] =>
  Object.entries(before).flatMap(([name, below]) => {
    if (!Object.hasOwn(now, name)) return [name]
    const mayBeBare = mayBeEmpty || Object.keys(below).every((one) => one.startsWith('='))
    if (mayBeBare && Object.keys(now[name]!).length === 0) return []
    return lost(below, now[name]!, mayBeEmpty).map((path) => `${name}.${path}`)
  })

const written = (names: Names): string =>
  Object.entries(names)
    .map(([name, below]) => {
      const inner = written(below)
      return name.replace(/[\s{}%]/g, encodeURIComponent) + (inner && `{${inner}}`)
    })
    .join(' ')

const parsed = (text: string): Names => {
  const open: Names[] = [{}]
  let last: Names = {}
  for (const [word] of text.matchAll(/[{}]|[^\s{}]+/g)) {
    if (word === '{') open.push(last)
    else if (word === '}') open.pop()
    else open.at(-1)![decodeURIComponent(word)] = last = {}
  }
  return open[0]!
}

/** Paragraphs: the places that have the same names, then those names, indented. */
export const surveyText = (survey: Survey, { keepsOrder = false } = {}): string => {
  const places: [names: string, all: string[]][] = []
  for (const [place, names] of Object.entries(survey)) {
    const text = written(names)
    const same = (keepsOrder ? places.slice(-1) : places).find(([other]) => other === text)
    if (same) same[1].push(place)
    else places.push([text, [place]])
  }
  const folded = (text: string) => text.replace(/(.{1,130})(?: |$)/g, '  $1\n')
  return places.map(([names, all]) => `${all.join('\n')}\n${folded(names)}`).join('\n')
}

export const surveyFrom = (text: string): Survey =>
  Object.fromEntries(
    text.split('\n\n').flatMap((paragraph) => {
      const lines = paragraph.split('\n').filter(Boolean)
      const names = parsed(lines.filter((line) => line.startsWith(' ')).join(' '))
      return lines.filter((line) => !line.startsWith(' ')).map((place) => [place, names])
    }),
  )
