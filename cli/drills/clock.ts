/** The clock of a drill. It moves only when told to, so times do not depend on the speed of the machine. */
import type { Clock } from '../../lib/base/clock.ts'

export type ScenarioClock = Clock & {
  /** Milliseconds until the next timer is due. */
  untilNext(): number
  /** Moves on by `ms`, and runs no timer yet. */
  jump(ms: number): void
  /** Moves on by `ms`, then runs the timers that are due. */
  advance(ms: number): void
}

/** `start` in ms since 1970. */
export const createScenarioClock = (start: number): ScenarioClock => {
  const timers = new Set<{ dueAt: number; work(): void }>()
  let passed = 0
  return {
    now: () => start + passed,
    monotonic: () => passed,
    after(ms, work) {
      const timer = { dueAt: passed + Math.max(0, Math.ceil(ms)), work }
      timers.add(timer)
      return () => void timers.delete(timer)
    },
    untilNext() {
      let next = Infinity
      for (const { dueAt } of timers) next = Math.min(next, dueAt)
      return Math.max(0, next - passed)
    },
    jump(ms) {
      passed += ms
    },
    advance(ms) {
      passed += ms
      const due = [...timers].filter(({ dueAt }) => dueAt <= passed)
      for (const timer of due.sort((a, b) => a.dueAt - b.dueAt))
        if (timers.delete(timer)) timer.work()
    },
  }
}
