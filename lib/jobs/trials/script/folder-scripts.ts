/** Copies the folders that a script names, and puts them back. Sizes in KiB. */
import { CONTROL_SERVICE } from '../../../cluster/service-control.ts'

/** Whatever writes to a folder is paused during its copy, so the copy must be short. */
export const MOST_KEPT_KIB = 2 * 1024 ** 2
/** The disk keeps this much free beside the copies, for the script itself. */
const RESERVE_KIB = 100 * 1024
const KEPT_MINUTES = 7 * 24 * 60

/** `measure FOLDER PATH…` refuses unless the copies fit. The folder may not exist yet. */
export const MEASURE = `read_free() (
  at=$1; until [ -d "$at" ]; do at=\${at%/*}; at=\${at:-/}; done
  df -Pk "$at" | awk 'NR == 2 { print $4 }'
)
measure() {
  target=$1 size=0; shift
  for path; do
    [ -e "$path" ] || continue
    used=$(timeout 20 du -sk "$path" | cut -f1)
    size=$((size + \${used:-${MOST_KEPT_KIB + 1}}))
    [ "$size" -le ${MOST_KEPT_KIB} ] || refuse too-large-to-keep "$path"
  done
  [ $# = 0 ] || [ "$(read_free "$target")" -ge $((size + ${RESERVE_KIB})) ] || refuse no-room "$target"
}`

/** The processes of these units are shells and jobs of people, and the way by which Jarvis gets in. */
const NO_APPLICATION =
  '^(sshd?|cron|crond|qemu-guest-agent|docker|containerd|run-.*|systemd-.*|.*getty.*|user@.*)([@.]|$)'

/**
 * `list_writers PATH…` prints `KIND:NAME PID` for each service that has a file there open for writing, works there, or
 * mounts it. A container has its own paths, so files are compared by their inodes.
 */
const LIST_WRITERS = `list_pids() {
  { find "$@" -exec stat -c 'kept %d:%i' {} +
    set +f
    printf '%s\\n' /proc/[0-9]*/fd/* | xargs stat -c '%A %n' | awk '/^l.w/ { print $2 }' | xargs stat -Lc 'open %d:%i %n'
    printf '%s\\n' /proc/[0-9]*/cwd | xargs stat -Lc 'open %d:%i %n'
  } | awk '$1 == "kept" { kept[$2]; next } $2 in kept { split($3, part, "/"); if (!seen[part[3]]++) print part[3] }'
}
list_writers() {
  for pid in $(list_pids "$@"); do
    id=$(grep -oE '[0-9a-f]{64}' "/proc/$pid/cgroup" | tail -n 1)
    unit=$(sed -nE 's,.*/([^/]+[.]service)(/.*)?$,\\1,p; s,.*/openrc[.]([^/]+)$,\\1.service,p' "/proc/$pid/cgroup" | head -n 1)
    if [ -n "$id" ] && name=$(docker container inspect --format '{{.Name}}' "$id"); then echo "container:\${name#/} $pid"
    elif [ -n "$unit" ] && ! echo "$unit" | grep -qE '${NO_APPLICATION}'; then echo "unit:$unit $pid"; fi
  done
  timeout 20 docker ps -q | xargs -r docker container inspect --format \\
    '{{$one := .}}{{range .Mounts}}{{if .RW}}{{$one.Name}} {{$one.State.Pid}} {{.Source}}{{"\\n"}}{{end}}{{end}}' |
    while read -r name pid source; do
      for path; do case $source/ in "$path"/*) echo "container:\${name#/} $pid"; esac; done
    done
}`

/** `sum_copies` changes if a file of the copies is deleted, added or written. */
export const SUM_COPIES = `sum_copies() { (cd "$folder/folders/kept" && find . -exec stat -c '%s %Y %n' {} +) | sort | md5sum | cut -c1-32; }`

/**
 * `keep_folders PATH…` prints the writers and the sum of the copies. A database that is copied while it writes is
 * damaged, so all processes of a writer's control group are paused. The copy is then as good as after a power cut.
 */
