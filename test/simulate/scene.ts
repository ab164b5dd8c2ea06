/** The cluster, the machine of Jarvis and the clock of one history, and what is seen of them. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createScenarioClock } from '../../cli/drills/clock.ts'
import { simulateCheck } from '../../lab/checks.ts'
import { runImage } from '../../lab/world/images.ts'
import { hours } from '../../lib/base/clock.ts'
import { silentLog } from '../../lib/base/log.ts'
import { readFeed } from '../../routes/cluster/history.ts'
import { historyOf } from '../../views/panels/history.ts'
import { addPast, castWith, IMAGE, openCluster, START } from './cluster.ts'
import type { Trait } from './history.ts'
import { createServer, type Machine, type Server } from './server.ts'
import { createTracker } from './tracker.ts'
import { steerTraffic } from './traffic.ts'

export type Violation = {
  property: 'loss' | 'silence' | 'untruth' | 'harm' | 'crash'
  rule: string
  text: string
}
export type Scene = ReturnType<typeof createScene>

/** The judges read sentences, so they are off while those are nonsense. */
export const mode = { isJudged: true, notesActivity: false }

/** `stage`: other guests than the usual ones, and what follows them after every step of the clock. */
export const createScene = (
  data: string,
  traits: Trait[],
  stage = { cast: (now: number) => castWith(traits, now), createTracker },
) => {
  const clock = createScenarioClock(START)
  const cluster = openCluster(clock, stage.cast)
  const machine: Machine = {
    data,
    isFull: false,
    clockOffMs: 0,
    hasRestoreToken: traits.includes('token'),
    hasSshKey: true,
    roles: {},
    probes: 'all',
    runCheck: (check) =>
      simulateCheck(cluster.world, check) ?? { code: 'unreachable', text: 'host unreachable' },
  }
  const trace: string[] = []
  const counts: Record<string, number> = {}
  const violations: Violation[] = []

  const note = (text: string) =>
    void trace.push(`${new Date(clock.now()).toISOString().slice(8, 21).replace('T', ' ')} ${text}`)
  const count = (name: string, amount = 1) => {
    counts[name] = (counts[name] ?? 0) + amount
  }
  const violate = (property: Violation['property'], rule: string, text: string) => {
    if (!mode.isJudged && property !== 'crash') return
    note(`VIOLATION ${text}`)
    violations.push({ property, rule, text })
  }
  const move = () => {
    scene.moves += 1
    scene.onMove?.()
  }
  const network = steerTraffic({
    cluster,
    clock,
    sender: () => scene.server?.process,
    onWrite(line) {
      note(`  → ${decodeURIComponent(line)}`)
      move()
    },
    onAnswer: move,
    onAlert(message) {
      for (const part of message.parts ?? [message]) {
        note(
          `  alert (${part.topic}, ${part.kind}): ${part.subject} | ${part.text.replaceAll('\n', ' / ')}`,
        )
        scene.alerts.push({ ...part, at: clock.now() })
      }
    },
  })
  const log = {
    ...silentLog,
    error: (text, more) =>
      scene.server?.process.isAlive && note(`  log: ${text} ${JSON.stringify(more)}`),
  }

  const rows = new Map<string, string>()
  let feed: unknown
  const noteActivity = () => {
    const events = readFeed(scene.jarvis, false)
    if (events === feed) return
    feed = events
    for (const { key, text } of historyOf(events).reverse()) {
      if (rows.get(key) !== text) note(`  activity: ${text}`)
      rows.set(key, text)
    }
  }

  /** Lets `ms` pass timer by timer, or less if the condition holds earlier. Returns whether it holds. */
  const pass = async (ms: number, isReached = () => false): Promise<boolean> => {
    const end = clock.now() + ms
    for (;;) {
      await nextTurn()
      scene.tracker.follow()
      if (mode.notesActivity && scene.jarvis && !machine.isFull) noteActivity()
      if (isReached()) return true
      if (clock.now() >= end) return false
      clock.advance(Math.min(end - clock.now(), clock.untilNext()))
    }
  }

  const scene = {
    traits,
    clock,
    cluster,
    world: cluster.world,
    machine,
    network,
    trace,
    counts,
    violations,
    note,
    count,
    violate,
    move,
    pass,
    tracker: undefined as ReturnType<typeof createTracker>,
    server: undefined as Server | undefined,
    /** Undefined while Jarvis is off. */
    jarvis: undefined,
    moves: 0,
    onMove: undefined as (() => void) | undefined,
    /** As the channel has received them, with the time. */
    alerts: [],
    /** The approvals that were confirmed, and the calls that needed none. */
    orders: [],
    /** The guests that their owner expects to run. */
    expected: new Set(cluster.world.guests.map(({ vmid }) => vmid)),
    /** By snapshot: the updates that Jarvis has put on probation. */
    probations: new Map<string, { vmid: number; at: number; crashes: number }>(),
    /** When the owner last changed each guest in Proxmox. */
    touched: new Map<number, number>(),
    /** Lets time pass until the work has ended. */
    async during<T>(work: Promise<T>): Promise<T> {
      let hasEnded = false
      const end = () => {
        hasEnded = true
      }
      work.then(end, end)
      if (await pass(hours(1), () => hasEnded)) return work
      throw new Error('The work has not ended within an hour.')
    },
    async start(prepare: (services) => void) {
      scene.server = createServer({ cluster, network, machine, clock, log })
      scene.jarvis = await scene.server.start(prepare)
    },
    kill() {
      scene.server?.kill()
      scene.jarvis = undefined
    },
  }
  scene.tracker = stage.createTracker(scene)
  if (traits.includes('images'))
    for (const { vmid } of scene.world.guests) runImage(scene.world, vmid, IMAGE)
  addPast(scene.world, traits, scene.tracker.write)
  return scene
}
