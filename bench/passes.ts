/** Runs lines in passes, and sums up their results. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { atLeast, atMost, here, median, type Options, type Result } from './frame.ts'

/** One run of a line. It has no results if it failed. */
export type Outcome = { file: string; results?: Result[] | undefined; ms: number }

/** `value` is the median of `values`. `failures` counts the runs that gave none. */
export type Summary = Result & { values: number[]; failures: number }

/**
 * Runs each file once, in a new process: lines share measurements and warm up code, which must not
 * carry over to the next pass. A line that ends the process has failed, and the rest get a new one.
 */
export const runPass = async (
  files: readonly string[],
  options: Options,
  report: (outcome: Outcome) => void,
): Promise<void> => {
  const left = [...files]
  while (left.length > 0) {
    const child = fork(join(here, 'pass.ts'), [JSON.stringify(options), ...left], {
      execArgv: ['--import', 'tsx'],
      serialization: 'advanced',
    })
    child.on('message', (outcome: Outcome) => {
      left.shift()
      report(outcome)
    })
    await once(child, 'close')
    const crashed = left.shift()
    if (crashed) report({ file: crashed, ms: 0 })
  }
}

/** One summary for each id, from all runs of one line. The note is that of the middle run. */
export const summarise = (runs: readonly Outcome[]): Summary[] => {
  const results = runs.flatMap((run) => run.results ?? [])
  return [...new Set(results.map(({ id }) => id))].map((id) => {
    const sorted = results.filter((r) => r.id === id).sort((a, b) => a.value - b.value)
    const values = sorted.map(({ value }) => value)
    const middle = sorted[Math.floor(sorted.length / 2)]!
    const judge = middle.bound === '≤' ? atMost : atLeast
    const result =
      sorted.length % 2 ? middle : judge(middle.target, { ...middle, value: median(values) })
    return { ...result, values, failures: runs.length - values.length }
  })
}
