/** Starts a process in a machine so that it outlives the connection and Jarvis, follows it to its end, and ends it early. */

import { type Clock, seconds, sleep } from '../base/clock.ts'
import { type AppError, toAppError } from '../base/errors.ts'

/**
 * `$dir` is the folder of the run, and holds its `pid` and at last its `exit`. The command of `detach` must name that
 * folder, because another process may have the same number later. `await_pid SECONDS` fails if the run has not begun by
 * then. `print_state` prints `running`, `died` or `exit CODE`.
 */
export const DETACH = `detach() { setsid "$@" </dev/null >/dev/null 2>&1 & }
await_pid() { tries=0; until [ -s "$dir/pid" ]; do [ $((tries += 1)) -le $(($1 * 10)) ] || return; sleep 0.1; done; }
is_running() { pid=$(cat "$dir/pid") && tr '\\000' ' ' <"/proc/$pid/cmdline" | grep -qF -e "$dir/" -e "$dir "; } 2>/dev/null
print_state() { state=died; ! is_running || state=running; [ ! -s "$dir/exit" ] || state="exit $(cat "$dir/exit")"; echo "$state"; }`

/**
 * Adds two functions for a run that can be ended, and then replaced by another one in the same folder.
 * `start_run ARGUMENTS` runs the script on its input, behind the commands in `$prefix`.
 * `end_run SIGNAL` signals the process group in the file `child`, or else that of the run, and fails if the run outlives 10 s.
 */
export const RUN_CONTROL = `${DETACH}
prefix=
start_run() {
  { echo 'echo $$ >"\${0%/*}/pid"'; cat; } >"$dir/work" || return
  # shellcheck disable=SC2086 # The prefix has several words.
  detach $prefix sh "$dir/work" "$@"
  await_pid 30
}
goes_on() { is_running && [ ! -s "$dir/exit" ]; }
end_run() {
  goes_on || return 0
  kill "-$1" "-$(cat "$dir/child" 2>/dev/null || echo "$pid")" 2>/dev/null || :
  tries=0; while goes_on; do [ $((tries += 1)) -le 100 ] || exit 1; sleep 0.1; done
}`

/** `lost`: it is gone without an exit code, as after a reboot. */
export type RunEnd = { code: number } | 'lost'

/** New output of a run. More is waiting behind a piece that `isFull`, and only the last one has the `end`. */
export type Piece = { bytes: Buffer; isFull?: boolean; end?: RunEnd | undefined }

/** `state` was read before the `bytes`, of which one answer holds at most `most`. */
export const toPiece = (state: string, bytes: Buffer, most: number): Piece => {
  if (bytes.length >= most) return { bytes, isFull: true }
  if (state === 'running') return { bytes }
  const [, code] = /^exit (\d+)$/.exec(state) ?? []
  return { bytes, end: code ? { code: Number(code) } : 'lost' }
}

export type Following = {
  clock: Clock
  signal: AbortSignal
  /** Asks the machine for the output behind the bytes that are `known`. */
  read(known: number): Promise<Piece>
  /** The machine waits for output before it answers, so no pause is needed. */
  isWaiting?: boolean
  onPiece?(piece: Piece): void | Promise<void>
  /** For how long the machine may fail to answer. Its error is then thrown, or what `giveUp` makes of it. */
  silenceMs: number
  giveUp?(error: AppError): AppError
  onSilence?(error: AppError): void
  /** Whether a machine that does not answer is known to be stopped. */
  isOff?(): boolean | Promise<boolean>
}

const PASSING: readonly AppError['kind'][] = ['unreachable', 'timeout', 'busy', 'conflict']

/** Most runs are short, and a long one must not keep its machine busy. */
const pauseAfter = (waitedMs: number): number => Math.min(Math.max(waitedMs / 16, 500), seconds(5))

/** A lost connection is no end, and neither is `signal`: the run goes on, and can be followed again. */
export const followRun = async (run: Following): Promise<RunEnd | 'off'> => {
  const { clock, signal } = run
  const began = clock.monotonic()
  let [known, heardAt] = [0, began]
  for (;;) {
    const piece = await run.read(known).catch(toAppError)
    signal.throwIfAborted()
    if (piece instanceof Error) {
      const silentMs = clock.monotonic() - heardAt
      if (await run.isOff?.()) return 'off'
      if (!PASSING.includes(piece.kind)) throw piece
      if (silentMs >= run.silenceMs) throw run.giveUp?.(piece) ?? piece
      run.onSilence?.(piece)
      await sleep(clock, Math.max(pauseAfter(silentMs), seconds(1)), signal)
      continue
    }
    known += piece.bytes.length
    await run.onPiece?.(piece)
    heardAt = clock.monotonic()
    if (piece.end) return piece.end
    if (!run.isWaiting && !piece.isFull) await sleep(clock, pauseAfter(heardAt - began), signal)
  }
}
