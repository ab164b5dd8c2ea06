/** The run that makes, inspects and deletes the copies in a machine. Sizes in KiB. */
import { KEPT_IN } from '../../cluster/changes/types.ts'
import { RUN_CONTROL } from '../../cluster/detach.ts'
import { KEEPING_MARK } from '../../cluster/inside/activity.ts'
import { guestScript } from '../../cluster/machine.ts'
import {
  FULL_PERCENT,
  KEEPS_FREE_PERCENT,
  LARGE_DISK,
  LEAST_FOR_UPDATE,
  UPDATE_PERCENT,
} from './room.ts'
import { VERSIONS_IN, type VersionKeeper } from './types.ts'

/** The files of a run lie in memory, so that it can also free a full disk. */
export const RUN_IN = '/run/jarvis-versions'
const SET_ASIDE_MINUTES = 7 * 24 * 60
/** The daily run reads each copy in full. The others only compare its sizes. */
const READ_AFTER_MINUTES = 20 * 60

/** A folder has the name of a version only while it is whole, so it is renamed after its making and before its deletion. */
const COPIES = `verify() { :; }
filter() { false; }
call() { ( cd "$2" && "load_$1" && shift 2 && set -f && "$@" ); }
list_files() { ( cd "$1" && shift && find . -type f ! -name '.jarvis-*' -exec "$@" {} + | sort ); }
sweep() { rm -rf .half; }
discard() { mv "./$1" .half || rm -rf "./$1"; sweep; }
is_whole() {
  [ "$(list_files "./$1" stat -c '%s %n')" = "$(cat "./$1/.jarvis-sizes")" ] || return
  [ -n "$(find "./$1/.jarvis-sums" -mmin -${READ_AFTER_MINUTES})" ] && return
  [ "$(list_files "./$1" md5sum)" = "$(cat "./$1/.jarvis-sums")" ] || return
  touch "./$1/.jarvis-sums" || :
}
write_sums() { list_files "$1" stat -c '%s %n' >"$1/.jarvis-sizes" && list_files "$1" md5sum >"$1/.jarvis-sums"; }
report_kept() {
  [ "$size" -le "$largest" ] || largest=$size
  echo "kept $1 $(du -sk "./$1" | cut -f1) $size" >&3
}`

/** Nobody knows beforehand how well a program compresses, so `guard` ends a copy that reaches the reserve. */
const MAKING = `read_free() { df -Pk . | awk 'NR == 2 { print $4 }'; }
has_room() { [ "$(read_free)" -ge $((reserve + $1)) ]; }
guard() {
  while has_room 0; do sleep 1; done
  : >${RUN_IN}/full
  kill -TERM 0
}
make_copy() {
  stage=.half/$id why=no-room
  mkdir -p "$stage" || return
  size=$(call "$kind" "$stage" measure "$@")
  case $size in ''|*[!0-9]*) why=failed; return 1; esac
  reserve=$(((size > largest ? size : largest) * ${UPDATE_PERCENT} / 100))
  [ "$reserve" -ge "$floor" ] || reserve=$floor
  has_room $((size / 3)) || return
  rm -f ${RUN_IN}/full
  guard & guarding=$!
  call "$kind" "$stage" keep "$@"; code=$?
  kill "$guarding"
  [ ! -e ${RUN_IN}/full ] && has_room 0 || return
  why=failed
  [ "$code" = 0 ] && write_sums "$stage" && echo "$kind $size" >"$stage/.jarvis-kind" && mv "$stage" "./$id"
}`

/**
 * One rename makes the filtered files count, and the next run moves those that a kill has left. The folder of the copy
 * stays in place, and going back locks it while it reads.
 */
const FILTERING = `move_filtered() {
  for stage in .filtered/*; do
    [ ! -d "./\${stage#*/}" ] || find "$stage" -type f -exec flock "./\${stage#*/}" sh -c 'mv -f "$@" "$0"' "./\${stage#*/}" {} + || return
  done
  rm -rf .filtered
}
filter_copy() {
  stage=.half/$id
  read -r kind size <"./$id/.jarvis-kind" && mkdir -p "$stage" && call "$kind" "$stage" filter "$PWD/$id" || return 0
  for file in "./$id"/*; do [ -e "$stage/\${file##*/}" ] || cp -p "$file" "$stage" || return 0; done
  write_sums "$stage" && sync -f "$stage" && mv .half .filtered || return 0
  move_filtered
}`

