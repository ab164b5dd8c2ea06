/**
 * Wraps a command into one line for the remote login shell, so that it can be stopped. The line
 * prints a marker and its process id first and runs under `timeout`, which ends it even if this server is gone.
 * SSH signals do not work: OpenSSH 9.2 refuses them for root ("session signalling requires
 * privilege separation"), and closing the channel leaves the process running (both measured).
 */
import { randomBytes } from 'node:crypto'
import { AppError } from '../../base/errors.ts'

/**
 * A string is a script for `sh`; a list is a program with its arguments, which no shell interprets.
 */
export type SshCommand = string | readonly string[]

export type CommandEnv = Readonly<Record<string, string>>

export type WrappedCommand = {
  /** The line to send. */
  line: string
  /**
   * The first line of the command on standard output. On standard error, the process id follows it.
   * Everything before it comes from start-up files such as `.bashrc`.
   */
  marker: string
}

/** Seconds that `timeout` waits longer than we do, and then until it kills. */
const GRACE_S = 5

/**
 * Shells without a terminal search fewer folders than those that people use: a Synology has Docker in
 * /usr/local/bin, Ubuntu in /snap/bin, Entware in /opt/bin. They come last, so that they hide nothing.
 */
export const WIDER_PATH = `PATH="\${PATH:-/usr/bin:/bin}:/usr/local/sbin:/usr/local/bin:/snap/bin:/opt/bin"; export PATH; `

// `exec` keeps the process id. It is also the id of the process group, because sshd starts every
// command in a new session. The line also reports the login shell.
const prologue = (marker: string, limit: number) =>
  `${WIDER_PATH}printf "%s\\n" ${marker}; printf "%s%s %s\\n" ${marker} $$ "$SHELL" >&2; command -v timeout >/dev/null && exec timeout -k ${GRACE_S} ${limit} "$@"; exec "$@"`

export type StartOptions = {
  timeoutMs: number
  env?: CommandEnv | undefined
  /** The login shell is a POSIX one, so no extra `sh` is started; saves 0.6 of 4.4 ms. */
  isPosix?: boolean
}

/**
 * Wraps a command. `env` must not hold secrets, because every user of the host can read process
 * arguments; pass secrets through `input`. Throws `invalid` for arguments that no process can have.
 */
export const wrapCommand = (
  command: SshCommand,
  { timeoutMs, env = {}, isPosix = false }: StartOptions,
): WrappedCommand => {
  const marker = `jarvis-${randomBytes(6).toString('hex')}:`
  const words = typeof command === 'string' ? ['sh', '-c', command] : command
  if (words.length === 0 || words[0] === '') throw new AppError('invalid', 'The command is empty.')
  const first = prologue(marker, Math.ceil(timeoutMs / 1000) + GRACE_S)
  const settings = Object.entries(env).map(setting)
  const all = (settings.length > 0 ? ['env', ...settings, ...words] : words).map(quote).join(' ')
  return {
    marker,
    line: isPosix ? `set -- ${all}; ${first}` : `exec sh -c ${quote(first)} sh ${all}`,
  }
}

/** POSIX-compatible shells; fish and csh are not. */
export const isPosixShell = (path: string): boolean =>
  /\/(bash|dash|ash|sh|zsh|ksh|mksh)$/.test(path)

const setting = ([name, value]: [string, string]): string => {
  if (!/^[A-Za-z_]\w*$/.test(name))
    throw new AppError('invalid', `"${name}" is not a valid variable name.`)
  return `${name}=${value}`
}

/** Quotes a word for POSIX shells. */
export const quote = (word: string): string => {
  if (word.includes('\0')) throw new AppError('invalid', 'A command cannot hold a NUL character.')
  return /^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}

/**
 * Ends a process group: TERM, up to 2 s of waiting, KILL. Falls back to the process itself. No `--`
 * before the group id: dash 0.5.12 would parse it as a number.
 */
export const killCommand = (pid: number): string =>
  `exec sh -c ${quote(`
end() { kill -"$1" -${pid} 2>/dev/null || kill -"$1" ${pid} 2>/dev/null; }
end TERM || exit 0
for i in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do end 0 || exit 0; sleep 0.1; done
end KILL`)}`

/** What start-up files print can be long, such as a drawing; only its beginning is kept. */
const MAX_HELD_BYTES = 64 * 1024

/**
 * Removes the marked line and everything before it from standard output: a greeting in `.bashrc`
 * would otherwise pass for the answer of the command.
 */
export const createStartReader = (marker: string) => {
  const line = Buffer.from(`${marker}\n`)
  let greeting: Buffer = Buffer.alloc(0)
  let last: Buffer = Buffer.alloc(0)
  let hasStarted = false
  return {
    hasStarted: () => hasStarted,
    read(chunk: Buffer): Buffer {
      if (hasStarted) return chunk
      if (greeting.length < MAX_HELD_BYTES) greeting = Buffer.concat([greeting, chunk])
      last = Buffer.concat([last, chunk])
      const at = last.indexOf(line)
      if (at >= 0) {
        hasStarted = true
        return last.subarray(at + line.length)
      }
      // The line may be split between two chunks.
      last = last.subarray(-line.length)
      return Buffer.alloc(0)
    },
    /** If the command never started: what the host said instead. */
    rest: (): Buffer => (hasStarted ? Buffer.alloc(0) : greeting.subarray(0, MAX_HELD_BYTES)),
  }
}

/**
 * Removes the marked line from standard error and reads the process id and the login shell from it.
 * Output of start-up files before it is kept.
 */
export const createMarkerReader = (marker: string) => {
  let held: Buffer | undefined = Buffer.alloc(0)
  let pid: number | undefined
  let shell = ''
  return {
    pid: () => pid,
    /** Path of the login shell; empty until it is known. */
    shell: () => shell,
    read(chunk: Buffer): Buffer {
      if (!held) return chunk
      held = Buffer.concat([held, chunk])
      const at = held.indexOf(marker)
      const end = at < 0 ? -1 : held.indexOf(10, at)
      if (end < 0) return held.length > MAX_HELD_BYTES ? this.rest() : Buffer.alloc(0)
      const report = held.subarray(at + marker.length, end).toString('latin1')
      const [, digits, path = ''] = /^(\d{1,10})(?: (.*))?$/.exec(report) ?? []
      pid = Number(digits) > 1 ? Number(digits) : undefined
      shell = path
      const before = held.subarray(0, at)
      const after = held.subarray(end + 1)
      held = undefined
      return Buffer.concat([before, after])
    },
    /** Returns what is still held back at the end of the output. */
    rest(): Buffer {
      const left = held ?? Buffer.alloc(0)
      held = undefined
      return left
    },
  }
}
