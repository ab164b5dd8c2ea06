/** What commands use of the process: streams, environment, clock, signals. Tests pass their own. */

import type { Clock } from '../lib/base/clock.ts'
import type { ProcessVariables } from '../lib/base/config/config.ts'
import type { Cost } from '../lib/safety/accounts/password.ts'

export type Io = {
  /** Prints lines to standard output. */
  out(text: string): void
  /** Writes to standard output without a line break. */
  write(text: string): void
  /** Prints lines to standard error: questions, progress, errors. */
  err(text: string): void
  /** All of standard input; empty on a terminal. */
  input(): Promise<string>
  /** Lines from standard input, as many at a time as have arrived. */
  lines(): AsyncIterable<string[]>
  /** Standard input is a pipe, a file or closed. */
  isPiped: boolean
  /** Questions can be asked. */
  isTTY: boolean
  /** Which of the two output streams are terminals. */
  shows: { out: boolean; err: boolean }
  ask(question: string, fallback?: string): Promise<string>
  /** Reads a line with history; undefined after Ctrl-D. */
  nextLine(prompt: string): Promise<string | undefined>
  askHidden(question: string): Promise<string>
  env: ProcessVariables
  cwd: string
  /** The folder of the program. */
  root: string
  version: string
  clock: Clock
  /** Only tests lower it; no flag or variable does. */
  passwordCost?: Cost
  /** Calls `hear` for SIGTERM and SIGINT. Returns a function that stops listening. */
  onSignal(listener: (signal: string) => void): () => void
}

/** Exit codes of all commands; scripts rely on them. */
export const exit = {
  ok: 0,
  /** Failed or refused; or the command worked, but reports a problem. */
  failure: 1,
  /** Wrong arguments or invalid configuration; nothing was started. */
  usage: 2,
  /** No server runs on this data folder, or the cluster cannot be reached. */
  unreachable: 3,
} as const
