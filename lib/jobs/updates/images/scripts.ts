/** The shell scripts that drive Docker and Compose in a guest. */
import { PREFIX } from '../../../cluster/inside/compose.ts'
import { LOCATE_STACK, RUN_COMPOSE } from '../../../cluster/inside/portainer.ts'
import { HAS_DOCKERD } from '../../../cluster/inside/script.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { detachedScript, FOLDER, UNCHANGED } from '../../steps/detached.ts'

/** An exit code of sysexits.h. */
export const NO_DOCKER = 69

/** By label, the value that forbids an update. */
export const SKIP_LABELS: Record<string, string> = {
  'jarvis.update': 'false',
  'com.centurylinklabs.watchtower.enable': 'false',
  'com.centurylinklabs.watchtower.monitor-only': 'true',
}

export const VERSION_LABEL = 'org.opencontainers.image.version'
export const SOURCE_LABEL = 'org.opencontainers.image.source'

/** Other labels may hold secrets, and stay in the guest. */
export const LABELS = [
  ...['project', 'service', 'config-hash', 'oneoff'].map((name) => PREFIX + name),
  ...['working_dir', 'config_files', 'environment_file'].map((name) => `${PREFIX}project.${name}`),
  `${PREFIX}depends_on`,
  `${PREFIX}version`,
  ...Object.keys(SKIP_LABELS),
  VERSION_LABEL,
  SOURCE_LABEL,
]

/** The guest agent and systemd set no HOME, and cannot end a program that hangs. */
export const PRELUDE = `${HAS_DOCKERD}
has_dockerd && command -v docker >/dev/null || exit ${NO_DOCKER}
export HOME="\${HOME:-/root}"; set -f
within() { timeout -s KILL "$@"; }`

const json = (fields: string[]): string => fields.map((field) => `{{json ${field}}}`).join(',')
const CONTAINER = [
  '"id":{{json .ID}},"name":{{json .Name}},"image":{{json .Config.Image}},"imageId":{{json .Image}}',
  '"state":{{json .State.Status}},"exitCode":{{.State.ExitCode}}{{with .State.Health}},"health":{{json .Status}}{{end}}',
  '"created":{{json .Created}},"started":{{json .State.StartedAt}},"ended":{{json .State.FinishedAt}}',
  '"policy":{{json .HostConfig.RestartPolicy.Name}},"network":{{json .HostConfig.NetworkMode}}',
  '"networks":"{{range $name, $_ := .NetworkSettings.Networks}}{{$name}},{{end}}","mounts":{{json .Mounts}}',
  '"ports":{{json .HostConfig.PortBindings}}',
  `"labels":[${json(LABELS.map((name) => `(index .Config.Labels "${name}")`))}]`,
].join(',')

/**
 * The kernel's table names the device behind each volume and link, and no share is touched that could hang.
 * Only Docker's own file tells whether somebody has stopped a container; its API does not.
 */
export const LIST = guestScript(
  'images-list',
  `${PRELUDE}
${LOCATE_STACK}
mounts() {
  awk -v owner="$1" '{ for (i = 7; i < NF && $i != "-"; i++); type = $(i + 1) }
    type ~ /^(tmpfs|devtmpfs|overlay|nsfs|autofs)$/ || $5 ~ "^/(proc|sys|dev)(/|$)" { next }
    owner != "guest" && ($6 !~ /^rw/ || $5 ~ "^/(etc/(hosts|hostname|resolv.conf))?$" || n++ >= 50) { next }
    { print "mount", owner, $3, $4, $5, type }' "/proc/$2/mountinfo" 2>/dev/null
}
ids=$(within 30 docker ps -aq --no-trunc) || exit 1
if [ -n "$ids" ]; then
  within 30 docker container inspect --format 'container {${CONTAINER}}' $ids || exit 1
  all=$(within 30 docker container inspect --format '{{.ID}} {{.State.Pid}} {{.Image}}' $ids) || exit 1
  within 30 docker image inspect --format 'image [${json(['.ID', '.RepoDigests', '.Architecture', '.RepoTags'])}]' $(echo "$all" | cut -d' ' -f3 | sort -u)
  [ $? -le 1 ] || exit 1
  echo "$all" | while read -r id pid image; do mounts "$id" "$pid"; done
  within 30 docker ps -a --format '{{.Label "${PREFIX}project.working_dir"}}|{{.Label "${PREFIX}project.config_files"}}' | sort -u |
    while IFS='|' read -r folder files; do
      labelled="$folder|$files"
      ! locate_stack || echo "stack $labelled $folder|$files|$environment"
    done
fi
info=$(within 30 docker info --format '{{.DockerRootDir}}|{{.DriverStatus}}') || exit 1
case $info in *io.containerd*) echo 'store containerd' ;; esac
for id in $(echo "$all" | awk '$2 == "0" { print $1 }'); do
  grep -qs '"HasBeenManuallyStopped":false' "\${info%%|*}/containers/$id/config.v2.json" && echo "unstopped $id"
done
mounts guest self; echo end`,
)

