/**
 * The product over a simulated cluster, on the clock of that cluster, with the website by `request`. Lists
 * the changing requests that reach the cluster.
 */

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { rmSync, writeFileSync } from 'node:fs'
import type { ClientRequest } from 'node:http'
import { join } from 'node:path'
import { simulateCheck } from '../../lab/checks.ts'
import type { Lab } from '../../lab/lab.ts'
import type { Config } from '../../lib/base/config/config.ts'
import type { Token } from '../../lib/base/config/connections.ts'
import type { LlmConfig } from '../../lib/base/config/model-settings.ts'
import type { Db } from '../../lib/base/db/db.ts'
import { refIn } from '../../lib/base/sites.ts'
import type { Scope } from '../../lib/safety/accounts/auth.ts'
import type { ProtectionSettings } from '../../lib/safety/dependencies.ts'
import type { SafetySettings } from '../../lib/safety/settings.ts'
import type { WiredMachines } from '../../lib/startup/wiring/machines.ts'
import type { ClaudeTarget } from '../../lib/workspaces/agents/types.ts'
import { alice, firefox } from './cast.ts'
import type { LocalShell } from './local-shell.ts'
import { followMoved } from './moved.ts'
import { type Probes, scheduledProbes } from './probes.ts'
import { newFolder, startTestJarvis, testConfig } from './start-jarvis.ts'
import { namedSitesOf, openLab, type TestLabOptions } from './test-lab.ts'
import { openVisitor } from './visitor.ts'

export type Given = {
  probes?: Probes
  /** Jarvis detects a STOP file by itself, and not only before an action. */
  watchesStopFile?: boolean
  /** Jarvis looks inside guests, if it has SSH. */
  inside?: boolean
  /** They are polled only by `refresh`. */
  backupServers?: WiredMachines['backupServers']
  lab?: Lab
  /** The token for actions; by default the lab's operate token. */
  operate?: (lab: Lab) => Token
  /** Adds a token with the role manage. */
  manage?: ((lab: Lab) => Token) | undefined
  folder?: string
  /** Further settings of the server, such as host names. */
  server?: Partial<Config['server']>
  /** Context files and placement rules. */
  context?: Partial<Pick<Config['projects'], 'contextFiles' | 'placement'>>
  /** Marks on protected objects; by default only names protect. */
  marks?: ProtectionSettings
  /** By default level 4, and 302 is not protected by its name. */
  safety?: Partial<SafetySettings>
  /** Models, simulated by lab/llm/server.ts; without them there is no conversation. */
  models?: LlmConfig
  voice?: Config['voice']
  /** The configuration file that pages change. It is not read. */
  file?: string
  /** Environment variables of the server. */
  env?: Record<string, string>
  /** The network cards of this machine. */
  networkCards?: WiredMachines['networkCards']
  /** The neighbour table of this machine. */
  neighbours?: string
  /** The configuration has no MAC addresses. */
  withoutMacs?: boolean
  /** Further sites, by their ids. The test stops them. */
  sites?: Record<string, Lab>
  /** Only those are configured. */
  withoutDefault?: boolean
  /** The one of them whose nodes answer SSH. */
  sshOf?: string
  /** Adds a token that may delete guests. */
  destroy?: boolean
  /** Problems are mended by themselves. Most tests want them to last. */
  repairs?: boolean
  /** The nodes and the Docker host of the lab answer SSH, and their host keys are accepted. */
  ssh?: TestLabOptions['ssh']
  /** Environments with Claude Code, and where their commands run. */
  claude?: { targets: readonly ClaudeTarget[]; shell: LocalShell }
}
type Ask = {
  as?: Scope | 'alice' | null
  form?: Record<string, string>
  json?: unknown
  headers?: Record<string, string>
}

