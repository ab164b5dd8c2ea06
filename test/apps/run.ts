/** `npm run test:apps`: plays faults of real applications, each in a bed of its own. See README.md. */
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { availableParallelism, totalmem } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { parse } from 'yaml'
import { messageOf } from '../../lib/base/errors.ts'
import { ANSWER_MINUTES } from '../../lib/base/limits.ts'
import { noContainers } from '../support/containers.ts'
import { installPackages } from '../support/packages.ts'
import type { BootEdit } from './boot-edits.ts'
import { bundleBed, OUTPUT } from './bundle.ts'
import { makeFaults } from './damage/make-faults.ts'
import { type Fault, readFaults } from './fault-files.ts'
import { addNeeded, formatHosts, REAL_NODE, readGuests } from './guest-files.ts'
import { prepareGuests } from './layers.ts'
import { type OpenBed, openBed } from './open-bed.ts'
import { type Job, type Result, toResult } from './plan.ts'

const BYTES_PER_BED = 1.6 * 2 ** 30
const BEDS_PER_CORE = 7

const OPTIONS = {
  faults: { type: 'string' },
  damage: { type: 'string' },
  count: { type: 'string', default: '60' },
  model: { type: 'string' },
  jobs: { type: 'string' },
  keep: { type: 'boolean', default: false },
  mcp: { type: 'boolean', default: false },
  away: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
  dry: { type: 'boolean', default: false },
  boot: { type: 'boolean', default: false },
  up: { type: 'boolean', default: false },
  prepare: { type: 'boolean', default: false },
} as const

type Run = Result & { name: string }

/** Returns a function that runs at most `most` tasks at once, in the order of their arrival. */
const limitTo = (most: number) => {
  const waiting: (() => void)[] = []
  let count = 0
  return async <T>(task: () => Promise<T>): Promise<T> => {
    if (++count > most) await new Promise<void>((go) => waiting.push(go))
    return task().finally(() => {
      count--
      waiting.shift()?.()
    })
  }
}

const readWhole = (option: string, given: string): number => {
  if (!/^[1-9]\d{0,8}$/.test(given)) throw new Error(`--${option} takes a whole number from 1.`)
  return Number(given)
}

const countJobs = (given: string | undefined): number => {
  if (given !== undefined) return readWhole('jobs', given)
  return Math.max(
    1,
    Math.min(availableParallelism() * BEDS_PER_CORE, Math.floor(totalmem() / BYTES_PER_BED)),
  )
}

/** Only a fault that ends by buttons, or that its owner meant, tells anything about an owner who presses none. */
const leaveUnanswered = (fault: Fault): Fault[] => {
  if (fault.want !== 'buttons' && fault.want !== 'meant') return []
  const want = fault.want === 'meant' ? 'meant' : 'repaired'
  return [{ ...fault, isAway: true, want, withinS: fault.withinS + ANSWER_MINUTES * 60 }]
}

const formatRun = ({ name, right, clicks, downtimeS, usd, why }: Run): string =>
  `${right ? 'right' : 'WRONG'}  ${name}  (clicks: ${clicks}, down: ${downtimeS} s${usd ? `, $${usd.toFixed(2)}` : ''})  ${why.join(' ')}`.trim()

const main = async (): Promise<void> => {
  const { values, positionals: words } = parseArgs({ options: OPTIONS, allowPositionals: true })
  const folder = values.faults
    ? resolve(process.env.INIT_CWD ?? '', values.faults)
    : join(import.meta.dirname, 'faults')
  const all = readGuests([join(import.meta.dirname, 'guests'), join(folder, 'guests')])
  const damage =
    values.damage === undefined
      ? undefined
      : { seed: readWhole('damage', values.damage), count: readWhole('count', values.count) }
  const written = values.up || values.boot || damage ? [] : readFaults(folder, words, all)
  const asJob = limitTo(countJobs(values.jobs))
  const asStart = limitTo(availableParallelism())
  if (values.up && words.length === 0) throw new Error('--up needs the names of guests.')
  installPackages(['test/apps/run.ts', ...(damage ? ['test/apps/damage/survey.ts'] : [])])
  const obstacle = noContainers()
  if (obstacle) throw new Error(obstacle)
  const bundle = await bundleBed(!values.up && !values.dry && !values.boot && !values.prepare)
  const hosts = formatHosts(all)
  const prepare = (names: string[]) => prepareGuests(bundle, addNeeded(names, all), hosts)
  const start = async (names: string[], job: Job): Promise<OpenBed> => {
    const guests = await prepare(names)
    const listener =
      job.is === 'play' && (job.keep || job.mcp) ? createServer().listen(0, '127.0.0.1') : undefined
    if (listener) await once(listener, 'listening')
    const bed = openBed(bundle, { job, hosts, guests }, listener)
    await bed.started
    return bed
  }
  if (values.prepare) {
    for (const { guests } of written) await prepare(guests)
    return
  }
  if (values.up) {
    const { right, why } = await (await start(words, { is: 'up' })).result
    if (!right) throw new Error(why.join(' '))
    return console.log(`The guests are up. End them with Ctrl+C or: kill ${process.pid}`)
  }
  if (values.boot) {
    const known: BootEdit[] = parse(
      readFileSync(join(import.meta.dirname, 'boot-edits.yaml'), 'utf8'),
    )
    const edits = known.filter(
      ({ name }) => words.length === 0 || words.some((word) => name.includes(word)),
    )
    if (edits.length === 0) throw new Error('No edit has one of these words in its name.')
    const { right, why } = await (await start([REAL_NODE], { is: 'boot', edits })).result
    process.exitCode = right ? 0 : 1
    return console.log(right ? `${edits.length} passed, 0 failed` : `Wrong: ${why.join(', ')}`)
  }

  const print = values.json ? console.error : console.log
  const runJob = (names: string[], job: Job): Promise<Result> =>
    asJob(async () => (await asStart(() => start(names, job))).result)
  const read = damage ? await makeFaults({ ...damage, words, all, runJob, print }) : written
  if (damage && values.dry) return
  const faults = values.away ? read.flatMap(leaveUnanswered) : read
  const traces = join(OUTPUT, 'traces')
  mkdirSync(traces, { recursive: true })
  const play = async (fault: Fault): Promise<Run> => {
    const trace = join(traces, `${fault.name}.txt`)
    const job: Job = {
      is: values.dry ? 'dry' : 'play',
      fault,
      trace,
      keep: values.keep,
      mcp: values.mcp,
      answers: values.model && resolve(process.env.INIT_CWD ?? '', values.model),
    }
    const result = await runJob(fault.guests, job).catch((error) => toResult([messageOf(error)]))
    const run = { name: fault.name, ...result }
    print(formatRun(run))
    return run
  }
  // An installation would take the CPU from beds that run. Each fault reports a failure of its own guests.
  await Promise.allSettled(faults.map((fault) => asStart(() => prepare(fault.guests))))
  const runs = await Promise.all(faults.map(play))
  const wrong = runs.filter(({ right }) => !right).length
  if (!values.dry)
    print(
      `Falsely resolved: ${runs.filter((run) => run.falselyResolved).length}. The traces are in ${traces}.`,
    )
  print(`${runs.length - wrong} passed, ${wrong} failed`)
  if (values.json) console.log(JSON.stringify({ runs }))
  if (values.keep) print(`The beds keep running. End them with Ctrl+C or: kill ${process.pid}`)
  process.exitCode = wrong > 0 ? 1 : 0
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130))
await main().catch((error) => {
  console.error(messageOf(error))
  process.exit(2)
})
