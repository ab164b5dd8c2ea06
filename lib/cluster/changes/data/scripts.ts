/** The read-only scripts that list the data of a service, and take checksums of it. */
import { PRUNE_SECRETS } from '../../inside/node-secrets.ts'
import { LIMIT } from '../../inside/script.ts'
import { guestScript } from '../../machine.ts'
import { ON_DISKS } from '../services/reference-scripts.ts'
import { KEPT_IN } from '../types.ts'
import { FIND_SERVER } from './tables/scripts.ts'

/** A disk with this many KiB in use probably holds media and may sleep, as a share may, so it is listed in part. */
export const LARGE_DISK = 256 * 1024 ** 2
/** Checksums cover this many bytes of a file. */
export const SUMMED_BYTES = 256 * 1024
const MOST_SEEN = 4000
/** Caddy keeps its keys seven levels below its home. */
const DEEPEST = 10
/** A listing has this many of the newest files, of the largest, and of those nearest to the top. */
const MOST_OF_EACH = 80

/** The ids of systemd's messages about a unit, from its catalog (systemd/sd-messages.h). */
const EVENTS = {
  start: ['7d4958e842da4a758f6c1cdc7b36dcc5', '39f53479d3a045ac8e11786248231fbf'],
  stopping: ['de5b426a63be47a7b6ac3eaac82e2f6f'],
  end: [
    '9d1aaa27d60140bd96365438aad20286',
    '7ad2d189f7e94e70a38c781354912448',
    'd9b373ed55a64feb8242e02dbe79a49c',
  ],
}

/** `list_runs UNIT SINCE` prints `event TIME start|stopping|end`, the earliest first. */
export const LIST_RUNS = `list_runs() {
  {
${Object.entries(EVENTS)
  .map(
    ([event, ids]) =>
      `    timeout 10 journalctl -q -o short-unix --since "@\${2%.*}" "UNIT=$1" ${ids.map((id) => `MESSAGE_ID=${id}`).join(' ')} | awk '{ print "event", $1, "${event}" }'`,
  )
  .join('\n')}
  } | sort -k2,2n | awk -v since="$2" '$2 >= since'
}`

/** These folders belong to the system or to many services, or hold nothing that lasts. */
const NO_PLACE =
  '^/((proc|sys|dev|run|tmp|etc|boot|s?bin|lib[0-9]*|usr/(s?bin|lib|share|include|libexec)|var/(run|tmp|log|cache|lock|lib/(dpkg|apt|systemd|containerd|docker/(network|containers|containerd|buildkit|image|volumes/metadata[.]db))))(/.*)?|root|home(/[^/]*)?|usr(/local(/[^/]*)?)?|opt|srv|mnt|media|var(/lib(/docker(/volumes)?)?|/www|/spool|/backups)?)?$'

/** Passes on the paths of its input in which a service may keep its data. A listing stays on one file system, so `add_mounts` adds those within. */
const MAY_HOLD_DATA = `may_hold_data() (
  IFS='
'
  paths=$(grep '^/' | grep -vE '${NO_PLACE}' | sort -u)
  [ -z "$skips_shares" ] || paths=$(printf '%s\\n' "$paths" | on_disks)
  open_paths $paths || echo cut >&3
)
add_mounts() {
  awk 'FILENAME != "/proc/mounts" { print; above[$0 "/"]; next }
    $3 !~ /^(overlay|(dev)?tmpfs|devpts|proc|sysfs|nsfs|autofs)$/ { gsub(/[\\\\]040/, " ", $2); for (one in above) if (index($2, one) == 1 && n++ < 10) print $2 }' - /proc/mounts | may_hold_data
}`

/**
 * A unit writes where it has a file open for that, where its user owns something, and where its settings or the top of
 * its code point. Takes the unit and the places of its program.
 */