/**
 * `$1` of each function is from `wordsOf`. With another home, the plugins and logins stay those of root.
 * With `--compatibility`, `config` would leave out implied networks and dependencies.
 * `sum` reads the configuration, and adds which services run. `settings` takes a sum and the words, and leaves those out.
 */
export const COMPOSE = `${RUN_COMPOSE}
compose() (
  words=$1; shift; IFS='
'
  [ "$1" != config ] || words=\${words%--compatibility}
  set -- $words "$@"; unset IFS
  export DOCKER_CONFIG="\${DOCKER_CONFIG:-$HOME/.docker}" COMPOSE_REMOVE_ORPHANS=false COMPOSE_PROGRESS=plain COMPOSE_ANSI=never
  [ "$1" = HOME= ] || HOME=\${1#HOME=}
  cd "$2" && export PWD && shift 2 && run_compose docker "$@"
)
containers() {
  project=$(echo "$1" | sed -n '/^-p$/{n;p;}'); shift
  within 20 docker ps -f "label=${PREFIX}project=$project" -f label=${PREFIX}oneoff=False "$@"
}
settings() { (limit='within 300'; compose "$2" config --format json \${1#* } 2>/dev/null </dev/null) | md5sum | cut -c1-32; }
sum() { { grep .; containers "$1" --format '{{.Label "${PREFIX}service"}}' | sort; } | md5sum | cut -c1-32; }`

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
export const RESERVE = 100 * 1024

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

/**
 * Compose has no time limit here, because a migration must not be cut off. It gives up on a dependency that
 * fails its health check while it converts its data, so one that keeps running gets 30 minutes more.
 */
const UP = `up() {
  end=
  while :; do
    { compose "$1" up -d --no-deps --no-build --pull never $2; echo $? >"$dir/code"; } 2>&1 | tee "$dir/said"
    [ "$(cat "$dir/code")" != 0 ] || return 0
    slow=$(sed -n 's/.*container \\([^ ]*\\) is unhealthy.*/\\1/p' "$dir/said" | tail -n 1)
    [ -n "$slow" ] || return 1
    : "\${end:=$(($(date +%s) + 1800))}"; echo "Waiting for $slow to become healthy"
    while :; do
      state=$(docker container inspect --format '{{.State.Status}} {{.RestartCount}} {{.State.Health.Status}}' "$slow")
      [ "$(date +%s)" -lt $end ] || state=late
      case $state in
        running*' healthy') break ;;
        r*ing' '[0-2]' '*) sleep 1 ;;
        *) echo "E: The container $slow does not become healthy."; return 1 ;;
      esac
    done
  done
}`

/** Compose does not wait for a one-shot service that nothing depends on, but the checks must, for up to an hour. */
const AWAIT = `await() {
  end=$(($(date +%s) + 3600))
  for service in $2; do
    for id in $(containers "$1" -aq -f "label=${PREFIX}service=$service"); do
      while [ "$(date +%s)" -lt $end ] && docker container inspect --format '{{.State.Running}} {{.RestartCount}}' "$id" | grep -qx 'true [0-9]'; do sleep 1; done
      docker container inspect --format "One-shot service $service: {{.State.Status}}, exit code {{.State.ExitCode}}" "$id"
    done
  done
}`

