/** `npm run test:real -- simulate`: plays seeded histories in several processes. See docs/development/simulation.md. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { buildTests } from '../support/build.ts'
import { outputOf } from '../support/programs.ts'
import { SCENARIO_FLAGS } from '../support/v8-flags.ts'
import { listIdleJudges } from './judges.ts'
import { summariseDowntime } from './liveness/summary.ts'
import { nonsense, stepsIn } from './nonsense.ts'
import { summaryOf } from './outages/summary.ts'

const USAGE = `Usage: npm run test:real -- simulate [options]
  --histories N   how many to play (200)
  --first N       the first seed (1)
  --seed N,N…     only these seeds
  --weeks N       in place of histories, so many weeks of a schedule over 30 guests
  --outages       histories of outages, in place of those of restores and updates
  --liveness      histories of faults that last until the right step is taken
  --away          with --liveness: a typo that Jarvis may revert when nobody answers
  --at-work       with --liveness: in each history, the owner works in the failing guest
  --zfs           all guests are on ZFS, where other tools take and hold snapshots
  --limit N       seconds after which a history counts as endless (60; 60 for each week)
  --trace         print all that happens; of a failure, in its shortest history
  --nonsense      play each again with nonsense for all wording, and compare what Jarvis does
  --processes N   how many run at once (one for each core)
  --shrink N      seconds to shorten the first failure of each rule (30)
  --reasons       also count the reasons of refusals and failed jobs`

/** libsql frees a closed database late, so a process is replaced after so many histories. */
const HISTORIES_A_PROCESS = 250

/** A shorter run may by chance have no case for a judge. */
const FULL_RUN = { histories: 100, weeks: 4 }

const V8_FLAGS = [...SCENARIO_FLAGS, '--min-semi-space-size=32']

const fail = (text: string): never => {
  console.error(`${text}\n${USAGE}`)
  process.exit(2)
}

const readOptions = () => {
  const number = (usual: number) => ({ type: 'string', default: `${usual}` }) as const
  const options = {
    histories: number(200),
    first: number(1),
    processes: number(availableParallelism()),
    shrink: number(30),
    limit: number(60),
    outages: { type: 'boolean' },
    liveness: { type: 'boolean' },
    away: { type: 'boolean' },
    'at-work': { type: 'boolean' },
    zfs: { type: 'boolean' },
    seed: { type: 'string' },
    weeks: { type: 'string' },
    nonsense: { type: 'boolean' },
    trace: { type: 'boolean' },
    reasons: { type: 'boolean' },
  } as const
  try {
    return parseArgs({ options }).values
  } catch (error) {
    return fail(error.message)
  }
}

const whole = (name: string, text: string, least: number): number =>
  /^\d+$/.test(text) && Number(text) >= least
    ? Number(text)
    : fail(`--${name} needs a whole number from ${least} on, not "${text}".`)

const options = readOptions()
const first = whole('first', options.first, 0)
const weeks = options.weeks && whole('weeks', options.weeks, 1)
const seeds =
  options.seed?.split(',').map((seed) => whole('seed', seed, 0)) ??
  Array.from({ length: weeks ? 1 : whole('histories', options.histories, 1) }, (_, i) => first + i)
const processes = whole('processes', options.processes, 1)
const shrinkMs = whole('shrink', options.shrink, 0) * 1000
const limitMs = whole('limit', options.limit, 1) * 1000 * (weeks || 1)
if ([weeks, options.outages, options.liveness, options.zfs].filter(Boolean).length > 1)
  fail('--weeks, --outages, --liveness and --zfs exclude each other.')
if (options['at-work'] && !options.liveness) fail('--at-work needs --liveness.')
if (options.away && !options.liveness) fail('--away needs --liveness.')
/** The other kinds of history are not drawn in a way that can be shortened. */
const isPlayedAsDrawn = options.outages || options.liveness || options.zfs

