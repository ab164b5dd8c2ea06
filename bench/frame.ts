/**
 * The frame of all benchmarks. Both sides run alternately and the result is their ratio, so that
 * speed and load of the machine cancel out. Absolute values are only notes.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { copyFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { buildSync } from 'esbuild'

export const here = import.meta.dirname ?? new URL('.', import.meta.url).pathname
export const root = join(here, '..')

export type Result = {
  /** Number in the table of targets; a second target of the same line has a letter after it. */
  id: string
  what: string
  value: number
  bound: '≤' | '≥'
  target: number
  unit: string
  met: boolean
  note: string
}

export type Options = {
  /** Fewer rounds: shows that the benchmark runs, but its results mean nothing. */
  quick: boolean
  rounds: number
}

export type Line = { id: number; name: string; run(options: Options): Promise<Result[]> }

type Claim = { id: string; what: string; value: number; unit?: string; note?: string }

/** A result that must not exceed the target. */
export const atMost = (target: number, claim: Claim): Result => result(target, claim, true)
export const atLeast = (target: number, claim: Claim): Result => result(target, claim, false)

const result = (
  target: number,
  { id, what, value, unit = 'x', note = '' }: Claim,
  isSmallGood: boolean,
): Result => ({
  id,
  what,
  value: Number(value.toPrecision(4)),
  bound: isSmallGood ? '≤' : '≥',
  target,
  unit,
  met: isSmallGood ? value <= target : value >= target,
  note,
})

export const median = (figures: readonly number[]): number => quantile(figures, 0.5)

export const quantile = (figures: readonly number[], q: number): number => {
  const sorted = [...figures].sort((a, b) => a - b)
  const at = (sorted.length - 1) * q
  const low = sorted[Math.floor(at)] ?? Number.NaN
  const high = sorted[Math.ceil(at)] ?? low
  return low + (high - low) * (at - Math.floor(at))
}

/** The median of the ratios of all rounds. The two sides of a round ran one after the other. */
export const ratio = (mine: readonly number[], theirs: readonly number[]): number =>
  median(mine.map((figure, i) => figure / theirs[i]!))

/** Runs every side once per round, in changing order. Returns their values by name. */
export const alternate = async <Name extends string, Figure>(
  sides: Record<Name, () => Promise<Figure>>,
  rounds: number,
): Promise<Record<Name, Figure[]>> => {
  const names = Object.keys(sides) as Name[]
  const figures = Object.fromEntries(names.map((name) => [name, [] as Figure[]])) as Record<
    Name,
    Figure[]
  >
  for (let round = 0; round < rounds; round++)
    for (const name of round % 2 ? [...names].reverse() : names)
      figures[name].push(await sides[name]())
  return figures
}

/** Only PATH is passed on to child processes. */
export const bareEnv = (): NodeJS.ProcessEnv => ({
  PATH: process.env.PATH,
  NODE_ENV: 'production',
})

export type Helper = {
  ask<T>(what: string, details?: object): Promise<T>
  end(): Promise<void>
}

const LIMIT_MS = 120_000

const native = ['libsql', 'ssh2']
const besideBundle = ['lib/assistant/chat/persona.md', 'lib/assistant/llm/prices.yaml']
const builtAs = new Map<string, string>()

/**
 * The child as one bundled file, like the released product. tsx adds a call to every closure to
 * keep its name, which doubles the cost of small functions (decoding 800 rows: 0.38 instead of 0.18
 * ms).
 */
const built = (file: string): string => {
  const known = builtAs.get(file)
  if (known) return known
  const outdir = join(here, 'node_modules', '.built')
  const out = file.replace(/\W/g, '-')
  const outfile = join(outdir, out.concat('.mjs'))
  buildSync({
    absWorkingDir: root,
    entryPoints: [{ in: join(here, file), out }],
    outdir,
    outExtension: { '.js': '.mjs' },
    splitting: true,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    external: native,
    define: { 'import.meta.dirname': JSON.stringify(here) },
    banner: {
      js: "import { createRequire as $createRequire } from 'node:module'; const require = $createRequire(import.meta.url);",
    },
    logLevel: 'warning',
  })
  for (const file of besideBundle) copyFileSync(join(root, file), join(outdir, basename(file)))
  builtAs.set(file, outfile)
  return outfile
}

/** A child process that answers requests (see `answering`) and is killed at the end. */
export const helper = (file: string, args: string[] = []): Helper => {
  const child: ChildProcess = spawn(process.execPath, ['--expose-gc', built(file), ...args], {
    cwd: root,
    env: bareEnv(),
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  let serial = 0
  const waiting = new Map<number, { done: (value: never) => void; fail: (e: Error) => void }>()
  child.on('message', ({ id, value, error }: { id: number; value: never; error?: string }) => {
    const one = waiting.get(id)
    waiting.delete(id)
    if (error) one?.fail(new Error(`${file}: ${error}`))
    else one?.done(value)
  })
  const gone = new Promise<void>((resolve) =>
    child.once('exit', (code) => {
      for (const { fail } of waiting.values()) fail(new Error(`${file} ended with ${code}`))
      resolve()
    }),
  )
  return {
    ask: (what, details = {}) =>
      new Promise((resolve, reject) => {
        const id = ++serial
        const timer = setTimeout(() => {
          reject(new Error(`${file} did not answer "${what}" within ${LIMIT_MS / 1000} s`))
          child.kill('SIGKILL')
        }, LIMIT_MS)
        const settled = <V>(then: (value: V) => void) => {
          return (value: V) => {
            clearTimeout(timer)
            then(value)
          }
        }
        waiting.set(id, { done: settled(resolve as (value: never) => void), fail: settled(reject) })
        child.send({ id, what, ...details })
      }),
    async end() {
      child.kill('SIGKILL')
      await gone
    },
  }
}

type Question = { id: number; what: string } & Record<string, never>

/** The other end of `helper`: one function per request. */
export const answering = (answers: Record<string, (q: never) => unknown>): void => {
  process.on('message', async (question: Question) => {
    const { id, what } = question
    try {
      const answer = answers[what]
      if (!answer) throw new Error(`nobody answers "${what}"`)
      process.send?.({ id, value: (await answer(question as never)) ?? null })
    } catch (error) {
      process.send?.({ id, error: String(error) })
    }
  })
}

export const collectGarbage = (): void => (globalThis as { gc?: () => void }).gc?.()

/** Resident memory after garbage collection, bytes. */
export const rss = (): number => {
  collectGarbage()
  collectGarbage()
  return process.memoryUsage.rss()
}

/** Monotonic time that processes of one machine share, milliseconds. */
export const moment = (): number => Number(process.hrtime.bigint()) / 1e6

export const pause = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms))
