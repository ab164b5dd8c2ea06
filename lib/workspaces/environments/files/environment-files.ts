/**
 * The YAML files in `data/environments/`, one for each environment. People may edit them with any
 * program.
 */

import { createHash } from 'node:crypto'
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs'
import { join } from 'node:path'
import { AppError } from '../../../base/errors.ts'
import { limits, limitText } from '../../../base/limits.ts'
import { writePrivateFile } from '../../../base/private-file.ts'
import { nearest } from '../../../base/suggest.ts'
import { createFolder, type Listed } from './folder.ts'
import { type EnvironmentReading, readEnvironment, readSource } from './resolve.ts'
import { isFileName, type ResolvedEnvironment } from './schema.ts'

export type EnvironmentFile = EnvironmentReading & {
  text: string
  /** Changes with the text. */
  version: string
  /** ms since 1970. */
  changedAt: number
  /** Names of the files that extend it, also through others. */
  extendedBy: string[]
  /** A token or a model has changed it, and no person has seen that. */
  isUnreviewed: boolean
}

/** The text of a file before and after; empty where there is no file. */
export type EnvironmentFileChange = { name: string; before: string; after: string }

/** A change that has been checked. Nothing is written before `apply`. */
export type FileEdit = { changes: EnvironmentFileChange[]; apply(): void; isApplied(): boolean }

/** `isUnseen`: it comes from a token or a model, so a person must see it before it is built. */
type Origin = { isUnseen?: boolean }

export type EnvironmentFiles = {
  /** All, by name. */
  list(): EnvironmentFile[]
  /** Throws `not-found`. */
  read(name: string): EnvironmentFile
  /** Checks a text as if it were the file `name`; nothing is written. */
  check(name: string, text: string): EnvironmentReading
  /**
   * What would be built from the file, or from `text` in its place. Throws `not-found`, `invalid`, and
   * `conflict` for abstract files.
   */
  resolve(name: string, text?: string): ResolvedEnvironment
  /** Throws `invalid` with the mistakes that a text would have as the file `name`. */
  requireValid(name: string, text: string): void
  /**
   * Creates or replaces a file. `version`: the one that was edited; undefined for a new file. Throws
   * `invalid` with the mistakes, also of files that extend it, and `conflict` if the file has changed.
   */
  write(name: string, text: string, options?: Origin & { version?: string | undefined }): FileEdit
  /** Throws `conflict` if another file extends it. */
  remove(name: string, origin?: Origin): FileEdit
  /** Throws `conflict` if another file extends it, or the new name is taken. */
  rename(name: string, to: string, origin?: Origin): FileEdit
  /** What has changed in a file and those that it extends since a token or a model first wrote to them. */
  unreviewed(file: Pick<EnvironmentReading, 'name' | 'parents'>): EnvironmentFileChange[]
  /** A person has seen these. What was written since stays unreviewed. */
  markReviewed(changes: readonly EnvironmentFileChange[]): void
}

type Unreviewed = {
  /** Undefined if a person has written or seen all of the file. */
  before(name: string): string | undefined
  keep(name: string, before: string): void
  clear(name: string): void
}

/**
 * For each file that a token or a model has changed: its text from before, empty for a new one. The
 * copies lie beside the files, so that they outlast a restored database as the files do.
 */
const createUnreviewed = (folder: string): Unreviewed => {
  const pathOf = (name: string) => join(folder, `${name}.yaml`)
  return {
    before: (name) => (existsSync(pathOf(name)) ? readFileSync(pathOf(name), 'utf8') : undefined),
    keep(name, before) {
      mkdirSync(folder, { recursive: true, mode: 0o700 })
      writePrivateFile(pathOf(name), before)
    },
    clear: (name) => rmSync(pathOf(name), { force: true }),
  }
}

