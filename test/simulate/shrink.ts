/** Finds a short history that violates the same rule as that of a seed. */
import fc from 'fast-check'
import { drawing, type History, histories, historyOf } from './history.ts'
import { play } from './play.ts'
import type { Violation } from './scene.ts'

const without = <T>(list: T[], index: number): T[] => list.toSpliced(index, 1)

/** fast-check shrinks episodes, which keep their request. This drops any single step or trait. */
const shorterThan = ({ traits, steps }: History): History[] => [
  ...steps.map((_, i) => ({ traits, steps: without(steps, i) })).reverse(),
  ...traits.map((_, i) => ({ traits: without(traits, i), steps })),
]

const sizeOf = ({ traits, steps }: History): number => traits.length + steps.length

/** A history ends at its first violation, so the steps after these do not matter. */
const stepsIn = (counts: Record<string, number>): number =>
  Object.entries(counts).reduce((sum, [name, n]) => sum + (name.startsWith('step ') ? n : 0), 0)

export const shrink = async (seed: number, found: Violation, limitMs: number) => {
  const end = performance.now() + limitMs
  const results = new Map<string, boolean>()
  let best = { history: historyOf(seed), violation: found }
  const fails = async (history: History, until: number): Promise<boolean> => {
    const key = JSON.stringify(history)
    if (results.has(key) || performance.now() > until) return results.get(key) ?? false
    const { violation, counts } = await play(history)
    const isSame = violation?.rule === found.rule
    results.set(key, isSame)
    const played = { ...history, steps: history.steps.slice(0, stepsIn(counts)) }
    if (isSame && sizeOf(played) <= sizeOf(best.history)) best = { history: played, violation }
    return isSame
  }

  await fails(best.history, end)
  const holds = async (history: History) => !(await fails(history, end - limitMs / 2))
  await fc.check(fc.asyncProperty(histories, holds), drawing(seed))
  let candidates = shorterThan(best.history)
  while (candidates.length > 0)
    if (await fails(candidates.shift(), end)) candidates = shorterThan(best.history)
  return best
}