/** A bundle starts and runs faster than the sources, and does not change while they are edited. */
const buildWorker = async (plugins = []): Promise<string> => {
  const [root, source] = [join(import.meta.dirname, '..', '..'), 'test/simulate/worker.ts']
  mkdirSync(join(root, 'dist-test'), { recursive: true })
  const folder = mkdtempSync(join(root, 'dist-test', 'simulate-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
  await buildTests(root, [source], folder, plugins)
  return join(folder, outputOf(source))
}
let program = await buildWorker()

const crashOf = (rule: string, text: string) => ({
  violation: { property: 'crash', rule, text },
  lines: [],
  trace: [],
})

const startWorker = async () => {
  const child = fork(program, { execArgv: V8_FLAGS })
  const died = once(child, 'exit').then(([code, signal]) => [
    child.killed
      ? crashOf('endless', 'The history does not end.')
      : crashOf('exit', `The process ended with ${code ?? signal}.`),
  ])
  const answer = async () => (await Promise.race([once(child, 'message'), died]))[0]
  if ((await answer()) !== 'ready') process.exit(2)
  // A worker in an endless loop runs no timer, so the limit is kept here.
  const play = (task) => {
    const timer = setTimeout(() => child.kill('SIGKILL'), limitMs + (task.shrinkMs ?? 0))
    child.send({
      ...task,
      hasTrace: options.trace || options.nonsense,
      isJudged: !options.nonsense,
    })
    return answer().finally(() => clearTimeout(timer))
  }
  return { child, play, played: 0 }
}

/** Calls `onResult` for each task, in the order of their ends. */
const runAll = (tasks, onResult) => {
  const waiting = [...tasks]
  const lane = async () => {
    let worker: Awaited<ReturnType<typeof startWorker>> | undefined
    for (let task = waiting.shift(); task; task = waiting.shift()) {
      if (!worker?.child.connected || worker.child.killed) worker = await startWorker()
      onResult({ seed: task.seed, ...(await worker.play(task)) })
      worker.played += 1
      const isDone = worker.played >= HISTORIES_A_PROCESS || waiting.length === 0
      if (isDone && worker.child.connected) worker.child.disconnect()
    }
  }
  return Promise.all(Array.from({ length: processes }, lane))
}

const printHistory = ({ seed, violation, lines, trace }) => {
  const verdict = violation ? `${violation.property}: ${violation.text}` : 'no violation'
  console.log(
    [`\nSeed ${seed}, ${verdict}`, ...lines.map((line) => `  ${line}`), ...trace].join('\n'),
  )
}

const tasks = seeds.map((seed) => ({
  seed,
  weeks,
  isOutage: options.outages,
  isLiveness: options.liveness,
  isAway: options.away,
  isAtWork: options['at-work'],
  isZfs: options.zfs,
}))

const compareWithNonsense = async (): Promise<number> => {
  const expected = new Map<number, string[]>()
  await runAll(tasks, ({ seed, trace }) => expected.set(seed, stepsIn(trace)))
  program = await buildWorker([nonsense])
  let different = 0
  await runAll(tasks, ({ seed, trace, violation }) => {
    const [before, now] = [expected.get(seed), stepsIn(trace)]
    const at = [...before, undefined].findIndex((step, i) => step !== now[i])
    if (at < 0 && !violation) return
    different += 1
    console.log(`Seed ${seed}: "${before[at]}" became "${now[at]}". ${violation?.text ?? ''}`)
  })
  const steps = [...expected.values()].flat().length
  console.log(`${seeds.length} histories with ${steps} steps and alerts, ${different} different.`)
  return different > 0 ? 1 : 0
}
if (options.nonsense) process.exit(await compareWithNonsense())

const began = performance.now()
const totals = new Map<string, number>()
const failures = []
let ended = 0
await runAll(tasks, (result) => {
  for (const [name, count] of Object.entries(result.counts ?? {}))
    totals.set(name, (totals.get(name) ?? 0) + count)
  if (result.violation) {
    failures.push(result)
    console.log(`Seed ${result.seed} fails: ${result.violation.text}`)
    if (options.trace && isPlayedAsDrawn) printHistory(result)
  } else if (options.trace) printHistory(result)
  ended += 1
  if (ended % 100 === 0) console.log(`${ended} histories, ${failures.length} with a violation`)
})
const took = Math.round((performance.now() - began) / 1000)

console.log('\nCoverage')
for (const name of [...totals.keys()].sort())
  if (options.reasons || !/^(?:refusal|failure|named|first alert): /.test(name))
    console.log(`${String(totals.get(name)).padStart(7)}  ${name}`)

const byRule = new Map<string, typeof failures>()
for (const failure of failures.sort((a, b) => a.lines.length - b.lines.length || a.seed - b.seed)) {
  const name = `${failure.violation.property}, ${failure.violation.rule}`
  byRule.set(name, [...(byRule.get(name) ?? []), failure])
}
const examples = [...byRule.values()].map(([shortest]) => shortest)
const canShrink = ({ violation }) =>
  shrinkMs > 0 && !weeks && !isPlayedAsDrawn && violation.rule !== 'endless'
if (!(options.trace && isPlayedAsDrawn))
  examples.filter((one) => !canShrink(one)).forEach(printHistory)
await runAll(
  examples.filter(canShrink).map(({ seed, violation }) => ({ seed, violation, shrinkMs })),
  printHistory,
)
const summary = options.outages ? summaryOf(totals) : undefined
if (summary) console.log(`\n${summary.text}`)
if (options.liveness && !options.away) console.log(`\n${summariseDowntime(totals)}`)

console.log()
for (const [name, all] of byRule)
  console.log(
    `${name}: ${all.length}, with the seeds ${all
      .map(({ seed }) => seed)
      .slice(0, 12)
      .join(',')}`,
  )
const kind = (['away', 'weeks', 'outages', 'liveness', 'zfs'] as const).find(
  (name) => options[name],
)
const idle = listIdleJudges(kind ?? 'requests', totals)
if (idle.length > 0) console.log(`These judges have judged nothing: ${idle.join(', ')}.`)
const isUnjudged =
  idle.length > 0 && (seeds.length >= FULL_RUN.histories || weeks >= FULL_RUN.weeks)
console.log(`${seeds.length} histories in ${took} s, ${failures.length} with a violation.`)
process.exitCode = failures.length > 0 || isUnjudged || summary?.hasTooManyUnknowns ? 1 : 0
