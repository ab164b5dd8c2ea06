/** The whole site over a real database, with a snapshot that the test chooses and a clock it moves. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createAlerts } from '../../lib/alerts/alerts.ts'
import { createAuditLog } from '../../lib/audit/audit-log.ts'
import { createAuth, type Scope } from '../../lib/auth/auth.ts'
import { AppError } from '../../lib/base/errors.ts'
import { createBus } from '../../lib/base/event-bus.ts'
import { createLog } from '../../lib/base/log.ts'
import type { Cluster } from '../../lib/cluster/cluster.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { loadConfig } from '../../lib/config/config.ts'
import { createWriteBuffer } from '../../lib/db/write-buffer.ts'
import { createEnvironmentFiles } from '../../lib/environments/files/environment-files.ts'
import { createEvents } from '../../lib/events/events.ts'
import type { Events } from '../../lib/events/types.ts'
import { createIncidents } from '../../lib/incidents/incidents.ts'
import { createJobs } from '../../lib/jobs/jobs.ts'
import { createLlm, type LlmConfig } from '../../lib/llm/llm.ts'
import { createMemory } from '../../lib/memory/memory.ts'
import { createKillSwitch } from '../../lib/safety/kill-switch.ts'
import { createSchedule } from '../../lib/schedule/schedule.ts'
import { createToolExecutor } from '../../lib/tools/execute.ts'
import type { ToolExecutorOptions } from '../../lib/tools/types.ts'
import { createMcpEndpoint } from '../../routes/chat/mcp.ts'
import type { AppContext, LabControl } from '../../routes/context.ts'
import { createSite } from '../../routes/index.ts'
import { createLive } from '../../routes/live/live.ts'
import { messageMail } from '../../views/alerts/mail.ts'
import { fakeClock } from './clock.ts'
import { openTestDb } from './database.ts'
import { presentIn, probed } from './incidents.ts'
import { createTestSafety } from './safety.ts'
import { calmEvening } from './snapshots.ts'

const root = join(import.meta.dirname ?? '.', '../..')

/** A lab with two faults. */
const smallLab = (): LabControl => {
  const scenarios: ReturnType<LabControl['list']> = [
    { name: 'node-down', title: 'A node dies', on: false, targets: ['pve', 'agent1'] },
    { name: 'no-quorum', title: 'Quorum is lost', on: false, targets: [] },
  ]
  const find = (name: string) => scenarios.find((s) => s.name === name)!
  return {
    list: () => scenarios.map((s) => ({ ...s })),
    on: (name, target) => void Object.assign(find(name), { on: true, target }),
    off: (name) => void Object.assign(find(name), { on: false, target: undefined }),
  }
}

/** An empty history. */
export const noPast = {
  fillCount: () => 0,
  series: () => ({ times: [], values: [] }),
} as unknown as Cluster['history']

/** A cluster that does not answer. */
const nobodyThere = new Proxy({} as ToolExecutorOptions['proxmox'], {
  get: () => new Proxy({}, { get: () => () => Promise.reject(silence()) }),
})
/** Nothing is mended here. */
const noRunbooks: AppContext['runbooks'] = {
  all: () => [],
  own: () => [],
  planFor: () => undefined,
  jobOf: () => undefined,
  statusOf: () => undefined,
  start() {
    throw new AppError('conflict', 'There is no runbook for this problem.')
  },
  close() {},
}

const silence = () => new AppError('unreachable', 'No node of the cluster answers.')

type SiteOptions = { lab?: boolean; llm?: LlmConfig | undefined }

