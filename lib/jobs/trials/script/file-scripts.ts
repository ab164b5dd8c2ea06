/** Lists the files of a guest before a script, and tells afterwards what was changed, deleted or has shrunk. */
import { PAGE, PASSING } from '../../versions/image/data-script.ts'
import { SUM_COPIES } from './folder-scripts.ts'

const MOST_FILES = 300_000
const LISTS_S = 45
const MOST_ROWS = 6
const SERVER_FILES = 8

const UNLISTED =
  '/proc /sys /dev /run /tmp /var/tmp /var/log /var/cache /usr/share /var/lib/containerd /var/lib/apt'
/** Installers and Docker can make these again. In any other place, a file of unknown kind is data. */
const PROGRAM =
  '^/(usr|etc|boot|s?bin|lib[0-9]*|snap|var/lib/(dpkg|systemd|ucf|snapd|containerd))/|/docker/((network|containers|containerd|image|buildkit)/|volumes/metadata[.]db$)|/(s?bin|node_modules|(site|dist)-packages|__pycache__|[.]?venv|vendor|[.]npm|[.]git)/'
/** A program that crashes again writes a new `core`, which looks like a replaced database. */
const DUMP = '/core([.][0-9]+)?$'
const CODE = '[.](py|pyc|php|[cm]?js|ts|map|css|html|so([.][0-9]+)*|jar|dll|rb|sh|deb)$'

/** Prints a line `mount PATH` for each writable mount of a container. */
const LIST_MOUNTS = `list_mounts() {
  timeout 20 docker ps -aq | xargs -r docker container inspect --format '{{range .Mounts}}{{if .RW}}mount {{.Source}}{{"\\n"}}{{end}}{{end}}' |
    grep -vE '^(mount /((proc|sys|dev|run|var/run)(/.*)?)?)?$' | sort -u
}`

/**
 * `find_files TEST…` searches the kept paths and the mounts of containers first, because a large guest is listed only
 * in part. Shares are left out. `describe_files` adds the identity, size and time of the last change.
 */
const FIND_FILES = `${LIST_MOUNTS}
find_files() {
  docker_root=$(timeout 20 docker info --format '{{.DockerRootDir}}')
  for skipped in ${UNLISTED} "\${folder%/*}" "\${docker_root:-/var/lib/docker}" /var/lib/docker; do set -- -path "$skipped" -prune -o "$@"; done
  { cat "$folder/paths"; list_mounts | cut -c7-; printf '%s\\n' /var/lib /
    awk '$3 ~ /^(ext[234]|xfs|btrfs|zfs|f2fs|vfat|exfat|ntfs3)$/ && $2 !~ "/(docker|containerd)/" { print $2 }' /proc/mounts
  } | timeout ${LISTS_S} sh -c 'while read -r root; do
    case $(stat -fc %T "$root") in nfs*|cifs|smb*|ceph|fuse*|v9fs) ;; *) find "$root" -xdev "$@"; esac
  done; echo whole' sh "$@" | awk '!seen[$0]++'
}
describe_files() { grep ^/ | tr '\\n' '\\0' | timeout ${LISTS_S * 2} xargs -0r stat -c 'file %i.%W %s %Z %n'; }
sum_list() { cat "$folder/before" "$folder/paths" | md5sum | cut -c1-32; }`

/** `list_files PATH…` prints the sum of its list, and `partial` if that lacks files. */
export const LIST_FILES = `${FIND_FILES}
list_files() {
  for path; do echo "$path"; done >"$folder/paths"
  : >"$folder/began"
  find_files -type f -print | head -n ${MOST_FILES} >"$folder/names"
  [ "$(tail -n 1 "$folder/names")" = whole ] || echo partial
  { for path; do [ ! -d "$path" ] || echo "folder $path"; done
    list_mounts; describe_files <"$folder/names"
  } >"$folder/before"
  code=$?
  [ $code = 0 ] || [ "$(read_free "$folder")" -gt 0 ] || refuse no-room "$folder"
  [ $code -lt 124 ] || echo partial
  rm "$folder/names"
  echo "list $(sum_list)"
}`

/**
 * A file belongs to the nearest kept folder or mount above it, or else to the folder of its application. A place has
 * lost its data if more than half of its bytes are gone from their names, or if no container mounts it any longer.
 * Numbers in names do not count, because programs rewrite their segments. The files of a database are weighed for each
 * folder, and count only while they keep their identity: a new, empty database has the same names and nearly the same size.
 * The folder of a database server is judged by those alone, because PostgreSQL deletes most of its other files at a start.
 * A kept folder with code that is gone as a whole was a plugin.
 */
