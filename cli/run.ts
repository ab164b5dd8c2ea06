/** Picks the command, parses its arguments and turns errors into a message and an exit code. */

import { versionWithCommit } from '../lib/base/config/build.ts'
import { type AppError, errorText, toAppError } from '../lib/base/errors.ts'
import { nearest } from '../lib/base/suggest.ts'
import { helpOf, readArgs } from './command.ts'
import { commands } from './commands.ts'
import { exit, type Io } from './io.ts'

/** Runs a command line (without node and script). Returns the exit code. */
export const runCommand = (argv: string[], io: Io): Promise<number> =>
  reportErrors(argv, io, () => dispatch(argv, io))

/** Prints what `work` throws, and returns the exit code for it. */
export const reportErrors = async (
  argv: string[],
  io: Io,
  work: () => Promise<number>,
): Promise<number> => {
  const json = argv.includes('--json')
  try {
    return await work()
  } catch (thrown) {
    const error = toAppError(thrown)
    if (json) io.out(JSON.stringify({ error: errorAsJson(error) }))
    else io.err(`jarvis: ${errorText(error)}`)
    if (error !== thrown && io.env.JARVIS_DEBUG) io.err((thrown as Error)?.stack ?? '')
    return exitCodeOf(error)
  }
}

const dispatch = async (argv: string[], io: Io): Promise<number> => {
  const named = argv[0] !== undefined && !argv[0].startsWith('-')
  if (!named && argv.includes('--version')) return print(io, versionWithCommit(io.version, io.root))
  if (!named && (argv.includes('--help') || argv.includes('-h'))) return print(io, overview(io))
  const name = named ? argv[0]! : 'serve'
  if (name === 'help') return print(io, overview(io))
  const entry = Object.hasOwn(commands, name) ? commands[name] : undefined
  if (!entry) return unknownCommand(name, io)
  const { command } = await entry.load()
  const rest = (named ? argv.slice(1) : argv).map((word) => (word === '-h' ? '--help' : word))
  const args = readArgs(command, rest)
  if (args.values.help)
    return print(io, command.help?.(args) ?? helpOf(name, entry.summary, command))
  return command.run(args, io)
}

const print = (io: Io, text: string) => {
  io.out(text)
  return exit.ok
}

const unknownCommand = (name: string, io: Io) => {
  const suggestion = nearest(name, Object.keys(commands))
  io.err(
    `jarvis: There is no command "${name}".${suggestion ? ` Did you mean "${suggestion}"?` : ''}`,
  )
  io.err(`Commands: ${Object.keys(commands).join(' ')}. For more: jarvis --help`)
  return exit.usage
}

const overview = (io: Io) => {
  const width = Math.max(...Object.keys(commands).map((name) => name.length))
  return [
    `Jarvis ${io.version}: a command centre for a Proxmox VE cluster.`,
    '',
    'Usage: jarvis [COMMAND] [OPTIONS]',
    '',
    ...Object.entries(commands).map(([name, { summary }]) => `  ${name.padEnd(width)}  ${summary}`),
    '',
    'Every command accepts --help and --json.',
    'Exit codes: 0 success · 1 failed, refused, or problems found · 2 wrong arguments or configuration ·',
    '            3 no server is running on this data folder, or the cluster cannot be reached.',
    'Environment: JARVIS_CONFIG (jarvis.yaml) · JARVIS_DATA (data/) · JARVIS_HOST · JARVIS_PORT ·',
    '             JARVIS_URL · JARVIS_HOSTS · JARVIS_PROXIES · JARVIS_RUNS_IN ·',
    '             JARVIS_LAB=1 (simulated cluster) · JARVIS_SETUP=1 (set-up in the browser).',
  ].join('\n')
}

const errorAsJson = ({ kind, message, next, details }: AppError) => ({
  kind,
  message,
  next,
  details,
})

/** The exit code for an error, see `exit`. */
export const exitCodeOf = ({ kind }: AppError): number => {
  if (kind === 'invalid') return exit.usage
  if (kind === 'unreachable' || kind === 'timeout') return exit.unreachable
  return exit.failure
}
