/** The YAML files that people put into a folder. One that cannot be read is a mistake of that file alone. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { type InputLimit, limits, limitText } from '../limits.ts'
import { decodeText, whyNotText } from './text.ts'

/** Notepad adds `.txt`. Names that begin with a dot belong to editors and to macOS. */
const YAML_FILE = /^[^.].*\.ya?ml(?:\.txt)?$/i

/** The names of the files, sorted; empty if there is no such folder. */
export const filesIn = (folder: string): string[] => {
  try {
    // Each poll asks for a folder that is mostly missing, and an error is costly.
    return existsSync(folder) ? readdirSync(folder).sort() : []
  } catch {
    return []
  }
}

export const yamlFilesIn = (folder: string): string[] =>
  filesIn(folder).filter((file) => YAML_FILE.test(file))

/** `blog` of `blog.yaml` and `blog.yml`. */
export const stemOf = (file: string): string => file.replace(/\.ya?ml$/i, '')

export type FileRead<T> = { value: T; why?: undefined } | { value?: undefined; why: string }

/** Refuses by its size, before anything is read. A character takes up to three bytes. */
const readLimited = (path: string, limit: InputLimit): FileRead<Buffer> => {
  try {
    const found = statSync(path)
    if (!found.isFile()) return { why: 'is not a file' }
    if (found.size > limit.most * (limit.unit === 'bytes' ? 1 : 3)) return tooLarge(limit)
    return { value: readFileSync(path) }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const isMissing = code === 'ENOENT' || code === 'ELOOP'
    return { why: isMissing ? 'does not exist, or is a broken link' : `cannot be read (${code})` }
  }
}

const tooLarge = (limit: InputLimit) => ({ why: `is too large: ${limitText(limit)}` })

export const readLimitedText = (path: string, limit: InputLimit): FileRead<string> => {
  const { value, why } = readLimited(path, limit)
  if (!value) return { why }
  const text = decodeText(value)
  if (text.length > limit.most) return tooLarge(limit)
  const fault = whyNotText(text)
  return fault ? { why: fault } : { value: text }
}

export const readYamlText = (path: string): FileRead<string> => readLimitedText(path, limits.file)
