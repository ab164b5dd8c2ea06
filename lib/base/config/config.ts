import { dirname, join, resolve } from 'node:path'
import { AppError } from '../errors.ts'
import { parseBoolean } from '../input/values.ts'
import type { Mistake } from '../yaml/parse-yaml.ts'
import { type AcmeConfig, acmeOf } from './acme.ts'
import { type BackupServerConfig, backupServersOf } from './backup-servers.ts'
import { type ClusterConfig, clustersOf, type SiteConfig } from './cluster.ts'
import { llmOf } from './llm.ts'
import { exists, inContainer, lastValidFile, locate } from './locate.ts'
import { type LoginConfig, loginOf } from './login.ts'
import type { LlmConfig } from './model-settings.ts'
import { defaults, type FileShape } from './schema.ts'
import type { GivenSecret } from './secrets.ts'
import { neededSecrets, secretsOf } from './secrets.ts'
import { type SshConfig, sshOf } from './ssh.ts'
import { type TlsFiles, tlsOf } from './tls.ts'
import { readNames, readSafety } from './variables.ts'
import { configError, readConfigFile, readConfigText } from './yaml-file.ts'

export type Config = {
  mode: 'real' | 'lab' | 'setup'
  /** The file it came from, or the one that the set-up will write; undefined in demo mode. */
  file?: string | undefined
  /** Set if `file` cannot be used, and its last valid `copy` was read. `reason` holds no secret. */
  fallback?: { copy: string; reason: string } | undefined
  /** The folder of the program: static files, migrations. */
  root: string
  /** Folder for all state; demo mode uses a subfolder. */
  data: string
  server: {
    host: string
    port: number
    /** Most open live streams; 3,000 by default. */
    viewers?: number | undefined
    /** The address that people use, if it differs from host and port. */
    url?: string | undefined
    /** Host names under which the server answers; others are refused (DNS rebinding). */
    hosts: string[]
    /** Paths of the owner's certificate and key. */
    tls?: TlsFiles | undefined
    acme?: AcmeConfig | undefined
    /** Jarvis' own certificate; undefined = the settings page decides. */
    https?: boolean | undefined
    /** Addresses of reverse proxies whose X-Forwarded-* headers are trusted. */
    proxies: string[]
    /** Those that the file lists may call Jarvis by any name, if they forward a known one. */
    proxiesOfFile?: string[]
    /** Services of environments are `<service>-<environment>.<serviceDomain>`. */
    serviceDomain?: string | undefined
  }
  /** The site without an id. */
  cluster?: ClusterConfig | undefined
  /** All sites: the one without an id, then the others as in the file. None in set-up and demo mode. */
  clusters: SiteConfig[]
  backupServers: BackupServerConfig[]
  poll: FileShape['poll']
  timeZone: string
  sessions: FileShape['sessions']
  /** Logins besides the password. */
  login: LoginConfig
  keep: FileShape['keep']
  /** The nightly backups of Jarvis itself; `folder` is absolute. */
  backups: FileShape['backups'] & { folder: string }
  ssh: SshConfig
  wake: FileShape['wake']
  safety: FileShape['safety']
  containers: FileShape['containers']
  checks: FileShape['checks']
  wall: FileShape['wall']
  voice: FileShape['voice']
  report: FileShape['report']
  /** Runbooks that never start by themselves; `all`: none does. */
  repairs: FileShape['repairs']
  projects: FileShape['projects']
  llm: LlmConfig
  /** In our image, whose network addresses are usually not those of its host. */
  isContainer: boolean
  secrets: {
    /** From the environment and the file. */
    given: GivenSecret[]
    /** Names of those without which a configured part does not work. */
    needed: string[]
  }
}

export type ProcessVariables = Record<string, string | undefined>
export type LoadOptions = { root: string; env: ProcessVariables; cwd?: string }

