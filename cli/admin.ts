/**
 * Account, token and backup commands: through the running server, or directly on the data folder.
 */

import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Config } from '../lib/base/config/config.ts'
import { loadOrLastValid } from '../lib/base/config/last-valid.ts'
import { inCopy } from '../lib/base/db/attachments.ts'
import { backup } from '../lib/base/db/backup.ts'
import { markMode } from '../lib/base/db/backup-files.ts'
import { openDb } from '../lib/base/db/db.ts'
import { lockFolder } from '../lib/base/db/lock.ts'
import { logMigration, migrate, readMigrations, schemaVersion } from '../lib/base/db/migrate.ts'
import { AppError } from '../lib/base/errors.ts'
import { createLog } from '../lib/base/log.ts'
import { createAuth } from '../lib/safety/accounts/auth.ts'
import { createAuditLog } from '../lib/safety/audit/audit-log.ts'
import { createSecrets } from '../lib/safety/secrets/secrets.ts'
import { type Admin, createAdmin } from '../lib/startup/setup/admin.ts'
import type { Io } from './io.ts'
import { callServer } from './socket.ts'

/**
 * Calls `work` with the admin functions of the running server (over its socket). Without a server
 * it locks the data folder and opens the database itself, and closes both afterwards.
 */
export const withAdmin = async <T>(
  io: Io,
  commandName: string,
  work: (admin: Admin) => Promise<T>,
): Promise<T> => {
  const config = loadOrLastValid(io)
  try {
    return await work(overSocket(config.data))
  } catch (error) {
    if (!(error instanceof AppError) || error.kind !== 'unreachable') throw error
  }
  return inFolder(config, io, commandName, work)
}

/** Never migrates: the copy of an older database has to lead back to the older program. */
export const backUp = async (
  io: Io,
  ...[file, options]: Parameters<Admin['backup']>
): ReturnType<Admin['backup']> => {
  const config = loadOrLastValid(io)
  try {
    return await overSocket(config.data).backup(file, options)
  } catch (error) {
    if (!(error instanceof AppError) || error.kind !== 'unreachable') throw error
  }
  const source = join(config.data, 'jarvis.db')
  if (!existsSync(source))
    throw new AppError('not-found', `There is nothing to back up: ${source} does not exist.`, {
      next: 'Run this as the user of Jarvis, or name its data folder with JARVIS_DATA.',
    })
  const newest = readMigrations(join(config.root, 'migrations')).length
  if ((await inCopy(source, schemaVersion)) === newest)
    return inFolder(config, io, 'backup', (admin) => admin.backup(file, options))
  return backup(source, file, { ...options, config })
}

const overSocket = (data: string): Admin => ({
  createToken: (request) => callServer(data, 'POST', '/local/tokens', request),
  listTokens: () => callServer(data, 'GET', '/local/tokens'),
  revokeToken: (which) => callServer(data, 'DELETE', `/local/tokens/${encodeURIComponent(which)}`),
  listAccounts: () => callServer(data, 'GET', '/local/accounts'),
  addAccount: (request) => callServer(data, 'POST', '/local/accounts', request),
  removeAccount: (request) => callServer(data, 'POST', '/local/accounts/remove', request),
  setPassword: (request) => callServer(data, 'POST', '/local/password', request),
  removeLostFactor: (request) => callServer(data, 'POST', '/local/lost-factor', request),
  listSecrets: () => callServer(data, 'GET', '/local/secrets'),
  setSecret: (request) => callServer(data, 'POST', '/local/secrets', request),
  removeSecret: (name) => callServer(data, 'DELETE', `/local/secrets/${encodeURIComponent(name)}`),
  backup: (file, options) => callServer(data, 'POST', '/local/backup', { file, ...options }),
})

const inFolder = async <T>(
  config: Config,
  { clock, err, passwordCost }: Io,
  commandName: string,
  work: (admin: Admin) => Promise<T>,
) => {
  mkdirSync(config.data, { recursive: true, mode: 0o700 })
  const lock = await lockFolder(config.data, commandName)
  try {
    const db = await openDb(join(config.data, 'jarvis.db'))
    try {
      const log = createLog(clock, { write: err })
      markMode(db, config.mode)
      const applied = migrate(db, readMigrations(join(config.root, 'migrations')))
      if (applied[0] !== 1) logMigration(log, db, applied)
      const auth = createAuth({ db, clock, sessions: config.sessions, cost: passwordCost })
      const auditLog = createAuditLog({ db, clock })
      const secrets = createSecrets({
        ...config.secrets,
        data: config.data,
        clock,
        log,
        auditLog,
      })
      try {
        return await work(createAdmin({ auth, auditLog, db, config, secrets }))
      } finally {
        secrets.close()
      }
    } finally {
      db.close()
    }
  } finally {
    lock.release()
  }
}
