/** The script that takes the baseline of a machine, and deletes the baselines that no service needs any more. */
import { LIST_LAYERS, LIST_VOLUMES } from '../../cluster/changes/baseline/containers.ts'
import { LISTING, MOST_ENTRIES } from '../../cluster/changes/baseline/listing.ts'
import { BASELINES_IN, KEYS_FILE, KEYS_OF_JOB } from '../../cluster/changes/baseline/types.ts'
import { KEPT_IN } from '../../cluster/changes/types.ts'
import { KEEPING_MARK } from '../../cluster/inside/activity.ts'
import { guestScript } from '../../cluster/machine.ts'
import { KEEPS_FREE_PERCENT } from './room.ts'

const LISTS_S = 50
const LISTS_CONTAINERS_S = 120
const MOST_LARGE_FOLDERS = 4
export const TAKES_S = (MOST_LARGE_FOLDERS + 2) * LISTS_S + LISTS_CONTAINERS_S
const MOST_BASELINES = 6
/** A larger volume would use up the time of a comparison. */
const MOST_IN_VOLUME = 50_000
const MOST_BESIDE = 40
const MOST_COPIED_KIB = 20_000
/** In place of the needed files, this word forbids all copies of keys. */
export const NO_KEYS = 'no-keys'

/** Prints the deepest folder that holds more than half of the entries outside /usr. */
const FIND_LARGE = String.raw`!/^\/usr\// { all++; for (path = $1; sub(/\/[^\/]*$/, "", path) && path != ""; ) count[path]++ }
END { for (path in count) if (count[path] > all / 2 && length(path) > length(found)) found = path; print found }`

/** A folder with very many files holds data, so a listing that gets too long is repeated without it. */
const LIST_WITHIN_LIMITS = `list_within_limits() {
  for _ in $(seq 0 ${MOST_LARGE_FOLDERS}); do
    list_files ${LISTS_S} large | head -n ${MOST_ENTRIES} >listed || return
    ! grep -qx cut listed || return
    [ "$(wc -l <listed)" -ge ${MOST_ENTRIES} ] || return 0
    awk -F "$tab" '${FIND_LARGE}' listed | grep . >>large || return
  done
  return 1
}`

/** Prints `UNIT PATH` for the code that each unit runs. The processes of a node's guests lie in other control groups. */
const LIST_LOADED = String.raw`list_loaded() {
  (set +f; grep -s '^0::/system.slice/.*[.]service' /proc/[0-9]*/cgroup) | awk -F / '
    { for (i = 5; $i !~ /[.]service$/ && i < NF; ) i++; unit = $i; maps = "/proc/" $3 "/maps" }
    ++count[unit] <= 10 {
      while ((getline line <maps) > 0) if (line ~ /^[^ ]* ..x/ && sub(/^[^\/]*\//, "/", line)) print unit "\t" line
      close(maps)
    }' | sort -u
}`

/** A container is listed as it works, so what its entrypoint changes at each start is part of its baseline. */
const LIST_CONTAINERS = `list_containers() {
  deadline=$(($(date +%s) + ${LISTS_CONTAINERS_S}))
  list_layers >layers
  while read -r id root _; do
    list_root "$root" && gzip -1 <listed >"$id.gz" || rm -f "$id.gz"
  done <layers
  list_volumes | awk '{ print NR, $0 }' | while read -r number volume; do
    list_root "$volume" && [ "$(wc -l <listed)" -le ${MOST_IN_VOLUME} ] && gzip -1 <listed >"volume-$number.gz" && echo "$number $volume"
  done >volumes
  rm -f listed
}`

/**
 * A line `FOLDER START` of `$needed` asks for the files near the top of that folder that are older than the start of its
 * service, so that it has not written them itself. What is hidden there, or what not every user may read, may hold secrets.
 */
const FIND_BESIDE = String.raw`BEGIN { for (i = split(ENVIRON["needed"], lines, "\n"); i > 0; i--) if (split(lines[i], of, "\t") == 2) start[of[1]] = of[2] }
$3 !~ /[4-7]$/ || tolower($1) ~ /\/([.]|secret)[^\/]*$/ { if ($2 == "d") private[$1]; next }
$2 == "f" && $5 < ${2 ** 16} {
  folder = $1
  for (depth = 0; depth < 2 && !(folder in private) && sub(/\/[^\/]*$/, "", folder); depth++)
    if (folder in start && $6 <= start[folder] + 0 && count[folder, depth]++ < ${MOST_BESIDE}) { print $1; break }
}`

/**
 * Of the files that not every user may read, only the keys among `$needed` are copied. Each counts as 4 KiB.
 * All keys, and all files that are not open to everybody in /etc, get an archive of their own, so that they can go without the rest. The tar of BusyBox may not read names from a file, and GNU tar would unquote a backslash.
 */
