/**
 * Runs a script in a container so that it goes on when the connection or this server ends. Its state
 * lies in the container: /var/lib/jarvis/steps/NAME holds the hash of the script, its process id, its
 * output and its exit code.
 */

import type { Clock } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { limits } from '../../../base/limits.ts'
import { followRun, type Piece, RUN_CONTROL, toPiece } from '../../../cluster/detach.ts'
import type { ExecResult } from '../../../cluster/ssh/exec.ts'
import type { Ssh } from '../../../cluster/ssh/ssh.ts'

export type GuestScript = {
  /** Also the name of its folder: letters, digits, hyphens. */
  name: string
  /** Changes with the script, but not with its secrets. */
  hash: string
  /** For `sh`. It may hold secrets: only root of the container can read it, and only while it runs. */
  text: string
  user: string
  /** Lines for what it asks; after them, its input ends. */
  answers?: string | undefined
  timeoutMs: number
}

export type GuestShell = Pick<Ssh, 'exec'>

/** Bytes of output that are kept in the container: from the beginning, and at least from the end. */
const HEAD = limits.scriptOutput.most
const TAIL = 128_000
/** Both, with what `dd` may add to each of the three files. */
const MAX_OUTPUT = HEAD + 2 * TAIL + 3 * 16 * 16_384 + 100
const PIECE = 60_000
/** How long a container may be unreachable while a script runs in it. */
const LOST_AFTER_MS = 60_000

const FOLDER = `dir=/var/lib/jarvis/steps/$1\n${RUN_CONTROL}`

/**
 * Arguments: name, hash, seconds, user. Standard input: the answers, a line with the mark, the script.
 * `timeout` ends the whole process group. `dd` writes at once, unlike `head` and `tail`, which would wait
 * for daemons that hold the pipe open. When `output` is full, `last` and `before` take turns, and `left`
 * counts the bytes that are dropped: a flood neither fills the disk nor ends the script.
 */
const START = `# jarvis: start a script
set -e; umask 077; ${FOLDER}
if goes_on && [ "$(cat "$dir/hash")" = "$2" ]; then exit 0; fi
end_run TERM
rm -rf "$dir"; mkdir -p "$dir"; printf %s "$2" >"$dir/hash"
cat >"$dir/input"
sed '/^=== script ===$/,$d' "$dir/input" >"$dir/answers"
sed '0,/^=== script ===$/d' "$dir/input" >"$dir/script"
rm "$dir/input"
[ "$4" = root ] || { chown "$4" "$dir/script"; chmod 711 /var/lib/jarvis /var/lib/jarvis/steps "$dir"; }
start_run "$dir" "$3" "$4" <<'GO'
cd "$1"
{
  if [ "$3" = root ]; then set -- "$1" "$2" env HOME=/root
  else set -- "$1" "$2" runuser -u "$3" -- env "HOME=$(getent passwd "$3" | cut -d: -f6)" "USER=$3"
  fi
  d=$1; limit=$2; shift 2
  timeout -k 5 "$limit" "$@" sh -c 'umask 022; cd && . "$0"' "$d/script" <answers 2>&1 &
  echo $! >child
  wait $!
  code=$?
  exec >/dev/null
  i=0; while [ ! -e drained ] && [ $i -lt 20 ]; do sleep 0.05; i=$((i+1)); done
  rm -f script answers
  echo $code >exit.new && mv exit.new exit
} | {
  add() { was=$size; dd bs=16k count=16 status=none >>"$1"; size=$(stat -c %s "$1"); [ "$size" -gt "$was" ]; }
  size=0; while [ "$size" -lt ${HEAD} ] && add output; do :; done
  size=0; kept=0; left=0
  while add last; do
    [ "$size" -lt ${TAIL} ] && continue
    left=$((left + kept)); kept=$size; size=0
    mv -f last before; [ $left = 0 ] || echo $left >left
  done
  cat >/dev/null; : >drained
}
GO`

