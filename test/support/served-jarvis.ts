/** The product on a port, for browsers and sockets, which keep real time. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { bringUpLab } from '../../lab/bring-up.ts'
import type { Lab, LabOptions } from '../../lab/lab.ts'
import { loopback } from '../../lab/network.ts'
import { type Clock, systemClock } from '../../lib/base/clock.ts'
import type { Config } from '../../lib/base/config/config.ts'
import type { LlmConfig } from '../../lib/base/config/model-settings.ts'
import type { GivenSecret } from '../../lib/base/config/secrets.ts'
import type { SshConfig } from '../../lib/base/config/ssh.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { silentLog } from '../../lib/base/log.ts'
import { paths } from '../../lib/base/urls.ts'
import { type AuditRow, createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { configuredMachines } from '../../lib/startup/wiring/machines.ts'
import { addShipped } from '../../lib/workspaces/environments/files/folder.ts'
import { alice } from './cast.ts'
import { openTestDb } from './database.ts'
import { inMemory } from './memory-network.ts'
import { newFolder, startTestJarvis, testConfig } from './start-jarvis.ts'
import { type SteeredClock, steeredClock } from './steered-clock.ts'
import { namedSitesOf, openLab } from './test-lab.ts'
import { until } from './until.ts'

/** By default the clock of the cluster runs ten times as fast, so that it reports each second. */
const PACE = 10

const quick = (begin: number): Clock => {
  const started = Date.now()
  return {
    now: () => begin + (Date.now() - started) * PACE,
    monotonic: () => systemClock.monotonic() * PACE,
    after: (ms, work) => systemClock.after(ms / PACE, work),
  }
}

export type ServedJarvis = {
  url: string
  /** The data folder. */
  data: string
  lab: Lab
  /** The cookie of Alice, who has an account and is logged in. */
  cookie: Cookie
  /** Another session of hers. */
  logIn(): Promise<Cookie>
  /** A view token. */
  token: string
  /** The audit log, newest first. */
  auditLog(): Promise<AuditRow[]>
  /** Ends the server and starts it again on the same port and data; waits for its first poll. */
  restart(version?: string): Promise<void>
  stop(): Promise<void>
  close(): Promise<void>
}

type Cookie = { name: string; value: string; url: string }

type Options = LabOptions & {
  clock?: Clock
  /** Further settings of the server, such as host names. */
  server?: Partial<Config['server']>
  mode?: Config['mode']
  pollSeconds?: number
  /** The lab reports, and Jarvis polls, as often as in a real installation. */
  isRealTime?: boolean
  /** The same, but with the cluster in memory. */
  isSteered?: boolean
  /** Adds a token that may delete guests. */
  mayDestroy?: boolean
  /** Adds a token that may open consoles. */
  mayManage?: boolean
  /** Models, simulated by lab/llm/server.ts; by default there is none. */
  llm?: LlmConfig
  voice?: Config['voice']
  /** An OpenID Connect provider. */
  login?: Config['login']
  secrets?: GivenSecret[]
  /** Further sites, by their ids. The test stops them. */
  sites?: Record<string, Lab>
  /** Problems are mended by themselves. */
  repairs?: boolean
  /** Hosts for commands and terminals, with accepted host keys. */
  ssh?: SshConfig & { fingerprints: Record<string, string> }
}

