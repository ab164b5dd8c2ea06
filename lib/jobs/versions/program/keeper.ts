/**
 * Keeps a program as an archive, without the data that lies in its folders. Its manifest has the rows of `list_place`,
 * in which awk finds the class as `$1`, the size as `$2` and the path as `$5`.
 */
import {
  LIST_PLACE,
  OWN_SETTINGS,
  SHIPPED_FOLDERS,
} from '../../../cluster/changes/programs/listing.ts'
import { identifyProgram, listStamps, toPlace } from '../../../cluster/changes/programs/program.ts'
import type { InstalledVersion } from '../../../cluster/changes/working-version.ts'
import type { VersionKeeper } from '../types.ts'

/** `pack FILE` archives the paths on its input. pnpm and uv make hard links, which could not be unpacked one by one. */
export const PACK = `pack() {
  cut -c2- | tar -C / -c -I 'gzip -1' -f "$1" --numeric-owner --xattrs --hard-dereference --no-recursion --no-unquote --verbatim-files-from -T -
}`

/** A subfolder without any code holds data, unless it has one of the usual names for the assets of a release. */
const SELECT = String.raw`BEGIN { FS = "\t" }
{ rows[NR] = $0; depth[NR] = split(substr($5, length(place) + 2), names, "/"); top[NR] = names[1] }
$1 == "code" || $1 == "part" || names[1] ~ /${SHIPPED_FOLDERS}/ { shipped[names[1]] }
END { for (i = 1; i <= NR; i++) if (depth[i] < 2 || top[i] in shipped || rows[i] ~ /^data/) print rows[i] }`

/** Once an updater has wiped such a folder, only its name tells that a program can start without its files. */
const DISPOSABLE = '[.]?cache|logs?|te?mp|backups?|consume|export|downloads'

/**
 * Marks as data what may hold secrets: settings, and each file that is closed to others although its folder is open. The
 * files of a dependency are public. A release may drop its example of a `.env`, so nothing needs that. A private file
 * without code beside it gets its folder as an eighth field, because that folder shows later whether its files come and go.
 */
const MARK_SECRETS = String.raw`BEGIN { FS = OFS = "\t" }
{ inner = substr($5, length(place) + 1); folder = $5; sub(/\/[^\/]*$/, "", folder); is_open = $6 ~ /[4-7]$/ }
$1 == "folder" { opens[$5] = is_open }
$1 == "code" || $1 == "part" { has_code[folder] }
$1 == "folder" || $5 ~ /\/(node_modules|(site|dist)-packages)\// { rows[NR] = $0; next }
inner ~ /\/[.]env[.].*(example|sample|template|dist)$/ { next }
inner ~ /\/[.]env([.][^\/]*)?$|^\/[.]?secrets[.][^\/]*$/ { $1 = "data" }
$1 == "asset" && inner ~ /\/[.]?secrets[.][^\/]*$|${OWN_SETTINGS}/ { $1 = "data" }
$1 == "asset" && !is_open && opens[folder] { $1 = "data"; private_in[NR] = folder }
{ rows[NR] = $0 }
END {
  for (i = 1; i <= NR; i++) if (i in rows) {
    if (!(i in private_in) || private_in[i] in has_code) print rows[i]
    else if (tolower(substr(private_in[i], length(place) + 1)) !~ /\/(${DISPOSABLE}|[.]?sessions?)(\/|$)/) print rows[i], private_in[i]
  }
}`

/** The copy of a program that has not worked since its update stays this long too. */
const SPARED_MINUTES = 14 * 24 * 60

/** The rows of an older manifest lack the seventh field, and `MARK_SECRETS` appends the eighth. */
const PICK_PLACE = String.raw`BEGIN { FS = OFS = "\t" }
index($5 "/", place "/") == 1 { $7 = $7; print }`

/** Reads the rows as `MARK_SECRETS` gives them, and prints the paths of the manifest that are marked or left out there. */
const FIND_SECRETS = String.raw`BEGIN { FS = "\t" }
FILENAME == "marked" { if ($1 == "data") secret[$5]; listed[$5]; next }
$1 != "data" && ($5 in secret || !($5 in listed)) { print $5 }`

/** A secret keeps its row, because going back removes code that the manifest lacks. */
const REWRITE_MANIFEST = String.raw`BEGIN { FS = "\t" }
FILENAME == "secrets" { secret[$0]; next }
FILENAME == "marked" { if ($1 == "data") marked[$5] = $0; next }
!($5 in secret) { print; next }
$5 in marked { print marked[$5] }`

