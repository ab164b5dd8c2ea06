/**
 * Runs an agent in an environment, detached from SSH: when the connection or this server is gone, it
 * goes on, and its output waits in a file. Each function is one short command over SSH; all can be
 * repeated.
 */
import { AppError } from '../../base/errors.ts'
import { DETACH, type Piece, toPiece } from '../../cluster/detach.ts'
import type { ExecResult } from '../../cluster/ssh/exec.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'

/** Where a process runs: the SSH host, and a name for its folder. */
export type ProcessRef = { host: string; name: string }

export type Launch = {
  /** A path as the shell reads it; `~` is the home of the user. Created if it is missing. */
  folder: string
  args: readonly string[]
  /** Secrets may be in here: they are sent on standard input, and deleted as soon as they are read. */
  env: Readonly<Record<string, string>>
  /** What it reads first. */
  input: string
  /** Its MCP servers, as JSON. They may hold keys, so they are no argument. */
  mcp?: string | undefined
  /** A certificate authority that it trusts besides the usual ones, as PEM. */
  authority?: string | undefined
}

export type Runner = {
  /** Starts the process; does nothing if it was started before. Throws `failed`, and like `Ssh.exec`. */
  start(ref: ProcessRef, launch: Launch): Promise<void>
  hasStarted(ref: ProcessRef): Promise<boolean>
  /**
   * Output from an offset (bytes) on. Waits up to 10 s for some. Throws `not-found` if there was no such
   * process, and like `Ssh.exec`.
   */
  read(ref: ProcessRef, offset: number, signal?: AbortSignal): Promise<Piece>
  /** Bytes from an offset to the next line feed, or to the end of the output. */
  restOfLine(ref: ProcessRef, offset: number): Promise<number>
  /** Writes to its standard input. Throws `conflict` if it has ended. */
  send(ref: ProcessRef, message: string): Promise<void>
  /** Closes its standard input, so that it ends after the present turn. */
  closeInput(ref: ProcessRef): Promise<void>
  /** SIGINT, which lets it write its costs; SIGTERM after 5 s, SIGKILL after another 10 s. */
  stop(ref: ProcessRef): Promise<void>
  /** The end of its error output. */
  errors(ref: ProcessRef): Promise<string>
  /** Deletes its folder. */
  remove(ref: ProcessRef): Promise<void>
}

/** Below the limit of `Ssh.exec`, above which it ends the command. */
const PIECE_BYTES = 200_000
/** Of 0.25 s. */
const WAIT_ROUNDS = 40

export const createRunner = (ssh: Pick<Ssh, 'exec'>): Runner => {
  const run = async (
    { host, name }: ProcessRef,
    step: string,
    script: string,
    options: { input?: string; signal?: AbortSignal | undefined; timeoutMs?: number } = {},
  ): Promise<ExecResult> => {
    if (!/^[\w-]+$/.test(name)) throw new Error(`Not a name of a process: ${name}`)
    const { signal, ...rest } = options
    const command = labelled(`${step} ${name}`, `d=~/.jarvis/runs/${name}; umask 077\n${script}`)
    const result = await ssh.exec(host, command, {
      ...rest,
      ...(signal && { signal }),
    })
    if (signal?.aborted) throw signal.reason
    if (result.lost) throw new AppError('unreachable', `The connection to ${host} was lost.`)
    if (result.timedOut) throw new AppError('timeout', `${host} does not answer.`)
    return result
  }
  const change = async (...args: Parameters<typeof run>) => {
    const { code, stderr } = await run(...args)
    if (code === GONE) throw new AppError('conflict', 'This run has ended.')
    if (code !== 0)
      throw new AppError(
        'failed',
        `${args[0].host} could not do it: ${stderr.trim().slice(-300)}`,
        {
          next: 'Check the disk of the environment.',
        },
      )
  }

  return {
    async start(ref, launch) {
      const { input, mcp, authority } = launch
      const files = {
        ...(mcp && { mcp }),
        ...(authority && { authority }),
        first: input,
        start: startScript(launch),
      }
      for (const [file, text] of Object.entries(files))
        await change(
          ref,
          `write-${file}`,
          `[ -e "$d/lock" ] || { mkdir -p "$d" && cat >"$d/${file}"; }`,
          {
            input: text,
            timeoutMs: 60_000,
          },
        )
      await change(ref, 'start', START)
    },
    hasStarted: async (ref) => (await run(ref, 'started', '[ -e "$d/lock" ]')).code === 0,
    async read(ref, offset, signal) {
      const result = await run(ref, 'read', readScript(offset), { signal, timeoutMs: 60_000 })
      if (result.code === GONE)
        throw new AppError('not-found', `${ref.host} has no output of this run.`)
      if (result.code !== 0) throw new AppError('failed', result.stderr.trim().slice(-300))
      // The first line says whether it still ran before the rest was read.
      const line = result.bytes.indexOf(10)
      const state = result.bytes.toString('latin1', 0, line)
      return toPiece(state, result.bytes.subarray(line + 1), PIECE_BYTES)
    },
    async restOfLine(ref, offset) {
      const count = `tail -c +${offset + 1} "$d/out" | head -n 1 | tr -d '\\n' | wc -c`
      return Number((await run(ref, 'measure', count, { timeoutMs: 60_000 })).stdout)
    },
    send: (ref, message) =>
      change(ref, 'send', `[ ! -e "$d/rc" ] || exit ${GONE}; cat >"$d/in"`, { input: message }),
    closeInput: (ref) => change(ref, 'close', CLOSE_INPUT),
    stop: (ref) => change(ref, 'stop', STOP),
    errors: async (ref) => (await run(ref, 'errors', ERRORS)).stdout.trim(),
    remove: (ref) => change(ref, 'remove', REMOVE),
  }
}

