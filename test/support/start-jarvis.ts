/**
 * The one set-up of whole-product tests: the steps of jarvis.ts over the given machines, with a database
 * in a file. test-jarvis.ts, served-jarvis.ts, site.ts and stage.ts only choose what it is given.
 */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Connected, connectCluster, createServices, openStorage, serve } from '../../jarvis.ts'
import { createCleanup } from '../../lib/base/cleanup.ts'
import type { Clock } from '../../lib/base/clock.ts'
import { type Config, loadConfig } from '../../lib/base/config/config.ts'
import type { News } from '../../lib/base/event-bus.ts'
import type { Events } from '../../lib/base/events/types.ts'
import { createLog } from '../../lib/base/log.ts'
import type { WiredMachines } from '../../lib/startup/wiring/machines.ts'
import type { LabControl } from '../../routes/context.ts'
import { createWebsite } from '../../routes/website.ts'
import { CHEAP } from './auth-site.ts'
import { prepareDb } from './database.ts'

export const root = join(import.meta.dirname, '../..')

export const newFolder = () => mkdtempSync(join(tmpdir(), 'jarvis-test-'))

/** The defaults of the product for a real cluster. Faults last until a test ends them. */
export const testConfig = (data: string, env: Record<string, string> = {}): Config => {
  const base = loadConfig({ root, env: { JARVIS_LAB: '1', ...env } })
  return {
    ...base,
    mode: 'real',
    data,
    timeZone: 'UTC',
    repairs: { ...base.repairs, off: ['all'] },
  }
}

type SetUp = {
  config: Config
  clock: Clock
  machines: WiredMachines
  version?: string
  /** The switches of demo mode. */
  lab?: LabControl | undefined
  /** Replaces parts before the services are built on them. */
  adapt?: (connected: Connected) => Connected
}

export const startTestJarvis = async (setUp: SetUp) => {
  const { config, clock, machines, version = '0.1.0', lab, adapt = (same) => same } = setUp
  /** What was logged. */
  const lines: string[] = []
  const news: News<Events>[] = []
  const log = createLog(clock, { write: (line) => void lines.push(line) })
  const cleanup = createCleanup(log)
  await prepareDb(join(config.data, 'jarvis.db'))
  const options = { config, clock, log, version, passwordCost: CHEAP }
  const storage = await openStorage(options, cleanup.add)
  storage.db.exec('pragma synchronous = off')
  storage.bus.onAny((event) => void news.push(event))
  const connected = adapt(connectCluster(storage, machines, cleanup.add))
  const services = createServices(connected, cleanup.add)
  return {
    services,
    lines,
    news,
    stop: cleanup.run,
    /** Opens the port, and starts all periodic work. */
    listen: () => serve(services, { lab }, cleanup.add),
    /** The website without a port; tests call its `request`. */
    website: () => createWebsite(services, { lab, address: () => 'http://localhost' }, cleanup.add),
  }
}