const OF_UNIT = `read_top() {
  for place; do $limit find "$place" -xdev -maxdepth 2 -name node_modules -prune -o -type f -size -64k -print; done |
    head -n 60 | tr '\\n' '\\0' | xargs -0r grep -hI '[./]'
}
of_unit() {
  shown=$(whole $limit systemctl show -p ControlGroup,User,StateDirectory,Environment,ExecStart,WorkingDirectory -- "$1"); shift
  value() { printf '%s\\n' "$shown" | sed -n "s/^$1=//p"; }
  value StateDirectory | tr ' ' '\\n' | sed '/./s,^,/var/lib/,'
  for pid in $(head -n 20 "/sys/fs/cgroup$(value ControlGroup | grep . || echo /none)/cgroup.procs"); do
    $limit find "/proc/$pid/fd" -type l -perm -200 -exec readlink {} + | grep '^/' | grep -v ' (deleted)$' | sed 'p; s,/[^/]*$,,'
  done | sort -u
  user=$(value User)
  [ "\${user:-root}" = root ] || printf '%s\\n' /var/lib /var/www /srv /opt /home /data | on_disks | while read -r top; do
    $limit find "$top" -xdev -maxdepth 3 -name docker -prune -o -user "$user" -print -prune
  done | head -n 20
  tops=$(set +f; printf '%s\\n' /* | cut -c 2- | grep -xE '[A-Za-z0-9_-]+' | paste -sd '|')
  { value Environment; value ExecStart; read_top "$@"; } | grep -oE "(^|[^A-Za-z0-9_./-])/($tops)(/[A-Za-z0-9_.@+-]+)*" | sed 's,^[^/]*,,' | may_hold_data | head -n 20 |
    while read -r path; do echo "$path"; whole $limit test -d "$path" || echo "\${path%/*}"; done
}`

/** Docker and systemd name a container in the journal when it ends. Docker writes its host name at its first start. */
const OF_CONTAINER = `inspect() { whole $limit docker container inspect --format "$2" "$1"; }
list_container_runs() {
  [ -z "$3" ] || timeout 10 journalctl -q -o short-unix --since "@\${2%.*}" -u docker.service -u "docker-$3.scope" |
    awk -v id="$3" -v since="$2" 'index($0, id) && $1 >= since && /Deactivated|TaskDelete/ { print "event", $1, "end"; exit }'
  [ "$(inspect "$1" '{{.Id}}')" = "$3" ] || stat -c 'event %.9W start' "$(inspect "$1" '{{.HostnamePath}}')"
}`

/** Prints `cut` if its command is killed for its time, because a part of a listing would pass for all the data. */
const WHOLE = `exec 3>&1
whole() { "$@"; status=$?; [ $status != 137 ] || echo cut >&3; return $status; }`

const SKIP = `${PRUNE_SECRETS} '(' -path ${KEPT_IN} -o -name node_modules -o -name '*-packages' -o -name .git -o -name __pycache__ -o -name .cache -o -name '*[[:cntrl:]]*' ')' -prune -o`

/** A share or a large disk may be too slow or too full for more, so one file of each folder shows whether that has moved. */
const DESCRIBE = `describe() { tr '\\n' '\\0' | whole timeout -s KILL 10 xargs -0r stat -c 'entry %f %i %s %.9W %.9Y %.9Z %n'; }
is_local() { echo "$1" | on_disks | grep -q .; }
is_small() { is_local "$1" && $limit df -Pk "$1" | awk 'NR == 2 && $3 < ${LARGE_DISK} { found = 1 } END { exit !found }'; }
list_entries() {
  least=0
  for depth in 0 1 $(is_small "$1" && echo 2 3 4 5 6 ${DEEPEST}); do
    whole $limit find -H "$1" -xdev -maxdepth "$depth" ${SKIP} '(' -type f -o -type d ')' -print |
      awk -F / -v least="$least" -v top="$1" 'NF >= split(top, names, "/") + least'
    least=$((depth + 1))
  done | head -n ${MOST_SEEN}
  is_small "$1" && return
  $limit find -H "$1" -xdev -maxdepth 6 ${SKIP} -type f -print | head -n ${MOST_SEEN / 8}
  $limit find -H "$1" -mindepth 1 -maxdepth 1 -type d -exec find {} -xdev -maxdepth 5 ${SKIP} -type f -size +0 -print -quit ';' | head -n ${MOST_OF_EACH}
}`

