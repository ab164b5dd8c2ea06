/** The product with repairs, over the cluster of the drills and at its true pace. */
import { rmSync } from 'node:fs'
import { suite } from 'uvu'
import { drawCast } from '../../cli/drills/cast.ts'
import type { StageOptions } from '../../cli/drills/stage.ts'
import { watchWire } from '../../cli/drills/wire.ts'
import type { Connected } from '../../jarvis.ts'
import { bringUpLab } from '../../lab/bring-up.ts'
import { startLlmLab } from '../../lab/llm/server.ts'
import { seeded } from '../../lab/world/random.ts'
import { seconds } from '../../lib/base/clock.ts'
import { silentLog as log } from '../../lib/base/log.ts'
import { inMemory } from './memory-network.ts'
import { type Probes, scheduledProbes } from './probes.ts'
import { scenario } from './scenario.ts'
import { newFolder, startTestJarvis, testConfig } from './start-jarvis.ts'

const { clock, pass } = scenario

const configOf = (data: string, models, off: string[], localUrl = models?.llamaUrl) => {
  const base = testConfig(data, localUrl && { JARVIS_LOCAL_URL: localUrl })
  const claude = models && { ...base.llm.claude, apiKey: 'drill', baseUrl: models.claudeUrl }
  return { ...base, mode: 'lab', repairs: { ...base.repairs, off }, llm: { ...base.llm, claude } }
}

/**
 * `isDemo`: the cluster of demo mode. `marks`: in place of the roles that protect its guests.
 * `sleeps`: the setting of its backup server. `prepare`: changes the cluster before Jarvis sees it.
 */
type Options = Partial<StageOptions> & {
  probes?: Probes
  resolveHost?(host: string): Promise<string>
  /** Commands pass through the SSH protocol. */
  ssh?: 'real'
  isDemo?: boolean
  hasFiles?: boolean
  hasApplications?: boolean
  /** The page Demo exists, and pages show its hints. */
  hasFaultPage?: boolean
  /** The context window of the local model. */
  window?: number
  /** A real server, in place of the simulated local model. */
  localUrl?: string
  /** As `llm.private: local`. */
  keepsPrivate?: boolean
  marks?: object
  sleeps?: boolean
  /** Polls are most of the work of a test that lets many minutes pass. */
  pollsRarely?: boolean
  prepare?(world): void
}

export const openStage = async (options: Options = {}) => {
  const { seed = 7, model, safety, isIdle, isDemo, off = [] } = options
  const leave = scenario.join()
  const random = seeded(seed)
  const data = newFolder()
  const models =
    model && (await startLlmLab({ llama: model, claude: model, window: options.window }))
  const machines = await bringUpLab({
    data,
    clock,
    log,
    random: seeded(seed),
    cast: isDemo ? undefined : (options.cast ?? ((now) => drawCast(random, now))),
    isDemo,
    hasFiles: options.hasFiles,
    hasApplications: options.hasApplications,
    network: inMemory(options.ssh),
  })
  options.prepare?.(machines.world)
  const wire = watchWire(clock.now)
  let commands = 0
  const adapt = (connected: Connected) => {
    const exec = (host, command, more) => {
      commands += 1
      if (typeof command !== 'string') wire.record(command.join(' '))
      return connected.ssh.exec(host, command, more)
    }
    return { ...connected, ssh: { ...connected.ssh, exec } }
  }
  const config = configOf(data, models, isIdle ? ['all'] : off, options.localUrl)
  const rarely = {
    ...config.poll,
    seconds: 30,
    fastSeconds: 10,
    storageSeconds: 120,
    insideMinutes: 5,
  }
  if (options.keepsPrivate) config.llm.private = 'local'
  const setUp = {
    config: options.pollsRarely ? { ...config, poll: rarely } : config,
    clock,
    machines: {
      ...machines,
      backupServers: machines.backupServers.map((one) => ({
        ...one,
        sleeps: options.sleeps === true,
      })),
      probes: scheduledProbes(options.probes),
      resolveHost: options.resolveHost,
      marks: options.marks ?? machines.marks,
      safetyDefaults: { ...machines.safetyDefaults, logsGoTo: 'claude', ...safety },
    },
    adapt,
    lab: options.hasFaultPage ? machines.control : undefined,
  }
  let running = await startTestJarvis(setUp)
  const { services, website, lines } = running
  const { cluster, ssh } = services
  // Most timers would be looks at the STOP file. Each action still looks at it.
  services.stop.close()
  cluster.start()
  // Nobody looks at graphs here, and loading their past is a third of the work.
  cluster.history.stop()
  await pass(seconds(5) + Math.floor(random() * seconds(10)))
  const isQuiet = () => !wire.isBusy() && !ssh.isBusy()
  return {
    ...services,
    website,
    logged: lines,
    world: machines.world,
    scenarios: machines.control,
    replaceHostKey: machines.replaceHostKey,
    random,
    models,
    sent: wire.sent,
    /** All commands over SSH so far, also those that only read. */
    countCommands: () => commands,
    pass,
    /** Leaves out the polls of the next `ms`, except the last. */
    async skip(ms: number) {
      await pass(seconds(35), isQuiet)
      scenario.jump(ms)
      // Before any timer, or Jarvis would take the gap for an outage.
      void cluster.refresh()
      await pass(0)
      await pass(seconds(35), isQuiet)
    },
    /** Stops Jarvis and starts it again with its data. This stage then has the new services. */
    async restart() {
      await running.stop()
      running = await startTestJarvis(setUp)
      Object.assign(this, running.services, { website: running.website })
      running.services.stop.close()
      running.services.cluster.start()
      running.services.cluster.history.stop()
      running.services.checks.start()
      running.services.jobs.recover()
    },
    async close() {
      await running.stop()
      wire.close()
      await machines.stop()
      await models?.close()
      leave()
      rmSync(data, { recursive: true, force: true })
    },
  }
}

export type Stage = Awaited<ReturnType<typeof openStage>>

/** The stage that `open` returns is closed after its test. `usual` holds the options of all its tests. */
export const stageSuite = (name: string, usual: Options = {}) => {
  const test = suite(name)
  let stage: Stage | undefined
  const close = async () => {
    await stage?.close()
    stage = undefined
  }
  test.after.each(close)
  const open = async (options: Options = {}) => {
    await close()
    stage = await openStage({ ...usual, ...options })
    return stage
  }
  return { test, open }
}

export const incidentOf = ({ incidents }: Stage, kind: string) =>
  incidents.active().find((incident) => incident.kind === kind)