export const openSite = async ({ lab = true, llm }: SiteOptions = {}) => {
  const clock = fakeClock()
  const lines: string[] = []
  const log = createLog(clock, { write: (line) => void lines.push(line) })
  const db = await openTestDb()
  const bus = createBus<Events>((kind, error) => lines.push(`${kind}: ${error}`))
  const buffer = createWriteBuffer(db, { clock })
  const events = createEvents({ db, bus, clock, buffer })
  const auth = createAuth({ db, clock, bus, sessions: { idleHours: 12, absoluteDays: 30 } })
  // Tokens for the requests of the tests, created without an event.
  const quiet = createAuth({ db, clock, sessions: { idleHours: 12, absoluteDays: 30 } })
  const world = {
    snapshot: calmEvening() as ClusterSnapshot,
    failure: undefined as string | undefined,
  }
  const data = mkdtempSync(join(tmpdir(), 'jarvis-site-'))
  const base = loadConfig({ root, env: { JARVIS_LAB: '1' } })
  const stop = createKillSwitch({ db, clock, log, bus })
  const safety = createTestSafety({ db, clock, snapshot: () => world.snapshot })
  const own = () =>
    world.failure === undefined ? [] : [{ part: 'disk' as const, text: world.failure }]
  const environmentFiles = createEnvironmentFiles({ data })
  const needs: AppContext = {
    config: { ...base, timeZone: 'UTC', mode: lab ? 'lab' : 'real' },
    version: '0.1.0',
    clock,
    log,
    auth,
    cluster: {
      snapshot: () => world.snapshot,
      history: noPast,
      probeRuns: () => [],
    } as unknown as Cluster,
    proxmox: nobodyThere as unknown as AppContext['proxmox'],
    events,
    bus,
    auditLog: createAuditLog({ db, clock }),
    incidents: {
      ...createIncidents({
        db,
        clock,
        log,
        // Tests choose the snapshot, so its problems are found when a page asks.
        bus: { on: () => () => {}, emit() {} },
        snapshot: () => world.snapshot,
        probes: probed({}),
        ends: { all: () => new Map(), crashes: () => new Map(), accept: () => {} },
        own,
      }),
      problems: () => presentIn(world.snapshot, { now: clock.now(), own: own() }),
    },
    alerts: createAlerts({
      db,
      clock,
      log,
      bus,
      timeZone: 'UTC',
      findIncident: () => undefined,
      secret: () => undefined,
      mailHtml: (message) => messageMail(message),
    }),
    schedule: createSchedule({ clock, log, db }),
    runbooks: noRunbooks,
    investigations: {
      of: () => undefined,
      start: noRunbooks.start,
      runPlan: (id, _, by) => noRunbooks.start(id, by),
      close() {},
    },
    jobs: createJobs({ db, clock, log, bus, auditLog: createAuditLog({ db, clock }), stop }),
    environmentFiles,
    lab: lab ? smallLab() : undefined,
    stop,
    memory: createMemory({ db, clock, log }),
    safety,
    llm: createLlm({ config: llm ?? base.llm, db, clock, log, timeZone: 'UTC', bus }),
    tools: createToolExecutor({
      safety,
      environmentFiles,
      proxmox: nobodyThere,
      cluster: {
        reportStatus() {},
        pollFast: () => () => {},
        snapshot: () => world.snapshot,
        probes: probed({}),
        history: noPast,
      },
      stop,
      db,
      clock,
      log,
      bus,
      auditLog: createAuditLog({ db, clock }),
      ownToken: () => undefined,
    }),
    failure: () => world.failure,
  }
  const live = createLive(needs)
  // The same object, so that a test can replace its contents.
  const mcp = createMcpEndpoint(needs)
  const app = createSite(Object.assign(needs, { live, mcp }))
  const tokens = new Map<Scope, string>()
  const tokenOf = (scope: Scope) => {
    const known = tokens.get(scope)
    if (known) return known
    const { secret } = quiet.tokens.create({ name: `test ${scope}`, scope, by: 'the test' })
    tokens.set(scope, secret)
    return secret
  }

  return {
    app,
    needs,
    db,
    clock,
    bus,
    world,
    /** What was logged. */
    lines,
    /** Sends a request with a token of the scope, or without a login with `null`. */
    ask(path: string, init: RequestInit & { as?: Scope | null } = {}) {
      const { as = 'view', ...rest } = init
      const headers = new Headers(rest.headers)
      if (as) headers.set('authorization', `Bearer ${tokenOf(as)}`)
      return app.request(`http://localhost${path}`, { ...rest, headers })
    },
    live,
    close() {
      void live.close()
      void mcp.close()
      void needs.alerts.close()
      events.close()
      buffer.close()
      db.close()
      rmSync(data, { recursive: true, force: true })
    },
  }
}

export type Site = Awaited<ReturnType<typeof openSite>>