/** `list_shipped PACKAGES PATHS` prints the files that these packages have brought, and that nobody has written since. A file of configuration outlasts an upgrade, so its time proves nothing. */
const LIST_SHIPPED = `list_shipped() {
  [ -n "$1" ] && [ -n "$2" ] || return 0
  native=$(dpkg --print-architecture)
  for package in $1; do
    for list in "/var/lib/dpkg/info/$package.list" "/var/lib/dpkg/info/$package:$native.list"; do
      [ -f "$list" ] || continue
      printf '%s\\n' "$2" | grep -xFf - "$list" | while read -r path; do
        [ ! -f "$path" ] || [ "$path" -nt "$list" ] || grep -qsxF -- "$path" "\${list%.list}.conffiles" || echo "shipped $path"
      done
      break
    done
  done
}`

/**
 * Takes `unit:NAME` or `container:NAME`, the time of its record or `-`, the container of that record, and the places of its
 * program. Its input has lines `place PATH`, `package NAME`, `known PATH` for the entries that must be listed if they exist, and maybe `local`.
 */
export const LIST_DATA = guestScript(
  'data-list',
  `exec 2>/dev/null
set -f
${[LIMIT, WHOLE, ON_DISKS, MAY_HOLD_DATA, LIST_RUNS, OF_UNIT, OF_CONTAINER, DESCRIBE, LIST_SHIPPED, FIND_SERVER].join('\n')}
kind=\${1%%:*} name=\${1#*:} since=$2 former=$3; shift 3
given=$(cat)
skips_shares=$(printf '%s\\n' "$given" | grep -x local)
date '+now %s.%N'
[ "$kind" = unit ] || inspect "$name" 'container {{.Id}}'
places=$({
  printf '%s\\n' "$given" | sed -n 's/^place //p'
  if [ "$kind" = unit ]; then printf '%s\\n' "$@"; of_unit "$name" "$@"
  else inspect "$name" '{{range .Mounts}}{{if .RW}}{{println .Source}}{{end}}{{end}}'; fi
} | may_hold_data | while read -r path; do
  if whole $limit test -d "$path"; then whole $limit readlink -f "$path"; elif $limit test -e "$path"; then echo "$path"; fi
done | may_hold_data | awk '!top || index($0, top "/") != 1 { print top = $0 }' | head -n 20 | add_mounts)
printf '%s\\n' "$places" | grep . | while read -r place; do echo "place $place"; is_local "$place" || echo "share $place"; done
rows=$(printf '%s\\n' "$places" | grep . | while read -r place; do list_entries "$place" | describe; done | grep '^entry 8' | sort -u)
chosen=$(for order in 4,4nr 7,7nr; do printf '%s\\n' "$rows" | sort -k "$order" | head -n ${MOST_OF_EACH}; done
  printf '%s\\n' "$rows" | awk -F / '{ print NF, $0 }' | sort -n | head -n ${MOST_OF_EACH} | cut -d ' ' -f 2-)
listed=$({ printf '%s\\n' "$chosen" | cut -d ' ' -f 8-; printf '%s\\n' "$given" | sed -n 's/^known //p'; } | grep '^/')
printf '%s\\n' "$listed" | awk '/^[/]/ { do if (!seen[$0]++) print; while (sub("/[^/]*$", "") && $0 != "") }' | describe
list_shipped "$(printf '%s\\n' "$given" | sed -n 's/^package //p')" "$listed"
if [ "$since" = - ]; then
  find_server "$kind" "$name" | sed 's/^/server /'
  printf '%s\\n' "$places" | grep . | while read -r place; do is_small "$place" || echo large; done
  names=$(printf '%s\\n' "$chosen" | sed -n 's,.*/,,p')
  [ -z "$names" ] || read_top "$@" | grep -owF -e "$names" | sort -u | sed 's/^/named /'
elif [ "$kind" = unit ]; then list_runs "$name" "$since" | head -n 20
else list_container_runs "$name" "$since" "$former"
  inspect "$name" '{{range .Mounts}}{{println .Source}}{{end}}' | grep '^/' | while read -r path; do
    echo "mounted $(whole $limit readlink -f "$path")"
  done
fi
echo end`,
)

