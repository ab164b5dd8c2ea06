/**
 * Builds the test files once, runs them in several worker processes, the longest first, and closes with
 * the failures and `N passed, N failed[, N skipped]`. A file that ran nothing, or never ended, is one failure:
 * uvu by itself exits 0 for a file without `.run()` and hangs on an open handle.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { buildTests, withSourcePositions } from './support/build.ts'
import { inSeconds, summariseCpu } from './support/cpu-time.ts'
import { openDurations } from './support/durations.ts'
import { failuresIn } from './support/failures.ts'
import { inLanes } from './support/lanes.ts'
import { prepareMachine } from './support/packages.ts'
import { BUILT, outputOf, programs } from './support/programs.ts'
import { CHROMIUM, missing } from './support/requirements.ts'
import { BROWSES, isLongTest, isSystemTest, testFiles } from './support/sets.ts'
import { partOf, readTurn, WHOLE_SWEEPS } from './support/sweeps.ts'
import { SCENARIO_FLAGS } from './support/v8-flags.ts'
import { createWorkers } from './support/workers.ts'

/** Only against hangs: a busy machine takes three times as long as a quiet one. */
const LIMIT_MS = 900_000
/** Most files end before optimised code pays off: 10 % less CPU. */
const V8_FLAGS = [
  ...SCENARIO_FLAGS,
  // A worker then takes up to 1 GB, and hardly ever marks its whole heap: another 5 to 10 %.
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=700',
  '--no-incremental-marking',
  '--no-flush-bytecode',
  // Later versions of V8 lack this flag.
  ...(process.version.startsWith('v20.') ? ['--interrupt-budget=2000000'] : []),
]
const here = import.meta.dirname ?? new URL('.', import.meta.url).pathname
const root = join(here, '..')
/** Below the root, where Node finds the packages. */
const output = join(root, 'dist-test')

type Outcome = {
  file: string
  passed: number
  failed: number
  skipped: number
  text: string
  ms: number
  cpuMs: number
}

const durations = openDurations(join(here, 'durations.json'), join(output, 'durations.json'))
const USAGE = `Usage: npm test -- [--all | --system] [--expected-skips PATTERN] [WORD…]
  WORD              only the files whose path contains it
  --all             also the system tests and the long ones; installs what they need
  --system          only the slower tests, with one of the long files in turn
  --expected-skips  a skip whose reason does not match the pattern is a failure`

const refuse = (why: string): never => {
  console.log(`${why}\n0 passed, 1 failed`)
  process.exit(1)
}

const readArguments = () => {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        all: { type: 'boolean' },
        system: { type: 'boolean' },
        'expected-skips': { type: 'string' },
      },
    })
  } catch {
    return refuse(USAGE)
  }
}
const { values: flags, positionals: words } = readArguments()

const turn = readTurn()
const longInTurn = flags.system ? partOf(testFiles().filter(isLongTest), Infinity) : []
if (flags.system) console.log(`TURN=${turn} takes the long file ${longInTurn}`)

const isWanted = (file: string): boolean => {
  if (words.length > 0) return words.some((word) => file.includes(word))
  if (flags.all || longInTurn.includes(file)) return true
  return !isLongTest(file) && isSystemTest(file) === Boolean(flags.system)
}

const files = durations.longestFirst(testFiles().filter(isWanted))

