/** The folder `environments` on disk: which file has which name, and what is in it. */
import { copyFileSync, existsSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import {
  type FileRead,
  filesIn,
  readLimitedText,
  readYamlText,
  stemOf,
  yamlFilesIn,
} from '../../../base/input/yaml-folder.ts'
import { limits } from '../../../base/limits.ts'
import { didYouMean } from '../../../base/suggest.ts'
import { type Catalog, type EnvironmentSource, readSource } from './resolve.ts'
import { isFileName } from './schema.ts'

/** The folder at one moment; each file is read once. */
export type Listed = Catalog & {
  /** Also where a new file goes. */
  pathOf(name: string): string
  /** Empty if it cannot be read; undefined if there is no such file. */
  textOf(name: string): string | undefined
}

const shipped = new URL('./shipped/', import.meta.url)

/** Puts the shipped files there when the folder does not exist. A text is parsed only when it changes. */
export const createFolder = (folder: string): (() => Listed) => {
  const parsed = new Map<string, { text: string; source: EnvironmentSource }>()
  const sourceOf = (name: string, text: string): EnvironmentSource => {
    if (parsed.get(name)?.text !== text) parsed.set(name, { text, source: readSource(text) })
    return parsed.get(name)!.source
  }
  return () => {
    addShipped(folder)
    const files = byName(yamlFilesIn(folder))
    for (const name of parsed.keys()) if (!files.has(name)) parsed.delete(name)
    const pathOf = (name: string) => join(folder, files.get(name) ?? `${name}.yaml`)
    const readText = once((name) => readYamlText(pathOf(name)))
    return {
      names: () => [...files.keys()].sort(),
      pathOf,
      textOf: (name) => (files.has(name) ? (readText(name).value ?? '') : undefined),
      read(name) {
        if (!files.has(name)) return undefined
        if (!isFileName(name)) return { why: whyUnnamed(name) }
        const { value, why } = readText(name)
        return value === undefined ? { why } : { value: sourceOf(name, value) }
      },
      readContent: once((name) => readContent(join(folder, 'files'), name)),
    }
  }
}

const once = <T>(read: (name: string) => T) => {
  const known = new Map<string, T>()
  return (name: string): T => {
    if (!known.has(name)) known.set(name, read(name))
    return known.get(name)!
  }
}

const nameOf = (file: string) => stemOf(file).toLowerCase()

/** `NAME.yaml` wins over other spellings. A file that gets no name is listed by its own, with a dot. */
const byName = (files: readonly string[]): Map<string, string> => {
  const named = new Map<string, string>()
  for (const file of files) {
    const name = nameOf(file)
    const usual = `${name}.yaml`
    const isFree = !named.has(name) && (file === usual || !files.includes(usual))
    named.set(isFileName(name) && isFree ? name : file, file)
  }
  return named
}

const whyUnnamed = (file: string): string =>
  isFileName(nameOf(file))
    ? `is not used, because another file is called ${nameOf(file)}; rename one of them`
    : 'is not used; rename it with up to 40 letters, digits and hyphens, like my-blog.yaml'

const readContent = (folder: string, name: string): FileRead<string> => {
  const names = filesIn(folder)
  if (!names.includes(name)) return { why: `does not exist${didYouMean(name, names)}` }
  return readLimitedText(join(folder, name), limits.content)
}

/** A folder that exists is left alone, so that deleted files stay deleted. */
export const addShipped = (folder: string): void => {
  if (existsSync(folder)) return
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  for (const file of readdirSync(shipped)) copyFileSync(new URL(file, shipped), join(folder, file))
}