/** Arguments: name, offset. Waits up to 5 s for news. */
const READ = `# jarvis: read a script
${FOLDER}
i=0
while [ $i -lt 25 ] && goes_on &&
  [ "$(stat -c %s "$dir/output" 2>/dev/null || echo 0)" -le "$2" ]; do sleep 0.2; i=$((i+1)); done
state=$(print_state)
echo "$state,$(cat "$dir/hash" 2>/dev/null)"
{
  cat "$dir/output"
  [ "$state" = running ] || {
    [ ! -s "$dir/left" ] || printf '\\n[%s bytes of output are left out here]\\n' "$(cat "$dir/left")"
    cat "$dir/before" "$dir/last"
  }
} 2>/dev/null | tail -c "+$(($2+1))" 2>/dev/null | dd bs=64k count=${PIECE} iflag=count_bytes,fullblock status=none`

/** A job does not wait for the end of its cancelled run, so the hash goes, or a retry would follow that run. */
const CANCEL = `# jarvis: cancel a script
${FOLDER}
! goes_on || rm -f "$dir/hash"
end_run TERM`

const readScript = async (
  shell: GuestShell,
  host: string,
  name: string,
  offset: number,
  signal?: AbortSignal,
): Promise<Piece & { hash: string }> => {
  const command = ['sh', '-c', READ, 'sh', name, String(offset)]
  const result = await shell.exec(host, command, { timeoutMs: 20_000, ...(signal && { signal }) })
  requireAnswer(result)
  const end = result.bytes.indexOf(10)
  const [state = '', hash = ''] = result.bytes.toString('latin1', 0, end).split(',')
  return { ...toPiece(state, result.bytes.subarray(end + 1), PIECE), hash }
}

const requireAnswer = ({ lost, timedOut, code, stderr }: ExecResult): void => {
  if (lost || timedOut || code === null)
    throw new AppError('unreachable', 'The connection to the container was lost.')
  if (code !== 0)
    throw new AppError('failed', `The container does not run scripts: ${stderr.slice(0, 300)}`)
}

export type GuestScriptOptions = {
  shell: GuestShell
  host: string
  clock: Clock
  signal: AbortSignal
  onOutput(text: string): void
}

/**
 * Runs the script to its end, or follows it if it runs already. Returns its exit code, which is 124 if it took too long. Throws
 * `unreachable` if the container does not answer for a minute, and `conflict` if it was restarted.
 * When `signal` ends because of a cancellation, call `cancelScript`.
 */
export const runScript = async (
  script: GuestScript,
  options: GuestScriptOptions,
): Promise<number> => {
  const { shell, host, clock, signal, onOutput } = options
  const { name, hash, text, answers, timeoutMs, user } = script
  const started = await shell.exec(
    host,
    ['sh', '-c', START, 'sh', name, hash, String(Math.ceil(timeoutMs / 1000)), user],
    { input: `${answers === undefined ? '' : `${answers}\n`}=== script ===\n${text}\n`, signal },
  )
  requireAnswer(started)
  const decoder = new TextDecoder()
  const end = await followRun({
    clock,
    signal,
    async read(known) {
      if (known > 2 * MAX_OUTPUT)
        throw new AppError('failed', 'The container sends output without end.')
      return readScript(shell, host, name, known, signal)
    },
    isWaiting: true,
    onPiece({ bytes }) {
      if (bytes.length > 0) onOutput(decoder.decode(bytes, { stream: true }))
    },
    silenceMs: LOST_AFTER_MS,
  })
  if (typeof end === 'object') return end.code
  throw new AppError('conflict', 'The container was restarted while a script ran.', {
    next: 'Run this step again.',
  })
}

export const cancelScript = async (shell: GuestShell, host: string, name: string) =>
  void (await shell.exec(host, ['sh', '-c', CANCEL, 'sh', name], { timeoutMs: 5000 }))

/** Whether this script, unchanged, has ended well. */
export const hasSucceeded = async (
  shell: GuestShell,
  host: string,
  { name, hash }: Pick<GuestScript, 'name' | 'hash'>,
): Promise<boolean> => {
  const reading = await readScript(shell, host, name, MAX_OUTPUT)
  return typeof reading.end === 'object' && reading.end.code === 0 && reading.hash === hash
}
