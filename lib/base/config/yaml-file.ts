/** Parses the YAML file and reports schema errors with their lines. */

import { AppError } from '../errors.ts'
import { readTextFile } from '../input/text.ts'
import type { Mistake, Path } from '../yaml/parse-yaml.ts'
import { readSettings } from '../yaml/read-settings.ts'
import { type FileShape, fileShape } from './schema.ts'

export type Where = (path: Path) => number | undefined

/** `shape` is set only if the file is valid; `raw` always, for further checks. */
export type FileReading = {
  shape?: FileShape | undefined
  raw: unknown
  where: Where
  mistakes: Mistake[]
}

/** Throws `invalid` if the text is not YAML; other errors are returned as `mistakes`. */
export const readConfigFile = (file: string): FileReading => {
  const { yaml, said, settings, mistakes } = readSettings(readConfigText(file), fileShape)
  if (yaml.mistakes.length > 0) throw configError(file, yaml.mistakes)
  return { shape: settings, raw: said, where: yaml.where, mistakes }
}

export const readConfigText = (file: string): string => {
  try {
    return readTextFile(file)
  } catch (cause) {
    if (cause instanceof AppError) throw cause
    const { code } = cause as NodeJS.ErrnoException
    const next = {
      EACCES: 'Make it readable for the user that Jarvis runs as (chown or chmod).',
      EISDIR: 'This is a folder. Use the path of the file in it.',
      ENOENT: 'The link is broken.',
    }[code ?? '']
    throw new AppError('invalid', `The configuration ${file} cannot be read (${code}).`, {
      cause,
      ...(next && { next }),
    })
  }
}

/** All mistakes in one error: `line 7: server.port: expected a number (for example: 4000)`. */
export const configError = (source: string, mistakes: Mistake[]): AppError => {
  const sorted = mistakes.toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0))
  const line = sorted.find((m) => m.line)?.line
  const lines = sorted.map(
    (m) =>
      `  ${m.line ? `line ${m.line}: ` : ''}${m.path}: ${m.text}${m.good ? ` (for example: ${m.good})` : ''}`,
  )
  const many = mistakes.length === 1 ? 'one mistake' : `${mistakes.length} mistakes`
  return new AppError('invalid', `${source} has ${many}:\n${lines.join('\n')}`, {
    next: '\nNothing was started. jarvis.example.yaml shows every setting.',
    ...(line && { details: { line: String(line) } }),
  })
}
