/** The parts of a survey that follow a configuration to the files and folders that it names. They only read. */

import { OPEN_PATHS, PRUNE_SECRETS } from '../../inside/node-secrets.ts'
import { LOCAL_TYPES } from '../../inside/script.ts'
import { KEPT_IN } from '../types.ts'

/** Passes on the paths of its input that are no secrets and lie on no share, because a dead share would hold up the whole survey. */
export const ON_DISKS = `${OPEN_PATHS}
on_disks() {
  awk 'NR == FNR { if ($2 != "/" && $3 !~ /^(${LOCAL_TYPES}|tmpfs|overlay)$/) shares[$2 "/"]; next }
    { for (share in shares) if (index($0 "/", share) == 1) next; if (!seen[$0]++ && n++ < 600) print }' /proc/mounts - | (
    set -f; IFS='
'
    paths=$(cat); open_paths $paths
  )
}`

/** A program for awk. A path with blanks stands between quotes, or is the whole value of its setting. */
const PRINT_PATHS = String.raw`/^[ \t]*(#|;|\/\/)/ || length > 2000 { next }
{
  gsub(/\[[.]\]/, "."); sub(/[; \t\r]+$/, "")
  if (tolower($1) ~ /^(include(optional)?|import)$/ && NF == 2 && $2 ~ /^[A-Za-z.].*[.*]/) {
    folder = FILENAME; sub("[^/]*$", "", folder); sub("^[.]/", "", $2); print folder $2
  }
  parts = split($0, part, /["\047]|[=:] */)
  for (i = 1; i <= parts; i++) {
    if (part[i] ~ /^\/.* / && part[i] !~ / [-\/]/) print part[i]
    words = split(part[i], word, /[][ \t,;(){}<>|&$]+/)
    for (j = 1; j <= words; j++) if (word[j] ~ /^\//) print word[j]
  }
}`

/**
 * Prints the folder of a path that a boot empties, unless systemd makes that folder. A trial lists what it has
 * written or taken from root, which tells a folder that Jarvis has made from one that its service makes.
 */
const OF_VOLATILE = `is_made_at_boot() {
  grep -Rhs '^[dDvqQ]' /etc/tmpfiles.d /usr/lib/tmpfiles.d | tr '"\\t' '  ' | grep -qF -e "$1 " -e "$1/ "
}
of_volatile() {
  place=\${1#/var}
  { cat ${KEPT_IN}/*/written; sed -nE 's,^0:0 755 [^/]*(/(tmp|run)/),\\1,p' ${KEPT_IN}/*/permissions; } | while read -r made; do
    case $place/ in "$made"/*) is_made_at_boot "$made" || echo "remade $made"; esac
  done
  [ -d "$place" ] || place=\${place%/*}
  case $place in /*/*) [ -d "$place" ] || return ;; *) return; esac
  is_made_at_boot "$place" || grep -RqsE "^RuntimeDirectory=(.* )?\${place#/run/}( |$)" /etc/systemd/system /lib/systemd/system ||
    echo "volatile $place"
}`

/** A pattern for logs, pages or media is no configuration. */
const SORT_PATHS = `sort_paths() {
  grep -E '^/(etc|opt|srv|var|home|root|data|config|usr/local|run|tmp)/|^/mnt/.*[.](conf|pem)$' | sed 's,/$,,' | on_disks | while read -r path; do
    case $path in
      /run/*|/var/run/*|/tmp/*) of_volatile "$path" ;;
      *[*]*.conf|*[*]*.cnf|*[*]*.y*ml|*[*]*.toml|*[*]*.ini|*[*]*.caddy|*[*]/Caddyfile|*.d/[*]|*/conf/[*]|*-enabled/[*]|*/sites/[*])
        echo "pattern $path"
        for match in $path; do [ ! -f "$match" ] || echo "includes $match"; done ;;
      *[*]*) ;;
      /etc/*) [ ! -f "$path" ] || echo "includes $path" ;;
      *.conf|*.pem|*.crt|*.key|*.env|*passwd) [ "$path" != "\${path#* }" ] && [ ! -e "$path" ] || echo "includes $path" ;;
      *' '*) [ ! -e "$path" ] || echo "uses $path" ;;
      *) echo "uses $path"
    esac
  done
}`

/**
 * `references` reads the lines of `of_unit`. It prints the targets of the links in the configuration and the paths
 * that this mentions, and then does the same for the included files.
 */