/** SQLite has its schema cookie at byte 40 and the user version at byte 60 (sqlite.org/fileformat.html). */
const READ_FORM = `function word(at) { return ((b[at] * 256 + b[at + 1]) * 256 + b[at + 2]) * 256 + b[at + 3] }
{ for (i = 1; i <= NF; i++) { b[n++] = $i; if ($i < 9 || ($i > 13 && $i < 27)) is_binary = 1; if (!first && $i > 32) first = $i } }
END {
  if (word(0) == 1397836905 && n == 64) printf "sqlite %.0f %.0f", word(40), word(60)
  else printf "%s", is_binary ? "binary" : first == 123 ? "object" : first == 91 ? "list" : first == 60 ? "markup" : "text"
}`

/** Its input has lines `BYTES PATH`. Prints `content SUM SHAPE FIRST LAST FORM [COOKIE VERSION] PATH`. */
export const SUM_DATA = guestScript(
  'data-sums',
  `exec 2>/dev/null
set -f
sum() { cksum | cut -d ' ' -f 1; }
until=$(($(date +%s) + 20))
while read -r bytes path; do
  [ -f "$path" ] && [ ! -L "$path" ] && [ "$(date +%s)" -lt $until ] || continue
  printf 'content %s %s %s %s %s %s\\n' "$(head -c "$bytes" "$path" | sum)" \\
    "$(head -c ${SUMMED_BYTES} "$path" | sed -E 's/[0-9][0-9.:T+-]+[0-9]/0/g' | sum)" \\
    "$(head -c 4096 "$path" | head -n 1 | sum)" "$(tail -c 4096 "$path" | tail -n 1 | sum)" \\
    "$(od -An -v -tu1 -N 64 "$path" | awk '${READ_FORM}')" "$path"
done
echo end`,
)

/**
 * Its input has lines `all PATH`, and `files PATH` for a place whose folders do not count. Prints `changed TIME` for the
 * last change in each, of all entries and not of a choice. A time without a fraction counts as the end of its second.
 */
export const FIND_LAST_CHANGES = guestScript(
  'data-last-changes',
  `exec 2>/dev/null
while read -r which place; do
  [ -n "$place" ] || continue
  {
    timeout -s KILL 10 find -H "$place" -xdev '(' -type f -o -type l -o -type d ')' -exec stat -c '%f %.9Y %.9Z' {} + && echo whole
  } | awk -v which="$which" '
    $1 == "whole" { is_whole = 1; next }
    /^4/ && which != "all" { next }
    { at = /^4/ ? $2 : $3; if (!index(at, ".")) at++; if (at + 0 > last) last = at + 0 }
    END { if (is_whole) printf "changed %.6f\\n", last; else print "cut" }'
done
echo end`,
)

/** Takes `unit:NAME` or `container:NAME` and a time, and prints `interrupted` unless the service has run since then. */
export const CHECK_RUN = guestScript(
  'data-run',
  `exec 2>/dev/null
${LIMIT}
case $1 in
  unit:*) ! $limit systemctl is-active -q -- "\${1#*:}" || began=$(stat -c %Y "/run/systemd/units/invocation:\${1#*:}" || echo 0)
    [ -d /run/systemd/system ] || began=0 ;;
  *) file=$($limit docker container inspect --format '{{if .State.Running}}{{.HostnamePath}}{{else}}-{{end}}' "\${1#*:}") &&
    [ "$file" != - ] && began=$(stat -c %Y "$file" || echo 0)
esac
[ "$began" -le "$2" ] || echo interrupted
echo end`,
)
