/**
 * Private files inside a backup, on request: the secret store and the keys of certificates. They are a
 * table of the copy; the running database never has it.
 */
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { writePrivateFile } from '../base/private-file.ts'
import { type Db, openDb } from './db.ts'

const FOLDER = 'tls'
/** Only these names are written on a restore, whatever a backup contains. */
const NAMES = /^(secrets\.json|tls\/[a-z][a-z-]{0,40}\.(pem|json))$/

/** The private files of a data folder, as paths relative to it. */
export const privateFilesIn = (data: string): string[] => {
  const inFolder = existsSync(join(data, FOLDER)) ? readdirSync(join(data, FOLDER)) : []
  return ['secrets.json', ...inFolder.map((name) => `${FOLDER}/${name}`)].filter(
    (name) => NAMES.test(name) && existsSync(join(data, name)),
  )
}

export const attachFiles = (copy: string, data: string, names: readonly string[]) =>
  inCopy(copy, (db) => {
    db.exec('create table attached_files (path text primary key, content blob not null) strict')
    for (const name of names)
      db.run('insert into attached_files (path, content) values (?, ?)', [
        name,
        readFileSync(join(data, name)),
      ])
    // Leaves a single file, without a write-ahead log beside it.
    db.exec('pragma journal_mode = delete')
  })

type Attached = { path: string; content: Uint8Array }

/** Takes the files out of a copy, so that no secret gets into the running database. */
export const detachFiles = (copy: string): Promise<Attached[]> =>
  inCopy(copy, (db) => {
    if (!db.first("select 1 from sqlite_schema where name = 'attached_files'")) return []
    const files = db.all<Attached>('select path, content from attached_files')
    // Otherwise the content would stay in free pages of the file.
    db.exec('pragma secure_delete = on; drop table attached_files; vacuum')
    return files.filter(({ path }) => NAMES.test(path))
  })

/** Writes the files into the data folder. An existing one is kept as `NAME.replaced`. */
export const putBack = (files: readonly Attached[], data: string): void => {
  for (const { path, content } of files) {
    const target = join(data, path)
    mkdirSync(dirname(target), { recursive: true, mode: 0o700 })
    if (existsSync(target)) copyFileSync(target, `${target}.replaced`)
    writePrivateFile(target, Buffer.from(content).toString('utf8'))
  }
}

export const inCopy = async <T>(copy: string, work: (db: Db) => T | Promise<T>): Promise<T> => {
  const db = await openDb(copy)
  try {
    return await work(db)
  } finally {
    db.close()
  }
}
