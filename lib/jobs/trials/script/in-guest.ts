/** Calls the shell functions of this folder in a guest. What changes something runs detached, and only once. */
import { AppError } from '../../../base/errors.ts'
import { harmless } from '../../../base/sanitize.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { detachedScript, FOLDER, follow } from '../../steps/detached.ts'
import { KEPT_ON_DATA_DISK, RUNS_ON_DATA_DISK } from '../home-assistant/scripts.ts'
import { PRELUDE, runScript, throwIfRefused } from '../run.ts'
import type { TrialPlace, TrialRun } from '../types.ts'
import { COMPARE_FILES, LIST_FILES } from './file-scripts.ts'
import { KEEP_FOLDERS, MEASURE, PUT_BACK, SUM_COPIES } from './folder-scripts.ts'
import { END_PROCESSES, RUN_SCRIPT } from './process-scripts.ts'
import type { FileComparison, Files } from './types.ts'

/** Takes the folder of the job and the paths, and prints each path without its links. */
const INSPECT = guestScript(
  'script-inspect',
  `${PRELUDE}
${MEASURE}
folder=$1; shift
for path; do shift; real=$(readlink -f "$path" || echo "$path"); set -- "$@" "$real"; echo "path $real"; done
measure "$folder" "$@"
echo end`,
)

/** The script comes as input, because logs and lists of processes show arguments. */
const DELIVER = guestScript(
  'script-deliver',
  `${PRELUDE}
umask 077
mkdir -p "$1" && base64 -d >"$1/script.waiting" || refuse no-room "$1"
echo end`,
)

const COMPARE = guestScript(
  'script-compare',
  `${PRELUDE}
${COMPARE_FILES}
folder=$1
compare_files "$2" "$3"
echo end`,
)

const FIND_COPIES = guestScript(
  'script-copies',
  `${PRELUDE}
${SUM_COPIES}
folder=$1
[ "$(sum_copies)" = "$2" ] || refuse copies-gone "$folder"
echo end`,
)

const END = guestScript(
  'script-end',
  `${PRELUDE}
${END_PROCESSES}
name=$1 folder=$2
end_script || refuse still-runs "$name"
echo end`,
)

const WORK = `dir=$1 verb=$2 name=$3 folder=$4; shift 4
umask 077; chmod 700 "$dir"
exec 2>/dev/null
set -f
refuse() { printf 'refused %s %s\\n' "$1" "$2"; exit 0; }
case $verb in
  keep) (
${KEEP_FOLDERS}
${LIST_FILES}
keep_folders "$@"; list_files "$@"
  ) ;;
  run) (
${RUN_SCRIPT}
run_script "$@"
  ) ;;
  back) (
${PUT_BACK}
put_back "$@"
  )
esac >"$dir/plan"
echo 0 >"$dir/exit"`

const DETACHED = detachedScript('script-run', WORK)
const DETACHED_ON_DATA_DISK = detachedScript('script-run', WORK, RUNS_ON_DATA_DISK)

type Work = { verb: 'keep' | 'run' | 'back'; name: string; args: readonly string[] }

/** Returns the output. Throws `conflict` if the work refuses, and `failed` if it has not come to its end. */
export const workDetached = async (run: TrialRun, { verb, name, args }: Work): Promise<string> => {
  const { site, step, guest, folder } = run
  const isOnDataDisk = folder.startsWith(KEPT_ON_DATA_DISK)
  const { code, cause, plan } = await follow(site, step, guest.ref, {
    script: isOnDataDisk ? DETACHED_ON_DATA_DISK : DETACHED,
    folder: isOnDataDisk ? RUNS_ON_DATA_DISK : FOLDER,
    // The owner may press Undo again after a refusal.
    name: `${name}-${verb}-${step.job}`,
    args: [verb, name, folder, ...args],
  })
  throwIfRefused(plan)
  if (code === 0) return plan
  throw new AppError('failed', `The work in ${guest.label} did not reach its end: ${cause}.`)
}

/** Returns the rest of each line that begins with this word. */
export const listAfter = (word: string, output: string): string[] =>
  output
    .split('\n')
    .filter((line) => line.startsWith(`${word} `))
    .map((line) => line.slice(word.length + 1))

export const resolvePaths = async (
  at: TrialPlace,
  folder: string,
  paths: string[],
): Promise<string[]> => listAfter('path', await runScript(at, INSPECT, [folder, ...paths]))

export const deliverScript = (run: TrialRun, script: string): Promise<string> =>
  runScript(run, DELIVER, [run.folder], `${Buffer.from(script).toString('base64')}\n`)

/** STOP has aborted the signal of the step, so this takes none. */
export const endScript = (
  { site, guest }: TrialPlace,
  name: string,
  folder: string,
): Promise<string> => runScript({ site, guest }, END, [name, folder])

export const requireCopies = (at: TrialPlace, folder: string, sum: string): Promise<string> =>
  runScript(at, FIND_COPIES, [folder, sum])

/** `list` and `copies` are sums, with which Jarvis sees whether the script has touched them. */
export type KeptFiles = { list: string; copies: string; writers: string[]; isPartial: boolean }

const COMPARES_MS = 240_000

export const compareFiles = async (
  { site, guest }: TrialPlace,
  folder: string,
  { list, copies, isPartial }: KeptFiles,
): Promise<FileComparison> => {
  const at = { site, guest, timeoutMs: COMPARES_MS }
  const output = await runScript(at, COMPARE, [folder, list, copies])
  const listFiles = (what: string): Files[] =>
    listAfter(what, output).map((row) => {
      const [bytes, count, ...path] = row.split(' ')
      return { path: harmless(path.join(' ')), count: Number(count), bytes: Number(bytes) }
    })
  const countAll = (what: string): number => Number(listAfter(`total ${what}`, output)[0] ?? 0)
  const isTampered = output.split('\n').includes('tampered')
  // A comparison that is killed, as for lack of memory, prints nothing, and that would read as "no loss".
  if (!isTampered && countAll('compared') === 0)
    throw new AppError(
      'failed',
      `The comparison of the files in ${guest.label} did not reach its end.`,
    )
  const listLost = (how: string, isKept: boolean): FileComparison['lost'] =>
    listAfter(`lost ${how}`, output).map((path) => ({ path: harmless(path), isKept }))
  return {
    changed: listFiles('changed'),
    deleted: listFiles('deleted'),
    shrunk: listFiles('shrunk'),
    totals: {
      changed: countAll('changed'),
      deleted: countAll('deleted'),
      shrunk: countAll('shrunk'),
      outside: countAll('outside'),
    },
    lost: [...listLost('bare', false), ...listLost('unmounted', false), ...listLost('kept', true)],
    isPartial,
    isTampered,
  }
}
