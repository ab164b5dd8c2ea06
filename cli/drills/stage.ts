/** A simulated cluster with a complete Jarvis over it, on the clock of the scenario. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Connected, connectCluster, createServices, openStorage } from '../../jarvis.ts'
import { bringUpLab } from '../../lab/bring-up.ts'
import { type Script, startLlmLab } from '../../lab/llm/server.ts'
import type { Cast } from '../../lab/world/default-cluster.ts'
import { seeded } from '../../lab/world/random.ts'
import type { World } from '../../lab/world/world.ts'
import { createCleanup, type OnStop } from '../../lib/base/cleanup.ts'
import { hours, seconds, sleep, systemClock } from '../../lib/base/clock.ts'
import { type Config, loadConfig } from '../../lib/base/config/config.ts'
import { silentLog as log } from '../../lib/base/log.ts'
import type { Ssh } from '../../lib/cluster/ssh/ssh.ts'
import type { SafetySettings } from '../../lib/safety/settings.ts'
import { drawCast } from './cast.ts'
import { createScenarioClock } from './clock.ts'
import { answerIn, openRealSsh } from './real-ssh.ts'
import { createTime } from './time.ts'
import { uncompressed, watchWire } from './wire.ts'

export type StageOptions = {
  root: string
  seed: number
  safety?: Partial<SafetySettings>
  /** Another cluster than the one that the seed draws. */
  cast?: (now: number) => Cast
  /** Jarvis only watches. */
  isIdle?: boolean
  /** As `repairs.off`. */
  off?: string[]
  /** The commands of cures go through a real sshd. */
  hasSshd?: boolean
  /** The answers of a local and a paid model. Without it, there is none. */
  model?: Script | undefined
}

export type DrillStage = Awaited<ReturnType<typeof buildStage>> & { close(): Promise<void> }

/** Resolves once Jarvis has read the cluster. Only one stage can be open in a process. */
export const openStage = async (options: StageOptions): Promise<DrillStage> => {
  const cleanup = createCleanup(log)
  try {
    return { ...(await buildStage(options, cleanup.add)), close: cleanup.run }
  } catch (error) {
    await cleanup.run()
    throw error
  }
}

const buildStage = async (options: StageOptions, onStop: OnStop) => {
  const random = seeded(options.seed)
  // The certificates of the cluster are checked by the real clock.
  const clock = createScenarioClock(systemClock.now() - hours(1))
  const { config, models } = await configure(options, onStop)
  const storage = await openStorage({ config, log, version: '', clock }, onStop)
  // The folder is removed after the drill.
  storage.db.exec('pragma synchronous = off')
  const cast = options.cast ?? ((now: number) => drawCast(random, now))
  const machines = await bringUpLab({
    data: config.data,
    clock,
    log,
    random: seeded(options.seed),
    cast,
    keepsConnections: true,
    network: uncompressed,
  })
  onStop(machines.stop)
  const { world, control: scenarios, replaceHostKey } = machines
  const wire = watchWire(clock.now)
  onStop(wire.close)
  const safetyDefaults = { ...machines.safetyDefaults, ...options.safety }
  const connected = connectCluster(storage, { ...machines, safetyDefaults }, onStop)
  const real = options.hasSshd ? coupleSshd(connected, world, onStop) : undefined
  const exec: Ssh['exec'] = (host, command, more) => {
    // Scripts read /proc and /sys of a node, which only the simulated shell has.
    if (typeof command === 'string') return connected.ssh.exec(host, command, more)
    wire.record(command.join(' '))
    // A fixed script on a node sets its own PATH, in which the real sshd has no stubs.
    const isScriptOfNode = command[0] === 'sh' && command[2]?.startsWith('# jarvis ')
    return (real && !isScriptOfNode ? real : connected.ssh).exec(host, command, more)
  }
  const services = createServices({ ...connected, ssh: { ...connected.ssh, exec } }, onStop)
  let isInvestigating = false
  services.jobs.onChange((id) => {
    const job = services.jobs.find(id)
    if (job?.kind === 'investigation') isInvestigating = job.state === 'running'
  })
  const time = createTime(clock, {
    poll: () => void services.cluster.refresh(),
    isFrozen: () => wire.isUnpacking() || (real?.isBusy() ?? false),
    isBusy: () => wire.isBusy() || connected.ssh.isBusy() || isInvestigating,
  })
  services.cluster.start()
  // Nobody looks at graphs here, and loading their past is a third of the work.
  services.cluster.history.stop()
  await time.pass(seconds(5) + Math.floor(random() * seconds(10)))
  return {
    ...services,
    ...time,
    clock,
    world,
    scenarios,
    replaceHostKey,
    random,
    models,
    sent: wire.sent,
  }
}

const configure = async ({ root, model, isIdle, off = [] }: StageOptions, onStop: OnStop) => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-drill-'))
  onStop(() => rmSync(folder, { recursive: true, force: true }))
  const models = model && (await startLlmLab({ llama: model, claude: model }))
  if (models) onStop(models.close)
  const env = { JARVIS_LAB: '1', JARVIS_DATA: folder, JARVIS_LOCAL_URL: models?.llamaUrl }
  const base = loadConfig({ root, env })
  const claude = models && { ...base.llm.claude!, apiKey: 'drill', baseUrl: models.claudeUrl }
  const repairs = { ...base.repairs, off: isIdle ? ['all'] : off }
  return { models, config: { ...base, repairs, llm: { ...base.llm, claude } } satisfies Config }
}

/** Starts sshd with the first command. */
const coupleSshd = ({ config, db, clock, ssh }: Connected, world: World, onStop: OnStop) => {
  let opening: ReturnType<typeof openRealSsh> | undefined
  let running = 0
  let takesMs = 0
  const answer = (host: string, words: string[]) => {
    const answered = answerIn(world, host, words)
    takesMs += answered.takes ?? 0
    return answered
  }
  onStop(async () => (await opening)?.close())
  const exec: Ssh['exec'] = async (...call) => {
    // One sshd serves all hosts, so the simulated host decides whether it is on and trusted.
    await ssh.exec(call[0], ['true'])
    running += 1
    takesMs = 0
    opening ??= openRealSsh({ root: config.root, db, answer })
    const result = await opening.then((real) => real.exec(...call)).finally(() => running--)
    await sleep(clock, takesMs)
    return result
  }
  return { exec, isBusy: () => running > 0 }
}