const COPY_ETC = `pack() (
  IFS='
'
  names=$(cat)
  [ -z "$names" ] || tar -C / -czf "$PWD/$1" $names || [ $? -eq 1 ]
)
copy_etc() {
  {
    gzip -dc files.gz | needed=$needed awk -F "$tab" 'BEGIN { split(ENVIRON["needed"], paths, "\\n"); for (i in paths) wanted[paths[i]] }
      $1 in wanted && $2 == "f" && $5 < ${2 ** 18} { print $1 }' | each grep -l 'PRIVATE KEY' | sed 's/^/8 /'
    find /etc -xdev ! -perm -004 -prune -o -name '*[[:cntrl:]]*' -prune -o -type f -size -256k -exec stat -c '%b %n' {} + | tee open
    gzip -dc files.gz | needed=$needed awk -F "$tab" '${FIND_BESIDE}' | each grep -Il . | each stat -c '%b %n'
  } | sed 's, /, ,' | awk '!seen[substr($0, length($1) + 1)]++' |
    awk '(sum += $1 / 2) < ${MOST_COPIED_KIB}' | cut -d ' ' -f 2- | grep -v '[\\]' | head -n ${MOST_COPIED_KIB / 4} | sort >names
  { (cd / && each grep -l 'PRIVATE KEY') <names; sed 's,^[0-9]* /,,' open | sort | comm -23 names -; } | sort -u >keys
  comm -23 names keys | pack etc.tar.gz && { [ "$needed" = ${NO_KEYS} ] || pack ${KEYS_FILE} <keys; } && rm names keys open
}`

/** A job keeps each key that it has put back, and the cut one that it has replaced. */
const DROP_KEYS = `find_lists() { find ${KEPT_IN}/ -maxdepth 2 -name ${KEYS_OF_JOB} -size +0; }
find_keys() { find ${BASELINES_IN}/ -name ${KEYS_FILE} "$@"; }
drop_keys() {
  find_keys -exec rm -f {} +
  find_lists | while IFS= read -r list; do
    awk -v job="\${list%/*}" '{ print job "/new" $0; print job "/files" $0 }' "$list" | each rm -f && rm "$list"
  done
}`

/**
 * Takes `take`, the files that services need with line breaks between them, and the last proved start of each
 * service, in seconds, and the results of `listUsers`. The first baseline after such a start stays, because a later one may hold damage that shows
 * only at the next start. `drop` deletes all baselines, and `drop-keys` takes none. Forbidden keys go first, because
 * that needs neither room nor a listing.
 * The timeout of BusyBox leaves a process behind for a moment, which must not inherit the lock.
 */
export const TAKE_BASELINE = guestScript(
  'baseline-take',
  `${[LISTING, LIST_WITHIN_LIMITS, LIST_LOADED, LIST_LAYERS, LIST_VOLUMES, LIST_CONTAINERS, COPY_ETC, DROP_KEYS].join('\n')}
export ${KEEPING_MARK}=1
{ renice -n 19 -p $$; ionice -c 3 -p $$; } >/dev/null
has_room() { df -Pk . | awk 'NR == 2 && ($4 * 100 > $2 * ${KEEPS_FREE_PERCENT} || $4 > ${2 ** 22}) { found = 1 } END { exit !found }'; }
take() (
  exec 9<&-
  has_room && mkdir .half && cd .half && : >large && list_state >state && list_loaded >loaded && list_within_limits &&
    printf '%s\\n' "$users" >users && sort -S 16M -T . -o listed listed && gzip -1 <listed >files.gz && list_containers && copy_etc && { sync -f . || :; }
)
if [ "$1" = drop ]; then drop_keys; rm -rf ${BASELINES_IN}; echo end; exit; fi
verb=$1 needed=$2; shift 2
users=$(printf '%s\\n' "$@" | grep "$tab") starts=$(printf '%s\\n' "$@" | grep -v "$tab")
[ "$needed" != ${NO_KEYS} ] || drop_keys
[ "$verb" = take ] || { echo end; exit; }
can_list && mkdir -p ${BASELINES_IN} && cd -P ${BASELINES_IN} && exec 9<. && flock -n 9 || { echo end; exit; }
rm -rf .half
now=$(date +%s)
if take && list_baselines | awk -v now="$now" '$1 >= now' | xargs -r rm -rf && mv .half "$now"; then
  kept=$(for at in $starts; do first_since "$at"; done | sort -nu | head -n ${MOST_BASELINES - 1})
  list_baselines | grep -vxF -e "$now" -e "$kept" | xargs -r rm -rf
fi
rm -rf .half
[ -z "$(find_keys; find_lists)" ] || echo keys
[ -z "$(list_baselines)" ] || echo exists
echo end`,
)
