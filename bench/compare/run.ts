/** Measures Jarvis beside Pulse and PegaProx. docs/figures.md describes the method. */
import { writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { messageOf } from '../../lib/base/errors.ts'
import { isolate } from './isolate.ts'
import { FULL, measureTogether, QUICK } from './measure.ts'
import { jarvis, pegaprox, pulse } from './programs.ts'
import { type Run, report } from './report.ts'

const USAGE = `npm run bench:peers -- [--pulse BINARY] [--pegaprox FOLDER [--python PROGRAM]]
  [--guests 30|800] [--runs N] [--quick] [--disk-minutes N] [--json FILE]`

const readOptions = () => {
  const text = { type: 'string' } as const
  const { values } = parseArgs({
    options: {
      pulse: text,
      pegaprox: text,
      python: { ...text, default: 'python3' },
      guests: text,
      runs: text,
      json: text,
      'disk-minutes': text,
      quick: { type: 'boolean', default: false },
    },
  })
  const { quick, guests, python, runs = quick ? '1' : '3' } = values
  if (guests !== undefined && !['30', '800'].includes(guests))
    throw new Error(`--guests is 30 or 800.\n${USAGE}`)
  if (!/^[1-9]\d*$/.test(runs)) throw new Error(`--runs is a whole number from 1.\n${USAGE}`)
  const windows = quick ? QUICK : FULL
  const minutes = values['disk-minutes']
  if (minutes !== undefined && !(Number(minutes) > 0 && Number(minutes) % 5 === 0))
    throw new Error(`--disk-minutes is a multiple of 5.\n${USAGE}`)
  // npm runs a script in the folder of the package.
  const path = (given: string) => resolve(process.env.INIT_CWD ?? '.', given)
  return {
    quick,
    windows: minutes ? { ...windows, disk: Number(minutes) * 60 } : windows,
    sizes: guests ? [Number(guests)] : [30, 800],
    rounds: Number(runs),
    json: values.json && path(values.json),
    programs: [
      jarvis,
      ...(values.pulse ? [pulse(path(values.pulse))] : []),
      ...(values.pegaprox
        ? [pegaprox(path(values.pegaprox), python.includes('/') ? path(python) : python)]
        : []),
    ],
  }
}

const main = async (): Promise<boolean> => {
  const { quick, windows, sizes, rounds, json, programs } = readOptions()
  const folder = await isolate()
  const machine = `Node ${process.version}, ${cpus().length} × ${cpus()[0]?.model}`
  const runs: Run[] = []
  const keep = () =>
    json && writeFileSync(json, `${JSON.stringify({ machine, windows, runs }, null, 1)}\n`)
  keep()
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
      }
    }
  if (runs.length === 0) return false
  const { text, isMet } = report(runs)
  console.log(`${text}\n\n${machine}.`)
  if (quick) console.log('With --quick the windows are too short for these figures to be quoted.')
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
