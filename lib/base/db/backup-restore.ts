/** Restores a backup. Everything is checked and written under other names before anything is replaced. */
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { AppError, messageOf } from '../errors.ts'
import { bytes } from '../format.ts'
import { type Attached, detachFiles, inCopy } from './attachments.ts'
import { hasContent, isConfigFile, planConfig } from './backup-config.ts'
import { declaredSize, isDataPath } from './backup-files.ts'
import { type Db, removeDb } from './db.ts'
import { isDiskFull } from './disk-full.ts'
import { schemaVersion } from './migrate.ts'
import { markRestored } from './restored-mark.ts'

export type RestoreOptions = {
  /** Where jarvis.yaml belongs; without it, the configuration in a backup is passed over. */
  configFile?: string | undefined
  overwriteConfig?: boolean | undefined
  /** What messages call the backup; by default its path. */
  name?: string | undefined
  /** Reads the checked database, which may have an older schema, and the files of `INSPECTED`. */
  inspect?: (db: Db, files: readonly Attached[]) => void
}

export type PreparedRestore = {
  /** In the backup, relative to the data folder. */
  files: string[]
  /** `written` and `differing` are absolute paths; undefined if the backup has no configuration. */
  config: { written: string[]; differing: string[] } | undefined
  /** Existing files that are kept as `NAME.replaced`. */
  replaced: string[]
  /** Needs the lock of the data folder. Returns where the old database is kept, even a damaged one. */
  apply(): Promise<string | undefined>
  discard(): void
}

const INSPECTED = ['secrets.json', 'tls/settings.json']
const ANOTHER = 'Nothing was changed. Copy the backup again, or use another one.'
const incoming = (path: string): string => `${path}.incoming`

/** `target`: the database. `newest`: the schema of this program. */
export const prepareRestore = async (
  file: string,
  target: string,
  newest: number,
  { configFile, overwriteConfig = false, name = file, inspect }: RestoreOptions = {},
): Promise<PreparedRestore> => {
  const fresh = incoming(target)
  const staged: string[] = []
  const discard = () => {
    removeDb(fresh)
    for (const path of staged) if (existsSync(incoming(path))) rmSync(incoming(path))
  }
  const stage = ({ path, content, isProgram }: Attached) => {
    if (hasContent(path, content)) return
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    rmSync(incoming(path), { force: true })
    staged.push(path)
    writeFileSync(incoming(path), content, { mode: isProgram ? 0o700 : 0o600, flush: true })
  }
  try {
    demandWhole(file, name)
    removeDb(fresh)
    copyFileSync(file, fresh)
    chmodSync(fresh, 0o600)
    const files: string[] = []
    const held: Attached[] = []
    await inCopy(fresh, (db) => {
      demandUsable(db, name, newest)
      detachFiles(db, (attached) => {
        const path = join(dirname(target), attached.path)
        if (isConfigFile(attached) || INSPECTED.includes(attached.path)) held.push(attached)
        if (!isDataPath(attached.path) || path === configFile) return
        files.push(attached.path)
        stage({ ...attached, path })
      })
      inspect?.(db, held)
    })
    for (const end of ['-wal', '-shm']) rmSync(fresh + end, { force: true })
    const settings = held.filter(isConfigFile)
    const plan =
      configFile && settings.length > 0
        ? planConfig(settings, configFile, overwriteConfig)
        : undefined
    plan?.writes.forEach(stage)
    return {
      files,
      config: plan && { written: plan.writes.map(({ path }) => path), differing: plan.differing },
      replaced: staged.filter(existsSync),
      discard,
      async apply() {
        try {
          const kept = existsSync(target) ? await keepCopy(target) : undefined
          markRestored(target)
          // The old write-ahead log must never be applied to the new file.
          for (const end of ['-wal', '-shm']) rmSync(target + end, { force: true })
          renameSync(fresh, target)
          for (const path of new Set(staged)) {
            if (existsSync(path)) renameSync(path, freeName(`${path}.replaced`, ''))
            renameSync(incoming(path), path)
          }
          return kept
        } finally {
          discard()
        }
      },
    }
  } catch (cause) {
    discard()
    throw restoreError(cause, name, target)
  }
}

const demandWhole = (file: string, name: string): void => {
  if (!existsSync(file)) throw new AppError('not-found', `${name} does not exist.`)
  const [declared, { size }] = [declaredSize(file), statSync(file)]
  const refuse = (why: string) => new AppError('failed', `${name} ${why}.`, { next: ANOTHER })
  if (size === 0) throw refuse('is empty')
  if (declared === undefined) throw refuse('is not a valid database, and so no backup of Jarvis')
  if (size < declared) throw refuse(`is cut off: ${bytes(declared - size)} are missing`)
}

const demandUsable = (db: Db, name: string, newest: number): void => {
  const verdict = db.first<{ integrity_check: string }>('pragma integrity_check')?.integrity_check
  if (verdict !== 'ok')
    throw new AppError('failed', `${name} is damaged: ${verdict}`, { next: ANOTHER })
  const version = schemaVersion(db)
  if (version === 0)
    throw new AppError('invalid', `${name} is not a backup of Jarvis.`, { next: ANOTHER })
  if (version > newest)
    throw new AppError(
      'conflict',
      `${name} was made by a newer Jarvis (schema ${version}; this program knows ${newest}).`,
      { next: 'Nothing was changed. Update Jarvis first, or use an older backup.' },
    )
}

const restoreError = (cause: unknown, name: string, target: string): AppError => {
  if (isDiskFull(cause))
    return new AppError('failed', `The disk is full, so ${name} cannot be restored.`, {
      cause,
      next: `Nothing was changed. Free twice the size of the backup on the disk of ${dirname(target)}.`,
    })
  if (cause instanceof AppError && cause.kind !== 'broken') return cause
  return cause instanceof AppError
    ? new AppError('failed', `${name} is damaged.`, { cause, next: ANOTHER })
    : new AppError('failed', `${name} cannot be restored: ${messageOf(cause)}.`, {
        cause,
        next: 'Nothing was changed. The user of Jarvis must be able to read the backup, and to write to the data folder and beside jarvis.yaml.',
      })
}

const freeName = (name: string, first: string): string => {
  let free = name + first
  for (let n = 2; existsSync(free); n += 1) free = `${name}-${n}`
  return free
}

/** Copies, so that an interruption never leaves no database. */
const keepCopy = async (target: string): Promise<string> => {
  // Closing writes the log into the file; a damaged file is kept with its log.
  await inCopy(target, () => {}).catch(() => {})
  const kept = freeName(`${target}.replaced`, '-1')
  try {
    for (const end of ['', '-wal', '-shm'])
      if (existsSync(target + end)) copyFileSync(target + end, kept + end)
  } catch (cause) {
    removeDb(kept)
    throw restoreError(cause, 'the backup', target)
  }
  return kept
}
