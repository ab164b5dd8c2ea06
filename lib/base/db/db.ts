/**
 * Wraps libsql with four synchronous methods and avoids the bugs of libsql 0.5.29 that end or
 * disturb the process: a boolean or a single Date or Buffer as parameter causes a SIGABRT, text is
 * cut at NUL, `get` adds a key, `readonly` is ignored. Upstream: tursodatabase/libsql-js #60 and
 * #114.
 */
import { rmSync, statSync } from 'node:fs'
import type Database from 'libsql'
import { AppError } from '../errors.ts'
import { diskFullError } from './disk-full.ts'

export type SqlValue =
  | string
  | number
  | bigint
  | boolean
  | null
  | undefined
  | Date
  | ArrayBufferView
export type SqlParams = readonly SqlValue[] | Readonly<Record<string, SqlValue>>
export type DatabaseRow = Record<string, unknown>

export type Db = {
  /** All rows. */
  all<T = DatabaseRow>(sql: string, params?: SqlParams): T[]
  /** The first row, or undefined. */
  first<T = DatabaseRow>(sql: string, params?: SqlParams): T | undefined
  /** Runs a change. `changes`: number of rows; `id`: last row id. */
  run(sql: string, params?: SqlParams): { changes: number; id: number }
  /** Runs `work` in a `begin immediate` transaction; nested calls join the outer one. */
  tx<T>(work: () => T): T
  /** Runs several statements of trusted SQL without parameters (migrations, pragmas). */
  exec(sql: string): void
  readonly file: string
  close(): void
}

type Statement = {
  all(params: unknown): DatabaseRow[]
  get(params: unknown): DatabaseRow | undefined
  run(params: unknown): { changes: number; lastInsertRowid: number | bigint }
}

const MAX_STATEMENTS = 300

/** Converts a value so that libsql can bind it; see the bugs above. */
export const bindable = (v: SqlValue): unknown => {
  if (v === undefined || v === null) return null
  if (typeof v === 'boolean') return v ? 1 : 0
  if (v instanceof Date) return v.getTime()
  if (ArrayBuffer.isView(v)) return Buffer.from(v.buffer, v.byteOffset, v.byteLength)
  if (typeof v === 'string') return v.replaceAll('\0', '\uFFFD')
  if (typeof v === 'number' || typeof v === 'bigint') return v
  throw new AppError('broken', `A ${typeof v} cannot be stored in the database.`)
}

const bindAll = (params: SqlParams): unknown =>
  Array.isArray(params)
    ? params.map(bindable)
    : Object.fromEntries(Object.entries(params).map(([key, v]) => [key, bindable(v as SqlValue)]))

/**
 * `onRefused` is called for every statement that failed because of the disk or the file, `onStored`
 * for every write that has stored a row.
 */
export type DbOptions = { onRefused?: (appError: AppError) => void; onStored?: () => void }

/**
 * Opens or creates the file: WAL, foreign keys, waits up to 5 s for a lock. `synchronous = full`,
 * because a confirmed write must survive a power cut.
 */
export const openDb = async (file: string, options: DbOptions = {}): Promise<Db> => {
  // SQLite would take it for a new database, and delete the log beside it.
  if (statSync(file, { throwIfNoEntry: false })?.size === 0)
    throw new AppError('broken', `The database ${file} is empty: its content is lost.`, {
      next: 'Restore a backup: jarvis restore FILE. To start anew instead, delete the file.',
    })
  const { default: Driver } = (await import('libsql')) as { default: typeof Database }
  try {
    return wrap(new Driver(file, { timeout: 5000 }), file, options)
  } catch (cause) {
    throw toDbError(cause, file)
  }
}

