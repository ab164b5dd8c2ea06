/**
 * Reads an environment file: checks it, merges it with what it extends and fills in the defaults. All
 * mistakes are returned with their lines, because people see them while they type.
 */

import * as z from 'zod'
import type { FileRead } from '../../../base/input/yaml-folder.ts'
import { nearest } from '../../../base/suggest.ts'
import {
  firstMistakes,
  type Mistake,
  type Path,
  type YamlText,
} from '../../../base/yaml/parse-yaml.ts'
import { readSettings } from '../../../base/yaml/read-settings.ts'
import { layersOf } from '../../../base/yaml/schema-hints.ts'
import { mistakesOf } from '../../../base/yaml/schema-mistakes.ts'
import { findPortsToClose } from '../services/closed-ports.ts'
import { checkSettings, findDuplicates, findSecrets } from './checks.ts'
import { identityAt, merge, type RawSettings } from './merge.ts'
import { documentShape, type ResolvedEnvironment, resolvedShape } from './schema.ts'

/** The other files. */
export type Catalog = {
  names(): readonly string[]
  /** Undefined if there is no such file. */
  read(name: string): FileRead<EnvironmentSource> | undefined
  /** The content of a file in the folder `files`, for `from`. */
  readContent(name: string): FileRead<string>
}

/** One file, checked by itself. `own`: what it says; undefined if that is not valid. */
export type EnvironmentSource = { yaml: YamlText; own?: RawSettings; mistakes: Mistake[] }

export type EnvironmentReading = {
  name: string
  /** Undefined if there are mistakes. */
  environment?: ResolvedEnvironment | undefined
  /** Only others extend it. */
  isAbstract: boolean
  description: string
  mistakes: Mistake[]
  /** Nearest first. */
  parents: readonly string[]
}

/** How many files may follow each other by `extends`. */
const DEEPEST = 5
/** Lists of parents multiply with each level, and the server waits while they are read. */
const MOST_READS = 32

type CountingLibrary = Catalog & { reads: number }

/**
 * Makes every setting of a schema optional, because the rest comes from the files that it extends.
 * It has the same checks without defaults; `null` is allowed everywhere, as it deletes a setting.
 */
const partialOf = (schema: z.core.$ZodType): z.core.$ZodType => {
  const inner = layersOf(schema).at(-1)!
  const error = inner._zod.def.error as z.core.$ZodErrorMap | undefined
  const params = error ? { error } : {}
  if (inner instanceof z.ZodObject) {
    const shape = Object.entries(inner.shape as Record<string, z.core.$ZodType>).map(
      ([key, value]) => [key, z.nullish(partialOf(value))],
    )
    return z.strictObject(Object.fromEntries(shape), params)
  }
  return inner instanceof z.ZodArray ? z.array(partialOf(inner.element), params) : inner
}

const partialShape = partialOf(documentShape)

export const readSource = (text: string): EnvironmentSource => {
  const { yaml, said, mistakes } = readSettings(text, documentShape, partialShape)
  if (mistakes.length > 0) return { yaml, mistakes }
  const own = said as RawSettings
  const secrets = findSecrets({ ...(yaml.raw as RawSettings), ...own }, yaml)
  const found = [...findDuplicates(own, yaml), ...secrets]
  return { yaml, own, mistakes: firstMistakes(found, (one) => one) }
}

export const readEnvironment = (
  name: string,
  source: EnvironmentSource,
  catalog: Catalog,
): EnvironmentReading => {
  const counting = { ...catalog, reads: 0 }
  const { yaml, own, settings, parents, mistakes } = readLayer(source, counting, [name])
  const about = {
    name,
    isAbstract: own.abstract === true,
    description: typeof settings.description === 'string' ? settings.description : '',
    parents,
  }
  if (mistakes.length > 0) return { ...about, mistakes }
  const checked = resolvedShape.safeParse(settings)
  if (!checked.success) {
    const issues = checked.error.issues.map((issue) => ({
      ...issue,
      path: pathInFile(issue.path, settings, own),
    }))
    return { ...about, mistakes: asMissing(mistakesOf(issues, yaml, documentShape)) }
  }
  const closed = findPortsToClose(checked.data.services)
  const environment = { ...checked.data, name, parents, ...(closed && { closed_ports: closed }) }
  const later = checkSettings(environment, yaml)
  return later.length > 0 ? { ...about, mistakes: later } : { ...about, mistakes: [], environment }
}

/** The file itself has been checked, so all that is wrong now is what nobody has said. */
const asMissing = (mistakes: Mistake[]): Mistake[] =>
  mistakes.map((one) =>
    one.range || one.path === 'the file' ? one : { ...one, text: 'is missing' },
  )

