/** The shell scripts that drive Docker and Compose in a guest. */
import { PREFIX } from '../../cluster/inside/compose.ts'
import { guestScript } from '../../cluster/inside/run.ts'
import { HAS_DOCKERD } from '../../cluster/inside/script.ts'
import { detachedScript, UNCHANGED } from '../detached.ts'

/** An exit code of sysexits.h. */
export const NO_DOCKER = 69

/** By label, the value that forbids an update. */
export const SKIP_LABELS: Record<string, string> = {
  'jarvis.update': 'false',
  'com.centurylinklabs.watchtower.enable': 'false',
  'com.centurylinklabs.watchtower.monitor-only': 'true',
}

/** Other labels may hold secrets, and stay in the guest. */
export const LABELS = [
  ...['project', 'service', 'config-hash', 'oneoff'].map((name) => PREFIX + name),
  ...['working_dir', 'config_files', 'environment_file'].map((name) => `${PREFIX}project.${name}`),
  `${PREFIX}depends_on`,
  ...Object.keys(SKIP_LABELS),
]

/** The guest agent and systemd set no HOME, and cannot end a program that hangs. */
export const PRELUDE = `${HAS_DOCKERD}
has_dockerd && command -v docker >/dev/null || exit ${NO_DOCKER}
export HOME="\${HOME:-/root}"; set -f
within() { timeout -s KILL "$@"; }`

const json = (fields: string[]): string => fields.map((field) => `{{json ${field}}}`).join(',')
const CONTAINER = json([
  '.ID',
  '.Name',
  '.Config.Image',
  '.Image',
  '.State.Status',
  '.HostConfig.NetworkMode',
])

/** The kernel's table names the device behind each volume and link, and no share is touched that could hang. */
export const LIST = guestScript(
  'images-list',
  `${PRELUDE}
mounts() {
  awk -v owner="$1" '{ for (i = 7; i < NF && $i != "-"; i++); type = $(i + 1) }
    type ~ /^(tmpfs|devtmpfs|overlay|nsfs|autofs)$/ || $5 ~ "^/(proc|sys|dev)(/|$)" { next }
    owner != "guest" && ($6 !~ /^rw/ || $5 ~ "^/(etc/(hosts|hostname|resolv.conf))?$" || n++ >= 50) { next }
    { print "mount", owner, $3, $4, $5, type }' "/proc/$2/mountinfo" 2>/dev/null
}
ids=$(within 10 docker ps -aq --no-trunc) || exit 1
if [ -n "$ids" ]; then
  within 10 docker container inspect --format 'container [${CONTAINER},[${json(LABELS.map((name) => `(index .Config.Labels "${name}")`))}]]' $ids || exit 1
  all=$(within 10 docker container inspect --format '{{.ID}} {{.State.Pid}} {{.Image}}' $ids) || exit 1
  within 10 docker image inspect --format 'image [${json(['.ID', '.RepoDigests', '.Architecture'])}]' $(echo "$all" | cut -d' ' -f3 | sort -u)
  [ $? -le 1 ] || exit 1
  echo "$all" | while read -r id pid image; do mounts "$id" "$pid"; done
fi
within 4 docker info --format '{{.DriverStatus}}' | grep -q io.containerd && echo 'store containerd'
mounts guest self; echo end`,
)

/** `$1` of `compose`: the directory and then the words for docker, one a line. */
const COMPOSE = `compose() (
  words=$1; shift; IFS='
'
  set -- $words "$@"; cd "$1" && shift && COMPOSE_REMOVE_ORPHANS=false within $patience docker "$@"
)
sum() { compose "$1" config 2>/dev/null | md5sum | cut -c1-32; }`

/** For awk: the service that a line of `compose config` belongs to. */
const SERVICE = `/^[^ ]/ { part = $1; service = "" }
    part == "services:" && /^  [^ ]/ { service = $1; gsub(/[":]/, "", service) }`

/**
 * `config --hash` differs from what `up` hashes: Compose 2.26 skips `env_file` in it, and `up` first
 * replaces `service:x` with an id and drops from `depends_on` the services that it leaves out.
 * `$1`: the words `SERVICE=ID` and `SERVICE>DEPENDENCY`.
 */
const AS_STARTED = `as_started() {
  awk -v facts=" $1 " '${SERVICE}
    /^ ? ? ? ?[^ ]/ { inside = 0 }
    service && /^    depends_on:$/ { inside = 1; head = $0 "\\n"; next }
    inside && /^      [^ ]/ { name = $1; gsub(/[":]/, "", name); kept = index(facts, " " service ">" name " ") }
    inside { if (kept) { print head $0; head = "" } next }
    service && /^    network_mode: service:/ && (at = index(facts, " " service "=")) {
      split(substr(facts, at), id, "[ =]"); $0 = "    network_mode: container:" id[3]
    }
    { print }'
}`

