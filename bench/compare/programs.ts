/** How each product is started, connected and read. Tried with Pulse 6.3.0 and PegaProx 1.0.2. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { APIRequestContext, Page } from 'playwright-core'
import { paths } from '../../lib/base/urls.ts'
import { bareEnv, moment, pause, root } from '../frame.ts'
import type { Cluster } from './cluster.ts'
import type { Alert } from './report.ts'

type Connection = {
  api: APIRequestContext
  cluster: Cluster
  webhook: string
  /** What the program has printed. */
  output(): string
}

export type Program = {
  name: string
  url: string
  /** Fills the empty working folder and returns what to run in it. */
  install(folder: string, cluster: Cluster): { command: string[]; env: NodeJS.ProcessEnv }
  /** Logs `api` in, and adds the cluster and the webhook. Returns the version. */
  connect(connection: Connection): Promise<string>
  /** The names of the guests that the product shows. */
  guests(api: APIRequestContext): Promise<string[]>
  /** Goes to the main page, and waits until it shows the cluster. */
  open(page: Page, origin: string, cluster: Cluster): Promise<unknown>
  /** What a message to the webhook reports. */
  alertsIn(body: string, cluster: Cluster): Alert[]
}

const CLUSTER = 'simulated'
const USER = 'bench'
const password = `Aa1${randomBytes(16).toString('hex')}`

/** Kinds of alerts about high usage and old backups, which the simulated guests really have. */
const READINGS = /cpu|memory|disk|filesystem|network|backup|snapshot/

type Request = Parameters<APIRequestContext['fetch']>[1]

/** Throws unless the answer is a success. */
export const call = async (api: APIRequestContext, path: string, request: Request = {}) => {
  const answer = await api.fetch(path, {
    method: request.data || request.form ? 'POST' : 'GET',
    ...request,
  })
  if (answer.ok()) return answer
  throw new Error(`${path} answered ${answer.status()}: ${(await answer.text()).slice(0, 500)}`)
}

const read = async <T>(...request: Parameters<typeof call>): Promise<T> =>
  (await call(...request)).json()

const versionIn = (file: string): string => JSON.parse(readFileSync(file, 'utf8')).version

/** For a start, a request or a page, while the other products keep the processor busy. */
export const PATIENCE_MS = 180_000

/** Repeats `check` until it no longer throws. Throws its last error after PATIENCE_MS. */
export const eventually = async (check: () => Promise<unknown>, everyMs: number): Promise<void> => {
  const until = moment() + PATIENCE_MS
  for (;;) {
    try {
      return void (await check())
    } catch (error) {
      if (moment() > until) throw error
    }
    await pause(everyMs)
  }
}

const showsOneOf = (page: Page, things: { name: string }[]) =>
  eventually(async () => {
    const text = await page.locator('body').innerText()
    const words = new Set(text.split(/\s+/))
    if (!things.some(({ name }) => words.has(name)))
      throw new Error(`Its page does not show the cluster, but: ${text.slice(0, 500)}`)
  }, 200)

type JarvisMessage = { topic?: string; kind?: string; object?: string; parts?: JarvisMessage[] }

const jarvisIn = (checkout: string, name: string, port: number): Program => ({
  name,
  url: `http://127.0.0.1:${port}`,
  install(folder, { nodes, token }) {
    const config = join(folder, 'jarvis.yaml')
    const cluster = { nodes, tokens: [{ ...token, roles: ['audit'] }] }
    writeFileSync(config, JSON.stringify({ cluster }), { mode: 0o600 })
    return {
      command: [process.execPath, join(checkout, 'jarvis'), 'serve', '--json'],
      env: {
        JARVIS_CONFIG: config,
        JARVIS_DATA: join(folder, 'data'),
        JARVIS_HOST: '127.0.0.1',
        JARVIS_PORT: String(port),
      },
    }
  },
  async connect({ api, webhook, output }) {
    const code = /code=([\w-]+)/.exec(output())?.[1] ?? ''
    const headers = { accept: 'text/html' }
    await call(api, paths.welcome(), { headers, form: { code, name: USER, password } })
    await call(api, paths.alerts(), {
      data: { kind: 'webhook', name: USER, secret: webhook, password },
    })
    return versionIn(join(checkout, 'package.json'))
  },
  async guests(api) {
    const { guests } = await read<{ guests: { name: string }[] }>(api, paths.state())
    return guests.map(({ name }) => name)
  },
  async open(page, origin, { guests }) {
    await page.goto(origin)
    await showsOneOf(page, guests)
  },
  alertsIn(body) {
    const message: JarvisMessage = JSON.parse(body)
    return (message.parts ?? [message]).flatMap(({ topic, kind = '', object = '' }): Alert[] => {
      const [type, id = ''] = object.split('/')
      if (topic === 'over' || READINGS.test(kind)) return []
      if (type === 'guest') return [{ guest: Number(id) }]
      return kind === 'node.lost' ? [{ node: id }] : []
    })
  },
})

export const jarvis = jarvisIn(root, 'Jarvis', 17654)

export const formerJarvis = (checkout: string): Program =>
  jarvisIn(checkout, 'former Jarvis', 17653)

type PulseMessage = { event?: string; alerts?: { type: string; resourceName: string }[] }

