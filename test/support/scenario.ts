/**
 * The clock of whole-product tests. It stands still while Node computes, and moves on to its next timer
 * as soon as Node has nothing else to do. So no test waits, and a busy machine runs into no time limit.
 * While Node waits for a socket or another process, it moves as fast as real time.
 */
import { performance } from 'node:perf_hooks'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createScenarioClock } from '../../cli/drills/clock.ts'
import { type Clock, hours } from '../../lib/base/clock.ts'
import { NOON } from './clock.ts'

/** Of timers that have run in one scenario. Only a test that waits in vain gets there. */
const LIMIT_MS = hours(12)
/** Real time after which a wait for a socket or a process is counted. */
const TICK_MS = 5

let time = createScenarioClock(NOON)
let users = 0
let passedMs = 0
let ticker: NodeJS.Timeout | undefined
let idleAtLastStep = 0
/** Each returns true if it has woken a test, which then acts before more time passes. */
const watchers = new Set<() => boolean>()

const idleMs = () => performance.eventLoopUtilization().idle
const keepRunning = () => void setImmediate(() => {})

const step = () => {
  idleAtLastStep = idleMs()
  keepRunning()
  if ([...watchers].some((wakes) => wakes())) return
  const ms = time.untilNext()
  if (ms === Infinity || passedMs > LIMIT_MS)
    throw new Error('A test waits for something that never happens, or has left a cluster open.')
  passedMs += ms
  time.advance(ms)
}

const followRealTime = () => {
  if (idleMs() - idleAtLastStep > time.untilNext()) step()
}

/** Lets `ms` pass, or less if the condition holds earlier. Returns whether it holds. */
const pass = (ms: number, isReached: () => unknown = () => false) =>
  new Promise<boolean>((resolve, reject) => {
    let isOver = false
    const cancel = time.after(ms, () => {
      isOver = true
    })
    const wakes = () => {
      try {
        const holds = Boolean(isReached())
        if (!holds && !isOver) return false
        resolve(holds)
      } catch (error) {
        reject(error)
      }
      cancel()
      return watchers.delete(wakes)
    }
    watchers.add(wakes)
  })

/** Turns of the event loop before time moves on. A request to the simulated cluster takes about two. */
const TURNS = 20

/** Lets `ms` pass without waiting for Node to fall idle, which it never does beside a browser. */
const rush = async (ms: number): Promise<void> => {
  for (const end = time.monotonic() + ms; time.monotonic() < end; ) {
    time.advance(Math.min(time.untilNext(), end - time.monotonic()))
    for (let turn = 0; turn < TURNS; turn++) await nextTurn()
  }
}

const clock: Clock = {
  now: () => time.now(),
  monotonic: () => time.monotonic(),
  after: (ms, work) => time.after(ms, work),
}

/** All clusters of a process share it, because Node can only be idle as a whole. */
export const scenario = {
  clock,
  pass,
  rush,
  /** Moves on by `ms` at once. The timers of that time run afterwards, each once. */
  jump: (ms: number) => time.jump(ms),
  isOpen: () => users > 0,
  /** Returns the function that leaves. The first user starts it at noon. */
  join(): () => void {
    if (users++ === 0) {
      time = createScenarioClock(NOON)
      passedMs = 0
      idleAtLastStep = idleMs()
      ticker = setInterval(followRealTime, TICK_MS).unref()
      process.on('beforeExit', step)
    }
    let hasLeft = false
    return () => {
      if (hasLeft) return
      hasLeft = true
      if (--users > 0) return
      clearInterval(ticker)
      process.off('beforeExit', step)
    }
  },
}
