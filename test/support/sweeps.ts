/**
 * A sweep asserts the same of many cases. `npm test -- --all` plays every case. The other commands play a
 * part of the costliest sweeps, because CI has 15 minutes on two cores. The part moves on with each commit.
 */
import { spawnSync } from 'node:child_process'

export const WHOLE_SWEEPS = 'WHOLE_SWEEPS'

export const isWhole = process.env[WHOLE_SWEEPS] === '1'

/** The number of commits, unless `TURN` repeats another run. 0 without a repository. */
export const readTurn = (): number =>
  Number(
    process.env.TURN ??
      spawnSync('git', ['rev-list', '--count', 'HEAD'], { cwd: import.meta.dirname }).stdout,
  ) || 0

/** One in `step` of the cases, and at least one. */
export const partOf = <Case>(cases: readonly Case[], step: number): Case[] => {
  const first = readTurn() % Math.min(step, cases.length)
  return cases.filter((_, i) => isWhole || i % step === first)
}
