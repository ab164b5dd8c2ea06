/** Checks the runtime, the data folder, the database and the port. */

import { accessSync, constants, existsSync, statfsSync, statSync } from 'node:fs'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'
import type { Config } from '../../../base/config/config.ts'
import { inCopy } from '../../../base/db/attachments.ts'
import { NIGHTLY_BACKUP } from '../../../base/db/backup-nightly.ts'
import { type Db, openDb } from '../../../base/db/db.ts'
import { holderOf } from '../../../base/db/lock.ts'
import { schemaVersion } from '../../../base/db/migrate.ts'
import { age, bytes, dateTime } from '../../../base/format.ts'
import { lastOf } from '../../../base/periodic/timer.ts'
import { HEARTBEAT } from '../../../incidents/alerts/heartbeat.ts'
import type { ChainResult } from '../../../safety/audit/chain.ts'
import type { DoctorOptions } from './doctor.ts'
import { bad, checked, type DoctorFinding, ok, warn } from './finding.ts'

const MIN_NODE_VERSION = 20
const FREE_WARN_BYTES = 1024 ** 3
const FREE_BAD_BYTES = 100 * 1024 ** 2
const BACKUP_OLD_DAYS = 30

export const checkRuntime = ({ name, version }: DoctorOptions['runtime']): DoctorFinding => {
  const major = Number(/\d+/.exec(version)?.[0])
  if (name === 'node' && major < MIN_NODE_VERSION)
    return bad(
      'runtime',
      `Node ${version} is too old.`,
      `Install Node ${MIN_NODE_VERSION} or newer.`,
    )
  return ok('runtime', `${name} ${version}`)
}

/** Checks the permissions and free space of the data folder, and which process uses it. */
export const checkFolder = async (
  { data }: Config,
  server: { pid: number } | undefined,
): Promise<DoctorFinding[]> => {
  if (!existsSync(data)) return missingFolder(data)
  try {
    accessSync(data, constants.R_OK | constants.W_OK | constants.X_OK)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EROFS')
      return [
        bad(
          'data folder',
          `The file system of ${data} is read-only.`,
          'Look for disk errors with dmesg.',
        ),
      ]
    return [bad('data folder', `Jarvis cannot write to ${data}.`, `chown -R $(id -un) ${data}`)]
  }
  return [folderRights(data), freeSpace(data), await checkServer(data, server)]
}

/** The data folder does not exist yet; only checks that it can be created. */
const missingFolder = (data: string): DoctorFinding[] => {
  const parent = nearestFolder(data)
  try {
    accessSync(parent, constants.W_OK | constants.X_OK)
  } catch {
    const mend = `mkdir -p ${data} && chown $(id -un) ${data}`
    return [
      bad('data folder', `${data} does not exist, and Jarvis cannot write to ${parent}.`, mend),
    ]
  }
  return [
    ok('data folder', `${data} does not exist yet; the first start creates it.`),
    freeSpace(parent),
    ok('server', 'No server is running on this data folder.'),
  ]
}

const nearestFolder = (path: string): string => {
  let parent = dirname(path)
  while (!existsSync(parent) && parent !== dirname(parent)) parent = dirname(parent)
  return parent
}

const folderRights = (data: string): DoctorFinding => {
  const othersMode = statSync(data).mode & 0o077
  return othersMode
    ? warn('data folder', `Other users can read ${data}.`, `chmod 700 ${data}`)
    : ok('data folder', `Only Jarvis can read ${data}.`)
}

const freeSpace = (data: string): DoctorFinding => {
  const { bavail, bsize } = statfsSync(data)
  const free = bavail * bsize
  const text = `${bytes(free)} free on the disk of ${data}.`
  if (free < FREE_BAD_BYTES)
    return bad('disk', text, 'Free some space now: Jarvis will soon be unable to store anything.')
  return free < FREE_WARN_BYTES ? warn('disk', text, 'Free some space.') : ok('disk', text)
}

const checkServer = async (
  data: string,
  server: { pid: number } | undefined,
): Promise<DoctorFinding> => {
  if (server) return ok('server', `The server is running as process ${server.pid}.`)
  const holder = await holderOf(data)
  return holder
    ? warn('server', `${data} is in use by ${holder}, which does not answer on its control socket.`)
    : ok('server', 'No server is running on this data folder.')
}

/** Checks the audit log: whether it is intact, and which rows were deleted or only counted. */
const checkAuditLog = async (
  file: string,
  { timeZone }: Config,
  { verifyAuditLog }: DoctorOptions,
): Promise<DoctorFinding> => {
  const verdict = await verifyAuditLog(file)
  const deleted = verdict.forgotten
  const text = [
    verdict.ok ? `${verdict.rows} rows, intact.` : describeBreak(verdict, timeZone),
    ...(verdict.trusted
      ? [
          `Rows up to ${verdict.trusted.id} were verified on ${dateTime(verdict.trusted.at, timeZone)} and are only counted now. To verify all: --full.`,
        ]
      : []),
    ...(deleted
      ? [
          `Rows before ${deleted.through + 1} were deleted by retention on ${dateTime(deleted.at, timeZone)}.`,
        ]
      : []),
  ].join(' ')
  return verdict.ok
    ? ok('audit log', text)
    : bad('audit log', text, 'Compare it with a backup. The rows before this one are intact.')
}

