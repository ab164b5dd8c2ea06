/** Runs the work of an update in a guest or on a node. It is detached, so nothing here can interrupt it. */

import { randomBytes } from 'node:crypto'
import { minutes } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { explain, quoteLine } from '../../base/failures/decisive-lines.ts'
import { DETACH, followRun, type Piece, toPiece } from '../../cluster/detach.ts'
import { guestScript, type Machine, runOn } from '../../cluster/machine.ts'
import { describeBroken, parseBroken } from '../updates/repositories.ts'
import { isRunning } from './power.ts'
import { defineRecord } from './record.ts'
import type { JobSite, Step } from './types.ts'

/** Exit codes of sysexits.h. */
const CANNOT_WRITE = 73
export const UNCHANGED = 75

export const FOLDER = '/var/log/jarvis-updates'
export const LOG_BYTES = 60_000

/** Only the process that makes the folder goes on to the work, so two starts at once run it once. */
const CLAIM = guestScript('detached', 'mkdir "$1" || exit; echo $$ >"$1/pid"')

/**
 * `$1`: the name of the run. `$2`: the bytes of its log that are known. The other arguments are for
 * `work`, which gets the folder of the run before them, and leaves `log`, `exit` and `plan` there.
 * Starts the run unless it has begun, in a unit or session of its own.
 * Prints `running`, `died` or `exit CODE`, then more of the log in base64, then the plan of a download.
 */
export const detachedScript = (name: string, work: string, folder = FOLDER): string =>
  guestScript(
    name,
    `dir=${folder}/$1 known=$2; shift 2
${DETACH}
if [ ! -d "$dir" ]; then
  mkdir -p ${folder} && cat >"$dir.$$" <<'END' && mv "$dir.$$" "$dir.sh" || exit ${CANNOT_WRITE}
${CLAIM}
${work}
END
  find ${folder} -mindepth 1 -maxdepth 1 -mtime +30 -exec rm -r {} +
  systemd-run -q -p KillMode=process /bin/sh "$dir.sh" "$dir" "$@" 2>/dev/null || detach sh "$dir.sh" "$dir" "$@"
fi
await_pid 10 || exit ${CANNOT_WRITE}
state=$(print_state)
echo "$state"
tail -c +$((known + 1)) "$dir/log" 2>/dev/null | head -c ${LOG_BYTES} | base64 | tr -d '\\n'; echo
[ "$state" != 'exit 0' ] || [ ! -e "$dir/plan" ] || grep -v '^Conf ' "$dir/plan"
exit 0`,
  )

export const TOO_LONG = 'The plan is too long for Jarvis to read. Update by hand.'

/** An update of sshd, of the guest agent or of the network can cut the connection this long. */
const SILENCE_MS = minutes(10)

export const newRunName = (): string => randomBytes(8).toString('hex')

const MANAGER_ERROR = /^(?:E: |ERROR: |WARNING: updating |dpkg: error)/
const NEXT_PACKAGE = /^(?:Setting up|Unpacking|Preparing to unpack|Processing triggers|Removing) /

/** The lines that name the cause. */
export const causeIn = (log: string): string => {
  const broken = parseBroken(log)
  if (broken.length > 0) return broken.slice(0, 2).map(describeBroken).join(' ')
  const lines = log.split('\n').filter((line) => line.trim())
  const errors = lines.filter((line) => MANAGER_ERROR.test(line))
  // dpkg names only the package. The cause is on its next line, or in the output of that package before.
  const at = lines.findIndex((line) => line.startsWith('dpkg: error processing'))
  if (at >= 0) {
    const begin = lines.slice(0, at).findLastIndex((line) => NEXT_PACKAGE.test(line))
    const next = lines.slice(at + 1, at + 2)
    const [why] = [...explain(lines.slice(begin + 1, at + 2)).causes, ...next]
    return `${quoteLine(lines[at] ?? '')} ${quoteLine(why ?? '')}`.trim()
  }
  const cause = errors.length > 0 ? errors.slice(0, 2) : lines.slice(-1)
  return cause.map(quoteLine).join(' ') || 'no answer'
}

