/** Measures Jarvis beside Pulse and PegaProx. docs/development/benchmarks.md describes the method. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { messageOf } from '../../lib/base/errors.ts'
import { missing, WHOLE_CHROMIUM } from '../../test/support/requirements.ts'
import { root } from '../frame.ts'
import { isolate } from './isolate.ts'
import { readOptions, USAGE } from './options.ts'
import { type Run, report } from './report.ts'

const main = async (): Promise<boolean> => {
  const options = readOptions(process.argv.slice(2))
  if (!options) {
    console.log(USAGE)
    return true
  }
  const { quick, windows, sizes, rounds, json, programs } = options
  const folder = await isolate()
  const lack = missing(WHOLE_CHROMIUM)
  if (lack) throw new Error(`The comparison needs a browser, but ${lack}.`)
  // Playwright takes seconds to load, and the outer process never needs it.
  const { measureTogether } = await import('./measure.ts')
  execFileSync(process.execPath, ['--import', 'tsx', 'cli/build.ts'], { cwd: root, stdio: 'pipe' })
  const machine = `Node ${process.version}, ${cpus().length} × ${cpus()[0]?.model}`
  const runs: Run[] = []
  const keep = () =>
    json && writeFileSync(json, `${JSON.stringify({ machine, windows, runs }, null, 1)}\n`)
  let hasFailed = false
  for (let round = 1; round <= rounds; round++)
    for (const guests of sizes) {
      const say = (text: string) =>
        console.error(
          `${new Date().toISOString().slice(11, 19)} ${guests} guests, run ${round} of ${rounds}: ${text}`,
        )
      try {
        runs.push(await measureTogether(programs, { guests, windows, folder, say }))
        keep()
      } catch (error) {
        hasFailed = true
        say(`failed. ${messageOf(error)}`)
        if (runs.length === 0) return false
      }
    }
  if (quick) {
    if (!hasFailed) console.log('The comparison works. For figures, run it without --quick.')
    return !hasFailed
  }
  const { text, isMet } = report(runs)
  console.log(`${text}\n\n${machine}.`)
  return isMet && !hasFailed
}

process.exit(
  await main().then(
    (isGood) => (isGood ? 0 : 1),
    (error) => {
      console.error(messageOf(error))
      return 1
    },
  ),
)
