/** What routes use: the services of `jarvis.ts`, and the parts that `website.ts` adds. */

import type { HttpBindings } from '@hono/node-server'
import type { Hono } from 'hono'
import type { Voice } from '../lib/assistant/voice/voice.ts'
import type { AppError } from '../lib/base/errors.ts'
import type { SiteId } from '../lib/base/sites.ts'
import type { AppLogs } from '../lib/cluster/applications/logs/logs.ts'
import type { Proxmox } from '../lib/cluster/proxmox/client.ts'
import type { Site, Sites } from '../lib/cluster/sites/types.ts'
import type { Caller } from '../lib/safety/accounts/auth.ts'
import type { WizardLock } from '../lib/startup/setup/wizard/session-lock.ts'
import type { Services } from '../lib/startup/wiring/services.ts'
import type { Consoles } from '../lib/workspaces/terminals/consoles/consoles.ts'
import type { McpEndpoint } from './chat/mcp.ts'
import type { HttpClient } from './http/client.ts'
import type { RefusalLog } from './http/refusals.ts'
import type { Route } from './http/route.ts'
import type { Live } from './live/live.ts'
import type { Bots } from './telegram/types.ts'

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
  guests: Pick<Proxmox['guests'], 'config' | 'pending' | 'interfaces' | 'snapshots' | 'rrd'>
  tasks: Pick<Proxmox['tasks'], 'status' | 'log'>
}

type Withheld = 'db' | 'buffer' | 'rights' | 'sites' | 'proxmox' | 'ssh'

/** Routes only read from the machines; actions and commands run through `tools`. */
export type RouteServices = Omit<Services, Withheld> & {
  proxmox: ClusterReads
  sites: Sites<
    Pick<
      Site,
      | 'id'
      | 'name'
      | 'place'
      | 'hasSsh'
      | 'cluster'
      | 'guestAddresses'
      | 'guestUpdates'
      | 'insides'
      | 'virtualHosts'
      | 'changes'
      | 'inventory'
      | 'owners'
    > & {
      proxmox: {
        cluster: Pick<Proxmox['cluster'], 'backupJobs'>
        nodes: Pick<Proxmox['nodes'], 'updates'>
      }
    }
  >
  /** Hosts and their keys. */
  ssh: Pick<Services['ssh'], 'host' | 'state' | 'accept'>
}

/** What exists when the rules of the chat are made. */
export type BeforeChat = Omit<RouteServices, 'chat' | 'sessions'>

export type AppContext = RouteServices & {
  /** Counts refused requests. */
  refusals: RefusalLog
  consoles: Consoles
  appLogs: AppLogs
  /** Reads single files from the backups of a site. */
  backupFiles(site: SiteId): Proxmox['files']
  live: Live
  mcp: McpEndpoint
  bots: Bots
  /** The state of the set-up wizard. */
  setup: WizardLock
  /** Undefined while voice is off. */
  voice: Voice | undefined
  /** Undefined with a real cluster. */
  lab: LabControl | undefined
  /** The public URL of Jarvis, for links outside the browser. */
  address(): string
  /** Restarts Jarvis with the new configuration; undefined if it cannot restart itself. `meanwhile` runs while the database is closed. */
  restart: ((meanwhile?: () => Promise<unknown>) => void) | undefined
}

/**
 * `incoming` and `outgoing` are the objects of Node (absent in `app.request`). `local` is set for
 * requests through the control socket, which is protected by its file mode.
 */
export type HttpEnv = {
  Bindings: Partial<HttpBindings> & { local?: boolean }
  /** Set by the guard before any route runs; `caller` only after authentication. */
  Variables: {
    /** The response holds no data, so its route decides how long browsers keep it. */
    mayKeep?: boolean
    caller?: Caller | undefined
    client: HttpClient
    /** The page of this site from which the request has come. */
    referrer?: string | undefined
    requestId: string
    nonce: string
    /** The revision of the states when the request began. */
    revision?: string
    /** The declaration that the request has matched. */
    route?: Route | undefined
    /** What a form has sent, the error that it got, and what its success says (`http/forms/answers.ts`). */
    typed?: Record<string, unknown>
    refusal?: AppError
    success?: string | undefined
    /** The form was sent without a login, which then leads back to this page. */
    formAwaitsLogin?: string | undefined
  }
}
export type App = Hono<HttpEnv>