const GONE = 66

/** Begins a script with what it is for, which `ps` shows and the simulated containers read. */
export const labelled = (label: string, script: string): string =>
  `# jarvis: claude ${label}\n${script}`

/** A full disk leaves no message, so a write is tried. */
const ERRORS = `tail -c 2000 "$d/errors" 2>/dev/null
LC_ALL=C head -c 8192 /dev/zero 2>&1 >"$d/probe"; rm -f "$d/probe"`

/** Single quotes keep everything but themselves. */
export const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`

/** `~` must stay outside the quotes. */
export const quotedPath = (path: string): string =>
  path === '~' ? '~' : path.startsWith('~/') ? `~/${quoted(path.slice(2))}` : quoted(path)

const startScript = ({ folder, args, env, mcp, authority }: Launch): string => {
  const at = quotedPath(folder)
  return [
    'rm -f "$0"',
    'export JARVIS_RUN="$(dirname "$0")"',
    '[ ! -e "$JARVIS_RUN/stopped" ] || exit 130',
    `umask 022; mkdir -p ${at} && cd ${at} || exit 1`,
    ...Object.entries(env).map(([name, value]) => `export ${name}=${quoted(value)}`),
    ...(authority ? ['export NODE_EXTRA_CA_CERTS="$JARVIS_RUN/authority"'] : []),
    `exec ${args.map(quoted).join(' ')}${mcp ? ' --mcp-config "$JARVIS_RUN/mcp"' : ''}`,
  ].join('\n')
}

/**
 * A separate process keeps the named pipe open, so that the input ends only when that process does. The
 * lock is free as soon as none of them is left, whatever ended them. `setsid -w`, because a shell would
 * start a background process with SIGINT ignored. `env -i`, because a stray key in a profile would win over
 * the login.
 */
const LAUNCHER = `(cat "$0/first"; rm -f "$0/first"; exec sleep 2147483647) >"$0/in" 8<&- &
keeper=$!; echo $keeper >"$0/keeper"
env -i HOME="$HOME" USER="$(id -un)" PATH="$HOME/.local/bin:$PATH" LANG=C.UTF-8 \\
setsid -w sh -c 'echo $$ >"$0/pid"; exec sh "$0/start"' "$0" <"$0/in" >>"$0/out" 2>>"$0/errors"
echo $? >"$0/rc.new" && mv "$0/rc.new" "$0/rc"
rm -f "$0/mcp"; kill $keeper`

/** It cannot use `detach`, whose process ignores SIGINT, because that signal stops an agent. */
const START = `[ ! -e "$d/lock" ] || exit 0
rm -f "$d/in"; mkfifo "$d/in" && : >"$d/out" || exit 1
exec 8>"$d/lock"; flock 8
setsid -f sh -c ${quoted(LAUNCHER)} "$d" </dev/null >/dev/null 2>&1`

const readScript = (offset: number): string => `cd "$d" 2>/dev/null && [ -e out ] || exit ${GONE}
s=running; ! flock -n lock true || s=died
i=0; while [ $s = running ] && [ ! -e rc ] && [ "$(stat -c %s out)" -le ${offset} ] && [ $i -lt ${WAIT_ROUNDS} ]
do i=$((i+1)); sleep 0.25; done
[ ! -e rc ] || s="exit $(cat rc)"
echo "$s"; tail -c +${offset + 1} out | head -c ${PIECE_BYTES}`

/** Signals go only to a process that still holds its lock: its number may belong to another one by now. */
const END_GROUP = `end() { [ -e "$0/lock" ] && [ ! -e "$0/rc" ] && ! flock -n "$0/lock" true && kill -s "$1" -- "-$p"; }
p=$(cat "$0/pid") && [ "$p" -gt 1 ] || exit 0`

const inBackground = (script: string) =>
  `${DETACH}\ndetach sh -c ${quoted(`${END_GROUP}\n${script}`)} "$d"`

/** What is left after 15 s, such as a server that Claude has started, is ended. */
const CLOSE_INPUT = `[ ! -e "$d/rc" ] || exit 0
kill "$(cat "$d/keeper")" 2>/dev/null
${inBackground('sleep 15; end TERM')}`

/** The file stops a process that has not started yet. */
const STOP = `mkdir -p "$d" && touch "$d/stopped"
[ ! -e "$d/rc" ] && [ -e "$d/pid" ] || exit 0
${inBackground('end INT; sleep 5; end TERM; sleep 10; end KILL')}`

/** Waits for its end, because signals are sent only while its files exist. */
const REMOVE = `[ ! -e "$d/lock" ] || [ -e "$d/rc" ] || flock -w 20 "$d/lock" true; rm -rf "$d"`
