/** The scripts that put a kept program back. Each file that they replace or remove is archived first. */
import { LIST_PLACE, TREE } from '../../../cluster/changes/programs/listing.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { detachedScript, UNCHANGED } from '../../steps/detached.ts'
import { PACK } from './keeper.ts'
import { LIST_OWN } from './own-files.ts'

/**
 * Prints the private files of each folder whose files came and went between the copy and the update at `since`: the folder
 * is older than the copy, and last changed in that time or still has a private file that was new then. An updater that
 * wipes or replaces a folder leaves no such trace.
 */
const LIST_TRANSIENT = String.raw`list_transient() {
  cut -f 8 "$kept/manifest" | grep . | sort -u | while read -r folder; do
    { stat -c %.9W "$folder"; stat -c %.9Y "$kept/manifest"; } | sort -nC &&
      find "$folder" -maxdepth 1 -cnewer "$kept/manifest" ! -newerct "@$since" '(' -samefile "$folder" -o -type f ! -perm -o=r ')' -printf '%p\t%H\n'
  done 2>/dev/null | awk -F '\t' 'NR == FNR { folder[$5] = $8; next }
    $1 == $2 || !($1 in folder) { turns_over[$2] }
    END { for (path in folder) if (folder[path] in turns_over) print path }' "$kept/manifest" -
}`

/**
 * An updater of the community scripts parks the data in /opt/NAME.backup before it empties the folder (`create_backup`
 * in misc/tools.func), and may die before it has put that data back. Prints `parked SOURCE` or `lost PATH`.
 * A file that was created anew after its parking does not hold that data.
 */
const FIND_DATA = `${LIST_TRANSIENT}
has_files() { [ -n "$(find -H "$1" -type f -size +0 -print -quit 2>/dev/null)" ]; }
is_begun_anew() { [ -f "$2" ] && stat -c %.9W "$1" "$2" 2>/dev/null | awk '{ born[NR] = $1 } END { exit NR < 2 || born[1] <= born[2] }' && ! cmp -s "$1" "$2"; }
find_data() {
  parked=$(find /opt -maxdepth 2 -path '/opt/*.backup/.manifest' -cnewer "$kept/manifest" -printf '%h\\n' | while read -r store; do
    sed 's,$,/,' "$kept/places" | grep -Ff - "$store/.manifest" | sed "s,^,$store/files,"
  done)
  echo "$parked" | sed -n 's,^/,parked /,p'
  list_transient | grep -vxFf - "$kept/data" | while read -r path; do
    copy=\${parked:+\${parked%%/files/*}/files$path}
    has_files "$path" || has_files "$copy" || echo "lost $path"
  done
  echo "$parked" | grep . | while read -r source; do find "$source" -type f | head -n 500; done | while read -r copy; do
    ! is_begun_anew "/\${copy#*.backup/files/}" "$copy" || echo "lost /\${copy#*.backup/files/}"
  done
}
is_updating() { pgrep -f '^(/[a-z/]*)?bash /(usr/)?bin/update$' >/dev/null; }`

/** Takes the folder of the copy, the main place, the time of the update and the unit, and changes nothing. Workers have no port, so only their unit files tell of them. */
export const INSPECT = guestScript(
  'program-inspect',
  `exec 2>/dev/null
${[LIST_PLACE, FIND_DATA, LIST_OWN].join('\n')}
kept=$1 since=$3 limit=
if [ -s "$kept/size" ] && [ "$(stat -c %s "$kept/program.tar.gz")" = "$(cat "$kept/size")" ]; then
  echo 'copy whole'; find_data
  while read -r place; do list_place "$place" '.*/node_modules/.*/.*'; done <"$kept/places" | list_own "$4" | head -n 200 | sed 's/^/own /'
fi
! is_updating || echo 'updater running'
grep -lE "^(ExecStart|WorkingDirectory)=(.* )?$2(/| |$)" /etc/systemd/system/*.service | while read -r file; do
  [ -L "$file" ] || grep -q '^Type=oneshot' "$file" || echo "unit \${file##*/}"
done
echo end`,
)

/** Takes the folder for the newer files, and prints `whole` if a later undo finds them there. */
export const FIND_SET_ASIDE = guestScript(
  'program-set-aside',
  `[ -e "$1/began" ] && [ -e "$1/ended" ] && [ -s "$1/newer.tar.gz" ] && echo whole
echo end`,
)

