/** The scripts that read, keep and write files. Contents and their hashes come on the standard input. */
import { guestScript } from '../../../cluster/machine.ts'
import { PRELUDE } from '../run.ts'

/**
 * `state` prints `TYPE UID GID MODE SHA256`, or `none`. `enter` goes into a folder unless a link lies on the way. A
 * script then uses bare names, so a service cannot lead root elsewhere by replacing a folder.
 */
export const FILE_FUNCTIONS = `${PRELUDE}
umask 077
state() {
  if [ -L "$1" ]; then type='link'; sum=$(readlink -n "$1" | sha256sum)
  elif [ -f "$1" ]; then type='file'; sum=$(sha256sum <"$1")
  elif [ -d "$1" ]; then type=folder; sum=-
  elif [ -e "$1" ]; then echo special; return
  else echo none; return
  fi
  echo "$type $(stat -c '%u %g %a' "$1") \${sum%% *}"
}
enter() { cd -P "\${1:-/}" && [ "$PWD" = "\${1:-/}" ]; }
copy_to() { mkdir -p "\${2%/*}" && rm -rf "$2" && cp -pPR "$1" "$2"; }
flush() { sync -f "$1" || :; }`

/**
 * `$1` is `content` or `brief`. Prints `is PATH REAL_PATH STATE` for each further argument, `via LINK UID` for each link
 * above it, and what else manages it.
 */
export const INSPECT = guestScript(
  'revert-inspect',
  `${FILE_FUNCTIONS}
wanted=$1; shift
[ "$wanted" = content ] || sha256sum() { echo -; }
for path; do
  above=\${path%/*}; real=
  while [ -n "$above" ]; do
    [ ! -L "$above" ] || echo "via $above $(stat -c %u "$above")"
    [ -n "$real" ] || [ ! -d "$above" ] || real=$(readlink -f "$above")\${path#"$above"}
    if [ "$above" != /etc ] && [ -f "$above/.git/index" ] && grep -qF -- "\${path#"$above"/}" "$above/.git/index"; then echo 'managed git'; fi
    above=\${above%/*}
  done
  echo "is $path \${real:-$path} $(state "$path")"
  if [ -f "$path" ] && head -c 262144 "$path" | grep -qiE 'ansible.managed|(managed|generated) (by|with) ansible'; then echo 'managed ansible'; fi
  case $path in /data/compose/*|*portainer*/compose/*) echo 'managed portainer' ;; esac
done
echo end`,
)

/**
 * Takes the folder of the job, and a line `PATH|TYPE|OWNER|MODE|SHA256|BASE64` for each file. Copies the present version to
 * files/ and prints its state, and builds the wanted version in new/. Docker leaves an empty folder for a missing file.
 */
export const KEEP_FILES = guestScript(
  'revert-keep',
  `${FILE_FUNCTIONS}
folder=$1
give_up() { rm -rf "$folder/files" "$folder/new"; refuse "$@"; }
build() {
  mkdir -p "\${new%/*}" && rm -rf "$new" || return
  if [ "$wanted" = link ]; then ln -s -- "$(printf %s "$content" | base64 -d)" "$new" && chown -h "$owner" "$new"
  elif [ "$wanted" = folder ]; then mkdir "$new" && chown "$owner" "$new" && chmod "$mode" "$new"
  else printf %s "$content" | base64 -d >"$new" && chown "$owner" "$new" && chmod "$mode" "$new"
  fi && [ "$(state "$new" | cut -d' ' -f5)" = "$hash" ]
}
mkdir -p "$folder" || refuse no-room "$folder"
while IFS='|' read -r path wanted owner mode hash content; do
  name=./\${path##*/}; new=$folder/new$path
  if [ -e "$path" ] || [ -L "$path" ]; then
    enter "\${path%/*}" || give_up link "$path"
    [ -L "$name" ] || [ -f "$name" ] || [ -z "$(ls -A "$name")" ] || give_up special "$path"
    copy_to "$name" "$folder/files$path" || give_up no-room "$folder"
  fi
  [ "$wanted" = none ] || build || give_up no-room "$folder"
  echo "is $path $path $(state "$folder/files$path")"
done
flush "$folder"
echo end`,
)

/**
 * `put SOURCE` makes `$path` equal to a copy. A file is overwritten in place, which keeps its inode for a bind mount,
 * and its ACL. It is shortened only afterwards, so that its former content still fits on a full disk.
 * /etc/pve knows no owners, modes or links, and other nodes read it at any time, so a file there is replaced at once.
 */