export const serveTestJarvis = async (options: Options = {}): Promise<ServedJarvis> => {
  const {
    clock = systemClock,
    server,
    mode = 'real',
    pollSeconds = 1,
    isRealTime,
    isSteered,
    ssh,
    mayDestroy,
    mayManage,
    llm,
    voice,
    login,
    secrets,
    repairs = false,
    sites,
    ...size
  } = options
  const data = newFolder()
  // Consoles need a WebSocket, and a benchmark the real costs.
  const network = mayManage || isRealTime ? loopback : inMemory()
  const hasRealIntervals = isRealTime || isSteered
  const labClock = hasRealIntervals ? clock : quick(clock.now())
  const lab = await openLab({ clock: labClock, network, pace: 1, ...size })
  const base = testConfig(data)
  const { audit, operate, manage, destroy } = lab.tokens
  const config: Config = {
    ...base,
    mode,
    timeZone: 'Europe/London',
    cluster: {
      nodes: lab.nodes,
      ca: lab.ca,
      tokens: [
        { ...audit, roles: ['audit'] },
        { ...operate, roles: ['operate'] },
        ...(mayManage ? [{ ...manage, roles: ['manage' as const] }] : []),
        ...(mayDestroy ? [{ ...destroy, roles: ['destroy' as const] }] : []),
      ],
    },
    clusters: namedSitesOf(sites),
    ...(ssh && { ssh }),
    ...(llm && { llm }),
    ...(voice && { voice }),
    ...(login && { login }),
    ...(secrets && { secrets: { given: secrets, needed: [] } }),
    // Both are due at a time of day, and would add a mail or an audit row to whichever test runs then.
    backups: { ...base.backups, count: 0 },
    report: { ...base.report, at: 'off' },
    repairs: repairs ? { ...base.repairs, off: [] } : base.repairs,
    poll: hasRealIntervals
      ? base.poll
      : { ...base.poll, seconds: pollSeconds, fastSeconds: 1, storageSeconds: 5 },
    server: { ...base.server, host: '127.0.0.1', port: 0, ...server },
  }
  if (ssh) await trust(data, ssh.fingerprints)
  addShipped(join(data, 'environments'))
  const demo =
    mode === 'lab'
      ? await bringUpLab({ data, clock, log: silentLog, isDemo: true, keepsConnections: true })
      : undefined
  /** Until its first poll Jarvis knows no node or guest. */
  const start = async (port: number, version?: string) => {
    const started = await startTestJarvis({
      config: { ...config, server: { ...config.server, port } },
      clock,
      machines: demo ?? {
        ...configuredMachines(config, clock),
        resolveHost: undefined,
        ownContainer: undefined,
      },
      lab: demo?.control,
      version,
    })
    const server = await started.listen()
    await until(() => started.services.cluster.snapshot().parts.resources.at !== undefined)
    return { ...started, ...server }
  }
  let jarvis = await start(0)
  const { url, port } = jarvis
  const secret = await becomeAlice(url, jarvis.services.auth.welcome.code()!)
  const token = await tokenFor(url, secret)
  return {
    url,
    data,
    lab,
    cookie: { name: 'jv_session', value: secret, url },
    logIn: async () => ({ name: 'jv_session', value: await loggedIn(url), url }),
    token,
    async auditLog() {
      const db = await openDb(join(data, 'jarvis.db'))
      const rows = createAuditLog({ db, clock }).list({ limit: 200 })
      db.close()
      return rows
    },
    async restart(version) {
      await jarvis.stop()
      jarvis = await start(port, version)
    },
    stop: () => jarvis.stop(),
    async close() {
      await jarvis.stop()
      await demo?.stop()
      await lab.stop()
      rmSync(data, { recursive: true, force: true })
    },
  }
}

export type SteeredJarvis = ServedJarvis & { clock: SteeredClock }

/** Jarvis and its cluster share one clock that the test steers. Only tasks are quicker than in reality. */
export const serveSteeredJarvis = async (
  options: Options = {},
  clock = steeredClock(),
): Promise<SteeredJarvis> => {
  const jarvis = await serveTestJarvis({ pace: 0.1, ...options, clock, isSteered: true })
  return { ...jarvis, clock, close: () => jarvis.close().finally(clock.stop) }
}

/** Accepts the host keys as the operator would. */
export const trust = async (data: string, fingerprints: Record<string, string>) => {
  const db = await openTestDb(join(data, 'jarvis.db'))
  for (const [host, fingerprint] of Object.entries(fingerprints))
    db.run('insert into ssh_host_keys values (?, ?, ?, 0, ?)', [
      host,
      'ssh-ed25519',
      fingerprint,
      'a test',
    ])
  db.close()
}

const form = (fields: Record<string, string>, url: string, cookie = ''): RequestInit => ({
  method: 'POST',
  redirect: 'manual',
  headers: { origin: url, accept: 'text/html', cookie },
  body: new URLSearchParams(fields),
})

export const becomeAlice = async (url: string, code: string): Promise<string> => {
  const answer = await fetch(url + paths.welcome(), form({ code, ...alice }, url))
  return sessionIn(answer)
}

export const loggedIn = async (url: string): Promise<string> =>
  sessionIn(await fetch(url + paths.login(), form({ ...alice }, url)))

const sessionIn = (answer: Response): string => {
  const cookie = answer.headers.getSetCookie().find((line) => line.startsWith('jv_session='))
  assert.ok(cookie, `not let in: ${answer.status}`)
  return cookie.slice('jv_session='.length, cookie.indexOf(';'))
}

const tokenFor = async (url: string, secret: string): Promise<string> => {
  const fields = { name: 'a script', scope: 'view', expires: '' }
  const answer = await fetch(url + paths.tokens(), form(fields, url, `jv_session=${secret}`))
  return /jv_[\w-]{20,}/.exec(await answer.text())?.[0] ?? ''
}