/**
 * Reads the manifest and the present listing, and writes the paths that go and those that come. What was written
 * before `since` or is listed in `own` stays. A new file goes only from a subfolder in which the update has replaced code.
 * A missing asset comes back only beside code or into an empty folder, because the application may have deleted it.
 */
const COMPARE = String.raw`function parent(path) { sub(/\/[^\/]*$/, "", path); return path }
function top(path) { while (path != "" && !(parent(path) in places)) path = parent(path); return path }
function area(path) { return top(path) == path ? parent(path) : top(path) }
function is_shipped(class) { return class == "code" || class == "part" }
function is_updated(path) { return (changed[path] >= since && !(path in own)) || path in places || (path ~ /${TREE}/ && is[path] == "code") || path ~ /[.]dist-info\// }
function bring(path) { coming[path]; while ((path = parent(path)) in was && !(path in is && is[path] == "folder")) coming[path] }
BEGIN { FS = "\t" }
FILENAME ~ /places$/ { places[$0]; next }
FILENAME == "own" { own[$0]; next }
FILENAME ~ /manifest$/ { was[$5] = $1; stamp[$5] = $2 " " $3; written[$5] = $4; size[$5] = $2; owner[$5] = $6; if (is_shipped($1)) has_code[parent($5)]; next }
{
  is[$5] = $1; changed[$5] = $4; present_size[$5] = $2; if ($1 != "folder") is_filled[parent($5)]
  if ($5 in was && $1 == "folder" && owner[$5] != $6) reowned[$5]
  if ($5 in was && is_shipped(was[$5]) && stamp[$5] != $2 " " $3 && is_updated($5)) replaced[area($5)]
}
END {
  for (path in was) {
    if (!(path in is)) {
      if (is_shipped(was[path])) { bring(path); replaced[area(path)] }
      else if (was[path] != "asset") { if (parent(path) in places || was[path] == "data") bring(path) }
      else if (parent(path) in has_code || !(parent(path) in is_filled) || path ~ /${TREE}/) bring(path)
    } else if (is_shipped(was[path]) && written[path] "" != changed[path] "" && is_updated(path)) {
      bring(path); if (is[path] != "folder") going[path]
    } else if (was[path] == "folder" && is[path] == "code") { bring(path); going[path] }
  }
  for (path in is) if (!(path in was) && is_shipped(is[path]) && is_updated(path) && (path ~ /${TREE}/ || area(path) in replaced)) going[path]
  for (path in reowned) if (path in has_code) { coming[path]; print path >"reowned" }
  for (path in going) { print path >"going"; freed += present_size[path] }
  for (path in coming) { print path >"wanted"; taken += size[path] + 2048 }
  printf "%d\n", (freed / 2 + (taken > freed ? taken - freed : 0)) / 1024
}`

/**
 * `swap GOING COMING ARCHIVE` removes the files of one list, and unpacks those of the other. It follows no link, with
 * which a service could lead root elsewhere. Python would take a folder with nothing but its cache for a package.
 */
const SWAP = String.raw`each() { xargs -r -d '\n' "$@"; }
list_parents() { awk '{ while (sub(/\/[^\/]*$/, "") && $0 != "" && !seen[$0]++) print }' "$1" | sort -r; }
list_links() { list_parents "$1" | each sh -c 'for one; do [ ! -L "$one" ] || echo "$one"; done' sh; }
find_link() { list_links "$1" | sed 's/.*/E: & has become a link./' | grep .; }
swap() {
  ! find_link "$1" || return
  each rm -f <"$1" 2>/dev/null
  list_parents "$1" | grep -Ff within >emptied
  sed 's,$,/__pycache__,' emptied | each rm -rf
  list_parents "$2" | grep -vxFf "$2" >staying
  grep -vxFf staying emptied | each rmdir 2>/dev/null
  ! find_link "$2" || return
  [ ! -s "$2" ] || cut -c2- "$2" | tar -C / -xpzf "$3" --numeric-owner --xattrs --xattrs-include='*' \
    --same-order --no-recursion --no-unquote --verbatim-files-from -T - || return
  sync -f .
}`