/** `$1`: lines of `REPOSITORY@DIGEST IMAGE`. Then for each project its sum, its words, what `up` gets, and its one-shot services. */
const RECREATE = `is_same() {
  while [ $# -gt 0 ]; do
    [ "$(limit='within 300'; compose "$2" config --format json \${1#* } 2>/dev/null | sum "$2")" = "\${1%% *}" ] ||
      { echo 'E: The files or the containers of a Compose project have changed meanwhile.'; return 1; }
    shift 4
  done
}
recreate() {
  tags=$1; shift
  is_same "$@" || return ${UNCHANGED}
  # shellcheck disable=SC2046 # Each image is one word.
  docker image inspect $(echo "$tags" | cut -d' ' -f1) >/dev/null || return ${UNCHANGED}
  echo "$tags" | while read -r source image; do docker tag "$source" "$image" || exit; done || return 1
  while [ $# -gt 0 ]; do
    settings "$1" "$2" >>"$dir/reached"; up "$2" "$3" || return 1
    await "$2" "$4"; shift 4
    [ $# = 0 ] || is_same "$1" "$2" "$3" "$4" || return 1
  done
}`

/**
 * `$1`: the run that is undone. Then as for `recreate`. That run has noted the settings of each project that
 * it has reached, or an empty line in earlier releases. The containerd store knows an old image only by its id.
 */
const CHECK_BACK = `is_unedited() {
  echo "$1" | grep ^/ | while read -r file; do
    [ ! -d "$file" ] || file=$file/.env
    [ ! "$file" -nt "$undone/pid" ] || { echo "E: $file has been edited since the update."; exit 1; }
  done
}
can_go_back() {
  undone=${FOLDER}/$1 tags=$2; shift 2
  [ -e "$undone/pid" ] || { echo "E: The guest no longer has the record of the update in $undone."; return 1; }
  echo "$tags" | while read -r source image; do
    docker image inspect "$source" >/dev/null 2>&1 || docker image inspect "\${source#*@}" >/dev/null 2>&1 ||
      { echo "E: The old image of $image has been deleted."; exit 1; }
  done || return 1
  cat "$undone/reached" 2>/dev/null | while read -r noted; do
    is_unedited "$2" || exit
    [ -z "$noted" ] || [ "$noted" = "$(settings "$1" "$2")" ] ||
      { echo "E: The files of the project in $(echo "$2" | sed -n 2p) have been edited since the update."; exit 1; }
    shift 4
  done
}`

/** Its arguments are those of `back`. It changes nothing. */
export const CAN_GO_BACK = guestScript(
  'images-can-go-back',
  `${PRELUDE}\n${COMPOSE}\n${CHECK_BACK}\ncan_go_back "$@"`,
)

/** It touches only the projects that the undone run has reached. */
const BACK = `back() {
  can_go_back "$@" || return ${UNCHANGED}
  shift 2
  echo "$tags" | while read -r source image; do docker tag "$source" "$image" || docker tag "\${source#*@}" "$image" || exit; done || return 1
  for _ in $(seq "$(cat "$undone/reached" | wc -l)"); do is_unedited "$2" && up "$2" "$3" || failed=1; shift 4; done
  [ -z "$failed" ]
}`

/** After a pull that has filled the disk, containerd frees it only some seconds later. */
const toWork = (functions: readonly string[]): string =>
  `dir=$1 verb=$2; shift 2
( ${[PRELUDE.replace(`exit ${NO_DOCKER}`, `{ echo 'E: Docker does not run.'; exit ${UNCHANGED}; }`), COMPOSE, REMOVE_IMAGE, PULL, UP, ...functions].join('\n')}
"$verb" "$@" ) >"$dir/log" 2>&1 </dev/null
code=$?; for try in 1 2 3 4 5 6 7 8 9; do echo $code >"$dir/exit" && break; sleep 1; done`

/** The first argument of the run names one of its shell `functions`, which may call `compose`, `pull` and `up`. */
export const defineDockerRun = (functions: readonly string[]): string =>
  detachedScript('images-run', toWork(functions))

/** Its first argument is `pull`, `recreate` or `back`. */
export const RUN = defineDockerRun([AWAIT, RECREATE, CHECK_BACK, BACK])
