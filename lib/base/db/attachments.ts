/** Files inside a backup. They are a table of the copy; the running database never has it. */
import { type Db, openDb } from './db.ts'

export type Attached = { path: string; content: Uint8Array; isProgram?: boolean }

export const attachFiles = (db: Db, files: Iterable<Attached>): void => {
  db.exec(`create table attached_files
    (path text primary key, content blob not null, is_program integer not null) strict`)
  db.tx(() => {
    for (const { path, content, isProgram = false } of files)
      db.run('insert into attached_files values (?, ?, ?)', [path, content, isProgram])
  })
}

/** Takes the files out of a copy, one at a time, so that no secret gets into the running database. */
export const detachFiles = (db: Db, take: (file: Attached) => void): void => {
  if (!db.first("select 1 from sqlite_schema where name = 'attached_files'")) return
  for (const { path } of db.all<{ path: string }>('select path from attached_files')) {
    // Backups of the first releases have no column is_program.
    const [row] = db.all<{ content: ArrayBuffer; is_program?: number }>(
      'select * from attached_files where path = ?',
      [path],
    )
    take({ path, content: Buffer.from(row!.content), isProgram: row!.is_program === 1 })
  }
  // Otherwise the content would stay in free pages of the file.
  db.exec('pragma secure_delete = on; drop table attached_files; vacuum')
}

export const inCopy = async <T>(copy: string, work: (db: Db) => T | Promise<T>): Promise<T> => {
  const db = await openDb(copy)
  try {
    return await work(db)
  } finally {
    db.close()
  }
}
