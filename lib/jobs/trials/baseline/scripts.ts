/** The scripts that gather the former content of differences, and that move folders. The kinds for files and permissions do the rest. */
import { COMPARE } from '../../../cluster/changes/baseline/compare-script.ts'
import { HOST_NAME_FILE, KEYS_OF_JOB } from '../../../cluster/changes/baseline/types.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { CONTROL_SERVICE } from '../../../cluster/service-control.ts'
import { FILE_FUNCTIONS } from '../files/scripts.ts'
import { PRELUDE } from '../run.ts'
import { FETCHED } from '../versions/program-backup.ts'
import { REQUIRE_VACANT } from './node-folders.ts'
import { REQUIRE_UNWRITTEN } from './split-store.ts'

/** The same job may revert recorded permissions, which have a list of their own. */
export const CLOSED = 'closed'

/** With this in the place of HOW, a changed file keeps its present content. */
export const UNCHANGED = 'present'

/**
 * Prints the rows of the groups on its input. A file that keeps its content only gets its owner and mode, so it
 * has no source if the comparison forbids those, as it does for the bit setuid.
 */
const CHOOSE = `choose() {
  awk -F "$tab" -v OFS="$tab" 'FILENAME != "rows" { wanted[$0]; next }
    $1 == "closed" && $13 == "baseline" { may_open[$3] }
    $1 ":" $2 in wanted { chosen[++count] = $0 }
    END {
      for (row = 1; row <= count; row++) {
        $0 = chosen[row]
        if ($1 == "changed" && ("${UNCHANGED}:" $3) in wanted) $13 = ($3 in may_open) ? "${UNCHANGED}" : "none"
        print
      }
    }' - rows
}`

/** `unpack SOURCE ARCHIVE` takes the members on its input out of a package or a kept program. */
const UNPACK = `untar() { tar -x -C "$folder/unpacked" --no-recursion --no-unquote --verbatim-files-from -T "$work/members" "$@"; }
unpack() (
  cat >"$work/members"
  [ "$1" = package ] || { untar -zf "$2"; exit; }
  file=$(find_deb "$2")
  if [ ! -f "$file" ]; then
    cd "$folder/unpacked" && timeout 300 apt-get -qq -o APT::Sandbox::User=root download "$file" && file=$folder/unpacked/.deb &&
      find . -maxdepth 1 -name '*_*.deb' -exec mv {} "$file" ';' || { echo "$2" >>"$folder/unpacked/.failed"; exit; }
  fi
  dpkg-deb --fsys-tarfile "$file" | untar -f -
)`

/** This runs in the copy of a backup. Only plain files are packed, so that nothing is unpacked through a link. */
export const PACK_FORMER = `keep() (
  IFS='
'
  names=$(find "$@" -xdev -name '*[[:cntrl:]]*' -prune -o -type f -print | cut -c 2-)
  tar -C / -czf "$PWD/files.tar.gz" -- $names
)`

/** The shell's `read` skips empty fields between tabs, so these get a dash. */
const BUILD = `build() {
  awk -F "$tab" -v OFS="$tab" '$1 ~ /deleted|changed/ && $13 != "cache" { for (i = 1; i <= 16; i++) if ($i == "") $i = "-"; print $3, $4, $5, $6, $7, $8, $13, $15, $16 }' chosen |
    while IFS=$tab read -r path type mode owner size time source member sum; do
      new=$folder/new$path
      [ -d "\${new%/*}" ] || mkdir -p "\${new%/*}"
      case $type$source in
        d*) mkdir "$new" ;;
        l*) ln -s -- "$size" "$new" ;;
        fcopy) mv "copy$path" "$new" ;;
        fbackup) [ "$(stat -c '%s %Y' "$fetched$path")" = "$size $time" ] && mv "$fetched$path" "$new" &&
          { [ "$sum" = - ] || [ "$(md5sum <"$new")" = "$sum  -" ]; } ;;
        f${UNCHANGED}) (enter "\${path%/*}" && copy_to "./\${path##*/}" "$new") && [ ! -L "$new" ] ;;
        fnone) false ;;
        fimage) cp -pP "$member" "$new" ;;
        *) [ ! -L "$folder/unpacked/$member" ] && mv "$folder/unpacked/$member" "$new" &&
          if [ "$source" = package ]; then [ "$(md5sum <"$new")" = "$sum  -" ]; else [ "$(stat -c %s "$new")" = "$size" ]; fi
      esac && chown -h "$owner" "$new" && { [ "$type" = l ] || chmod "0000$mode" "$new"; } || { echo "$path"; exit 1; }
    done
}`