export const openTestJarvis = async (given: Given = {}) => {
  const lab = given.lab ?? (await openLab({ ssh: given.ssh }))
  const { clock } = lab.world
  const folder = given.folder ?? newFolder()
  const config = configFor(folder, given)
  const packets: string[] = []
  const exec = given.claude?.shell.exec
  const started = await startTestJarvis({
    config,
    clock,
    machines: machinesOf(lab, folder, given, packets),
    adapt: (connected) => (exec ? { ...connected, ssh: { ...connected.ssh, exec } } : connected),
  })
  const { services, lines, news } = started
  const { site: app, mcp } = started.website()
  const { db, auth, cluster, proxmox, stop, safety, bus, memory, tools, auditLog } = services
  const { macs, guestUpdates, inventory } = services.sites.home
  const chat = given.models && services.chat
  const writes: string[] = []
  const seen = (message: unknown) => {
    const { method, path } = (message as { request: ClientRequest }).request
    if (method !== 'GET' && path.startsWith('/api2/'))
      writes.push(`${method} ${path.replace('/api2/json', '')}`)
  }
  subscribe('http.client.request.start', seen)
  // Most timers would be looks at the STOP file. Each action still looks at it.
  if (!given.watchesStopFile) stop.close()
  cluster.start()
  services.checks.start()
  cluster.history.stop()
  await cluster.refresh()
  // Before any request, because an account decides only about later ones.
  if (!auth.accounts.find(alice.name)) await auth.accounts.create(alice)

  const cookie = () => {
    const { id: accountId } = auth.accounts.find(alice.name)!
    const { secret } = auth.sessions.open({ accountId, address: '', browser: '' })
    return `jv_session=${secret}`
  }
  const secrets = new Map<Scope, string>()
  const tokenOf = (scope: Scope) => {
    const name = `test ${scope}`
    for (const old of auth.tokens.list())
      if (old.name === name && !old.revokedAt && !secrets.has(scope))
        auth.tokens.revoke(old.id, 'the test')
    const secret = secrets.get(scope) ?? auth.tokens.create({ name, scope, by: 'the test' }).secret
    secrets.set(scope, secret)
    return secret
  }
  const headersFor = async (as: Ask['as']): Promise<Record<string, string>> => {
    if (as === null) return {}
    if (as === 'alice') return { cookie: cookie(), origin: 'http://localhost' }
    const scope = as ?? 'operate'
    return { authorization: `Bearer ${tokenOf(scope)}` }
  }

  return {
    lab,
    clock,
    db,
    folder,
    config,
    app,
    auth,
    cluster,
    proxmox,
    stop,
    safety,
    bus,
    memory,
    chat,
    tools,
    mcp,
    services,
    guestUpdates,
    terminals: services.terminals,
    environments: services.environments,
    incidents: services.incidents,
    alerts: services.alerts,
    jobs: services.jobs,
    runbooks: services.runbooks,
    investigations: services.investigations,
    claude: services.claude,
    secrets: services.secrets,
    inventory,
    auditLog,
    lines,
    news,
    /** MAC addresses that got a magic packet. */
    packets,
    macs,
    /** Every request to the cluster since the start, except reads. */
    writes,
    kinds: () => news.map((n) => n.kind).filter((k) => /^(action|stop|approval)\./.test(k)),
    /** Audit entries, oldest first. */
    audit: () => auditLog.list({ limit: 100 }).reverse(),
    tokenOf,
    /** Alice in a browser without JavaScript. */
    visit: () => openVisitor(app.request, 'http://localhost', cookie()),
    /** Sends a POST with an operate token, or as alice in her browser. */
    async post(path: string, { as, form, json, headers }: Ask = {}) {
      const body = form
        ? new URLSearchParams(form)
        : json === undefined
          ? undefined
          : JSON.stringify(json)
      return app.request(`http://localhost${path}`, {
        method: 'POST',
        headers: {
          accept: as === 'alice' ? 'text/html' : 'application/json',
          'user-agent': as === 'alice' ? firefox : 'test',
          ...(json !== undefined && { 'content-type': 'application/json' }),
          ...(await headersFor(as)),
          ...headers,
        },
        ...(body && { body }),
      })
    },
    async get(
      path: string,
      as: Ask['as'] = 'view',
      accept = 'application/json',
      more: Record<string, string> = {},
    ) {
      const headers = { accept, ...(await headersFor(as)), ...more }
      return followMoved(path, (to) => app.request(`http://localhost${to}`, { headers }))
    },
    /** Ends the server like `kill -9`, as far as the database can tell; the lab continues. */
    async drop() {
      unsubscribe('http.client.request.start', seen)
      await started.stop()
    },
    async close() {
      await this.drop()
      await lab.stop()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

/** Models only if a test adds them. */
const configFor = (folder: string, given: Given): Config => {
  const base = testConfig(folder, given.env)
  return {
    ...base,
    file: given.file,
    poll: {
      seconds: 5,
      fastSeconds: 1,
      storageSeconds: 60,
      backupMinutes: 60,
      insideMinutes: given.inside ? 5 : 0,
      imageHours: 24,
    },
    server: { ...base.server, ...given.server },
    projects: { ...base.projects, ...given.context },
    repairs: given.repairs ? { ...base.repairs, off: [] } : base.repairs,
    llm: given.models ?? base.llm,
    voice: given.voice ?? base.voice,
  }
}

/** The simulated cluster, with the tokens, marks and SSH hosts that the test asks for. */
const machinesOf = (lab: Lab, folder: string, given: Given, packets: string[]): WiredMachines => {
  const { audit, operate, environments, destroy } = lab.tokens
  const { ssh } = given.sshOf ? given.sites![given.sshOf]! : lab
  const ref = (name: string) => refIn(given.sshOf, name)
  const hosts = (ssh?.hosts ?? []).map((h) => ({
    ...h,
    name: ref(h.name),
    aliases: h.aliases.map(ref),
  }))
  const keyFile = join(folder, 'ssh_key')
  const hasSsh = given.ssh || given.sshOf
  if (hasSsh) writeFileSync(keyFile, ssh?.key ?? '', { mode: 0o600 })
  return {
    namedSites: namedSitesOf(given.sites),
    backupServers: given.backupServers ?? [],
    cluster: given.withoutDefault
      ? undefined
      : {
          nodes: lab.nodes.map(({ mac, ...node }) => (given.withoutMacs ? node : { ...node, mac })),
          ca: lab.ca,
          tokens: [
            { ...audit, roles: ['audit'] },
            { ...(given.operate?.(lab) ?? operate), roles: ['operate'] },
            ...(given.ssh ? [{ ...environments, roles: ['environments' as const] }] : []),
            ...(given.manage ? [{ ...given.manage(lab), roles: ['manage' as const] }] : []),
            ...(given.destroy ? [{ ...destroy, roles: ['destroy' as const] }] : []),
          ],
        },
    ssh: hasSsh ? { hosts, identity: { keyFile } } : { hosts: [], identity: {} },
    hostKeys: hasSsh ? hosts : [],
    containerPort: lab.containerPort,
    containerHosts: given.ssh ? ['docker'] : [],
    ...(given.claude && { claude: () => given.claude!.targets }),
    simulateCheck: (check) => simulateCheck(lab.world, check),
    probes: scheduledProbes(given.probes),
    marks: given.marks ?? {},
    networkCards: given.networkCards ?? (() => ({})),
    neighbours: () => given.neighbours ?? '',
    // Most tests do not concern protection by name.
    safetyDefaults: { level: 4, unmarked: ['guest/302'], logsGoTo: 'claude', ...given.safety },
    wol: {
      reaches: () => true,
      wake: async ({ mac }) => {
        packets.push(mac.toLowerCase())
        lab.wake(mac)
        return { to: 'the lab', port: 9 }
      },
    },
  }
}

export type TestJarvis = Awaited<ReturnType<typeof openTestJarvis>>

/** A guest that ignores its power button: its shutdown takes 3 s at the tests' pace, then fails. */
export const makeDeaf = ({ world }: Lab, vmid: number) => {
  world.guest(vmid)!.ignoresShutdown = true
}

export const stateIn = ({ world }: Lab, vmid: number) => world.guest(vmid)!.states.at(-1)!.status

export const actionRow = (db: Db, id: number) =>
  db.first<{ state: string; upid: string | null; ended_at: number | null; text: string | null }>(
    'select state, upid, ended_at, text from actions where id = ?',
    [id],
  )
