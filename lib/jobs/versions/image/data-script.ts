/** Weighs the data in a container's mount without reading any of it, so that its loss shows later. */
import { LARGE_DISK } from '../../../cluster/changes/data/scripts.ts'

/** These names come and go in normal use, and a large log would hide the loss of a small database. */
export const PASSING =
  '[/._-](logs?|logfile|redo|binlog|wal|shm|journal|caches?|pg_internal[.]init|te?mp|ibtmp|pid|lock|gitignore|gitkeep)([/._0-9-]|$)'
/** SQLite, PostgreSQL, MariaDB and MongoDB write whole pages in place, so such a file keeps its identity. */
export const PAGE = 4096
const HEAVIEST = 20

/**
 * `weigh_data PATH MOST_ENTRIES` prints `CLASS:IDENTITY BYTES`. An identity is an inode with its birth time, where stat
 * shows one. A `database` file counts by itself. All `other` files count for their folder, because programs replace and
 * rename them. The mount and each `folder` at its top count 1. Each boot makes the system's folders anew, so they weigh nothing.
 */
const WEIGH_DATA = `list_entries() {
  depths=$(timeout 5 df -Pk . | awk 'NR == 2 && $3 < ${LARGE_DISK} { print 2, 3, 4, 5 }')
  for depth in 0 1 $depths; do
    timeout 5 find . -xdev -mindepth "$depth" -maxdepth "$depth" '(' -type f -o -type d ')'
    [ $? -le 1 ] || break
  done
}
weigh_data() (
  case $1/ in /run/media/*) ;; /dev/*|/proc/*|/run/*|/sys/*|/var/run/*) exit 0; esac
  if [ -d "$1" ]; then
    cd "$1" && list_entries | grep -viE '${PASSING}' | head -n "$2" | tr '\\n' '\\0' | timeout 10 xargs -0r stat -c '%i.%W %f %s %n'
  else stat -Lc '%i.%W %f %s ./file' "$1"
  fi | awk '{ path = $0; sub(/^[^ ]* [^ ]* [^ ]* /, "", path); above = path; sub("/[^/]*$", "", above) }
    $2 ~ /^4/ { folders[path] = $1; if (above == ".") bytes["folder:" $1] = 1 }
    $2 ~ /^8/ && $3 > 0 { bytes[$3 > ${PAGE} && $3 % ${PAGE} == 0 ? "database:" $1 : "other:" folders[above]] += $3 }
    END { for (key in bytes) printf "%s %.0f\\n", key, bytes[key] }'
)`

/** `print_weights PATH` prints the heaviest of each class as one word, and fails if the mount cannot be read. */
export const PRINT_WEIGHTS = `${WEIGH_DATA}
print_weights() {
  timeout 5 stat -L "$1" >/dev/null || return
  weigh_data "$1" 2000 | sort -k2,2nr | awk -F '[: ]' 'seen[$1]++ < ${HEAVIEST} { sub(/ /, "="); printf "%s,", $0 } END { print "-" }'
}`

/**
 * `has_data NOTE WEIGHTS PATH` fails if a class has lost more than half of its weight. A note without any files proves
 * nothing, so a mount that has changed since must then have some. A mounted single file, such as /etc/localtime,
 * has no folder and does not count for this.
 */
export const HAS_DATA = `${WEIGH_DATA}
has_data() {
  [ -e "$3" ] && present=$(weigh_data "$3" 20000) || return
  printf '%s\\n' "$present" | awk -v noted="$2" '{ now[$1] = $2 } END {
    for (i = split(noted, all, ",") - 1; i > 0; i--) {
      split(all[i], one, "="); class = one[1]; sub(/:.*/, "", class)
      balance[class] += 2 * (now[one[1]] + 0 < one[2] + 0 ? now[one[1]] : one[2]) - one[2]
    }
    for (class in balance) if (balance[class] < 0) exit 1
  }' || return
  [ "$2" = - ] || [ ! -d "$3" ] || { grep '^Data ' "$1"; echo "$present"; } | grep -qE '(database|other):[0-9]' ||
    [ -z "$(timeout 5 find -H "$3" -maxdepth 2 -newer "$1")" ]
}`