export const KEEP_FOLDERS = `${MEASURE}
${LIST_WRITERS}
${SUM_COPIES}
list_group() (
  set +f
  group=$(tail -n 1 "/proc/$1/cgroup") && [ "$group" != "$(tail -n 1 /proc/$$/cgroup)" ] || exit 0
  grep -lxF -- "$group" /proc/[0-9]*/cgroup | cut -d/ -f3
)
keep_folders() {
  find "\${folder%/*}" -mindepth 2 -maxdepth 2 -path '*-job-*/folders' -mmin +${KEPT_MINUTES} -exec find {} -xdev -depth -delete ';'
  measure "$folder" "$@"
  mkdir -p "$folder/folders/kept" || refuse no-room "$folder"
  writers=$([ $# = 0 ] || list_writers "$@")
  paused=$(for pid in $(echo "$writers" | cut -d' ' -f2); do list_group "$pid"; done | sort -u)
  trap 'kill -CONT $paused' EXIT
  trap 'exit 1' TERM INT
  kill -STOP $paused
  n=0
  for path; do
    n=$((n + 1))
    [ "$(readlink -f "$path" || echo "$path")" = "$path" ] || refuse link "$path"
    [ -e "$path" ] || continue
    timeout 300 cp -a "$path" "$folder/folders/kept/$n" || { find "$folder/folders" -xdev -depth -delete; refuse no-room "$folder"; }
  done
  kill -CONT $paused
  trap - EXIT
  echo "$writers" | awk 'NF && !seen[$1]++ { print "writer", $1 }'
  echo "copies $(sum_copies)"
}`

/**
 * `put_back SUM SERVICES PATH…` stops the services and the writers, sets the present state aside, moves the copies
 * back, and starts those services. A folder may be a mount point, so only its entries move. The path `-` is left alone.
 */
export const PUT_BACK = `${MEASURE}
${LIST_WRITERS}
${SUM_COPIES}
${CONTROL_SERVICE}
move_entries() { find "$1" -mindepth 1 -maxdepth 1 ! -name lost+found -exec sh -c 'to=$1; shift; mv "$@" "$to"' sh "$2" {} +; }
swap() {
  if [ -d "$path" ] && [ ! -L "$path" ] && [ -d "$copy" ]; then
    mkdir "$aside" && move_entries "$path" "$aside/" && move_entries "$copy" "$path/" &&
      chown "$(stat -c %u:%g "$copy")" "$path" && chmod "$(stat -c %a "$copy")" "$path"
    return
  fi
  if [ -e "$path" ] || [ -L "$path" ]; then mv "$path" "$aside" || return; fi
  [ ! -e "$copy" ] || { mkdir -p "\${path%/*}/" && mv "$copy" "$path"; }
}
start_services() { for service in $backwards; do control start "$service"; done; }
put_back() {
  [ "$(sum_copies)" = "$1" ] || refuse copies-gone "$folder"
  services=$2; shift 2
  for path; do
    [ "$path" != - ] || continue
    above=\${path%/*}/
    [ ! -d "$above" ] || [ "$(cd -P "$above" && echo "\${PWD%/}/")" = "$above" ] || refuse link "$path"
    [ ! -e "$path" ] || [ "$(stat -c %d "$path")" = "$(stat -c %d "$folder")" ] || (measure "$folder" "$path") || exit 0
    services="$services $(list_writers "$path" | cut -d' ' -f1)"
  done
  services=$(printf '%s\\n' $services | awk '!seen[$0]++')
  for name in $(echo "$services" | sed -n 's/^container://p'); do
    [ "$(docker container inspect --format '{{.HostConfig.AutoRemove}}' "$name")" != true ] || refuse temporary "$name"
  done
  mkdir "$folder/folders/replaced" || refuse no-room "$folder"
  for service in $services; do control stop "$service"; backwards="$service $backwards"; done
  for path; do
    [ "$path" != - ] && [ -n "$(list_writers "$path")" ] || continue
    rmdir "$folder/folders/replaced"
    start_services; refuse still-writes "$path"
  done
  n=0
  for path; do
    n=$((n + 1)) copy=$folder/folders/kept/$n aside=$folder/folders/replaced/$n
    [ "$path" = - ] || swap || refuse half-back "$path"
  done
  ! command -v systemctl >/dev/null || systemctl daemon-reload
  start_services
}`