/** `script` and `folder`: as in `detachedScript`. A `name` runs only once. */
export type DetachedRun = { script: string; name: string; args: string[]; folder?: string }

/** No `code`: it died, as in a reboot. */
type Ended = { code: number | undefined; cause: string; plan: string }

/** Starts the run unless it has begun, and copies its log to that of the job until it ends. */
export const follow = async (
  site: JobSite,
  step: Step,
  machine: Machine,
  { script, name, args, folder = FOLDER }: DetachedRun,
  onAnswer?: () => void,
): Promise<Ended> => {
  const { signal } = step
  let [tail, plan, cause] = ['', '', '']
  const read = async (known: number): Promise<Piece> => {
    const ran = await runOn(site.ssh, machine, {
      script,
      args: [name, `${known}`, ...args],
      signal,
    }).catch((thrown) => ({ code: null, stdout: '', stderr: toAppError(thrown).message }))
    if (ran.code === CANNOT_WRITE) {
      cause = `${folder} cannot be written. Is the disk full?`
      return { bytes: Buffer.alloc(0), end: { code: UNCHANGED } }
    }
    const [head, state = '', more = ''] = /^(running|died|exit \d+)\n(\S*)\n/.exec(ran.stdout) ?? []
    if (ran.code !== 0 || !head) throw new AppError('unreachable', causeIn(ran.stderr))
    onAnswer?.()
    plan = ran.stdout.slice(head.length)
    const piece = toPiece(state, Buffer.from(more, 'base64'), LOG_BYTES)
    if (!piece.end || !('truncated' in ran && ran.truncated)) return piece
    cause = TOO_LONG
    return { ...piece, end: 'lost' }
  }
  const end = await followRun({
    clock: site.clock,
    signal,
    read,
    onPiece({ bytes }) {
      if (bytes.length > 0) step.log(bytes.toString())
      tail = (tail + bytes.toString()).slice(-LOG_BYTES)
    },
    silenceMs: SILENCE_MS,
    giveUp: ({ message }) =>
      new AppError('failed', `It no longer answers: ${message}`, {
        next: `The package manager may still run; its log is ${folder}/${name}/log. Retry this step to follow it again.`,
      }),
    isOff: async () =>
      machine.kind !== 'node' && !(await isRunning(site, machine).catch(() => true)),
  })
  if (end === 'off') return { code: undefined, cause: 'the guest has stopped', plan: '' }
  if (end === 'lost') return { code: undefined, cause: cause || 'it was killed', plan: '' }
  return { code: end.code, cause: cause || causeIn(tail), plan }
}

const record = defineRecord<{ 'is confirmed': boolean }>()

/** Tells from what a step has stored whether its installation may have begun. */
export const mayHaveBegun = (saved: unknown): boolean => 'is confirmed' in Object(saved)

export type DetachedFailure = { text: string; isUnchanged: boolean }

/**
 * Once per name, however often it is called. `prove` throws if it must not begin; it is called again
 * until the machine has confirmed the begin. Undefined: it worked.
 */
export const installOnce = async (
  site: JobSite,
  step: Step,
  machine: Machine,
  run: DetachedRun,
  prove: () => Promise<void>,
): Promise<DetachedFailure | undefined> => {
  if (!record.get(step, 'is confirmed')) {
    await prove()
    record.set(step, 'is confirmed', false)
  }
  const confirm = (): void => {
    if (!record.get(step, 'is confirmed')) record.set(step, 'is confirmed', true)
  }
  const { code, cause } = await follow(site, step, machine, run, confirm)
  if (code === 0) return undefined
  return { text: `the installation failed (${cause})`, isUnchanged: code === UNCHANGED }
}
