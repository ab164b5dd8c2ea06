/** Starts the services of a revert, and reads how they are. */

import { PREFIX } from '../../cluster/inside/compose.ts'
import { LOCATE_STACK, RUN_COMPOSE } from '../../cluster/inside/portainer.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import { guestScript, machineKey } from '../../cluster/machine.ts'
import { CONTROL_SERVICE, SHOW_UNIT } from '../../cluster/service-control.ts'
import { hasFailedIn } from '../judge/goal.ts'
import { badMountsIn, look } from '../judge/health.ts'
import { startSupervised } from './home-assistant/supervisor.ts'
import { PRELUDE, runScript } from './run.ts'
import type { InGuest, ServiceStart, TrialPlace, TrialRun } from './types.ts'

/** Takes `KIND:NAME`, and prints each with its condition. `docker stop` ends with 137 or 143. */
const STATES = guestScript(
  'revert-states',
  `${PRELUDE}
${SHOW_UNIT}
of_unit() {
  show_unit "$1" | awk -F= '{ is[$1] = $2 } END {
    state = is["ActiveState"]
    if (is["SubState"] ~ /auto-restart/) print "looping"
    else if (is["Job"] + 0 || state ~ /ing$/ || state == "") print "starting"
    else print (state == "active" ? "running" : state == "failed" ? "failed" : "off") }'
}
of_docker() {
  found=$(docker container inspect --format '{{.State.Status}} {{.State.ExitCode}}' "$1")
  case $found in
    running*) echo running ;;
    restarting*) echo looping ;;
    'exited 0'|'exited 137'|'exited 143'|paused*|'') echo off ;;
    *) echo failed
  esac
}
for service; do
  name=\${service#*:}
  printf '%s ' "$service"
  if [ "$service" = "container:$name" ]; then of_docker "$name"; else of_unit "$name"; fi
done
echo end`,
)

/**
 * Takes the options of Compose. A running container whose service has left the file was renamed if a service with its
 * image is down. The two may share a volume, so the first is stopped before the second starts.
 */
const SWAP_RENAMED = `swap_renamed() {
  config=$(compose "$@" config) && defined=$(compose "$@" --profile '*' config --services) || refuse compose "$name"
  project="label=${PREFIX}project=$(printf '%s\\n' "$config" | sed -n 's/^name: //p')"
  for id in $(docker ps -q -f "$project" -f "label=${PREFIX}project.config_files=$labelled"); do
    if is_defined "$(label service "$id")"; then continue; fi
    image=$(docker container inspect --format '{{.Config.Image}}' "$id")
    for heir in $(printf '%s\\n' "$config" | awk -v line="    image: $image" '/^  [^ ]/ { key = $1 } $0 == line { print key }' | tr -d :); do
      [ -z "$(docker ps -q -f "$project" -f "label=${PREFIX}service=$heir")" ] || continue
      { docker stop "$id" && compose "$@" up -d --pull never --no-build --no-deps "$heir"; } >/dev/null || refuse compose "$name"
      break
    done
  done
}
is_defined() { printf '%s\\n' "$defined" | grep -qxF -- "$1"; }`

/**
 * Takes a container, and its recorded Compose files with commas between them. Those count after `compose down`, when
 * no label tells the name of the project. Under a wrong name, the project would get new volumes. Then come the policy
 * for pulling, the services to add and to drop, and an override file. An added container without ports or a restart policy may be a job.
 */
const COMPOSE_UP = guestScript(
  'revert-compose',
  `${PRELUDE}
${[LOCATE_STACK, RUN_COMPOSE, SWAP_RENAMED].join('\n')}
name=$1; pull=$3; adds=$4; drops=$5; override=$6
label() { docker container inspect --format "{{index .Config.Labels \\"${PREFIX}$1\\"}}" "\${2:-$name}"; }
compose() { if docker compose version >/dev/null; then run_compose docker compose "$@"; else run_compose docker-compose "$@"; fi; }
run() { docker container inspect --format '{{.State.StartedAt}}' "$name"; }
service=$(label service); files=$(label project.config_files); folder=$(label project.working_dir); before=$(run)
environment=$(label project.environment_file); labelled=\${files:-$2}
locate_stack || files=$labelled
cd "\${folder:-$(dirname "\${files%%,*}")}" || refuse compose "$name"
set -- --project-directory "$PWD"
IFS=,
for file in $files; do [ "$file" = "$override" ] || set -- "$@" -f "$file"; done
[ ! -f "$override" ] || set -- "$@" -f "$override"
for file in $environment; do set -- "$@" --env-file "$file"; done
unset IFS
list_containers() {
  for one; do docker ps -a --format '{{.Names}}' -f "label=${PREFIX}project=$(label project)" -f "label=${PREFIX}service=$one"; done
}
for one in $(list_containers $drops); do docker stop "$one" && docker rm "$one"; done >/dev/null
[ -z "$service" ] || swap_renamed "$@" -p "$(label project)"
[ -z "$service" ] || [ -z "$adds" ] || compose "$@" -p "$(label project)" up -d --pull missing --no-build --no-deps $adds >/dev/null || refuse compose "$adds"
if [ -z "$service" ]; then
  if is_in_stack; then refuse stack "$name"; fi
  planned=$(compose "$@" --dry-run create --pull "$pull" --no-build 2>&1) || refuse compose "$name"
  if printf '%s\\n' "$planned" | grep -q 'Volume .* Creat'; then refuse volumes "$name"; fi
  swap_renamed "$@"
  compose "$@" up -d --pull "$pull" --no-build >/dev/null || refuse compose "$name"
elif ! is_defined "$service"; then
  echo orphan
elif [ "$(compose "$@" -p "$(label project)" config --hash "$service")" = "$service $(label config-hash)" ]; then
  docker start "$name" >/dev/null
else
  compose "$@" -p "$(label project)" up -d --pull "$pull" --no-build --no-deps "$service" >/dev/null || refuse compose "$name"
fi
[ "$(run)" = "$before" ] || echo started
for one in $(list_containers $adds); do
  [ "$(docker container inspect --format '{{.HostConfig.RestartPolicy.Name}} {{len .HostConfig.PortBindings}} {{.State.ExitCode}}' "$one")" = 'no 0 0' ] || echo "added $one"
done
echo end`,
)