const COMPARE = `function above(path) { sub("/[^/]*$", "", path); return path }
function is_kept(path) { while (path != "" && !(path in kept)) path = above(path); return path != "" }
function place_of(path,  at, part, depth, i) {
  for (at = path; at != ""; at = above(at)) if (at in places) return at
  depth = path ~ "^/(var|home)/" ? 3 : 2
  if (split(path, part, "/") <= depth + 1) return above(path)
  for (i = 2; i <= depth + 1; i++) at = at "/" part[i]
  return at
}
function is_passing(path) { return tolower(substr(path, length(place_of(path)) + 1)) ~ passing }
function is_data(path) { return path !~ program && path !~ code && !is_passing(path) }
function shape_of(path,  name) { name = substr(path, length(above(path)) + 1); gsub(/[0-9]+/, "0", name); return above(path) name }
function note(what, path, bytes,  key) {
  key = what " " above(path)
  counts[key]++; sums[key] += bytes; last[key] = path; totals[what]++
  if (!is_kept(path)) totals["outside"]++
}
function lose(place, path, had, has) {
  weight[place] += had; gone[place] += had - has
  if (!is_kept(path)) bare[place] += had - has
}
$1 == "after" { is_after = 1; next }
{ path = $0; sub("^[^/]*", "", path) }
$1 == "kept" { kept[path] }
$1 == "folder" && !is_after { places[path]; folders[path] }
$1 == "folder" && is_after { delete folders[path] }
$1 == "mount" && !is_after { places[path]; unmounted[path] }
$1 == "mount" && is_after { delete unmounted[path] }
$1 == "file" && !is_after { size[path] = $3; state[path] = $2 " " $4 }
$1 == "file" && is_after { size_now[path] = $3; state_now[path] = $2 " " $4 }
END {
  for (path in size_now) {
    if (path in size && size_now[path] < size[path] && !is_passing(path)) note("shrunk", path, size[path] - size_now[path])
    else if (!(path in size && state[path] == state_now[path]) && !is_passing(path)) note("changed", path, size_now[path])
    if (is_data(path)) shape_now[shape_of(path)] += size_now[path]
  }
  for (path in size) {
    is_there = path in size_now
    if (!is_there) note("deleted", path, size[path])
    place = place_of(path)
    if (path ~ code) has_code[place]
    if (size[path] == 0 || !is_data(path)) continue
    if (place in unmounted) detached[place]
    if (size[path] > page && size[path] % page == 0) {
      split(state[path], was, " "); split(is_there ? state_now[path] : "", now, " ")
      has = was[1] "" != now[1] "" ? 0 : size_now[path] < size[path] ? size_now[path] : size[path]
      lose("database " above(path), path, size[path], has)
      tables[place]++; table_bytes[place] += size[path]
    } else { shape[shape_of(path)] += size[path]; example[shape_of(path)] = path; other_bytes[place] += size[path] }
  }
  for (key in shape) {
    place = place_of(example[key])
    is_server = tables[place] >= ${SERVER_FILES} && table_bytes[place] > 9 * other_bytes[place]
    if (!is_server && !(place in folders && place in has_code))
      lose("other " place, example[key], shape[key], shape_now[key] < shape[key] ? shape_now[key] : shape[key])
  }
  for (key in weight) if (2 * gone[key] > weight[key]) {
    place = key; sub("^[a-z]* ", "", place)
    print "lost", (2 * bare[key] > weight[key] ? "bare" : "kept"), (place == "" ? "/" : place)
  }
  for (place in detached) print "lost unmounted", place
  for (key in counts) {
    split(key, word, " ")
    printf "%s %.0f %d %s\\n", word[1], sums[key], counts[key], counts[key] == 1 ? last[key] : above(last[key]) "/"
  }
  totals["compared"] = 1
  for (what in totals) print "total", what, totals[what]
}`

/** `compare_files SUM_OF_LIST SUM_OF_COPIES` prints `lost`, `total`, and the largest rows of each kind of change. */
export const COMPARE_FILES = `${FIND_FILES}
${SUM_COPIES}
compare_files() {
  [ "$(sum_list)" = "$1" ] || { echo tampered; return; }
  [ "$(sum_copies)" = "$2" ] || echo tampered
  { sed 's/^/kept /' "$folder/paths"; cat "$folder/before"; echo after
    while read -r path; do [ ! -d "$path" ] || echo "folder $path"; done <"$folder/paths"
    list_mounts
    sed -n 's,^file [^/]*,,p' "$folder/before" | describe_files
    find_files -type f -newer "$folder/began" -print | head -n ${MOST_FILES} | describe_files
  } | awk -v page=${PAGE} -v passing='${PASSING}|${DUMP}' -v program='${PROGRAM}' -v code='${CODE}' '${COMPARE}' |
    sort -k2,2nr | awk 'seen[$1 == "lost" ? $2 : $1]++ < ${MOST_ROWS}'
}`
