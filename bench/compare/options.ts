/** The command line of `npm run bench -- peers`. */
import { spawnSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { messageOf } from '../../lib/base/errors.ts'
import { formerJarvis, jarvis, type Program, pegaprox, pulse } from './programs.ts'

/** Seconds. `disk` starts after the warm-up, and spans whole cycles of five minutes. */
export const FULL = { warmUp: 180, idle: 120, settle: 10, viewer: 120, faults: 200, disk: 600 }
export const QUICK = { warmUp: 20, idle: 10, settle: 2, viewer: 10, faults: 90, disk: 0 }

export const USAGE = `npm run bench -- peers [OPTIONS]

  --pulse FILE       the program of Pulse
  --pegaprox FOLDER  a checkout of PegaProx
  --python PROGRAM   a Python with the packages of PegaProx (default: python3)
  --former FOLDER    a built checkout of an earlier release of Jarvis
  --guests 30|800    only this size
  --runs N           runs of 13 minutes with each size (default: 3)
  --disk-minutes N   count disk writes for so long, a multiple of 5 (default: 10)
  --json FILE        write the figures and alerts of each run
  --quick            one short run, which only shows that the comparison works`

const text = { type: 'string' } as const
const flag = { type: 'boolean', default: false } as const

const parse = (args: string[]) => {
  try {
    return parseArgs({
      args,
      options: {
        pulse: text,
        pegaprox: text,
        python: { ...text, default: 'python3' },
        former: text,
        guests: text,
        runs: text,
        json: text,
        'disk-minutes': text,
        quick: flag,
        help: flag,
      },
    }).values
  } catch (error) {
    throw new Error(`${messageOf(error)}\n${USAGE}`)
  }
}

/** npm runs a script in the folder of the package. */
const path = (given: string): string => resolve(process.env.INIT_CWD ?? '.', given)

const demand = (isGood: unknown, otherwise: string): void => {
  if (!isGood) throw new Error(otherwise)
}

/** Without its bundle, a checkout runs from its sources and needs more memory. */
const formerAt = (folder: string): Program => {
  const isBuilt = existsSync(join(folder, 'dist/jarvis.js'))
  demand(isBuilt, `--former: ${folder} has no dist/jarvis.js. Run "npm run build" there.`)
  return formerJarvis(folder)
}

const pulseAt = (file: string) => {
  const found = statSync(file, { throwIfNoEntry: false })
  demand(found?.isFile() && found.mode & 0o111, `--pulse: ${file} is not an executable file.`)
  return pulse(file)
}

const pegaproxAt = (folder: string, python: string) => {
  const entry = 'pegaprox_multi_cluster.py'
  demand(existsSync(join(folder, entry)), `--pegaprox: ${folder} has no ${entry}.`)
  const { error, status } = spawnSync(python, ['-c', 'import flask'])
  demand(!error, `--python: ${python} cannot be started.`)
  demand(status === 0, `--python: ${python} lacks the packages of ${folder}/requirements.txt.`)
  return pegaprox(folder, python)
}

/** Undefined for `--help`. Throws a sentence that names the wrong option. */
export const readOptions = (args: string[]) => {
  const values = parse(args)
  if (values.help) return undefined
  const { quick, guests, python, runs = quick ? '1' : '3', 'disk-minutes': minutes } = values
  demand(guests === undefined || ['30', '800'].includes(guests), '--guests is 30 or 800.')
  demand(/^[1-9]\d*$/.test(runs), '--runs is a whole number from 1.')
  demand(
    minutes === undefined || (Number(minutes) > 0 && Number(minutes) % 5 === 0),
    '--disk-minutes is a multiple of 5.',
  )
  const json = values.json && path(values.json)
  if (json) demand(existsSync(dirname(json)), `--json: there is no folder ${dirname(json)}.`)
  const windows = quick ? QUICK : FULL
  return {
    quick,
    json,
    windows: minutes ? { ...windows, disk: Number(minutes) * 60 } : windows,
    sizes: guests ? [Number(guests)] : [30, 800],
    rounds: Number(runs),
    programs: [
      jarvis,
      ...(values.former ? [formerAt(path(values.former))] : []),
      ...(values.pulse ? [pulseAt(path(values.pulse))] : []),
      ...(values.pegaprox
        ? [pegaproxAt(path(values.pegaprox), python.includes('/') ? path(python) : python)]
        : []),
    ],
  }
}