/**
 * Takes `back`, `undo` or `undo_later`, the folder for the newer files, the folder of the copy, the time of the update in seconds,
 * and the units. A stop also ends the units that require these units, so the script starts all that its stop has ended.
 */
const WORK = `dir=$1 verb=$2 aside=$3 kept=$4 since=$5 limit=; shift 5
set -f
${[LIST_PLACE, PACK, FIND_DATA, LIST_OWN, SWAP].join('\n')}
refuse() { echo "E: $1"; exit ${UNCHANGED}; }
list_active() { systemctl list-units --type=service --state=active,activating --plain --no-legend | cut -d ' ' -f 1; }
stop_units() {
  list_active >active; trap start_units EXIT
  systemctl stop -- "$@"; list_active | grep -vxFf - active >stopped
}
start_units() { each systemctl start --no-block -- <stopped; }
list_present() { while read -r place; do list_place "$place"; done <places; }
has_room() { [ "$(df -Pk "$1" | awk 'NR == 2 { print $4 }')" -gt $(($2 + 10240)) ]; }
back() {
  ! is_updating || refuse 'The updater is still running.'
  [ ! -d "$kept" ] || { exec 9<"$kept"; flock 9; }
  gzip -t "$kept/program.tar.gz" || { rm -f "$kept/size"; refuse 'The kept copy is damaged.'; }
  (umask 077; mkdir -p "$aside") && cd "$aside" && touch going wanted reowned || refuse 'The disk is full or read-only.'
  find_data >data; ! grep -q '^lost' data || refuse "The data in $(sed -n 's/^lost //p' data | head -n 1) is gone."
  stop_units "$@"
  cp "$kept/places" . && sed 's,$,/,' places >within
  list_present >present && list_own "$1" <present >own &&
    needed=$(awk -v since="$since" '${COMPARE}' "$kept/places" own "$kept/manifest" present) || refuse 'The disk is full.'
  awk 'FILENAME == "wanted" { wanted[$0]; next } $0 in wanted' wanted "$kept/members" >coming
  [ -s going ] || [ -s coming ] || refuse 'The program is already as it was kept.'
  ! list_links coming | grep -vxFf going >links || refuse "$(head -n 1 links) has become a link."
  has_room . "$needed" && has_room "$(dirname "$(head -n 1 "$kept/places")")" "$needed" ||
    refuse "Going back needs $((needed / 1024 + 10)) MiB of free space."
  { list_parents going | grep -Ff within; cat going reowned; } | tr / '\\001' | sort -u | tr '\\001' / >newer
  pack "$aside/newer.tar.gz" <newer && sync -f . || { rm -f newer.tar.gz; refuse 'The newer version could not be set aside.'; }
  touch began && swap going coming "$kept/program.tar.gz" || { : >stopped; return 1; }
  sed -n 's/^parked //p' data | while read -r source; do
    target=/\${source#*.backup/files/}
    tar -C "\${source%/*}" -c "./\${source##*/}" | tar -C "\${target%/*}" -xp --skip-old-files || exit
  done || { : >stopped; return 1; }
  touch ended
  echo "Jarvis has put $(wc -l <coming) entries back, and has set $(wc -l <going) files aside."
  printf '%s\\n' "$@" | grep -vxFf - stopped >others; mv others stopped
}
undo() {
  cd "$aside" && [ -e began ] || return 0
  gzip -t newer.tar.gz || return
  printf '%s\\n' "$@" | grep -xFf active >found; stop_units "$@"; cat found >>stopped
  list_present | awk -F '\\t' 'FILENAME == "coming" { came[$0]; next } $5 in came && ($1 == "code" || $1 == "part") { print $5 }' coming - >returning
  swap returning newer "$aside/newer.tar.gz" && rm began newer.tar.gz
}
undo_later() {
  cd "$aside" && [ -e began ] && [ -e ended ] || refuse 'Its files have been deleted.'
  list_present | awk -v ended="$(stat -c %.9Y ended)" '$1 == "code" && $4 > ended' | cut -f 5 | grep -xFf coming >edited &&
    refuse "$(head -n 1 edited) has been changed since, and Undo would drop that change."
  undo "$@"
}
("$verb" "$@") >"$dir/log" 2>&1 </dev/null
echo $? >"$dir/exit"`

export const RUN = detachedScript('program-run', WORK)