/**
 * Takes the files out of an older copy that a new one would not hold. A file that the machine has lost may exist only here,
 * so it is spared for a while. Some versions of tar damage an archive when they delete from it, so the rest is compared.
 * Going back takes the time of the manifest for that of the copy.
 */
const FILTER = `is_filled() { [ -n "$(find -H "$1" -type f -size +0 -print -quit)" ]; }
list_spared() {
  awk -F '\\t' '$1 == "data" && $2 > 0 { print $5 }' marked | grep -xFf found | while read -r path; do is_filled "$path" || echo "$path"; done >spared
  [ -s spared ] || return 0
  [ -e "$1/.jarvis-spared" ] || touch "$1/.jarvis-spared" || return
  [ -z "$(find "$1/.jarvis-spared" -mmin +${SPARED_MINUTES})" ] || : >spared
}
sum_archive() {
  { tar -tvz --full-time --numeric-owner -f "$@" || echo "$1"; } | tr -s ' ' | md5sum
  { tar -xOz -f "$@" || echo "$1"; } | md5sum
}
filter() {
  while read -r place; do
    awk -v place="$place" '${PICK_PLACE}' "$1/manifest" | awk -v place="$place" '${MARK_SECRETS}' || return
  done <"$1/places" >marked
  awk '${FIND_SECRETS}' marked "$1/manifest" >found && [ -s found ] && has_room $(($(du -sk "$1" | cut -f 1) * 11 / 10)) &&
    list_spared "$1" && grep -vxFf spared found >secrets && tar -tzf "$1/program.tar.gz" --quoting-style=literal >packed || return
  cut -c2- secrets | grep -xFf - packed >names
  gzip -dc "$1/program.tar.gz" | tar --delete -b 1 -f - --no-recursion --no-unquote --verbatim-files-from -T names | gzip -1 >program.tar.gz &&
    [ "$(sum_archive program.tar.gz)" = "$(sum_archive "$1/program.tar.gz" --anchored --no-wildcards -X names)" ] &&
    stat -c %s program.tar.gz >size && grep -vxFf secrets "$1/members" >members &&
    awk '${REWRITE_MANIFEST}' secrets marked "$1/manifest" >manifest && touch -r "$1/manifest" manifest &&
    { list_data | grep -xFf secrets | cat "$1/data" - >data; } && rm marked found spared secrets packed names
}`

/**
 * `measure` and `keep` take `STAMP:PATH` for each place. `manifest` lists the archive in its order. `data` has the
 * databases, settings and filled folders without which the program must not start.
 */
const FUNCTIONS = `${LIST_PLACE}
${PACK}
${FILTER}
limit=
list_program() {
  for one; do
    list_place "\${one#*:}" | awk -v place="\${one#*:}" '${SELECT}' | awk -v place="\${one#*:}" '${MARK_SECRETS}'
  done | awk -F '\\t' '!seen[$5]++'
}
is_installed() { for one; do [ "$(stamp_place "\${one#*:}" | cut -d ' ' -f 2)" = "\${one%%:*}" ] || return; done; }
sum_code() { grep '^code' | sort | md5sum; }
list_data() {
  grep '^data' manifest | cut -f 5 | grep -viE '/(${DISPOSABLE})$' | while read -r path; do
    ! is_filled "$path" || echo "$path"
  done
}
measure() { list_program "$@" | awk '$1 != "data" { sum += $2 + 2048 } END { printf "%d\\n", sum / 1024 }'; }
keep() {
  is_installed "$@" && list_program "$@" >manifest && list_data >data || return
  { grep -v '^data' manifest | cut -f 5; grep '^data' manifest | cut -f 5 | while read -r path; do [ ! -d "$path" ] || echo "$path"; done; } >members
  pack "$PWD/program.tar.gz" <members
  [ $? -le 1 ] && stat -c %s program.tar.gz >size && printf '%s\\n' "$@" | tee stamps | cut -d : -f 2 >places &&
    [ "$(list_program "$@" | sum_code)" = "$(sum_code <manifest)" ] && is_installed "$@"
}`

export const programKeeper: VersionKeeper = {
  functions: FUNCTIONS,
  list({ services }) {
    const found = new Map<string, InstalledVersion>()
    for (const { name, program } of services) {
      const args = program ? listStamps(program) : []
      if (!program || args.length === 0) continue
      const id = identifyProgram(program)
      found.set(id, {
        kind: 'program',
        subject: toPlace(args[0]!),
        id,
        label: program.version,
        services: [...(found.get(id)?.services ?? []), name],
        args,
        installedAt: program.isSite ? undefined : program.changedAt,
      })
    }
    return [...found.values()]
  },
}
