/** The whole site from the real composition root, with a snapshot that the test chooses and a clock it moves. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connectCluster, createServices, openStorage } from '../../jarvis.ts'
import { createAuth, type Scope } from '../../lib/auth/auth.ts'
import { createCleanup } from '../../lib/base/cleanup.ts'
import { createLog } from '../../lib/base/log.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { type Config, loadConfig } from '../../lib/config/config.ts'
import type { LlmConfig } from '../../lib/llm/llm.ts'
import type { Machines } from '../../lib/wiring/machines.ts'
import type { LabControl } from '../../routes/context.ts'
import { createWebsite } from '../../routes/website.ts'
import { fakeClock } from './clock.ts'
import { prepareDb } from './database.ts'
import { presentIn } from './incidents.ts'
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

/** Without a token, every request to the cluster fails before it is sent. */
const nothingToReach: Machines = {
  cluster: undefined,
  ssh: { hosts: [], identity: {} },
  containerHosts: [],
  marks: {},
  wol: { wake: async () => ({ to: 'nobody', port: 9 }) },
  networkCards: () => ({}),
  neighbours: () => '',
  safetyDefaults: { level: 4 },
}

type SiteOptions = { lab?: boolean; llm?: LlmConfig | undefined }

export const openSite = async ({ lab = true, llm }: SiteOptions = {}) => {
  const clock = fakeClock()
  const lines: string[] = []
  const log = createLog(clock, { write: (line) => void lines.push(line) })
  const cleanup = createCleanup(log)
  const data = mkdtempSync(join(tmpdir(), 'jarvis-site-'))
  cleanup.add(() => rmSync(data, { recursive: true, force: true }))
  const base = loadConfig({ root, env: { JARVIS_LAB: '1' } })
  const mode = lab ? 'lab' : 'real'
  const config: Config = { ...base, data, mode, timeZone: 'UTC', llm: llm ?? base.llm }
  const world = {
    snapshot: calmEvening() as ClusterSnapshot,
    failure: undefined as string | undefined,
  }
  await prepareDb(join(data, 'jarvis.db'))
  const storage = await openStorage({ config, clock, log, version: '0.1.0' }, cleanup.add)
  const { db, bus } = storage
  db.exec('pragma synchronous = off')
  storage.failure = () => world.failure
  const connected = connectCluster(storage, nothingToReach, cleanup.add)
  connected.cluster.snapshot = () => world.snapshot
  // The problems of the snapshot count at once, and are not recorded as events.
  connected.incidents.close()
  connected.incidents.problems = () =>
    presentIn(world.snapshot, {
      now: clock.now(),
      own: world.failure === undefined ? [] : [{ part: 'disk', text: world.failure }],
    })
  const services = createServices(connected, cleanup.add)
  // Two looks a second at the STOP file would slow down tests that move the clock by days.
  services.stop.close()
  const around = { lab: lab ? smallLab() : undefined, address: () => 'http://localhost' }
  const { site: app, live, context: needs } = createWebsite(services, around, cleanup.add)
  // Tokens for the requests of the tests, created without an event.
  const quiet = createAuth({ db, clock, sessions: config.sessions })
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
    close: cleanup.run,
  }
}

export type Site = Awaited<ReturnType<typeof openSite>>