const wrap = (raw: Database.Database, file: string, { onRefused, onStored }: DbOptions): Db => {
  raw.exec('pragma journal_mode = wal; pragma synchronous = full; pragma foreign_keys = on')
  const statements = new Map<string, Statement>()
  let depth = 0
  /** A transaction without changes also commits on a disk that takes no writes. */
  let hasChanges = false

  const prepared = (sql: string): Statement => {
    let statement = statements.get(sql)
    if (!statement) {
      if (statements.size >= MAX_STATEMENTS) statements.clear()
      statement = raw.prepare(sql) as unknown as Statement
      statements.set(sql, statement)
    }
    return statement
  }
  const guarded = <T>(work: () => T): T => {
    try {
      return work()
    } catch (cause) {
      const appError = toDbError(cause, file)
      if (appError.details?.disk) onRefused?.(appError)
      throw appError
    }
  }
  const begin = () => guarded(() => raw.exec('begin immediate'))

  return {
    file,
    all: <T>(sql: string, params: SqlParams = []) =>
      guarded(() => prepared(sql).all(bindAll(params)) as T[]),
    first<T>(sql: string, params: SqlParams = []) {
      const row = guarded(() => prepared(sql).get(bindAll(params)))
      if (row) delete row._metadata
      return row as T | undefined
    },
    run: (sql, params = []) =>
      guarded(() => {
        const { changes, lastInsertRowid } = prepared(sql).run(bindAll(params))
        if (depth > 0 && changes > 0) hasChanges = true
        if (depth === 0 && changes > 0) onStored?.()
        return { changes, id: Number(lastInsertRowid) }
      }),
    tx(work) {
      if (depth === 0) begin()
      depth += 1
      try {
        const result = work()
        if (result instanceof Promise)
          throw new AppError('broken', 'A transaction must not wait: its work returned a promise.')
        if (depth === 1) {
          guarded(() => raw.exec('commit'))
          if (hasChanges) onStored?.()
        }
        return result
      } catch (error) {
        if (depth === 1) rollback(raw)
        throw error
      } finally {
        depth -= 1
        if (depth === 0) hasChanges = false
      }
    },
    exec: (sql) => guarded(() => void raw.exec(sql)),
    close() {
      if (raw.open) checkpoint(raw)
      statements.clear()
      raw.close()
    },
  }
}

/**
 * After a clean stop the database file alone is complete, so copying it is enough. The empty `-wal`
 * file stays, because libsql keeps it open until its statements are garbage-collected.
 */
const checkpoint = (raw: Database.Database) => {
  try {
    raw.exec('pragma wal_checkpoint(truncate)')
  } catch {
    return // Another reader or a full disk; the next start writes the log into the file.
  }
}

/** A failed commit may already have rolled back. */
const rollback = (raw: Database.Database) => {
  try {
    raw.exec('rollback')
  } catch {
    return
  }
}

/** Converts database errors: `busy` for locks, else `broken`. `details.disk` marks a fault of the disk or the file. */
export const toDbError = (cause: unknown, file: string): AppError => {
  if (cause instanceof AppError) return cause
  const code = String((cause as { code?: unknown })?.code ?? '')
  const text = cause instanceof Error ? cause.message : String(cause)
  if (/BUSY|LOCKED/.test(code) || /database is locked/.test(text))
    return new AppError('busy', `The database ${file} is locked by another program.`, { cause })
  if (/FULL/.test(code) || /database or disk is full|No space left/i.test(text))
    return diskFullError(file, cause)
  if (/NOTADB|CORRUPT/.test(code) || /not a database|disk image is malformed/.test(text))
    return new AppError('broken', `The file ${file} is not a valid database.`, {
      cause,
      next: 'Restore a backup: jarvis restore FILE.',
      details: { disk: 'damaged' },
    })
  if (/READONLY|IOERR|CANTOPEN/.test(code))
    return new AppError('broken', `The database ${file} cannot be written: ${text}.`, {
      cause,
      next: 'Check whether its disk has failed, is read-only or has reached a limit.',
      details: { disk: 'unwritable' },
    })
  return new AppError('broken', `The database reported an error: ${text}`, { cause })
}

/** Deletes the file with its write-ahead log. */
export const removeDb = (file: string): void => {
  for (const end of ['', '-wal', '-shm']) rmSync(file + end, { force: true })
}