export const REFERENCES = `${ON_DISKS}
${OF_VOLATILE}
${SORT_PATHS}
bounded() ( unset IFS; $limit "$@" )
references() (
  IFS='
'
  lines=$(cat)
  printf '%s\\n' "$lines" | sed -nE 's,^(file|path|pid) ((/var)?/run/|/tmp/),\\2,p' | sort_paths
  next=$(printf '%s\\n' "$lines" | sed -nE 's,^(file|path) (/etc/.+|/(opt|srv|var|home|root|data|config|usr/local)/.+[.](conf|ya?ml|toml|ini|env))$,\\2,p' |
    grep -vxE '/etc/(default|init.d|cron.*|log(rotate.d|check)|pam.d|apparmor.d|ufw|systemd|ssl|security)' | on_disks)
  known=$next
  for _ in 1 2 3 4; do
    [ -n "$next" ] || break
    lines=$({
      bounded find $next -xdev -maxdepth 4 ${PRUNE_SECRETS} -type l -exec readlink -f {} +
      texts=$(bounded find $next -xdev -maxdepth 4 ${PRUNE_SECRETS} -type f -size -256k -exec grep -lI / {} +)
      [ -z "$texts" ] || bounded awk '${PRINT_PATHS}' $texts
    } | sort -u | sort_paths)
    printf '%s\\n' "$lines"
    next=$(printf '%s\\n' "$lines" | sed -n 's/^includes //p' | grep -vxF "$known" | grep -vE '^/etc/(passwd|fstab|profile|ssh/)')
    known=$known$IFS$next
  done
)`

/** A program for awk. Prints the values of `key` in a Compose file, except those of other services than `service`. */
const PRINT_VALUES = String.raw`/^[ \t]*(#|\r?$)/ { next }
{
  sub(/[ \t]+#.*|\r$/, ""); depth = match($0, /[^ -]/)
  if (depth == 1) { section = $1; level = 0; owner = "" }
  else if (section == "services:" && (!level || depth == level)) { level = depth; owner = $1 }
  if (depth <= within) within = 0
  if (!within && $0 ~ "^[ -]*(" key "):") within = depth
  if (!within || (owner != "" && owner != service ":") || $0 ~ /(required|format|service|project_directory):/) next
  gsub(/^[ -]*|[a-z_]+:( +|$)|[]["\047]/, "")
  if (!/[$][{]/) gsub(/[{}]/, "")
  for (i = split($0, values, / *, */); i > 0; i--) if (values[i] != "") print (values[i] ~ /^\// ? "" : folder "/") values[i]
}`

/**
 * Takes the environment files of a project, and lets Compose fill in the variables in the paths of its input. Compose
 * drops `env_file` when it interpolates, but keeps an extension. A bar marks where a variable may begin an absolute path.
 */
const INTERPOLATE = `interpolate() {
  paths=$(cat); sources=$(echo "$1" | tr , '\\n' | sed '/./s/^/--env-file=/')
  echo "$paths" | grep -v '[$]'
  echo "$paths" | grep -q '[$]' && has_time && cd "$folder" || return
  { printf 'services: { any: { image: any } }\\nx-paths:\\n'; echo "$paths" | sed -n "s,/[$],/|$,; s/.*[$].*/- '&'/p"; } |
    bounded docker compose --project-directory "$folder" -p any $sources -f - config |
    sed -n 's,/.*|/,/,; s,|,,; s,^ *- /,/,p' | on_disks | while read -r path; do [ ! -f "$path" ] || echo "$path"; done
}`

/**
 * Takes the labels of a container: its service, folder, Compose files and environment files. Compose names no included
 * file, and no `env_file` if it is old or rejects the project, so the files themselves are read too. It would download
 * a remote file, and many projects would use up the time of a survey, so it is not asked in those cases.
 */
export const OF_COMPOSE = `values() { awk -v key="$1" -v folder="$2" -v service="$member" '${PRINT_VALUES}'; }
values_in() { for file in $all; do [ ! -f "$file" ] || values "$1" "\${file%/*}" <"$file"; done; }
has_time() { [ $(($(date +%s) - began)) -lt 6 ]; }
${INTERPOLATE}
of_compose() (
  IFS='
'
  member=$1; folder=$2; environment=$4; all=$(echo "$3" | tr , '\\n' | on_disks); main=\${3%%,*}
  echo "$environment" | tr , '\\n'
  [ -n "$all" ] && [ -f "$main" ] || return
  for file in "\${main%.*}.override.yml" "\${main%.*}.override.yaml"; do [ -e "$file" ] || echo "$file"; done
  set --
  for file in $all; do set -- "$@" -f "$file"; done
  grep -qE '(include|extends|env_file):' $all || return
  for _ in 1 2 3; do all=$({ echo "$all"; values_in 'include|extends'; } | on_disks); done
  echo "$all"
  grep -qs env_file: $all || return
  { has_time && [ "$all" = "\${all#*:}" ] &&
    bounded docker compose --project-directory "$folder" "$@" config --no-interpolate | values env_file "$folder" | grep . ||
    values_in env_file
  } | interpolate "$environment"
)`
