/** `Io` of the real process. */
import { readFileSync } from 'node:fs'
import { Writable } from 'node:stream'
import { isatty } from 'node:tty'
import { fileURLToPath } from 'node:url'
import { systemClock } from '../lib/base/clock.ts'
import { AppError, toAppError } from '../lib/base/errors.ts'
import { lazy } from '../lib/base/lazy.ts'
import type { Io } from './io.ts'

// Both cli/terminal.ts and the files of the bundle lie one folder below the root.
const root = fileURLToPath(new URL('..', import.meta.url))

export const terminal = (): Io => {
  const isTTY = isatty(0) && isatty(2)
  const prompter = lazy(async () => (await import('./prompter.ts')).createPrompter())
  return {
    write: (text) => void process.stdout.write(text),
    shows: { out: isatty(1), err: isatty(2) },
    nextLine: async (prompt) => (await prompter()).next(prompt),
    isPiped: !isatty(0),
    out: (text) => void process.stdout.write(`${text}\n`),
    err: (text) => void process.stderr.write(`${text}\n`),
    input: () => (process.stdin.isTTY ? Promise.resolve('') : readAll()),
    lines: readLines,
    isTTY,
    ask: async (question, fallback) => {
      const answer = await prompt(question + (fallback ? ` [${fallback}]` : ''), isTTY, false)
      return answer.trim() || (fallback ?? '')
    },
    askHidden: (question) => prompt(question, isTTY, true),
    env: process.env,
    cwd: process.cwd(),
    root,
    version: readVersion(),
    clock: systemClock,
    onSignal: listen,
  }
}

const readVersion = () =>
  (JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as Packed).version
type Packed = { version: string }

const readAll = async () => {
  let text = ''
  process.stdin.setEncoding('utf8')
  for await (const chunk of process.stdin) text += chunk
  return text
}

/** Characters. A longer line is passed on in pieces, so that it cannot fill the memory. */
const LONGEST_LINE = 4 * 1024 * 1024

async function* readLines(): AsyncGenerator<string[]> {
  let rest = ''
  process.stdin.setEncoding('utf8')
  for await (const chunk of process.stdin) {
    const lines = (rest + chunk).split('\n')
    rest = lines.pop() ?? ''
    if (rest.length > LONGEST_LINE) {
      lines.push(rest)
      rest = ''
    }
    if (lines.length > 0) yield lines
  }
  if (rest !== '') yield [rest]
}

/** Prompts go to standard error, so that `$(…)` captures only the result. */
const prompt = async (question: string, isTTY: boolean, hidden: boolean): Promise<string> => {
  if (!isTTY)
    throw new AppError('invalid', `There is no terminal to ask on: ${question.trim()}`, {
      next: 'Pass the answer as an option, see --help.',
    })
  const { createInterface } = await import('node:readline/promises')
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() })
  const readline = createInterface({
    input: process.stdin,
    output: hidden ? silent : process.stderr,
    terminal: true,
  })
  // Not earlier: until readline has taken over, the terminal echoes what is typed.
  if (hidden) process.stderr.write(`${question} `)
  const stopped = new AbortController()
  for (const end of ['SIGINT', 'close']) readline.once(end, () => stopped.abort())
  try {
    // readline redraws the line with its prompt, so it has to know the question.
    return await readline.question(`${question} `, { signal: stopped.signal })
  } catch {
    if (!hidden) process.stderr.write('\n')
    throw new AppError('failed', 'Cancelled. Nothing was changed.', { details: CANCELLED })
  } finally {
    readline.close()
    if (hidden) process.stderr.write('\n')
  }
}

const CANCELLED = { cancelled: 'yes' }

/** Says what is left if somebody cancels a question that comes after a change. */
export const leaving = async <T>(left: string, work: () => Promise<T>): Promise<T> => {
  try {
    return await work()
  } catch (thrown) {
    if (toAppError(thrown).details?.cancelled === undefined) throw thrown
    throw new AppError('failed', `Cancelled. ${left}`)
  }
}

const listen: Io['onSignal'] = (hear) => {
  const signals = ['SIGTERM', 'SIGINT'] as const
  for (const signal of signals) process.on(signal, hear)
  return () => {
    for (const signal of signals) process.off(signal, hear)
  }
}
