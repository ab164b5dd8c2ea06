/** Backs up the database while the server runs, and restores it while the server is stopped. */

import { chmodSync, copyFileSync, existsSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, resolve } from 'node:path'
import { Worker } from 'node:worker_threads'
import { AppError, messageOf } from '../base/errors.ts'
import { attachFiles, detachFiles, inCopy, privateFilesIn, putBack } from './attachments.ts'
import { openDb } from './db.ts'
import { maskCopy } from './mask-copy.ts'
import { schemaVersion } from './migrate.ts'

/**
 * Writes a compact, consistent copy of `source` to `file` (`vacuum into`); never overwrites. Runs
 * in a worker thread, because libsql blocks its thread. Uses a temporary name until the copy is
 * complete. `withSecrets`: also the private files beside the database; otherwise secrets in it are masked.
 */
export const backup = async (
  source: string,
  file: string,
  { withSecrets = false }: { withSecrets?: boolean | undefined } = {},
): Promise<void> => {
  if (existsSync(file))
    throw new AppError('conflict', `${file} already exists.`, { next: 'Choose a new file.' })
  const folder = dirname(resolve(file))
  if (!existsSync(folder)) throw new AppError('not-found', `The folder ${folder} does not exist.`)
  const part = `${file}.part`
  rmSync(part, { force: true })
  try {
    // `vacuum into` accepts an empty file, so the copy is private from its first byte.
    writeFileSync(part, '', { mode: 0o600, flag: 'wx' })
    await vacuumInto(source, part)
    const data = dirname(source)
    if (withSecrets) await attachFiles(part, data, privateFilesIn(data))
    else await inCopy(part, maskCopy)
    renameSync(part, file)
  } catch (cause) {
    removeDb(part)
    const full = /full|No space left/i.test(messageOf(cause))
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

const COPYING = `
const { parentPort, workerData } = require('node:worker_threads')
const Database = require(workerData.driver)
const db = new Database(workerData.source, { timeout: 5000 })
db.prepare('vacuum into ?').run([workerData.part])
db.close()
parentPort.postMessage('done')`

const vacuumInto = (source: string, part: string) =>
  new Promise<void>((done, fail) => {
    const driver = createRequire(import.meta.url).resolve('libsql')
    const worker = new Worker(COPYING, { eval: true, workerData: { driver, source, part } })
    worker.once('message', () => done())
    worker.once('error', fail)
    worker.once('exit', (code) => fail(new Error(`the copying thread ended with ${code}`)))
  })

/**
 * Replaces `target` by a backup after checking it. The old database is kept as `TARGET.replaced-N`,
 * even if it is damaged. Private files in the backup go beside it. The caller holds the lock of the data
 * folder. Returns what was kept and which private files were written.
 */
export const restore = async (
  file: string,
  target: string,
  newest: number,
): Promise<{ kept: string | undefined; files: string[] }> => {
  if (!existsSync(file)) throw new AppError('not-found', `${file} does not exist.`)
  const fresh = `${target}.incoming`
  try {
    removeDb(fresh)
    copyFileSync(file, fresh)
    chmodSync(fresh, 0o600)
    await check(fresh, file, newest)
    const files = await detachFiles(fresh)
    for (const end of ['-wal', '-shm']) rmSync(fresh + end, { force: true })
    const kept = existsSync(target) ? await keepCopy(target) : undefined
    // The old write-ahead log is moved away first, so that it is never applied to the new file.
    renameSync(fresh, target)
    putBack(files, dirname(target))
    return { kept, files: files.map(({ path }) => path) }
  } finally {
    removeDb(fresh)
  }
}

const check = async (copy: string, name: string, newest: number) => {
  const db = await openDb(copy)
  try {
    const verdict = db.first<{ integrity_check: string }>('pragma integrity_check')
    if (verdict?.integrity_check !== 'ok')
      throw new AppError('broken', `${name} is damaged: ${verdict?.integrity_check}`)
    const version = schemaVersion(db)
    if (version === 0) throw new AppError('invalid', `${name} is not a backup of Jarvis.`)
    if (version > newest)
      throw new AppError('conflict', `${name} was made by a newer Jarvis (schema ${version}).`)
  } finally {
    db.close()
  }
}

/** Copies before it deletes, so that an interruption never leaves no database. */
const keepCopy = async (target: string): Promise<string> => {
  await checkpoint(target)
  let n = 1
  while (existsSync(`${target}.replaced-${n}`)) n += 1
  const kept = `${target}.replaced-${n}`
  for (const end of ['', '-wal', '-shm'])
    if (existsSync(target + end)) copyFileSync(target + end, kept + end)
  for (const end of ['-wal', '-shm']) rmSync(target + end, { force: true })
  return kept
}

/** Writes the log into the old file; if that fails, the damaged file is kept with its log. */
const checkpoint = async (target: string) => {
  try {
    const old = await openDb(target)
    old.exec('pragma wal_checkpoint(truncate)')
    old.close()
  } catch {
    return
  }
}

const removeDb = (file: string) => {
  for (const end of ['', '-wal', '-shm']) rmSync(file + end, { force: true })
}
