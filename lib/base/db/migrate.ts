/**
 * Applies migrations: numbered SQL files and their steps in TypeScript, all in one transaction.
 * Copies the database before the first change.
 */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { AppError } from '../errors.ts'
import type { Log } from '../log.ts'
import type { Db } from './db.ts'
import { migrationSteps } from './migration-steps/steps.ts'

export type Migration = {
  version: number
  name: string
  sql: string
  /** It runs after the SQL. */
  step?: ((db: Db) => void) | undefined
}

/** Reads `0001_name.sql …`. Throws if a number is missing or used twice. */
export const readMigrations = (folder: string): Migration[] => {
  const migrations = readdirSync(folder)
    .filter((name) => /^\d{4}_.+\.sql$/.test(name))
    .sort()
    .map((name) => ({
      version: Number(name.slice(0, 4)),
      name: name.slice(5, -4),
      sql: readFileSync(join(folder, name), 'utf8'),
      step: migrationSteps[name],
    }))
  migrations.forEach((m, i) => {
    if (m.version === i)
      throw new AppError('broken', `There are two migrations with the number ${i} in ${folder}.`)
    if (m.version !== i + 1)
      throw new AppError('broken', `Migration ${i + 1} is missing in ${folder}.`)
  })
  return migrations
}

export const schemaVersion = (db: Db): number =>
  db.first<{ user_version: number }>('pragma user_version')?.user_version ?? 0

/**
 * Applies missing migrations; returns their versions. Refuses a database of a newer program,
 * because an old one could damage it.
 */
export const migrate = (db: Db, migrations: Migration[]): number[] => {
  const current = schemaVersion(db)
  const newest = migrations.length
  if (current > newest)
    throw new AppError(
      'conflict',
      `The database ${db.file} was written by a newer Jarvis (schema ${current}; this program knows ${newest}).`,
      { next: 'Start the newer Jarvis, or restore a backup from before the upgrade.' },
    )
  const missing = migrations.filter((m) => m.version > current)
  if (missing.length === 0) return []
  if (current > 0 && db.file !== ':memory:') copyBefore(db, current)
  // A database that stopped halfway would be too new for the previous program, and so would its next copy.
  db.tx(() => {
    for (const m of missing) apply(db, m, current)
  })
  return missing.map((m) => m.version)
}

const apply = (db: Db, m: Migration, before: number) => {
  try {
    db.exec(m.sql)
    m.step?.(db)
    db.exec(`pragma user_version = ${m.version}`)
  } catch (cause) {
    throw new AppError(
      'broken',
      `Migration ${m.version} (${m.name}) failed; nothing was changed.`,
      {
        cause,
        next: `A copy of the previous database is in ${copyName(db, before)}.`,
      },
    )
  }
}

const copyName = (db: Db, version: number) => `${db.file}.before-${version + 1}`

/** Names the copy that leads back to the previous program. `applied`: what `migrate` has returned. */
export const logMigration = (log: Log, db: Db, applied: readonly number[]): void => {
  const [first] = applied
  if (first === undefined) return
  log.info('db: migrated', {
    to: applied.at(-1),
    ...(first > 1 && { copy: copyName(db, first - 1) }),
  })
}

const copyBefore = (db: Db, version: number) => {
  const copy = copyName(db, version)
  if (existsSync(copy)) rmSync(copy)
  db.run('vacuum into ?', [copy])
}
