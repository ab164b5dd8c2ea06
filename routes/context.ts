/** The modules that routes use. `jarvis.ts` creates them; tests pass their own. */

import type { HttpBindings } from '@hono/node-server'
import type { Hono } from 'hono'
import type { Alerts } from '../lib/alerts/alerts.ts'
import type { AuditLog } from '../lib/audit/audit-log.ts'
import type { Auth, Caller } from '../lib/auth/auth.ts'
import type { Clock } from '../lib/base/clock.ts'
import type { Bus } from '../lib/base/event-bus.ts'
import type { Log } from '../lib/base/log.ts'
import type { Certificates } from '../lib/certificates/certificates.ts'
import type { Chat } from '../lib/chat/chat.ts'
import type { Sessions } from '../lib/chat/sessions.ts'
import type { Claude } from '../lib/claude/claude.ts'
import type { Cluster } from '../lib/cluster/cluster.ts'
import type { GuestAddresses } from '../lib/cluster/guest-addresses.ts'
import type { GuestUpdates } from '../lib/cluster/guest-updates.ts'
import type { Self } from '../lib/cluster/own-location.ts'
import type { Config } from '../lib/config/config.ts'
import type { Consoles } from '../lib/consoles/consoles.ts'
import type { Environments } from '../lib/environments/environments.ts'
import type { EnvironmentFiles } from '../lib/environments/files/environment-files.ts'
import type { EventStore } from '../lib/events/events.ts'
import type { Events } from '../lib/events/types.ts'
import type { Incidents } from '../lib/incidents/incidents.ts'
import type { Jobs } from '../lib/jobs/jobs.ts'
import type { Llm } from '../lib/llm/llm.ts'
import type { Memory } from '../lib/memory/memory.ts'
import type { ContextFiles } from '../lib/projects/context/context-files.ts'
import type { Projects } from '../lib/projects/projects.ts'
import type { Proxmox } from '../lib/proxmox/client.ts'
import type { Investigations } from '../lib/runbooks/investigations/investigations.ts'
import type { Runbooks } from '../lib/runbooks/runbooks.ts'
import type { KillSwitch } from '../lib/safety/kill-switch.ts'
import type { Safety } from '../lib/safety/safety.ts'
import type { Schedule } from '../lib/schedule/schedule.ts'
import type { Secrets } from '../lib/secrets/secrets.ts'
import type { WizardLock } from '../lib/setup/wizard/session-lock.ts'
import type { Ssh } from '../lib/ssh/ssh.ts'
import type { Terminals } from '../lib/terminals/terminals.ts'
import type { ToolExecutor } from '../lib/tools/types.ts'
import type { Voice } from '../lib/voice/voice.ts'
import type { Machines } from '../lib/wiring/machines.ts'
import type { McpEndpoint } from './chat/mcp.ts'
import type { Client } from './http/client.ts'
import type { RefusalLog } from './http/refusals.ts'
import type { Route } from './http/route.ts'
import type { Live } from './live/live.ts'

/** The simulated cluster as routes see it: named faults that can be switched. */
export type LabControl = {
  list(): {
    name: string
    title: string
    on: boolean
    target?: string | undefined
    targets: string[]
  }[]
  on(name: string, target?: string): void
  off(name: string): void
}

/** Reads from the cluster that only single pages need. */
export type ClusterReads = {
  nodes: Pick<
    Proxmox['nodes'],
    'status' | 'rrd' | 'services' | 'disks' | 'tasks' | 'storageContent' | 'storageRrd'
  >
  guests: Pick<Proxmox['guests'], 'config' | 'interfaces' | 'snapshots' | 'rrd'>
  tasks: Pick<Proxmox['tasks'], 'status' | 'log'>
}

export type AppContext = {
  config: Config
  version: string
  clock: Clock
  log: Log
  auth: Auth
  cluster: Cluster
  proxmox: ClusterReads
  events: EventStore
  /** For metrics. Absent if nothing is live. */
  bus?: Bus<Events> | undefined
  auditLog: AuditLog
  /** Counts refused requests; without it the guard keeps its own. */
  refusals?: RefusalLog | undefined
  /** What is wrong now, and what was. */
  incidents: Incidents
  /** The files that environments are made from. */
  environmentFiles: EnvironmentFiles
  /** The containers made from them. Undefined without an SSH key. */
  environments?: Environments | undefined
  /** Messages to people outside of the pages. */
  alerts: Alerts
  schedule: Schedule
  /** Work in steps that survives a restart. */
  jobs: Jobs
  /** What mends problems. */
  runbooks: Runbooks
  investigations: Investigations
  /** The only way to run an action. */
  tools: ToolExecutor
  /** Settings, limits, protected objects and approvals. */
  safety: Safety
  stop: KillSwitch
  /** Keys and passwords of other services; absent in some tests. */
  secrets?: Secrets | undefined
  /** The certificate of this server; absent in some tests. */
  certificates?: Certificates | undefined
  /** Where Jarvis itself runs; absent in some tests. */
  self?: Pick<Self, 'found' | 'told'> | undefined
  /** Absent in some tests. */
  machines?: Pick<Machines, 'networkCards' | 'cluster' | 'ssh'> | undefined
  /** Hosts and their keys; commands run only through `tools`. Absent in some tests. */
  ssh?: Pick<Ssh, 'host' | 'state' | 'accept'> | undefined
  hasSshKey?: boolean | undefined
  /** Absent in some tests. */
  guestAddresses?: GuestAddresses | undefined
  /** Absent without an SSH key. */
  guestUpdates?: GuestUpdates | undefined
  /** The MAC address that wakes a node. */
  macOf?: ((node: string) => string | undefined) | undefined
  lab?: LabControl | undefined
  /** Absent in some tests. */
  memory?: Memory | undefined
  /** Absent during set-up. */
  terminals?: Terminals | undefined
  /** Absent in some tests. */
  consoles?: Consoles | undefined
  /** The registry of projects; absent in some tests. */
  projects?: Projects | undefined
  /** Absent without an SSH key. */
  contextFiles?: Pick<ContextFiles, 'check' | 'lastSeen'> | undefined
  /** Runs of Claude Code; absent without environments. */
  claude?: Claude | undefined
  /** Models and their costs; absent during set-up. */
  llm?: Llm | undefined
  /** Absent during set-up. */
  chat?: Chat | undefined
  /** Absent while voice is off. */
  voice?: Voice | undefined
  /** Which conversations need a summary; absent during set-up. */
  sessions?: Sessions | undefined
  /** Absent during set-up. */
  live?: Live | undefined
  /** Absent in some tests. */
  mcp?: McpEndpoint | undefined
  /** The public URL of Jarvis, for links outside the browser. */
  address?: (() => string) | undefined
  /** The state of the set-up wizard; absent in some tests. */
  setup?: WizardLock | undefined
  /** Restarts Jarvis with the new configuration; absent if it cannot restart itself. `meanwhile` runs while the database is closed. */
  restart?: ((meanwhile?: () => Promise<unknown>) => void) | undefined
  /** The reason if data cannot be stored; every page shows it as a banner. */
  failure(): string | undefined
}

/**
 * `incoming` and `outgoing` are the objects of Node (absent in `app.request`). `local` is set for
 * requests through the control socket, which is protected by its file mode.
 */
export type Env = {
  Bindings: Partial<HttpBindings> & { local?: boolean }
  /** Set by the guard before any route runs; `caller` only after authentication. */
  Variables: {
    caller?: Caller | undefined
    client: Client
    requestId: string
    nonce: string
    /** The declaration that the request has matched. */
    route?: Route | undefined
  }
}
export type App = Hono<Env>