/** Throws `invalid` with all mistakes, one per line. */
export const loadConfig = (options: LoadOptions): Config => {
  const place = locate(options)
  if (place.mode === 'lab') return buildConfig(options, place)
  const file = place.file!
  const copy = lastValidFile(place.data)
  if (!exists(file) && exists(copy))
    throw new AppError('invalid', `The configuration ${file} is missing.`, {
      next: `Its last valid version is ${copy}. Copy that back, or delete it to set Jarvis up anew.`,
    })
  // A container keeps its environment when it restarts, so a configuration wins over `JARVIS_SETUP`.
  // The set-up may replace a placeholder, such as the empty file of a bind mount.
  const isConfigured = exists(copy) || (exists(file) && NAMES_CLUSTER.test(readConfigText(file)))
  return buildConfig(options, isConfigured ? { ...place, mode: 'real' } : place)
}

const NAMES_CLUSTER = /^[^#\n]*\b(?:clusters?|nodes|tokens)\b/im

/** Paths in the copy of a `fallback` are relative to `file`, as they were when it was made. */
export const buildConfig = (
  { root, env }: LoadOptions,
  { mode, file, data, fallback }: Pick<Config, 'mode' | 'file' | 'data' | 'fallback'>,
): Config => {
  const reading = file && mode === 'real' ? readConfigFile(fallback?.copy ?? file) : undefined
  const mistakes: Mistake[] = reading?.mistakes ?? []
  const clusters = reading ? clustersOf(reading, file!, env) : []
  const ssh = reading ? sshOf(reading, file!, env, clusters) : { identity: {}, hosts: [] }
  const shape = reading?.shape ?? defaults()
  const config: Config = {
    mode,
    file,
    fallback,
    root,
    isContainer: inContainer(env),
    data,
    server: serverOf(shape.server, env, reading && dirname(file!), mistakes),
    cluster: clusters.find(({ id }) => id === undefined),
    clusters,
    backupServers: reading ? backupServersOf(reading, file!, env) : [],
    // A fault of the demo should show while its visitor waits.
    poll: reading ? shape.poll : { ...shape.poll, insideMinutes: 1 },
    timeZone: shape.timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone,
    sessions: shape.sessions,
    login: loginOf(reading, mistakes),
    keep: shape.keep,
    backups: {
      ...shape.backups,
      folder: shape.backups.folder
        ? resolve(dirname(file!), shape.backups.folder)
        : join(data, 'backups'),
    },
    ssh,
    wake: shape.wake,
    safety: readSafety(shape.safety, env, clusters, mistakes),
    containers: shape.containers,
    checks: shape.checks,
    wall: shape.wall,
    voice: {
      ...shape.voice,
      enabled: shape.voice.enabled || parseBoolean(env.JARVIS_VOICE ?? '') === true,
    },
    report: shape.report,
    repairs: shape.repairs,
    projects: shape.projects,
    llm: llmOf(reading, env, mistakes),
    secrets: { given: secretsOf(reading, file, env, mistakes), needed: neededSecrets(reading) },
  }
  if (mistakes.length > 0) throw configError(reading ? file! : 'The environment', mistakes)
  return deepFreeze(config)
}

const serverOf = (
  shape: FileShape['server'],
  env: ProcessVariables,
  base: string | undefined,
  mistakes: Mistake[],
): Config['server'] => {
  const port = env.JARVIS_PORT ? Number(env.JARVIS_PORT) : shape.port
  if (!Number.isInteger(port) || port < 0 || port > 65535)
    mistakes.push({ path: 'JARVIS_PORT', text: `"${env.JARVIS_PORT}" is not a port`, good: '4000' })
  const { url, hosts, proxies } = readNames(shape, env, mistakes)
  const { viewers, serviceDomain, tls, https } = shape
  return {
    host: env.JARVIS_HOST || shape.host,
    port,
    viewers,
    url,
    hosts,
    proxies,
    proxiesOfFile: shape.proxies,
    serviceDomain,
    tls: tlsOf(tls, base ?? '.', mistakes),
    acme: acmeOf(shape, base ?? '.', mistakes),
    https,
  }
}

const deepFreeze = <T>(value: T): T => {
  if (value && typeof value === 'object' && !Object.isFrozen(value)) {
    Object.freeze(value)
    for (const inner of Object.values(value)) deepFreeze(inner)
  }
  return value
}
