/**
 * Checks this machine and the cluster, and gives the command that fixes each problem. Changes
 * nothing.
 */

import type { Clock } from '../../../base/clock.ts'
import type { Config } from '../../../base/config/config.ts'
import { type AppError, toAppError } from '../../../base/errors.ts'
import type { AuditLog } from '../../../safety/audit/audit-log.ts'
import type { ChainResult } from '../../../safety/audit/chain.ts'
import { checkBackupServer } from './backup-servers.ts'
import { checkCertificate } from './certificate.ts'
import { checkClusters } from './cluster.ts'
import { bad, checked, type DoctorFinding, ok, warn } from './finding.ts'
import { checkDatabase, checkFolder, checkPort, checkRuntime, checkTimeZone } from './machine.ts'
import { checkPublicUrl } from './public-url.ts'
import { checkSafety, type SafetyStatus, type ServerSeen } from './safety.ts'
import { checkSecrets } from './secrets.ts'
import { checkServiceDomain } from './service-domain.ts'
import { checkSsh } from './ssh.ts'

/** Values and functions that the checks need from the caller. */
export type DoctorOptions = {
  /** Loads the configuration; throws if it is invalid. */
  config: () => Config
  /** Loads the copy that a service or container falls back to; throws if there is none. */
  lastValid?: () => Config
  clock: Clock
  /** For example node, v20.20.2. */
  runtime: { name: string; version: string }
  /** The server that runs on this data folder; undefined = none. */
  server: (config: Config) => Promise<{ pid: number; safety?: ServerSeen } | undefined>
  /** The reasons of `/readyz`, because only the server knows whether its own writes fail. */
  readiness?: (config: Config) => Promise<{ name: string; ok: boolean; text: string }[]>
  /**
   * Level and circuit breaker from the database; undefined if its schema is not the current one.
   */
  safety: (config: Config) => Promise<SafetyStatus | undefined>
  /** The settings call each automation level by this title. */
  levels: Readonly<Record<number, { title: string }>>
  /** Mistakes in environment files and runbooks, and names that refer to nothing. */
  files?: (config: Config) => Promise<DoctorFinding[]>
  /** The newest schema version that this program knows. */
  newest: number
  /** Verifies the audit log of a database file; see `AuditLog.verify`. */
  verifyAuditLog: (file: string) => Promise<ChainResult>
  /** Time of the last backup in ms; undefined = never. */
  lastBackup: (file: string) => Promise<number | undefined>
}

/** Returns all findings, in the order in which to fix them. */
export const runChecks = async (options: DoctorOptions): Promise<DoctorFinding[]> => {
  const runtime = await checked('runtime', () => checkRuntime(options.runtime))
  const { config, error: appError } = await tryConfig(options.config)
  if (!config) {
    const copy = options.lastValid && (await tryConfig(options.lastValid)).config?.fallback?.copy
    const advice = copy
      ? `Correct the file and restart Jarvis. Until then, the service or container uses the last valid configuration, ${copy}.`
      : appError.next
    return [...runtime, bad('configuration', appError.message, advice)]
  }
  const server = await options.server(config).catch(() => undefined)
  const reasons = server && (await options.readiness?.(config).catch(() => undefined))
  const refusal = reasons?.find((one) => one.name === 'database' && !one.ok)
  return [
    ...runtime,
    configuration(config),
    ...(await checked('data folder', () => checkFolder(config, server))),
    ...(refusal ? [bad('database', refusal.text)] : await checkDatabase(config, options)),
    ...(await checked('files', () => options.files?.(config) ?? [])),
    ...(await checked('secrets', () => checkSecrets(config))),
    ...(await checked('level', () => checkSafety(config, server, options))),
    ...(await checked('port', () => checkPort(config, server))),
    ...checkPublicUrl(config.server),
    ...(await checked('https', () => checkCertificate(config, options.clock.now()))),
    ...(await checked('services', () => checkServiceDomain(config))),
    ...(await checkClusters(config, options.clock)),
    ...(
      await Promise.all(config.backupServers.map((one) => checkBackupServer(one, options.clock)))
    ).flat(),
    ...(await checked('ssh', () => checkSsh(config, options.clock))),
    ...(await checked('time zone', () => checkTimeZone(config))),
  ]
}

const tryConfig = async (
  load: () => Config,
): Promise<{ config: Config; error?: undefined } | { config?: undefined; error: AppError }> => {
  try {
    return { config: load() }
  } catch (error) {
    return { error: toAppError(error) }
  }
}

const configuration = ({ mode, file }: Config): DoctorFinding =>
  mode === 'real'
    ? ok('configuration', `${file ?? 'The configuration'} is valid.`)
    : warn(
        'configuration',
        mode === 'lab'
          ? 'There is no configuration: Jarvis runs in demo mode with a simulated cluster.'
          : 'There is no configuration yet: Jarvis only serves the set-up.',
        'jarvis setup',
      )

/** The JavaScript runtime of this process. */
export const runtime = (): DoctorOptions['runtime'] => {
  const { bun, deno, node } = process.versions
  if (bun) return { name: 'bun', version: bun }
  return deno ? { name: 'deno', version: deno } : { name: 'node', version: node }
}

/** Time of the last backup in ms, from the audit log. */
export const newestBackup = (auditLog: Pick<AuditLog, 'find'>): number | undefined =>
  auditLog.find({ what: 'database.backup' }, { limit: 1 }).actions[0]?.head.at