/**
 * Three arguments for each project: its name, its words, and those of `as_started`.
 * The configuration holds secrets, so only hashes of it are printed.
 */
export const PROJECTS = guestScript(
  'images-projects',
  `${PRELUDE}
${COMPOSE}
${AS_STARTED}
patience=10 end=$(($(date +%s) + 12))
prove() {
  config=$(compose "$2" config) || { within 5 docker compose version >/dev/null || [ $? -gt 125 ] || echo 'no compose'; return; }
  { compose "$2" config --hash '*'
    printf '%s\\n' "$config" | as_started "$3" | within 5 docker compose -f - --profile '*' config --hash '*'
  } | sed "s/^/$1 hash /"
  printf '%s\\n' "$config" | awk -v project="$1" '${SERVICE}
    service && /^    (build:|pull_policy: (never|build))/ { print project, "built", service }
    service && /^    network_mode: service:/ { print project, "joins", service }'
  echo "$1 sum $(printf '%s\\n' "$config" | md5sum | cut -c1-32)"
}
while [ $# -gt 0 ] && [ "$(date +%s)" -lt $end ]; do
  prove "$1" "$2" "$3" 2>/dev/null &
  shift 3; [ $((n += 1)) -lt 4 ] || { wait; n=0; }
done; wait`,
)

/** An image with a tag is its owner's. Docker itself refuses to remove one that a container uses. */
const REMOVE_IMAGE = `remove() {
  id=$(docker image inspect --format '{{.ID}}' "$1" || docker image inspect --format '{{.ID}}' "\${1#*@}") || return
  id=$(echo $id)
  docker image inspect --format '{{range .RepoTags}}{{println .}}{{end}}' "$id" | grep -v @ | grep -q . || docker image rm "$id"
}`

/** Its arguments are `REPOSITORY@DIGEST`. */
export const REMOVE = guestScript(
  'images-remove',
  `${PRELUDE}\n${REMOVE_IMAGE}\nfor image; do remove "$image"; done; exit 0`,
)

/** In KiB: what the containers need to go on writing. */
const RESERVE = 100 * 1024

/** For each image `IMAGE REPOSITORY@DIGEST ARCHITECTURE`. `causeIn` keeps only a short line. */
const PULL = `pull() {
  new= root=$(docker info --format '{{.DockerRootDir}}')
  for one; do
    set -- $one; echo "Pulling $1"
    docker image inspect "$2" >/dev/null 2>&1 || new="$new $2"
    if said=$(within 3600 docker pull -q \${3:+--platform "linux/$3"} "$2" 2>&1); then
      df -Pk "$root" /var/lib/containerd 2>/dev/null | awk 'NR > 1 && $4 < ${RESERVE} { exit 1 }' && continue
      said='no space left'
    fi
    for image in $new; do remove "$image"; done >/dev/null 2>&1
    echo "E: $1: $(echo $said | sed 's/Error response from daemon: //; s/sha256:[0-9a-f]*//g' | awk '{ print substr($0, length($0) > 120 ? length($0) - 119 : 1) }')"; return 1
  done
}`

/** `$1`: lines of `REPOSITORY@DIGEST IMAGE`. Then for each project its sum, its words, and what `up` gets. */
const RECREATE = `is_same() {
  while [ $# -gt 0 ]; do [ "$(sum "$2")" = "$1" ] || return; shift 3; done
}
recreate() {
  tags=$1; shift; patience=1800
  is_same "$@" || { echo 'E: The files of a Compose project have changed meanwhile.'; return ${UNCHANGED}; }
  docker image inspect $(echo "$tags" | cut -d' ' -f1) >/dev/null || return ${UNCHANGED}
  echo "$tags" | while read -r source image; do docker tag "$source" "$image" || exit; done || return 1
  while [ $# -gt 0 ]; do
    compose "$2" up -d --no-deps --no-build --pull never --force-recreate $3 || return 1; shift 3
  done
}`

/** After a pull that has filled the disk, containerd frees it only some seconds later. */
const WORK = guestScript(
  'images-work',
  `dir=$1 verb=$2; shift 2
mkdir "$dir" || exit; echo $$ >"$dir/pid"
( ${[PRELUDE.replace(`exit ${NO_DOCKER}`, `{ echo 'E: Docker does not run.'; exit ${UNCHANGED}; }`), COMPOSE, REMOVE_IMAGE, PULL, RECREATE].join('\n')}
"$verb" "$@" ) >"$dir/log" 2>&1 </dev/null
code=$?; for try in 1 2 3 4 5 6 7 8 9; do echo $code >"$dir/exit" && break; sleep 1; done`,
)

/** Its first argument is `pull` or `recreate`. */
export const RUN = detachedScript('images-run', WORK)
