/** Tells what a schema found in a YAML text: with the line, an example and what mends it. */
import type * as z from 'zod'
import { whyUnclear } from '../input/values.ts'
import { didYouMean, nearest } from '../suggest.ts'
import { firstMistakes, type Mistake, type Path, type YamlText } from './parse-yaml.ts'
import { exampleFor, keysAt } from './schema-hints.ts'

type Issue = z.core.$ZodIssue

/**
 * `schema` names the settings and examples; it may know more than the one that found the issues.
 * `unclear`: see `fit`.
 */
export const mistakesOf = (
  issues: readonly Issue[],
  yaml: YamlText,
  schema: z.core.$ZodType,
  unclear?: ReadonlyMap<string, string>,
): Mistake[] =>
  firstMistakes(
    issues.flatMap((issue): Issue[] =>
      issue.code === 'unrecognized_keys'
        ? issue.keys.map((key) => ({ ...issue, path: [...issue.path, key] }))
        : [issue],
    ),
    (issue) => {
      const { path } = issue
      if (issue.code === 'unrecognized_keys') return unknownSetting(path, yaml, schema)
      const isKey = issue.code === 'invalid_key'
      return {
        line: yaml.where(path),
        path: path.map(String).join('.') || 'the file',
        range: yaml.rangeOf(path, isKey ? 'key' : 'value'),
        text: unclear?.get(path.join('.')) ?? textOf(issue, yaml),
        good: isKey ? undefined : exampleFor(schema, path),
      }
    },
  )

const textOf = (issue: Issue, yaml: YamlText): string => {
  const written = yaml.written(issue.path)
  if (issue.code === 'invalid_key') return issue.issues[0]?.message ?? ''
  if (issue.code === 'invalid_type' && written === '') return 'has no value'
  if (issue.message.endsWith('received undefined')) return 'is missing'
  const text = issue.message.replace(/^Invalid input: /, '')
  if (written === undefined) return text
  if (issue.code === 'invalid_value') return text + didYouMean(written, issue.values.map(String))
  return (issue.code === 'custom' && whyUnclear(written)) || text
}

/** Names the setting that was probably meant: one with a similar name, or the same one elsewhere. */
const unknownSetting = (path: Path, yaml: YamlText, schema: z.core.$ZodType): Mistake => {
  const key = String(path.at(-1))
  const parent = path.slice(0, -1)
  const place = { line: yaml.where(path), path: path.map(String).join('.') }
  if (/^\d+ ?[a-z%]{0,7}$/i.test(key) && !yaml.written(path))
    return { ...place, text: 'a comma ends a value inside { }; write the number with a point' }
  const meant = nearest(key, keysAt(schema, parent))
  const section = keysAt(schema, []).find((name) => keysAt(schema, [name]).includes(key))
  const hint = meant
    ? `; did you mean ${meant}?`
    : section && parent.length === 0
      ? `; it belongs below ${section}`
      : ''
  const good = exampleFor(schema, meant ? [...parent, meant] : [section ?? '', key])
  return {
    ...place,
    text: `unknown setting${hint}`,
    good: hint ? good && `${meant ?? key}: ${good}` : `one of ${keysAt(schema, parent).join(', ')}`,
    range: yaml.rangeOf(path, 'key'),
    mend: meant,
  }
}
