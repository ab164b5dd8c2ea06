/**
 * Commands that probes run on nodes. Each is a fixed text, changes nothing, and its output is reduced to
 * numbers, states and names. Only a line that is not understood gets further, for a bug report.
 */

import { AppError } from '../../base/errors.ts'
import { quoteForReport } from '../../base/not-understood.ts'
import { nodeMachine, runOn } from '../machine.ts'
import type { Ssh } from '../ssh/ssh.ts'

export type ProbeCommand<T> = {
  /** A script for `sh`. Ends with an error if the answer would be incomplete. */
  script: string
  /** Throws `failed` if the output is incomplete or unknown. */
  parse(output: string): T
}

/** The last line of every probe. Without it, no output and "nothing is wrong" would look the same. */
export const END = '== end\n'

export const unreadable = (program: string, line?: string): AppError =>
  new AppError('failed', `Jarvis does not understand the output of ${program}.`, {
    next:
      line === undefined
        ? 'Please report that, with the version of the program.'
        : quoteForReport(line),
  })

/** Ends a script with an error that `runProbe` explains. */
export const giveUp = (how: 'missing' | 'failed', program: string): string =>
  `{ echo '== ${how} ${program}'; exit 3; }`

const failureOf = (node: string, code: number | null, output: string): AppError => {
  const [, how, program] = /^== (missing|failed) ([\w-]{1,32})$/m.exec(output) ?? []
  if (!how) return new AppError('failed', `The command on ${node} failed with code ${code}.`)
  return how === 'missing'
    ? new AppError('failed', `${program} is not installed on ${node}.`, {
        next: `Install the package that contains ${program}.`,
      })
    : new AppError('failed', `${program} failed on ${node}.`, {
        next: `Run ${program} there to see why.`,
      })
}

type Definition<T> = ProbeCommand<T> & {
  /** For errors: `mdstat`, `apt`. */
  program: string
  /** Every line that is not empty must match. Leave it out if `parse` checks the format. */
  lines?: RegExp
}

/** Runs the script in the C locale, and parses only output that is complete and known. */
export const probeCommand = <T>({
  program,
  script,
  lines,
  parse,
}: Definition<T>): ProbeCommand<T> => ({
  script: `export LC_ALL=C; (\n${script}\n) && echo '${END.trim()}'`,
  parse(output) {
    if (!`\n${output}`.endsWith(`\n${END}`)) throw unreadable(program)
    const body = output.slice(0, -END.length)
    const strange = lines && body.split('\n').find((line) => line !== '' && !lines.test(line))
    if (strange) throw unreadable(program, strange)
    return parse(body)
  },
})

type Schedule = {
  /** As long as the news can wait, in ms. */
  every: number
  /** How long it may take, in ms. Default: 15 s. */
  limit?: number
  /** It reads a log. A runbook of the owner for what only a log tells starts only on a click. */
  readsLog: boolean
}

/** A command that runs on each node again and again. `name`: in camel case, shown by `jarvis doctor`. */
export type OwnProbe<T> = ProbeCommand<T> & Schedule & { name: string }

export const defineProbe = <T>(probe: Definition<T> & OwnProbe<T>): OwnProbe<T> => ({
  ...probe,
  ...probeCommand(probe),
})

/** The part of `Ssh` that probes need. */
export type SshAccess = Pick<Ssh, 'exec'> & Partial<Pick<Ssh, 'publicKeys'>>

/** Returns the output; throws if the command did not run to its end. */
export const runProbe = async (
  ssh: SshAccess,
  node: string,
  script: string,
  timeoutMs: number,
): Promise<string> => {
  const { stdout, code, lost, timedOut } = await runOn(ssh, nodeMachine(node), {
    script,
    timeoutMs,
  })
  if (timedOut)
    throw new AppError('timeout', `${node} did not answer within ${timeoutMs / 1000} s.`)
  if (lost) throw new AppError('unreachable', `The connection to ${node} was lost.`)
  if (code !== 0) throw failureOf(node, code, stdout)
  return stdout
}

/** Reduces a name to letters, digits and `._/@-`. */
export const plainName = (text: string): string => text.slice(0, 64).replace(/[^\w./@-]/g, '_')

/** The first group of every match. */
export const matches = (output: string, pattern: RegExp): string[] =>
  [...output.matchAll(pattern)].map((match) => match[1] ?? '')
