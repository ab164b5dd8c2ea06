/** Reads a YAML file of settings: parses it, takes the usual spellings, and checks it by a schema. */
import * as z from 'zod'
import { fit } from '../input/fit.ts'
import { type Mistake, parseYaml, type YamlText } from './parse-yaml.ts'
import { mistakesOf } from './schema-mistakes.ts'

export type SettingsReading<T> = {
  yaml: YamlText
  /** What the file says, in the usual spellings and without defaults, even if it has mistakes. */
  said: unknown
  /** Undefined if there are mistakes. */
  settings?: T | undefined
  mistakes: Mistake[]
}

/** `partial`: checks in the place of `schema`, for a file that extends others. */
export const readSettings = <T>(
  text: string,
  schema: z.core.$ZodType<T>,
  partial?: z.core.$ZodType,
): SettingsReading<T> => {
  const yaml = parseYaml(text)
  if (yaml.mistakes.length > 0) return { yaml, said: undefined, mistakes: yaml.mistakes }
  const options = { written: yaml.written, keepsNull: partial !== undefined }
  const { value: said, unclear } = fit(schema, withoutAnchorKeys(yaml.raw), options)
  // Generating a faster parser does not pay for one file.
  const checked = z.safeParse(partial ?? schema, said, { jitless: true })
  return checked.success
    ? { yaml, said, settings: checked.data as T, mistakes: [] }
    : { yaml, said, mistakes: mistakesOf(checked.error.issues, yaml, schema, unclear) }
}

/** As in Docker Compose, keys at the top that begin with `x-` only hold anchors. */
const withoutAnchorKeys = (raw: unknown): unknown =>
  typeof raw === 'object' && raw !== null && !Array.isArray(raw)
    ? Object.fromEntries(Object.entries(raw).filter(([key]) => !key.startsWith('x-')))
    : raw
