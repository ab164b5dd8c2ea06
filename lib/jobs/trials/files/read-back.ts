/** Reads written files back. Some applications save their settings when they stop, and so overwrite a change. */

import { guestScript } from '../../../cluster/machine.ts'
import { CONTROL_SERVICE } from '../../../cluster/service-control.ts'
import { SWITCH_SUPERVISED } from '../home-assistant/scripts.ts'
import { runScript } from '../run.ts'
import { toWord } from '../services.ts'
import type { FileWrite, TrialReadBack, TrialRun } from '../types.ts'
import { FILE_FUNCTIONS, PUT } from './scripts.ts'

/** An application may sort and indent its file anew, or hash a password, so only the changed lines are compared. */
const IS_LOST = `is_lost() {
  [ -f "$path" ] && [ -f "$folder/$wanted$path" ] && [ -f "$folder/$other$path" ] || return
  awk '/^[ \\t]*(#|;|\\/\\/)/ { next }
    { gsub(/[ \\t\\r",]/, ""); if ($0 != "") { all[$0]; has[side, $0] } }
    END {
      for (line in all) {
        new = (1, line) in has; old = (2, line) in has; now = (3, line) in has
        if (new && !old) { added++; missing += !now }
        if (old && !new) { removed++; back += now }
      }
      exit !(removed ? back && (missing || !added) : added && missing == added)
    }' side=1 "$folder/$wanted$path" side=2 "$folder/$other$path" side=3 "$path"
}`

export const STOP_AND_START = `${SWITCH_SUPERVISED}
${CONTROL_SERVICE}
switch() {
  for service in $services; do
    case $service in container:*) switch_supervised "$1" "\${service#*:}" && continue; esac
    control "$1" "$service"
  done </dev/null >/dev/null 9<&-
}
await_stops() {
  for service in $services; do
    for _ in $(seq 120); do
      systemctl list-jobs --no-legend -- "\${service#*:}" | grep -q ' restart ' || break
      sleep 1
    done
  done
}`

/**
 * Takes the folder of the job, its subfolders with the wanted and the other version, the restarted services as one
 * argument, and the paths. Prints `lost PATH`, and writes such a file again while those services are stopped.
 */
const READ_BACK = guestScript(
  'revert-read-back',
  `${FILE_FUNCTIONS}
${IS_LOST}
${STOP_AND_START}
${PUT}
wanted=$1; other=$2; services=$3; shift 3
await_stops
lost=$(for path; do ! is_lost || echo "lost $path"; done)
echo "$lost"
if [ -n "$lost" ] && [ -n "$services" ]; then
  for service in $services; do
    name=\${service#container:}
    [ "$name" = "$service" ] || [ "$(docker container inspect --format '{{.HostConfig.AutoRemove}}' "$name")" != true ] ||
      refuse auto-remove "$name"
  done
  trap 'exit 1' TERM
  trap 'trap - HUP PIPE; switch start' EXIT
  switch stop
  for path; do
    is_lost || continue
    enter "\${path%/*}" || refuse link "$path"
    copy_to "./\${path##*/}" "$folder/overwritten$path" || refuse no-room "$folder"
    put "$folder/$wanted$path" || refuse unwritable "$path"
  done
fi
echo end`,
)

export const readBack = async (
  run: TrialRun,
  writes: readonly FileWrite[],
  { isUndone, restarted }: TrialReadBack,
): Promise<string[]> => {
  const paths = writes.map(({ path }) => path)
  const versions = isUndone ? ['files', 'new'] : ['new', 'files']
  const services = restarted
    .filter(({ how }) => how === 'restart')
    .map(toWord)
    .join(' ')
  const output = await runScript(run, READ_BACK, [run.folder, ...versions, services, ...paths])
  return paths.filter((path) => output.includes(`lost ${path}\n`))
}
