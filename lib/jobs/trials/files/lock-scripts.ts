/** The scripts that find a lock file, prove that no process holds it, and set it aside. */
import { SECONDS_UP } from '../../../cluster/inside/script.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { FILE_FUNCTIONS } from './scripts.ts'

export const LARGEST_LOCK = 4096

/**
 * Takes the name from the log, the kind and the name of the service, and its folders. Prints `found PATH INNER` for each
 * match, where `INNER` is the path under which the service sees it.
 */
export const FIND_LOCK = guestScript(
  'revert-find-lock',
  `${FILE_FUNCTIONS}
lock=$1; kind=$2; name=$3; shift 3
found() { [ ! -f "$1" ] || echo "found $(readlink -f "\${1%/*}")/\${1##*/} $2"; }
search() {
  case $lock in
    "$2"/*) found "$1\${lock#"$2"}" "$lock" ;;
    /*) ;;
    *) timeout 10 find "$1" -xdev -maxdepth 4 -path "*/$lock" | while read -r path; do found "$path" "$2\${path#"$1"}"; done
  esac
}
if [ "$kind" = container ]; then
  docker container inspect --format '{{range .Mounts}}{{.Source}}|{{println .Destination}}{{end}}' "$name" |
    while IFS='|' read -r source target; do [ -z "$target" ] || search "$source" "$target"; done
elif [ "$lock" != "\${lock#/}" ]; then found "$lock" "$lock"
else for root; do search "$root" "$root"; done
fi
echo end`,
)

/**
 * A process holds a lock file if it has it open, or if the file has its PID, in the namespace of that process. After a
 * boot, another process may have that PID, which is then younger than the file.
 */
const REQUIRE_STALE = `${SECONDS_UP}
require_stale() {
  name=./\${path##*/}
  { enter "\${path%/*}" && [ ! -L "$name" ]; } || refuse link "$path"
  { [ -f "$name" ] && [ "$(stat -c %s "$name")" -le ${LARGEST_LOCK} ]; } || refuse no-lock "$path"
  case $(stat -f -c %T .) in nfs*|cifs|smb*|ceph|fuse*|v9fs) refuse shared "$path" ;; esac
  inode=$(stat -c %d:%i "$name")
  set +f
  if printf '%s\\n' /proc/[0-9]*/fd/* | xargs stat -L -c %d:%i | grep -qxF "$inode"; then refuse held "$path"; fi
  pid=$(grep -aoE '[0-9]+' "$name" | head -n 1)
  holders=$(grep -lE "^NSpid:.*[[:space:]]\${pid:-none}$" /proc/[0-9]*/status)
  set -f
  for status in $holders; do
    process=\${status%/*}; began=$(ticks "$process")
    [ -n "$began" ] || continue
    [ "$inner" = "$path" ] && [ "$process" = "/proc/$pid" ] || [ "$(stat -c %d:%i "$process/root$inner")" = "$inode" ] || continue
    [ $(($(date +%s) - ($(ticks /proc/self) - began) / 100)) -gt $(($(stat -c %Y "$name") + 5)) ] || refuse held "$path"
  done
}`

/** Takes `check`, `keep`, `remove` or `return`, the two paths of the lock file, and the path of its copy. */
export const MOVE_LOCK = guestScript(
  'revert-move-lock',
  `${FILE_FUNCTIONS}
${REQUIRE_STALE}
path=$2; inner=$3; copy=$4
case $1 in
  check)
    require_stale
    booted=$(($(date +%s) - $(seconds_up)))
    [ "$(stat -c %Y "$name")" -ge "$booted" ] || echo before-boot ;;
  keep)
    require_stale
    copy_to "$name" "$copy" || refuse no-room "\${copy%"$path"}"
    flush "$copy" ;;
  remove)
    if [ -e "$path" ] && [ ! -e "$copy.removed" ]; then
      require_stale
      [ "$(state "$name")" = "$(state "$copy")" ] || refuse changed "$path"
      rm -f "$name" || refuse unwritable "$path"
      touch "$copy.removed"
    fi ;;
  return)
    if [ "$(state "$path")" = none ] && enter "\${path%/*}"; then
      cp -pPn "$copy" . || refuse unwritable "$path"
    fi
esac
echo end`,
)