const describeBreak = ({ brokenAt, why, at }: ChainResult, timeZone: string): string => {
  const time = at === undefined ? 'unknown' : dateTime(at, timeZone)
  if (why === 'missing')
    return `Row ${brokenAt} is missing; the row before it is from ${time}. It was deleted by hand, or the disk is faulty.`
  if (why === 'anchor')
    return `The deleted rows do not match row ${brokenAt} (${time}): somebody deleted rows by hand.`
  return `Row ${brokenAt} from ${time} does not match the row before it. It was changed by hand, or the disk is faulty.`
}

/** Checks how the nightly backup and the heartbeat ended last. */
const checkTasks = (db: Db, { backups }: Config): DoctorFinding[] => {
  const [backup = 'ok', heartbeat = 'ok'] = [NIGHTLY_BACKUP, HEARTBEAT].map(
    (task) => lastOf(db, task).lastResult,
  )
  const findings: DoctorFinding[] = []
  if (backup !== 'ok' && backups.count > 0)
    findings.push(
      bad(
        'nightly backup',
        backup,
        'Make room, or correct backups.folder. It is tried every hour.',
      ),
    )
  if (heartbeat !== 'ok')
    findings.push(warn('heartbeat', heartbeat, 'jarvis secret set heartbeat-url'))
  return findings
}

/** Checks the integrity, schema version, audit log and last backup of the database. */
export const checkDatabase = async (
  config: Config,
  options: DoctorOptions,
): Promise<DoctorFinding[]> => {
  const file = join(config.data, 'jarvis.db')
  if (!existsSync(file))
    return [ok('database', 'There is no database yet; the first start creates it.')]
  const findings = await checked('database', () => integrity(file, options.newest))
  if (findings.some((f) => f.state === 'bad')) return findings
  if (await isOld(file, options.newest)) return findings
  return [
    ...findings,
    ...(await checked('audit log', () => checkAuditLog(file, config, options))),
    ...(await checked('backup', () => lastBackup(file, options))),
    ...(await checked('nightly backup', () => inCopy(file, (db) => checkTasks(db, config)))),
  ]
}

const integrity = async (file: string, newest: number): Promise<DoctorFinding> => {
  const db = await openDb(file)
  try {
    const verdict = db.first<{ quick_check: string }>('pragma quick_check')?.quick_check
    if (verdict !== 'ok')
      return bad('database', `${file} is damaged: ${verdict}`, 'jarvis restore FILE')
    const version = schemaVersion(db)
    if (version > newest)
      return bad(
        'database',
        `It was written by a newer Jarvis (schema ${version}; this program knows ${newest}).`,
        'Start the newer Jarvis.',
      )
    if (version < newest)
      return ok(
        'database',
        `Intact; the next start updates its schema from ${version} to ${newest}.`,
      )
    return ok('database', `Intact, schema ${version}.`)
  } finally {
    db.close()
  }
}

/** The audit log of an older schema cannot be verified before the next start migrates it. */
const isOld = async (file: string, newest: number): Promise<boolean> => {
  const db = await openDb(file)
  try {
    return schemaVersion(db) < newest
  } finally {
    db.close()
  }
}

const lastBackup = async (file: string, options: DoctorOptions): Promise<DoctorFinding> => {
  const at = await options.lastBackup(file)
  const mend = 'jarvis backup FILE'
  if (at === undefined) return warn('backup', 'The database was never backed up.', mend)
  const days = (options.clock.now() - at) / 86_400_000
  const text = `The last backup of the database is ${age(at, options.clock.now())} old.`
  return days > BACKUP_OLD_DAYS ? warn('backup', text, mend) : ok('backup', text)
}

/** The port is free, or our server already uses it. */
export const checkPort = async (
  { server: { host, port } }: Config,
  server: { pid: number } | undefined,
): Promise<DoctorFinding> => {
  if (server) return ok('port', `The server is running and has its port (process ${server.pid}).`)
  const code = await tryPort(host, port)
  if (!code) return ok('port', `Port ${port} is free.`)
  if (code === 'EADDRINUSE')
    return bad(
      'port',
      `Port ${port} is used by another program.`,
      `To find it: ss -ltnp 'sport = :${port}'. Or set another port with JARVIS_PORT.`,
    )
  return bad(
    'port',
    `Jarvis cannot listen on port ${port} of ${host} (${code}).`,
    'Set another port with JARVIS_PORT.',
  )
}

const tryPort = (host: string, port: number) =>
  new Promise<string | undefined>((done) => {
    const probe = createServer()
    probe.once('error', (error: NodeJS.ErrnoException) => done(error.code ?? error.message))
    probe.listen(port, host, () => probe.close(() => done(undefined)))
  })

export const checkTimeZone = ({ timeZone }: Config): DoctorFinding =>
  timeZone === 'UTC'
    ? warn(
        'time zone',
        'Times are shown in UTC.',
        'Set your time zone in the variable TZ, or in jarvis.yaml, for example timeZone: Europe/Berlin',
      )
    : ok('time zone', `Times are shown in ${timeZone}.`)
