/**
 * Finds the changed file that a service has rejected although it runs. Home Assistant, for example, answers as
 * usual after a typo, but has left out a part of its configuration or all of it.
 */

import { stripVTControlCharacters } from 'node:util'
import type { FindRejection } from '../../../cluster/changes/services/surveyor.ts'
import { HAS_DOCKERD, LIMIT } from '../../../cluster/inside/script.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { isMinorLine } from '../errors/decisive-line.ts'
import { classifyLine } from '../errors/flaws.ts'
import { findSubject } from '../errors/log-text.ts'
import { ROUNDING_MS } from './inquiry.ts'
import { listOpenChanges } from './open-changes.ts'

/** A service reads its configuration at the beginning of a run. */
const FIRST_LINES = 300
/** The time of a start is known only as exactly as a survey takes. */
const SURVEY_S = 20

/**
 * Takes the kind and name of a service, the seconds since its last good start and since the first change, and the
 * changed files. Prints what it logged between those times, and what its present run has logged with these files.
 * A script that begins late would take the new error for an old one, so the times of the files end the first part too.
 * On a busy machine, a container logs its first lines before Docker notes its start, so its run counts from its last end.
 */
const READ_STARTS = guestScript(
  'survey-log',
  `exec 2>/dev/null
${LIMIT}
${HAS_DOCKERD}
kind=$1; name=$2; now=$(date +%s); from=$((now - $3)); until=$((now - $4)); shift 4
first=$(stat -c %Z -- "$@" | sort -n | head -n 1)
[ "\${first:-$until}" -ge "$until" ] || until=$first
show() {
  label=$1; shift
  { $limit "$@" 2>&1; case $? in 0|141) ;; 124|137|143) echo cut ;; *) echo "failed $label"; esac >&3; } |
    head -n ${FIRST_LINES} | tr -d '\\000' | cut -c 1-500 | awk -v label="$label" '{ print label, $0 }'
} 3>&1
if [ "$kind" = container ]; then
  has_dockerd || exit
  ended=$($limit docker container inspect --format '{{.State.FinishedAt}}' "$name") || exit
  case $ended in 0001-*) ended=0; esac
  show before docker logs --since "$from" --until "$until" "$name"
  show after docker logs --since "$ended" "$name"
elif [ -d /run/systemd/system ]; then
  run=$($limit systemctl show --property=InvocationID --value -- "$name") || exit
  changed=$(stat -c %Z -- "$@" | sort -n | tail -n 1)
  journal="journalctl --quiet --no-pager --all --output=cat"
  show before $journal --since="@$from" --until="@$until" "_SYSTEMD_UNIT=$name"
  show after $journal --since="@\${changed:-$until}" "_SYSTEMD_INVOCATION_ID=$run"
fi
echo end`,
)

/** An edit elsewhere in the file moves an old error to another line, and each run logs it at another time. */
const toShape = (line: string): string => line.replace(/^.{0,40}\d\d:\d\d|\d+/g, '')

const listLines = (output: string, prefix: string): string[] =>
  stripVTControlCharacters(output)
    .split('\n')
    .filter((line) => line.startsWith(prefix))
    .map((line) => line.slice(prefix.length))

/** Where SIGPIPE (141) is ignored, the reader of a long log fails too, because `head` closes its pipe. */
const isUnread = (output: string): boolean =>
  /^failed after$/m.test(output) && listLines(output, 'after ').length < FIRST_LINES

const listNewErrors = (output: string): string[] => {
  const known = new Set(listLines(output, 'before ').map(toShape))
  return listLines(output, 'after ').filter(
    (line) =>
      classifyLine(line) === 'bad-config' && !isMinorLine(line) && !known.has(toShape(line)),
  )
}

/** The log is read only if the service has loaded a changed file. Throws if the script does not end. */
export const findRejection: FindRejection = async (question) => {
  const { service, now, run } = question
  const { kind, name, provedAt, loadedAt = 0 } = service
  if (provedAt === undefined) return undefined
  const listLoaded = (error: string) =>
    listOpenChanges({
      ...question,
      passedAt: provedAt,
      error,
      flaw: { kind: 'bad-config', subject: findSubject(error, 'bad-config') },
    }).filter((one) => one.kind === 'files' && one.isOwn && one.at <= loadedAt + ROUNDING_MS)
  const loaded = listLoaded('')
  if (loaded.length === 0) return undefined

  const toAge = (at: number): number => Math.ceil((now - at) / 1000)
  const changedAt = Math.min(...loaded.map(({ earliest }) => earliest))
  const output = await run(READ_STARTS, [
    kind,
    name,
    `${toAge(provedAt) + SURVEY_S}`,
    `${toAge(changedAt - ROUNDING_MS)}`,
    ...loaded.map(({ subject }) => subject),
  ])
  // A log that was not read in time would pass for a start without errors.
  if (/^cut$/m.test(output)) throw new Error('the log was not read in time')
  // Some containers never have a log, so a failed read only keeps what is known.
  if (isUnread(output)) return service.rejection
  for (const error of listNewErrors(output)) {
    const named = listLoaded(error).find(({ naming }) => naming >= 2)
    if (!named) continue
    const { subject: path, changes, canRevert, smallest, faulty } = named
    return { foundAt: now, path, changes, canRevert, smallest, faulty }
  }
  return undefined
}