/** A file merged with its parents, without defaults. */
type Layer = {
  yaml: YamlText
  /** What the file itself says. */
  own: RawSettings
  settings: RawSettings
  parents: string[]
  mistakes: Mistake[]
}

/** `chain`: this file, then those that led here. */
const readLayer = (
  source: EnvironmentSource,
  catalog: CountingLibrary,
  chain: readonly string[],
): Layer => {
  const { yaml, own } = source
  const mistakes = [...source.mistakes]
  if (!own) return { yaml, own: {}, settings: {}, parents: [], mistakes }
  const { abstract: _abstract, schema: _schema, extends: _extends, ...said } = own
  const parents = parentsOf(own).map((parent) => readParent(parent, yaml, catalog, chain))
  const under = parents.reduce<RawSettings>(
    (sum, one) => merge(sum, one.settings) as RawSettings,
    {},
  )
  const settings = merge(under, withContents(said, yaml, catalog, mistakes)) as RawSettings
  return {
    yaml,
    own,
    settings,
    parents: [...new Set(parents.flatMap((one) => [one.name, ...one.parents]))],
    mistakes: [...mistakes, ...parents.flatMap((one) => one.mistakes)],
  }
}

type Parent = { name: string; path: Path }

const parentsOf = ({ extends: names }: RawSettings): Parent[] => {
  if (Array.isArray(names)) return names.map((name, i) => ({ name, path: ['extends', i] }))
  return typeof names === 'string' ? [{ name: names, path: ['extends'] }] : []
}

/** Mistakes of a parent are told at the line that names it. */
const readParent = (
  { name, path }: Parent,
  yaml: YamlText,
  catalog: CountingLibrary,
  chain: readonly string[],
): { name: string } & Pick<Layer, 'settings' | 'parents' | 'mistakes'> => {
  const range = yaml.rangeOf(path, 'value')
  const place = { line: yaml.where(path), path: path.join('.'), range }
  const refuse = (mistake: Pick<Mistake, 'text' | 'good' | 'mend' | 'isCircle'>) => ({
    name,
    settings: {},
    parents: [],
    mistakes: [{ ...place, ...mistake }],
  })
  if (chain.includes(name))
    return refuse({
      text: `extends itself: ${[...chain].reverse().join(' → ')} → ${name}`,
      isCircle: true,
    })
  if (chain.length > DEEPEST) return refuse({ text: `is more than ${DEEPEST} files deep` })
  if (++catalog.reads > MOST_READS)
    return refuse({ text: `leads to more than ${MOST_READS} files` })
  const file = catalog.read(name)
  if (!file) {
    const meant = nearest(name, catalog.names())
    const hint = meant ? `; did you mean ${meant}?` : ''
    return refuse({ text: `there is no file ${name}${hint}`, good: meant, mend: meant })
  }
  if (!file.value) return refuse({ text: `${name} ${file.why}` })
  const layer = readLayer(file.value, catalog, [name, ...chain])
  const [first] = layer.mistakes
  if (!first) return { name, ...layer }
  // The circle itself is the mistake, not each file in it.
  if (first.isCircle) return refuse({ text: first.text, isCircle: true })
  const line = first.line ? ` in line ${first.line}` : ''
  return refuse({ text: `${name} has an error${line}: ${first.path}: ${first.text}` })
}

/** Reads the files that `from` names, so that what was built can be compared later. */
const withContents = (
  said: RawSettings,
  yaml: YamlText,
  catalog: Catalog,
  mistakes: Mistake[],
): RawSettings => {
  const provision = said.provision as { files?: RawSettings[] } | null | undefined
  if (!provision?.files) return said
  const files = provision.files.map(({ from, ...file }, i) => {
    if (typeof from !== 'string') return file
    const path = ['provision', 'files', i, 'from']
    const { value: content, why } = catalog.readContent(from)
    if (content === undefined)
      mistakes.push({
        line: yaml.where(path),
        path: path.join('.'),
        range: yaml.rangeOf(path, 'value'),
        text: `files/${from} ${why}`,
      })
    return { ...file, content }
  })
  return { ...said, provision: { ...provision, files } }
}

/** Where the file itself says what stands at `path` of the merged settings. */
const pathInFile = (path: Path, merged: unknown, own: unknown): PropertyKey[] => {
  const place: PropertyKey[] = []
  const names: PropertyKey[] = []
  let [there, here] = [merged, own]
  for (const key of path) {
    const identity = Array.isArray(there) ? identityAt(names) : undefined
    there = (there as never)?.[key]
    const name = identity && (there as RawSettings)?.[identity]
    const step =
      name && Array.isArray(here) ? here.findIndex((item) => item[identity] === name) : key
    here = (here as never)?.[step]
    place.push(step)
    names.push(key)
  }
  return place
}
