/**
 * Starts the probes: slow reads beside the poll. Each runs when it is due, never twice at the same time,
 * and only through nodes that are on: a request through a dead node takes 30 s (measured on PVE 9.2.11).
 */
import { type Clock, isWithin, minutes } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { ScheduledTaskState } from '../../base/periodic/timer.ts'
import { failureText } from '../poll/readings.ts'
import { createSlots, type Slots } from '../ssh/concurrency.ts'

export type Probe = {
  name: string
  /** Milliseconds from one start to the next. */
  every: number
  /** Without it, the probe also runs while the API does not answer. */
  needsApi: boolean
  /** The nodes to read, each by itself. Undefined: one read for the whole cluster. */
  nodes?: () => string[]
  /**
   * Probes with the same lane wait for each other: two of them run at once, so that they burden nobody and
   * one that hangs does not block the rest. Without a lane, the probe starts at once.
   */
  lane?: (node: string) => string
  /** Must end by itself within its time limit. */
  read(node: string): Promise<void>
  /** Milliseconds until the next start, while something is missing that should not wait for `every`. */
  sooner?: (node: string) => number | undefined
  /** Called after every read, whether it succeeded or not. */
  onRead?: () => void
  /** `onRead` follows only the first read. The next poll takes up the others, and runs all rules once. */
  waitsForPoll?: boolean
}

export type Scheduler = {
  /** Starts every probe that is due; does not wait for them. */
  readDue(options: { hasApi: boolean }): void
  /** Reads what changes quickly on a node again with the next poll, because somebody worked on it. */
  expire(node: string, ...slowOnes: string[]): void
  /** The same for one probe, on a node that may be overloaded. */
  expireOne(name: string, node: string): void
  /** Reads a probe now, or waits for the read that is under way: on `node`, or on all that it is for. Never rejects. */
  readNow(name: string, node?: string): Promise<void>
  /** One row per probe: its latest start, slowest node and first failure. */
  list(): ScheduledTaskState[]
}

type Run = {
  node: string
  startedAt?: number
  isBusy: boolean
  /** The end of the latest read. */
  done?: Promise<void>
  /** Why the last read failed. */
  failure?: string | undefined
  /** Duration of the last read in ms. */
  took?: number
  /** Time-outs in a row. */
  timeouts: number
}

const AT_ONCE = 2
const QUICK_MS = minutes(15)
/** A command that hangs may stay on its node for ever, so it is repeated less often: up to 16 times. */
const MOST_DOUBLINGS = 4

export const createScheduler = ({
  probes,
  scheduledNames,
  clock,
  log,
}: {
  probes: readonly Probe[]
  /** `readDue` starts only the probes with these names; by default it starts all. */
  scheduledNames?: readonly string[] | undefined
  clock: Pick<Clock, 'now'>
  log: Log
}): Scheduler => {
  const scheduled = probes.filter(({ name }) => scheduledNames?.includes(name) ?? true)
  const runs = new Map<string, Run>()
  const runOf = (probe: Probe, node: string): Run => {
    const key = `${probe.name} ${node}`
    const run = runs.get(key) ?? { node, isBusy: false, timeouts: 0 }
    runs.set(key, run)
    return run
  }
  const isDue = (probe: Probe, run: Run) => {
    const { startedAt, isBusy } = run
    if (isBusy || startedAt === undefined) return !isBusy
    return !isWithin(startedAt, waitOf(probe, run), clock.now())
  }
  const lanes = new Map<string, Slots>()
  const enter = (lane: string) => {
    const slots = lanes.get(lane) ?? createSlots({ maxRunning: AT_ONCE })
    lanes.set(lane, slots)
    return slots.take()
  }

  const read = async (probe: Probe, node: string, run: Run) => {
    Object.assign(run, { startedAt: clock.now(), isBusy: true })
    const leave = probe.lane && (await enter(probe.lane(node)))
    const began = clock.now()
    try {
      await probe.read(node)
      Object.assign(run, { failure: undefined, timeouts: 0 })
    } catch (error) {
      run.timeouts = toAppError(error).kind === 'timeout' ? run.timeouts + 1 : 0
      report(probe, node, run, error)
    }
    leave?.()
    run.took = clock.now() - began
    run.isBusy = false
  }
  /** Only the first failure in a row is a warning. */
  const report = ({ name }: Probe, node: string, run: Run, error: unknown) => {
    const isExpected = run.failure !== undefined || toAppError(error).kind === 'forbidden'
    run.failure = failureText(error)
    log[isExpected ? 'debug' : 'warn'](`cluster: reading ${name} failed`, {
      ...(node && { node }),
      why: run.failure,
    })
  }

  return {
    list: () =>
      probes.map((probe) =>
        stateOf(
          probe,
          (probe.nodes?.() ?? ['']).map((node) => runOf(probe, node)),
        ),
      ),
    readDue({ hasApi }) {
      for (const probe of scheduled) {
        if (probe.needsApi && !hasApi) continue
        for (const node of probe.nodes?.() ?? ['']) {
          const run = runOf(probe, node)
          if (!isDue(probe, run)) continue
          const canWait = probe.waitsForPoll && run.startedAt !== undefined
          run.done = read(probe, node, run)
          if (!canWait) void run.done.then(probe.onRead)
        }
      }
    },
    expire(node, ...slowOnes) {
      for (const probe of probes)
        if (probe.nodes && (probe.every <= QUICK_MS || slowOnes.includes(probe.name)))
          delete runOf(probe, node).startedAt
    },
    expireOne: (name, node) => void delete runs.get(`${name} ${node}`)?.startedAt,
    async readNow(name, node) {
      const probe = probes.find((p) => p.name === name)
      if (!probe) return
      const places = probe.nodes?.().filter((one) => (node ?? one) === one) ?? ['']
      const asked = places.map((place) => runOf(probe, place))
      for (const run of asked) if (!run.isBusy) run.done = read(probe, run.node, run)
      await Promise.all(asked.map(({ done }) => done))
    },
  }
}

const waitOf = ({ every, sooner }: Probe, { node, timeouts }: Run) =>
  Math.min(every, sooner?.(node) ?? every) * 2 ** Math.min(timeouts, MOST_DOUBLINGS)

const stateOf = (probe: Probe, runs: readonly Run[]): ScheduledTaskState => {
  const ended = runs.filter(({ startedAt, took }) => startedAt !== undefined && took !== undefined)
  return {
    name: `cluster: read ${probe.name.replace(/[A-Z]/g, ' $&').toLowerCase()}`,
    interval: { seconds: probe.every / 1000 },
    running: runs.some(({ isBusy }) => isBusy),
    ...(ended.length > 0 && {
      lastRun: Math.max(...ended.map((run) => run.startedAt!)),
      lastResult: ended.find((run) => run.failure)?.failure ?? 'ok',
      took: Math.max(...ended.map((run) => run.took!)),
      nextRun: Math.min(...ended.map((run) => run.startedAt! + waitOf(probe, run))),
    }),
  }
}