/** Takes `KIND:NAME`. A start that fails shows in the states, but an init script of OpenRC may refuse to stop. */
const RESTART = guestScript(
  'revert-restart',
  `${PRELUDE}
${SHOW_UNIT}
${CONTROL_SERVICE}
trap - HUP PIPE
case " $*" in *' unit:'*) systemctl daemon-reload; esac
for service; do
  control restart "$service" --no-block || [ "$service" = "container:$name" ] ||
    case $(show_unit "$name") in Init=openrc*ActiveState=active*) refuse not-restarted "$name"; esac
done
echo end`,
)

/** `looping`: it has crashed, and waits for its next start. */
type ServiceRun = ServiceOwner & { is: 'running' | 'starting' | 'looping' | 'failed' | 'off' }

export const toWord = ({ kind, name }: ServiceOwner): string => `${kind}:${name}`

export const toOwner = (name: string): ServiceOwner => ({
  kind: name.endsWith('.service') ? 'unit' : 'container',
  name,
})

export const readRuns = async (
  at: TrialPlace,
  owners: readonly ServiceOwner[],
): Promise<ServiceRun[]> => {
  const output = await runScript(at, STATES, owners.map(toWord))
  const rows = [...output.matchAll(/^(\S+) (running|starting|looping|failed|off)$/gm)]
  return owners.map((owner) => {
    const [, , is = 'failed'] = rows.find(([, word]) => word === toWord(owner)) ?? []
    return { ...owner, is: is as ServiceRun['is'] }
  })
}

/** The roots of a container begin with its Compose files, which its `.env` follows. */
export const listComposeFiles = ({ site, guest }: InGuest, name: string): string[] => {
  const known = site.changes
    .surveyOf(machineKey(guest.ref))
    ?.services.find((one) => one.name === name)
  const paths = known?.kind === 'container' ? known.roots.map(({ path }) => path) : []
  const end = paths.findIndex((path) => path.endsWith('/.env'))
  return paths.slice(0, Math.max(0, end)).filter((path) => /\.ya?ml$/.test(path))
}

const restart = async (run: TrialRun, services: readonly ServiceOwner[]): Promise<void> => {
  if (services.length > 0) await runScript(run, RESTART, [...new Set(services.map(toWord))])
}

export const reverseStarts = (starts: readonly ServiceStart[]): ServiceStart[] =>
  starts.map(({ kind, name, how, adds, override }) => ({ kind, name, how, override, drops: adds }))

/** Returns the containers that their Compose files no longer define, and the new containers that must keep running. */
export const startServices = async (
  run: TrialRun,
  starts: readonly ServiceStart[],
): Promise<{ orphans: string[]; added: string[] }> => {
  const orphans: string[] = []
  const added = new Set<string>()
  const started = starts.filter(({ how }) => how === 'none').map(({ name }) => name)
  for (const { name, adds, drops, override = '' } of starts.filter(
    ({ how }) => how === 'compose',
  )) {
    const output = await runScript(run, COMPOSE_UP, [
      name,
      listComposeFiles(run, name).join(),
      adds ? 'missing' : 'never',
      adds?.join(' ') ?? '',
      drops?.join(' ') ?? '',
      override,
    ])
    for (const [, one] of output.matchAll(/^added ([\w.-]+)$/gm)) added.add(one!)
    if (/^orphan$/m.test(output)) orphans.push(name)
    if (/^(?:started|orphan)$/m.test(output)) started.push(name)
  }
  const due = starts.filter(({ how, name }) => how === 'restart' && !started.includes(name))
  await restart(run, await startSupervised(run, 'restart', due))
  return { orphans, added: [...added] }
}

/** Starts those of the services that have failed. Below a missing mount, a start could write to the wrong disk. */
export const startFallen = async (
  run: TrialRun,
  services: readonly ServiceOwner[],
): Promise<void> => {
  const inside = services.length > 0 && (await look(run.site, run.step, run.guest.ref))
  if (!inside || badMountsIn(inside).length > 0) return
  const fallen = services.filter((one) => hasFailedIn(inside, one)).reverse()
  await restart(run, await startSupervised(run, 'start', fallen))
}