/** Without a checksum or a copy, only a shorter size has made a file a difference. It is damaged only if the rest is as it was. */
const FIND_EDITED = `find_edited() {
  awk -F "$tab" '$1 == "changed" && $4 == "f" && $13 ~ /backup|program/ && $16 == "" { print $3 }' chosen | while IFS= read -r path; do
    is_cut "$(stat -c %s "$path")" "$folder/new$path" "$path" || { echo "$path"; exit; }
  done
}`

/**
 * Takes the folder of the job, the time for `compare`, and `HOW:PATH` for each group. Files from a backup lie in that folder already.
 * It prints the comparison, and leaves new/ and files/ as `KEEP_FILES` does, a list like that of `KEEP_PERMISSIONS` in `CLOSED`, and the list `moves`.
 * An Undo sets no bit setuid on a file that had another owner, who may have rewritten it.
 */
export const KEEP_DIFFERENCES = guestScript(
  'baseline-keep',
  `${[FILE_FUNCTIONS, COMPARE, CHOOSE, UNPACK, BUILD, FIND_EDITED].join('\n')}
folder=$1 since=$2; shift 2
give_up() { rm -rf "$folder"; refuse "$@"; }
fetched=$folder/${FETCHED}
find "$folder" -mindepth 1 -maxdepth 1 ! -name ${FETCHED} -exec rm -rf {} +
mkdir -p "$folder/unpacked" "$folder/${CLOSED}" || refuse no-room "$folder"
compare "$since" || give_up no-baseline
[ ! -d "$fetched" ] || tar -C "$fetched" -xzf "$fetched/files.tar.gz" || give_up no-room "$folder"
printf '%s\\n' "$@" | choose >chosen
awk -F "$tab" '$13 ~ /package|program/ && !seen[$14]++ { print $13, $14 }' chosen | while read -r source archive; do
  awk -F "$tab" -v archive="$archive" '$13 ~ /package|program/ && $14 == archive { print $15 }' chosen | unpack "$source" "$archive"
done
[ ! -s "$folder/unpacked/.failed" ] || give_up no-download "$(head -n 1 "$folder/unpacked/.failed")"
awk -F "$tab" '$13 == "copy" { print "copy" $3 }' chosen | each grep -l 'PRIVATE KEY' | cut -c 5- >"$folder/${KEYS_OF_JOB}" || give_up no-room "$folder"
failed=$(build) || { [ ! -d "$fetched" ] || give_up not-in-backup "$failed"; give_up no-source "$failed"; }
edited=$(find_edited); [ -z "$edited" ] || give_up edited "$edited"
rm -rf "$folder/unpacked" "$fetched"
awk -F "$tab" '$1 == "closed" { if ($4 == "f" && $6 != $10 && length($9) > 3) $9 = substr($9, 2); print $10, $9, $6, $5, $3 }' chosen >"$folder/${CLOSED}/permissions" &&
  awk -F "$tab" '$1 == "moved" && !seen[$2]++ { print $12 FS $2 }' chosen >"$folder/moves" || give_up no-room "$folder"
for group; do
  path=\${group#changed:}
  [ "$path" != "$group" ] || continue
  enter "\${path%/*}" || give_up link "$path"
  copy_to "./\${path##*/}" "$folder/files$path" || give_up no-room "$folder"
done
flush "$folder"
echo end`,
)

/**
 * Takes the folder of the job, `back` or `away`, the parts of databases, the folders with settings of the node, and the
 * services as `KIND:NAME`. Both lists have a folder in each line. The services are stopped first, because one that has
 * started without its folder would save its empty state into it. A folder that was made again is set aside.
 * A server writes until it has stopped, so the old places are checked after that.
 */
