/**
 * Lets only one process use a data folder. Uses a lock of SQLite, which the kernel releases with
 * the process, even after `kill -9`. `jarvis.pid` names the process for error messages.
 */
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { hostname, userInfo } from 'node:os'
import { join } from 'node:path'
import type Database from 'libsql'
import { AppError, messageOf } from '../errors.ts'
import { diskFullError, isDiskFull, unlessFull } from './disk-full.ts'

export type Lock = { release(): void }

/**
 * Locks the folder and creates it if needed (mode 0700). Throws `conflict` with the process that
 * holds the lock, or `broken` if the folder belongs to another user.
 */
export const lockFolder = async (folder: string, who: string): Promise<Lock> => {
  const pidFile = join(folder, 'jarvis.pid')
  const held = await openLock(folder, pidFile)
  // The file only improves a message, so a full disk does not stop a backup or a start.
  unlessFull(
    () => writeFileSync(pidFile, `${process.pid} ${hostname()} ${who}\n`),
    () => undefined,
  )
  return {
    release() {
      rmSync(pidFile, { force: true })
      try {
        held.exec('rollback')
      } finally {
        held.close()
      }
    },
  }
}

/** The process that holds the lock, or undefined. Creates no files. */
export const holderOf = async (folder: string): Promise<string | undefined> => {
  const file = join(folder, LOCK)
  if (!existsSync(file)) return undefined
  const Driver = await driver()
  const probe = new Driver(file, { timeout: 200, readonly: true })
  try {
    probe.exec('select count(*) from sqlite_master')
    return undefined
  } catch (cause) {
    if (!isBusy(cause)) throw cause
    return holder(join(folder, 'jarvis.pid'))
  } finally {
    probe.close()
  }
}

const LOCK = 'lock.db'

const driver = async () => ((await import('libsql')) as { default: typeof Database }).default

const openLock = async (folder: string, pidFile: string) => {
  const Driver = await driver()
  const file = join(folder, LOCK)
  let held: InstanceType<typeof Database> | undefined
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    // SQLite would open a file of another user read-only, where the lock has no effect.
    if (existsSync(file)) accessSync(file, constants.R_OK | constants.W_OK)
    held = new Driver(file, { timeout: 200 })
    held.exec('begin exclusive')
    return held
  } catch (cause) {
    held?.close()
    if (isDiskFull(cause)) throw diskFullError(folder, cause)
    if (!isBusy(cause)) throw permissionError(folder, cause)
    throw new AppError('conflict', `The data folder ${folder} is in use by ${holder(pidFile)}.`, {
      cause,
      next: 'Stop that process first, or use another folder with JARVIS_DATA.',
    })
  }
}

const isBusy = (thrown: unknown) => (thrown as { code?: string }).code === 'SQLITE_BUSY'

const permissionError = (folder: string, cause: unknown) => {
  const me = userInfo()
  const owners = [folder, join(folder, LOCK)].flatMap((path) => {
    const stat = statSync(path, { throwIfNoEntry: false })
    return stat ? [`${path} belongs to user ${stat.uid}`] : []
  })
  return new AppError(
    'broken',
    `The data folder ${folder} cannot be used by ${me.username} (user ${me.uid}): ${[...owners, messageOf(cause)].join(', ')}.`,
    { cause, next: `chown -R ${me.username} ${folder}` },
  )
}

const holder = (pidFile: string) => {
  try {
    const [pid, host, ...who] = readFileSync(pidFile, 'utf8').trim().split(' ')
    return `process ${pid} on ${host} (${who.join(' ')})`
  } catch {
    return 'another program'
  }
}
