/** Keeps a program as an archive, without the data that lies in its folders. */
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

/**
 * Both functions take `STAMP:PATH` for each place. `manifest` lists the archive in its order. `data` has the
 * databases, settings and filled folders without which the program must not start. A copy without the file
 * `has-no-secrets` is made anew while its version works and has its data. Otherwise it may be the only way back, and stays until it expires.
 */
const FUNCTIONS = `${LIST_PLACE}
${PACK}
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
    [ -z "$(find -H "$path" -type f -size +0 -print -quit)" ] || echo "$path"
  done
}
measure() { list_program "$@" | awk '$1 != "data" { sum += $2 + 2048 } END { printf "%d\\n", sum / 1024 }'; }
needs_renewal() {
  [ ! -e has-no-secrets ] || return
  while read -r path; do [ -n "$(find -H "$path" -type f -size +0 -print -quit)" ] || return; done <data
  grep '^part' manifest | cut -f 5 | while read -r path; do [ -e "$path" ] || [ -L "$path" ] || exit; done
}
keep() {
  is_installed "$@" && list_program "$@" >manifest && list_data >data && : >has-no-secrets || return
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