export const pulse = (binary: string): Program => ({
  name: 'Pulse',
  url: 'http://127.0.0.1:17655',
  install(folder) {
    // Pulse has no setting against update checks, but skips them where it finds this file.
    writeFileSync(join(folder, 'BUILD_FROM_SOURCE'), '')
    const env = {
      PULSE_DATA_DIR: folder,
      BIND_ADDRESS: '127.0.0.1',
      FRONTEND_PORT: new URL(this.url).port,
      PULSE_PUBLIC_URL: this.url,
      PULSE_AUTH_USER: USER,
      PULSE_AUTH_PASS: password,
      PULSE_TELEMETRY: 'false',
      DISCOVERY_ENABLED: 'false',
      ENABLE_TEMPERATURE_MONITORING: 'false',
    }
    return { command: [binary], env }
  },
  async connect({ api, cluster: { nodes, token }, webhook }) {
    await call(api, '/api/login', { data: { username: USER, password } })
    const post = async (path: string, data: object) => {
      const { cookies } = await api.storageState()
      const csrf = cookies.find(({ name }) => name === 'pulse_csrf')?.value ?? ''
      await call(api, path, { data, headers: { 'X-CSRF-Token': csrf } })
    }
    await post('/api/system/settings/update', { webhookAllowedPrivateCIDRs: '127.0.0.1/32' })
    await post('/api/notifications/webhooks', {
      name: USER,
      url: webhook,
      method: 'POST',
      enabled: true,
    })
    // A new installation sends nothing until its owner has switched notifications on.
    await post('/api/alerts/activate', {})
    await post('/api/config/nodes', {
      type: 'pve',
      name: CLUSTER,
      host: `https://${nodes[0]!.address}`,
      tokenName: token.id,
      tokenValue: token.secret,
      verifySSL: false,
    })
    return (await read<{ version: string }>(api, '/api/version')).version
  },
  async guests(api) {
    const { resources } = await read<{ resources: { name: string }[] }>(api, '/api/state')
    return resources.map(({ name }) => name)
  },
  async open(page, origin, { guests }) {
    // Its login form leaves this in the tab; without it the page ignores the cookie.
    await page.addInitScript(`sessionStorage.setItem('pulse_auth_user', '${USER}')`)
    await page.goto(origin)
    await showsOneOf(page, guests)
  },
  alertsIn(body, { guests }) {
    const { event, alerts = [] }: PulseMessage = JSON.parse(body)
    if (event === 'resolved') return []
    return alerts.flatMap(({ type, resourceName }): Alert[] => {
      if (READINGS.test(type)) return []
      const guest = guests.find(({ name }) => name === resourceName)
      if (guest) return [{ guest: guest.vmid }]
      return type === 'connectivity' ? [{ node: resourceName }] : []
    })
  },
})

/** Stored before the first start, which would open the syslog port. Air gap stops update checks. */
const PEGAPROX_SETTINGS = `
from pegaprox.api.helpers import save_server_settings
assert save_server_settings({'syslog_enabled': False, 'air_gap_mode': True, 'alert_webhook_allow_private': True})`

/** Temperatures over SSH have no setting. The first line fails if the function is renamed. */
const PEGAPROX_NO_SENSORS = '\n_node_hottest_temp\n_node_hottest_temp = lambda *_: None\n'

/** Runs a copy without `config`, so that the clusters of an installation are never touched. */
export const pegaprox = (checkout: string, python: string): Program => ({
  name: 'PegaProx',
  url: 'https://127.0.0.1:5000',
  install(folder) {
    const filter = (path: string) =>
      !['config', 'logs', 'ssl', '.git', 'web/Dev'].includes(relative(checkout, path))
    cpSync(checkout, folder, { recursive: true, dereference: true, filter })
    appendFileSync(join(folder, 'pegaprox/background/metrics.py'), PEGAPROX_NO_SENSORS)
    const env = { ...bareEnv(), HOME: folder, PEGAPROX_HOST: '127.0.0.1' }
    execFileSync(python, ['-c', PEGAPROX_SETTINGS], { cwd: folder, env, stdio: 'pipe' })
    return { command: [python, 'pegaprox_multi_cluster.py'], env }
  },
  async connect({ api, cluster: { nodes, token }, webhook }) {
    await call(api, '/api/auth/setup', { data: { username: USER, password } })
    await call(api, '/api/auth/login', { data: { username: USER, password } })
    await call(api, '/api/user/preferences', { method: 'PUT', data: { layout_chosen: true } })
    await call(api, '/api/alert-channels', { data: { name: USER, url: webhook } })
    await call(api, '/api/clusters', {
      data: {
        name: CLUSTER,
        host: nodes[0]!.address.split(':')[0],
        user: token.id,
        pass: token.secret,
        ssl_verification: false,
      },
    })
    return versionIn(join(checkout, 'version.json'))
  },
  async guests(api) {
    const [cluster] = await read<{ id: string }[]>(api, '/api/clusters')
    const guests = await read<{ name: string }[]>(api, `/api/clusters/${cluster?.id}/resources`)
    return guests.map(({ name }) => name)
  },
  async open(page, origin, { nodes }) {
    // As on a second visit: only its own copies of scripts, and no dialog that asks for donations.
    await page.addInitScript(`localStorage.setItem('pegaprox-air-gap', '1')
      localStorage.setItem('pegaprox_sponsor_v2:${USER}', Date.now() + 864e5)`)
    await page.goto(origin)
    await page.getByText(CLUSTER).first().click()
    await showsOneOf(page, nodes.slice(1))
  },
  // Without rules of its owner, it reports only nodes.
  alertsIn(body) {
    const { alert } = JSON.parse(body) as { alert?: Record<string, string> }
    return alert?.current_value === 'offline' ? [{ node: alert.target_name! }] : []
  },
})