const MAIN = `trap : TERM
exec 3>>${RUN_IN}/report
pool=$1 aside=$2 wanted=" $3 " largest=0; shift 3
for folder in ${KEPT_IN}/*-job-*/program* ${KEPT_IN}/*-job-*/folders; do
  [ -d "$folder" ] && [ ! -L "$folder" ] || continue
  if [ "$aside" = drop ] || [ -n "$(find "\${folder%/*}" -maxdepth 0 -mmin +${SET_ASIDE_MINUTES})" ]
  then find "$folder" -xdev -depth -delete
  else echo "aside $(du -skx "$folder" | cut -f1)" >&3; fi
done
mkdir -p ${VERSIONS_IN} && cd -P ${VERSIONS_IN} || exit
sweep
move_filtered || exit
for id in *; do
  read -r kind size <"./$id/.jarvis-kind" || kind=
  case $wanted in
    *" $id "*) if is_whole "$id"; then call "$kind" "./$id" verify; report_kept "$id"; else discard "$id"; fi ;;
    *) [ -z "$kind" ] || discard "$id" ;;
  esac
done
echo inspected >&3
total=$(df -Pk . | awk 'NR == 2 { print $2 }')
[ "$total" -le ${LARGE_DISK / 1024} ] || total=${LARGE_DISK / 1024}
reserve=$((total * ${FULL_PERCENT} / 100))
[ "$reserve" -ge $(($(read_free) - pool)) ] || reserve=$(($(read_free) - pool))
[ "$aside" = drop ] || for id in *; do filter_copy 2>>${RUN_IN}/errors || exit; sweep; done
floor=$((total * ${KEEPS_FREE_PERCENT} / 100))
for least in ${LEAST_FOR_UPDATE / 1024} $(($(read_free) - pool)); do
  [ "$floor" -ge "$least" ] || floor=$least
done
while [ $# -gt 0 ]; do
  kind=$1 id=$2 count=$3; shift 3
  words=
  for n in $(seq "$count"); do words="$words \\"\\\${$n}\\""; done
  if [ -d "./$id" ]; then :
  elif eval "make_copy $words" 2>>${RUN_IN}/errors; then report_kept "$id" && sweep
  else sweep; echo "$why $id" >&3; fi
  shift "$count"
done
echo 'done' >&3`

const CONTROL = `dir=${RUN_IN}\n${RUN_CONTROL}`

/** Ends an earlier run, and starts a detached one. `nice` counts only within a cgroup, so the run gets a scope with the least weight. */
export const defineKeepingRun = (name: string, work: string): string =>
  guestScript(
    name,
    `${CONTROL}
umask 077
end_run KILL
rm -rf ${RUN_IN} && mkdir ${RUN_IN} || exit
prefix='env ${KEEPING_MARK}=1'
for way in 'systemd-run -q --scope -p CPUWeight=1 -p IOWeight=1' 'nice -n 19' 'ionice -c 3'; do
  $way true 2>/dev/null && prefix="$prefix $way"
done
start_run "$@" <<'JARVIS_WORK' && echo end
${work}
JARVIS_WORK`,
  )

/**
 * `$1`: the room in the pool. `$2`: `drop` deletes all programs and folders that trials have set aside. `$3`: the ids
 * whose copies stay. Then follow the kind, id, number of arguments and arguments of each new copy.
 */
export const buildStart = (keepers: Record<string, Pick<VersionKeeper, 'functions'>>): string => {
  const loaders = Object.entries(keepers).map(
    ([kind, { functions }]) => `load_${kind}() {\n${functions}\n}`,
  )
  return defineKeepingRun(
    'versions-start',
    [...loaders, COPIES, MAKING, FILTERING, MAIN].join('\n'),
  )
}

/** Prints what the run has done so far. With `stop`, it first ends the run and deletes its half copy. */
export const REPORT = guestScript(
  'versions-report',
  `${CONTROL}
if [ "$1" = stop ]; then end_run KILL; rm -rf ${VERSIONS_IN}/.half; fi
is_running && echo running
cat ${RUN_IN}/report 2>/dev/null
echo end`,
)