export const MOVE_FOLDERS = guestScript(
  'baseline-move',
  `${FILE_FUNCTIONS}
${CONTROL_SERVICE}
${REQUIRE_UNWRITTEN}
${REQUIRE_VACANT}
folder=$1 way=$2 store_parts=$3 of_node=$4 tab=$(printf '\\t'); shift 4
exec 9<"$folder/moves" && flock 9 || refuse changed "$folder"
exists() { [ -e "$1" ] || [ -L "$1" ]; }
is_back() { grep -qxF "$1" "$folder/moved"; }
is_among() { printf '%s\\n' "$2" | grep -qxF -- "$1"; }
if [ "$way" = away ]; then
  has_begun=
  while IFS=$tab read -r present former; do
    ! exists "$present" || ! exists "$former" || ! is_back "$former" || refuse changed "$present"
    if is_back "$former" || ! exists "$present" || exists "$folder/replaced$former"; then has_begun=yes; fi
  done <"$folder/moves"
  [ -n "$has_begun" ] || { echo end; exit; }
fi
is_container_with() { [ "$2" = "container:\${2#*:}" ] && [ "$(docker container inspect --format "{{$1}}" "\${2#*:}")" = true ]; }
for service; do ! is_container_with .HostConfig.AutoRemove "$service" || refuse temporary "\${service#*:}"; done
for service; do control stop "$service"; done
for service; do ! is_container_with .State.Running "$service" || refuse not-stopped "\${service#*:}"; done
[ "$way" = away ] || while IFS=$tab read -r present former; do
  exists "$present" && ! is_back "$former" || continue
  ! is_among "$former" "$of_node" || require_vacant "$former" "$present"
  ! is_among "$former" "$store_parts" || require_unwritten "$former"
done <"$folder/moves"
move() {
  enter "\${1%/*}" && [ ! -L "$1" ] && exec 8<. && enter "\${2%/*}" || refuse link "$1"
  ! exists "$2" && mv -T "/proc/self/fd/8/\${1##*/}" "./\${2##*/}" || refuse unwritable "$2"
}
while IFS=$tab read -r present former; do
  aside=$folder/replaced$former
  if [ "$way" = back ] && exists "$present" && ! is_back "$former"; then
    ! exists "$former" || { mkdir -p "\${aside%/*}" && move "$former" "$aside"; }
    move "$present" "$former"
    echo "$former" >>"$folder/moved"
  elif [ "$way" = away ]; then
    ! exists "$present" || ! exists "$former" || ! is_back "$former" || refuse changed "$present"
    exists "$present" || move "$former" "$present"
    grep -vxF "$former" "$folder/moved" >"$folder/left"; mv "$folder/left" "$folder/moved"
    exists "$former" || ! exists "$aside" || move "$aside" "$former"
  fi
done <&9
flush "$folder"
echo end`,
)

/** Takes the folder of the job and the paths that were deleted. It empties those folders again, but leaves what has changed in them. */
export const EMPTY_FOLDERS = guestScript(
  'baseline-empty',
  `${FILE_FUNCTIONS}
folder=$1; shift
for top; do
  grep -qxF "$top" "$folder/written" || continue
  find "$folder/new$top" -mindepth 1 -depth | while IFS= read -r new; do
    path=\${new#"$folder/new"}; name=./\${new##*/}
    enter "\${path%/*}" || continue
    if [ -L "$new" ]; then [ "$(readlink "$new")" != "$(readlink "$name")" ] || rm "$name"
    elif [ -d "$new" ]; then rmdir "$name"
    elif [ -f "$name" ] && cmp -s "$new" "$name"; then rm "$name"
    fi
  done
done
echo end`,
)

/** Takes the folder of the job and the paths. A file counts as that of an image or backup only while it has the time of that one. */
export const SET_TIMES = guestScript(
  'baseline-times',
  `${FILE_FUNCTIONS}
folder=$1; shift
for path; do
  enter "\${path%/*}" && [ ! -L "./\${path##*/}" ] && touch -c -r "$folder/new$path" "./\${path##*/}"
done
echo end`,
)

/** Only a boot reads that file by itself. */
export const LOAD_HOST_NAME = guestScript(
  'baseline-host-name',
  `${PRELUDE}
[ ! -s ${HOST_NAME_FILE} ] || hostname -F ${HOST_NAME_FILE}
echo end`,
)