/** A folder of this run alone: another one may be under way. */
const buildAll = async (): Promise<string> => {
  mkdirSync(output, { recursive: true })
  const folder = mkdtempSync(join(output, 'run-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1))
  await buildTests(root, [...files, ...programs], folder)
  return folder
}

/** By the rule of the launcher, which would otherwise start the sources. */
const isBundleFresh = (): boolean => {
  const changedAt = (path: string) => statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs
  const builtAt = changedAt('dist/jarvis.js')
  if (builtAt === undefined || changedAt('dist/sources.txt') === undefined) return false
  const sources = sourceOf('dist/sources.txt').split('\n')
  return sources.every((path) => (changedAt(path) ?? Infinity) <= builtAt)
}

const mayStartProgram = (file: string): boolean =>
  file.startsWith('test/cli/') || /cli\/driver\.ts'|'jarvis'\)/.test(sourceOf(file))

/** The whole program starts three times faster from its bundle. */
const buildProgram = (): void => {
  const args = ['--import', 'tsx', 'cli/build.ts']
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' })
  if (status !== 0) console.log(`No bundle; the program is tested from its sources.\n${stderr}`)
}

const count = (text: string, label: string) =>
  [...text.matchAll(new RegExp(`^\\s*${label}:?\\s+(\\d+)`, 'gm'))].reduce(
    (sum, m) => sum + Number(m[1]),
    0,
  )

const sourceOf = (file: string): string => readFileSync(join(root, file), 'utf8')

/** A file that changes or measures its process cannot share it. A simulated scene replaces `fetch`. */
const needsOwnProcess = (file: string): boolean =>
  /process\.(env\.\w+ = |memoryUsage|getActiveResourcesInfo)/.test(sourceOf(file)) ||
  file.startsWith('test/simulate/') ||
  /from '.*\/simulate\/[\w-]+\.ts'/.test(sourceOf(file))

const hasJobScene = (file: string): boolean => /(?:job|update)-scene\.ts'/.test(sourceOf(file))

/**
 * Real containers and cables add addresses to this machine. Every Chromium on it then aborts waiting
 * requests with ERR_NETWORK_CHANGED, also those to loopback. In a namespace, apt would miss its mirror.
 */
const changesNetwork = (file: string): boolean => /realContainers|layCable/.test(sourceOf(file))

const unexpectedSkips = (text: string, skipped: number): string[] => {
  const expected = flags['expected-skips']
  if (expected === undefined) return []
  const reasons = text.match(/SKIPPED .*$/gm) ?? (skipped > 0 ? ['SKIPPED without a reason'] : [])
  return reasons.filter((reason) => !new RegExp(expected).test(reason))
}

const runFile = async (file: string): Promise<Outcome> => {
  const isAlone = !hasJobScene(file) && needsOwnProcess(file)
  const started = performance.now()
  const pool = BROWSES.test(file) ? browserWorkers : hasJobScene(file) ? sceneWorkers : workers
  let { text, code, isLate, cpuMs } = await pool.run(join(built, outputOf(file)), { isAlone })
  const total = count(text, 'Total')
  const passed = count(text, 'Passed')
  const skipped = count(text, 'Skipped')
  let failed = total - passed
  const ranNothing = total + skipped === 0
  if (ranNothing || isLate || (code !== 0 && failed === 0)) failed += 1
  if (isLate) text += `\n${file}: not ended after ${LIMIT_MS / 1000} s, killed\n`
  if (ranNothing) text += `\n${file}: ran no test (is .run() missing?)\n`
  for (const reason of unexpectedSkips(text, skipped)) {
    failed += 1
    text += `\nNot expected here: ${reason}\n`
  }
  return { file, passed, failed, skipped, text, cpuMs, ms: performance.now() - started }
}

const report = (o: Outcome) => {
  const mark = o.failed ? 'FAIL' : 'ok  '
  const skipped = o.skipped ? `, ${o.skipped} skipped` : ''
  console.log(
    `${mark} ${o.file}  ${o.passed} passed${skipped}, ${inSeconds(o.ms)}, CPU ${inSeconds(o.cpuMs)}`,
  )
  // Lines that a test prints on purpose: counts and figures worth keeping in the record.
  for (const line of o.text.match(/^(?:COUNT|SKIPPED) .*$/gm) ?? []) console.log(`     ${line}`)
  if (o.failed) console.log(withSourcePositions(o.text.trimEnd()))
}

if (files.length === 0) refuse(`No test file has ${words.join(' or ')} in its path.`)
if (process.env.CHROMIUM && missing(CHROMIUM)) refuse(`CHROMIUM names no program: ${CHROMIUM}`)
if (flags.all || flags.system) await prepareMachine(files)
const built = await buildAll()
if (files.some(mayStartProgram) && !isBundleFresh()) buildProgram()
const workerOptions = {
  args: [...V8_FLAGS, join(built, outputOf('test/support/worker.ts'))],
  cwd: root,
  env: {
    ...process.env,
    NO_COLOR: '1',
    FORCE_COLOR: '0',
    // No test leaves this machine, and each start of Node would parse them.
    NODE_EXTRA_CA_CERTS: undefined,
    [BUILT]: built,
    TURN: `${turn}`,
    [WHOLE_SWEEPS]: flags.all ? '1' : undefined,
  },
  limitMs: LIMIT_MS,
}
const workers = createWorkers(workerOptions)
/** Playwright switches on the promise hooks of its process, which slow down every later file. */
const browserWorkers = createWorkers(workerOptions)
/** Scenes of jobs all replace `fetch` in the same way, so they can share warm code. */
const sceneWorkers = createWorkers(workerOptions)
const outcomes: Outcome[] = []
const runAndReport = async (file: string) => {
  const outcome = await runFile(file)
  report(outcome)
  outcomes.push(outcome)
}
const beforeBrowsers = files.filter(changesNetwork)
const networkSettled = inLanes(beforeBrowsers, runAndReport)
await inLanes(
  files.filter((file) => !beforeBrowsers.includes(file)),
  async (file) => {
    if (BROWSES.test(file)) await networkSettled
    await runAndReport(file)
  },
)
await networkSettled
await workers.close()
await browserWorkers.close()
await sceneWorkers.close()
durations.save(Object.fromEntries(outcomes.map((o) => [o.file, Math.round(o.ms / 100) / 10])))

const sum = (pick: (o: Outcome) => number) => outcomes.reduce((n, o) => n + pick(o), 0)
const [passed, failed, skipped] = [
  sum((o) => o.passed),
  sum((o) => o.failed),
  sum((o) => o.skipped),
]
console.log(summariseCpu(outcomes))
// Again, because a long output is often read only from its end.
for (const { file, text } of outcomes.filter((o) => o.failed))
  console.log(failuresIn(file, withSourcePositions(text)))
if (words.length === 0 && !flags.all && !flags.system)
  console.log(
    `These were the ${files.length} quick files of ${testFiles().length}. Run the rest as CI does with: npm run test:system`,
  )
console.log(`${passed} passed, ${failed} failed${skipped ? `, ${skipped} skipped` : ''}`)
process.exit(failed ? 1 : 0)
