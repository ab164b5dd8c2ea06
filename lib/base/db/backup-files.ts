/** Which files of the data folder belong into a backup. */
import { closeSync, openSync, readdirSync, readSync, realpathSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { bytes } from '../format.ts'
import type { Db } from './db.ts'

/** A file is held in memory while it is copied. */
const LARGEST_FILE = 32 * 1024 ** 2
const SQLITE = 'SQLite format 3\0'

/** State of a running server, demo mode, earlier backups, and what a restore leaves behind. */
const NEVER =
  /^(?:(?:jarvis|lock)\.db[^/]*|jarvis\.(?:pid|yaml\.last-valid)|control\.(?:sock|path)|backups|lab|lost\+found)(?:\/|$)|\.(?:incoming|replaced(?:-\d+)?)$/
/** The secret store, keys, and copies of the configuration. The HTTPS switch is no secret. */
const PRIVATE =
  /^(?:secrets|file-copies|ssh_key|jarvis\.ya?ml|\.env|\.ssh\/|tls\/(?!settings\.json$))/
/** Packed or half-written backups, and the logs of SQLite. */
const DATABASE = /^(?!environments\/).*\.db[.-][^/]*$/

/** Only such paths are written on a restore, whatever a backup contains. */
export const isDataPath = (path: string): boolean =>
  !NEVER.test(path) && path.split('/').every((part) => !['', '.', '..'].includes(part))

/** Paths are relative to the data folder; each entry of `leftOut` has its reason. */
export type DataFiles = { paths: string[]; leftOut: string[] }

/** Follows links. `except`: absolute paths of files and folders that are passed over without a word. */
export const dataFilesIn = (
  data: string,
  { withSecrets, except }: { withSecrets: boolean; except: readonly string[] },
): DataFiles => {
  const found: DataFiles = { paths: [], leftOut: [] }
  const passedOver = new Set(except.map(realPathOf))
  const visit = (path: string, above: readonly string[]): void => {
    const real = realpathSync(join(data, path))
    if (passedOver.has(real) || above.includes(real)) return
    const stat = statSync(real)
    const leaveOut = (why: string) => void found.leftOut.push(`${path} (${why})`)
    if (stat.isDirectory()) {
      if (/(?:^|\/)(?:\.git|node_modules)$/.test(path)) leaveOut('not files of Jarvis')
      else visitAll(`${path}/`, [...above, real])
    } else if (!stat.isFile() || DATABASE.test(path)) leaveOut('a database or special file')
    else if (isSqlite(real)) leaveOut('a backup or another database')
    else if (stat.size > LARGEST_FILE) leaveOut(`larger than ${bytes(LARGEST_FILE)}`)
    else found.paths.push(path)
  }
  const visitAll = (folder: string, above: readonly string[]): void => {
    for (const path of readdirSync(join(data, folder)).map((name) => folder + name)) {
      if (!isDataPath(path) || (!withSecrets && PRIVATE.test(path))) continue
      try {
        visit(path, above)
      } catch (error) {
        found.leftOut.push(`${path} (cannot be read: ${(error as NodeJS.ErrnoException).code})`)
      }
    }
  }
  visitAll('', [realpathSync(data)])
  return found
}

const realPathOf = (path: string): string => {
  try {
    return realpathSync(path)
  } catch {
    return path
  }
}

const headerOf = (file: string): Buffer => {
  const handle = openSync(file, 'r')
  try {
    const header = Buffer.alloc(100)
    return header.subarray(0, readSync(handle, header))
  } finally {
    closeSync(handle)
  }
}

const isSqlite = (file: string): boolean => headerOf(file).toString('latin1').startsWith(SQLITE)

/** Bytes that a database has according to its header (sqlite.org/fileformat.html, 1.3); else undefined. */
export const declaredSize = (file: string): number | undefined => {
  const header = headerOf(file)
  if (header.length < 100 || !isSqlite(file)) return undefined
  const pageSize = header.readUInt16BE(16)
  return (pageSize === 1 ? 65_536 : pageSize) * header.readUInt32BE(28)
}

/** The `application_id` in the header of a database or backup of demo mode: "demo" in ASCII. */
export const DEMO_ID = 0x64656d6f

/** Every copy of a database inherits this mark, also the copy before a migration. */
export const markMode = (db: Db, mode: string | undefined): void => {
  const id = mode === 'lab' ? DEMO_ID : 0
  if (db.first<{ application_id: number }>('pragma application_id')?.application_id !== id)
    db.exec(`pragma application_id = ${id}`)
}

export const isOfDemo = (file: string): boolean => {
  try {
    return headerOf(file).readUInt32BE(68) === DEMO_ID
  } catch {
    return false // The restore says what is wrong with the file.
  }
}