export const PUT = `overwrite() (
  exec 3<"$name"
  file=/proc/self/fd/3
  [ "$(readlink "$file")" = "$path" ] && cat "$1" 1<>"$file" && truncate -s "$(stat -c %s "$1")" "$file" &&
    chown "$(stat -c %u:%g "$1")" "$file" && chmod "$(stat -c %a "$1")" "$file"
)
make_folder() {
  [ ! -d "\${1:-/}" ] || return 0
  case $(stat -c %a "$2") in *[4-7]) mode=755 ;; *) mode=750 ;; esac
  make_folder "\${1%/*}" "$2" && enter "\${1%/*}" && echo "$1" >>"$folder/made" &&
    mkdir -m "$mode" "./\${1##*/}" && chown -h "$(stat -c %u:%g "$2")" "./\${1##*/}"
}
put_in_cluster() {
  mountpoint -q /etc/pve && [ ! -L "$1" ] || return
  [ -e "$1" ] || { rm -f "$path"; return; }
  spare=$path.tmp.$$
  { mkdir -p "\${path%/*}" && (umask 027; cat "$1" >"$spare") && mv -fT "$spare" "$path"; } || { rm -f "$spare"; return 1; }
  flush /var/lib/pve-cluster
  is_like "$1"
}
put() {
  case $path in /etc/pve/*) put_in_cluster "$1"; return; esac
  make_folder "\${path%/*}" "$1" || return
  enter "\${path%/*}" || refuse link "$path"
  name=./\${path##*/}; spare=./.jarvis-$$~
  case "$(state "$1"),$(state "$name")" in
    file*,file*) overwrite "$1" ;;
    none,folder*) rmdir "$name" ;;
    none,*) rm -f "$name" ;;
    *)
      if [ -d "$1" ]; then rm -f "$name"; else rmdir "$name"; fi
      { rm -rf "$spare" && cp -pPR "$1" "$spare" && mv -fT "$spare" "$name"; } || { rm -rf "$spare"; return 1; }
  esac && flush . && is_like "$1"
}
is_like() {
  case $path in
    /etc/pve/*) [ "$(state "$path" | cut -d' ' -f1,5)" = "$(state "$1" | cut -d' ' -f1,5)" ] ;;
    *) [ "$(state "$path")" = "$(state "$1")" ]
  esac
}
folder=$1; shift
[ -d "$folder" ] || refuse changed "$folder"
exec 9<"$folder"
flock 9`

/** Takes the folder of the job and the paths. Writes nothing unless each file is as it was kept, or is written already. */
export const WRITE_FILES = guestScript(
  'revert-write',
  `${FILE_FUNCTIONS}
${PUT}
[ ! -e "$folder/taken-back" ] || refuse taken-back
for path; do
  [ ! -d "\${path%/*}" ] || enter "\${path%/*}" || refuse link "$path"
  is_like "$folder/files$path" || is_like "$folder/new$path" || refuse changed "$path"
done
for path; do
  if is_like "$folder/new$path"; then continue; fi
  echo "$path" >>"$folder/written" || refuse no-room "$folder"
  put "$folder/new$path" || { put "$folder/files$path"; refuse unwritable "$path"; }
done
echo end`,
)

/**
 * Takes the same, and puts back what was written. A version that has appeared since is set aside in later/.
 * A folder that was created again stays once it holds files.
 */
export const RETURN_FILES = guestScript(
  'revert-return',
  `${FILE_FUNCTIONS}
${PUT}
for path; do
  if ! grep -qxF "$path" "$folder/written" || is_like "$folder/files$path"; then continue; fi
  case $(state "$folder/new$path") in folder*) enter "\${path%/*}" && rmdir "./\${path##*/}"; continue; esac
  if ! is_like "$folder/new$path" && [ "$(state "$path")" != none ]; then
    enter "\${path%/*}" || refuse link "$path"
    [ -L "$path" ] || [ -f "$path" ] || [ -z "$(ls -A "$path")" ] || refuse special "$path"
    copy_to "./\${path##*/}" "$folder/later$path" || refuse no-room "$folder"
  fi
  put "$folder/files$path" || refuse unwritable "$path"
done
sort -r "$folder/made" | while read -r made; do enter "\${made%/*}" && rmdir "./\${made##*/}"; done
[ ! -d "$folder/later" ] || echo later
echo end`,
)