/** `data`: the data folder. Puts the shipped files there when there is no folder for them yet. */
export const createEnvironmentFiles = ({ data }: { data: string }): EnvironmentFiles => {
  const folder = join(data, 'environments')
  const open = createFolder(folder)
  const pathOf = (name: string) => open().pathOf(name)
  const list = (): EnvironmentFile[] => {
    const now = open()
    const files = now.names().map((name) => fileOf(name, now))
    return files.map((file) => ({
      ...file,
      extendedBy: files.filter((one) => one.parents.includes(file.name)).map(({ name }) => name),
      isUnreviewed: ![undefined, file.text].includes(marks.before(file.name)),
    }))
  }
  const check = (name: string, text: string) => readEnvironment(name, readSource(text), open())
  const read = (name: string) => {
    const files = list()
    return files.find((file) => file.name === name) ?? missing(name, files)
  }
  /** Files that extend this one, which a change of it would break. */
  const broken = (name: string, text: string) => {
    const [now, value] = [open(), readSource(text)]
    const changed = { ...now, read: (n: string) => (n === name ? { value } : now.read(n)) }
    return list()
      .filter((file) => file.environment && file.parents.includes(name))
      .map((file) => readEnvironment(file.name, readSource(file.text), changed))
      .filter((file) => file.mistakes.length > 0)
  }
  const requireValid = (name: string, text: string) => {
    checkName(name)
    if (text.length > limits.file.most)
      throw new AppError('invalid', `The file is too long: ${limitText(limits.file)}.`)
    const { mistakes } = check(name, text)
    if (mistakes.length > 0) throw invalid(name, mistakes)
  }
  const marks = createUnreviewed(join(folder, 'unreviewed'))
  const textOf = (name: string) => open().textOf(name) ?? ''
  /** Comes before the change itself, so that a crash leaves none unmarked. */
  const mark = (name: string) => marks.keep(name, marks.before(name) ?? textOf(name))
  const unreviewedIn = (name: string): EnvironmentFileChange[] => {
    const [before, after] = [marks.before(name), textOf(name)]
    return before === undefined || before === after ? [] : [{ name, before, after }]
  }
  const editOf = (changes: EnvironmentFileChange[], apply: () => void): FileEdit => ({
    changes,
    apply,
    isApplied: () => changes.every(({ name, after }) => textOf(name) === after),
  })

  return {
    list,
    read,
    check: (name, text) => unusable(name, open()) ?? check(name, text),
    resolve(name, text) {
      const { environment, isAbstract, mistakes } =
        text === undefined ? read(name) : check(name, text)
      if (!environment) throw invalid(name, mistakes)
      if (!isAbstract) return environment
      throw new AppError('conflict', `${name} is abstract: it can only be extended.`, {
        next: `Create a file that begins with "extends: ${name}".`,
      })
    },
    requireValid,
    write(name, text, { version, isUnseen } = {}) {
      requireValid(name, text)
      const now = open().textOf(name)
      if (now !== undefined && version === undefined) throw taken(name)
      if (version !== undefined && (now === undefined || versionOf(now) !== version))
        throw new AppError('conflict', `${name} has been changed since you opened it.`, {
          next: 'Copy your text, open the file again, and put in what you want to keep.',
        })
      const { why } = open().read(name) ?? {}
      // Its text was not shown, so saving would lose it.
      if (why) throw new AppError('conflict', `${name} ${why}.`, { next: 'Change it on the host.' })
      const [other] = broken(name, text)
      if (other) throw invalid(other.name, other.mistakes, `${other.name}, which extends ${name},`)
      // UTF-8 replaces lone surrogates, and the text must equal what is read back.
      const after = Buffer.from(text.endsWith('\n') ? text : `${text}\n`).toString()
      return editOf([{ name, before: now ?? '', after }], () => {
        if (isUnseen) mark(name)
        writePrivateFile(pathOf(name), after)
        // Who saves an existing file need not have read the rest of it.
        if (!isUnseen && now === undefined) marks.clear(name)
      })
    },
    remove(name, { isUnseen } = {}) {
      const file = read(name)
      refuseIfExtended(file, 'deleted')
      return editOf([{ name, before: file.text, after: '' }], () => {
        if (isUnseen) mark(name)
        rmSync(pathOf(name))
      })
    },
    rename(name, to, { isUnseen } = {}) {
      checkName(to)
      const file = read(name)
      refuseIfExtended(file, 'renamed')
      if (open().names().includes(to)) throw taken(to)
      const changes = [
        { name, before: file.text, after: '' },
        { name: to, before: '', after: file.text },
      ]
      return editOf(changes, () => {
        const before = marks.before(name)
        if (isUnseen) for (const one of [name, to]) mark(one)
        else if (before !== undefined) marks.keep(to, before)
        else marks.clear(to)
        renameSync(pathOf(name), pathOf(to))
      })
    },
    unreviewed: ({ name, parents }) => [name, ...parents].filter(isFileName).flatMap(unreviewedIn),
    markReviewed(changes) {
      for (const { name, after } of changes)
        if (textOf(name) === after) marks.clear(name)
        else marks.keep(name, after)
    },
  }
}

/** For a file that cannot be read, or has no valid name. Editing its text does not fix that. */
const unusable = (name: string, folder: Listed): EnvironmentReading | undefined => {
  const text = folder.read(name)?.why
  if (text === undefined) return undefined
  return {
    name,
    isAbstract: false,
    description: '',
    parents: [],
    mistakes: [{ path: 'the file', text }],
  }
}

const fileOf = (name: string, folder: Listed): EnvironmentFile => {
  const text = folder.textOf(name) ?? ''
  return {
    ...(unusable(name, folder) ?? readEnvironment(name, folder.read(name)!.value!, folder)),
    text,
    version: versionOf(text),
    changedAt:
      (text ? statSync : lstatSync)(folder.pathOf(name), { throwIfNoEntry: false })?.mtimeMs ?? 0,
    extendedBy: [],
    isUnreviewed: false,
  }
}

const versionOf = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 16)

const checkName = (name: string) => {
  if (isFileName(name)) return
  throw new AppError('invalid', 'This cannot be the name of an environment.', {
    next: 'Use lowercase letters, digits and hyphens, at most 40: my-blog.',
    details: { name: 'lowercase letters, digits and hyphens' },
  })
}

const missing = (name: string, files: EnvironmentFile[]): never => {
  const meant = nearest(
    name,
    files.map((file) => file.name),
  )
  throw new AppError('not-found', `There is no environment file ${name}.`, {
    ...(meant && { next: `Did you mean ${meant}?` }),
  })
}

const taken = (name: string) =>
  new AppError('conflict', `There is already a file ${name}.`, {
    next: 'Choose another name.',
    details: { name: 'is taken' },
  })

const refuseIfExtended = ({ name, extendedBy }: EnvironmentFile, what: string) => {
  if (extendedBy.length === 0) return
  throw new AppError('conflict', `${name} cannot be ${what}: ${extendedBy.join(', ')} extend it.`)
}

const invalid = (name: string, mistakes: EnvironmentReading['mistakes'], subject = name) => {
  const lines = mistakes
    .toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0))
    .map((one) => `${one.line ? `line ${one.line}: ` : ''}${one.path}: ${one.text}`)
  const all = lines.join('; ')
  return new AppError('invalid', `${subject} has errors: ${all}${/[.?]$/.test(all) ? '' : '.'}`)
}
