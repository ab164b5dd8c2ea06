/** Backs up the database and the files of the data folder, also while the server runs. */

import { existsSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import { Worker } from 'node:worker_threads'
import type { Config } from '../config/config.ts'
import { AppError, messageOf } from '../errors.ts'
import { type Attached, attachFiles, inCopy } from './attachments.ts'
import { configFilesOf } from './backup-config.ts'
import { dataFilesIn, markMode } from './backup-files.ts'
import { prepareRestore } from './backup-restore.ts'
import { removeDb } from './db.ts'
import { isDiskFull } from './disk-full.ts'
import { maskCopy } from './mask-copy.ts'

export type BackupOptions = { withSecrets?: boolean | undefined; config?: Config | undefined }

/** `files` are relative to the data folder; `leftOut` is for people. */
export type BackupContents = { files: string[]; hasConfig: boolean; leftOut: string[] }

/**
 * Writes a compact, consistent copy of `source` to `file` (`vacuum into`); never overwrites, and never
 * changes `source`. Runs in a worker thread, because libsql blocks its thread. Uses a temporary name until
 * the copy is complete. `withSecrets`: also private files and the configuration; otherwise secrets in the
 * database are masked.
 */
export const backup = async (
  source: string,
  file: string,
  { withSecrets = false, config }: BackupOptions = {},
): Promise<BackupContents> => {
  if (existsSync(file))
    throw new AppError('conflict', `${file} already exists.`, { next: 'Choose a new file.' })
  const folder = dirname(resolve(file))
  if (!existsSync(folder)) throw new AppError('not-found', `The folder ${folder} does not exist.`)
  const part = `${file}.part`
  rmSync(part, { force: true })
  try {
    const data = dirname(source)
    const settings = config ? configFilesOf(config) : { files: [], sources: [] }
    const except = [...settings.sources, ...(config ? [config.backups.folder] : [])]
    const { paths, leftOut } = dataFilesIn(data, { withSecrets, except })
    const configFiles = withSecrets ? settings.files : []
    // `vacuum into` accepts an empty file, so the copy is private from its first byte.
    writeFileSync(part, '', { mode: 0o600, flag: 'wx' })
    await vacuumInto(source, part)
    await inCopy(part, async (db) => {
      if (!withSecrets) await maskCopy(db)
      attachFiles(db, contentsOf(data, paths, configFiles))
      markMode(db, config?.mode)
      // Leaves a single file, without a write-ahead log beside it.
      db.exec('pragma journal_mode = delete')
    })
    renameSync(part, file)
    return {
      files: paths,
      hasConfig: configFiles.length > 0,
      leftOut: [...(withSecrets ? outsideOf(config) : [SECRETS]), ...leftOut],
    }
  } catch (cause) {
    removeDb(part)
    const full = isDiskFull(cause) || /disk is full/.test(messageOf(cause))
    throw new AppError(
      'failed',
      `The backup failed: ${full ? `the disk of ${folder} is full` : messageOf(cause)}.`,
      {
        cause,
        next: full
          ? 'Choose a folder with more free space.'
          : 'Choose a folder that Jarvis may write to.',
      },
    )
  }
}

const SECRETS =
  'jarvis.yaml, Proxmox tokens, the SSH key, certificates and the secret store (add --with-secrets)'

/** What the configuration uses and no backup holds. */
const outsideOf = (config: Config | undefined): string[] => {
  const dns = config?.server.acme?.dns
  return [
    ...(config?.secrets.given ?? [])
      .filter(({ source }) => source.startsWith('JARVIS_'))
      .map(({ source }) => `the variable ${source}`),
    ...(config?.ssh.identity.agent ? ['the keys of the SSH agent'] : []),
    ...(dns?.startsWith('/') ? [`the program ${dns}`] : []),
  ]
}

function* contentsOf(data: string, paths: string[], more: Attached[]): Generator<Attached> {
  for (const path of paths) {
    const stat = statSync(join(data, path), { throwIfNoEntry: false })
    if (stat)
      yield { path, content: readFileSync(join(data, path)), isProgram: (stat.mode & 0o100) > 0 }
  }
  yield* more
}

const COPYING = `
const { parentPort, workerData } = require('node:worker_threads')
const Database = require(workerData.driver)
const db = new Database(workerData.source, { timeout: 5000 })
try {
  db.prepare('vacuum into ?').run([workerData.part])
} catch (error) {
  // An error of libsql loses its message on the way out of a thread.
  throw new Error(error.message)
} finally {
  db.close()
}
parentPort.postMessage('done')`

const vacuumInto = (source: string, part: string) =>
  new Promise<void>((done, fail) => {
    const driver = createRequire(import.meta.url).resolve('libsql')
    const worker = new Worker(COPYING, { eval: true, workerData: { driver, source, part } })
    worker.once('message', () => done())
    worker.once('error', fail)
    worker.once('exit', (code) => fail(new Error(`the copying thread ended with ${code}`)))
  })

/** Replaces `target` and the files beside it. The caller holds the lock of the data folder. */
export const restore = async (
  file: string,
  target: string,
  newest: number,
): Promise<{ kept: string | undefined; files: string[] }> => {
  const { apply, files } = await prepareRestore(file, target, newest)
  return { kept: await apply(), files }
}
