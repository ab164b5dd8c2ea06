/** Asks Compose about one project. Its configuration holds secrets, so values are compared in the guest. */
import { guestScript } from '../../../cluster/machine.ts'
import { COMPOSE, PRELUDE } from './scripts.ts'

/** For awk: where a line of `config --format json` stands. `plain` undoes Compose's escape of `$`. */
const PLACE = `{ match($0, /^ */); depth = RLENGTH / 2; plain = substr($0, RLENGTH + 1); gsub(/[$][$]/, "$", plain)
    key = ""; value = plain
    if (match(plain, /^"[^"\\\\]*": /)) { key = substr(plain, 2, RLENGTH - 4); value = substr(plain, RLENGTH + 1); at[depth] = key } }`

const OUTLINE = `outline() {
  awk '${PLACE}
    depth && at[1] !~ /^(services|volumes|networks|secrets|configs)$/ { next }
    depth == 3 && key == "build" { print "config \\"build\\": true," }
    depth == 4 && key == "replicas" && at[3] == "deploy" { print "config \\"scale\\": " (value + 0) "," }
    depth < 3 || at[3] ~ /^(name|file|image|pull_policy|profiles|scale|depends_on|volumes|volumes_from|secrets|configs|networks|network_mode|ipc|pid)$/ { print "config", plain }'
}`

/**
 * The label `config-hash` is the SHA-256 of the service as JSON (docker/compose, pkg/compose/hash.go).
 * Before version 5 that spelled out `create_host_path`; in 2.26 it also had `depends_on`, and devices as text.
 */
const HASHES = `hashes() {
  awk '${PLACE}
    at[1] != "services" || depth < 2 { next }
    depth == 2 { if (!key) print at[2], "{" now "}\\n" at[2], "{" former "}"; now = former = ""; next }
    at[3] ~ /^(build|pull_policy|scale|profiles)$/ || (at[3] == "deploy" && key == "replicas") { next }
    { part = (key ? "\\"" key "\\":" : "") value; former = former part; if (at[3] != "depends_on") now = now part }' |
    sed -E 's/,[}]$/}/; p
      s/("bind":[{][^}]+)[}]/\\1,"create_host_path":true}/g; s/"bind":[{][}]/"bind":{"create_host_path":true}/g
      s/(_path":true),"create_host_path":true/\\1/g; p
      s/[{]"source":"([^"]*)","target":"([^"]*)","permissions":"rwm"[}]/"\\1:\\2"/g' | sort -u |
    while read -r service json; do echo "hash $service $(printf %s "$json" | sha256sum | cut -c1-64)"; done
}`

/** Prints the settings of the service `$1` that the container `$2` lacks, or `same`. They often come from variables. */
const COMPARE = `compare() {
  { docker container inspect --format '{{range .Config.Env}}has {{json .}}{{println}}{{end}}all {{json .Name}}{{json .Config}}{{json .HostConfig}}' "$2"
    docker image inspect --format '{{range .Config.Env}}image {{json .}}{{println}}{{end}}' "$(docker container inspect --format '{{.Image}}' "$2")"
    printf '%s\\n' "$config"
  } | sed 's/\\\\u003c/</g; s/\\\\u003e/>/g; s/\\\\u0026/\\&/g' | awk -v service="$1" -v id="$2" '
    /^has / { has[substr($0, 5)]; next } /^image / { given[substr($0, 7)]; next } /^all / { all = $0; next }
    ${PLACE}
    { sub(/,$/, "", value) }
    at[1] != "services" || at[2] != service || value !~ /^"/ { next }
    at[3] == "environment" { pair = "\\"" key "=" substr(value, 2); given[pair]; if (!(pair in has)) other = at[3]; next }
    at[3] == "labels" { value = "\\"" key "\\":" value }
    at[3] == "container_name" { value = "/" substr(value, 2) }
    at[3] ~ /^(command|entrypoint|labels|user|group_add|hostname|container_name|dns|working_dir)$/ || key ~ /^(published|host_ip)$/ {
      if (!index(all, value)) other = at[3]
    }
    END {
      for (pair in has) if (!(pair in given) && pair ~ /=/ && tolower(pair) !~ /^"(path|(https?|ftp|no|all)_proxy)=/) other = "environment"
      if (all) print "compared", id, other ? other : "same"
    }'
}`

/** Also of the files that `$1` includes or extends. One that cannot be followed counts as edited now. */
const EDITED = `edited() (
  stat -Lc 'edited %Y' "$1"; cd "\${1%/*}/"; [ ! -f .env ] || stat -Lc 'edited %Y' .env
  grep -qE '^(include|[^#]*extends):' "./\${1##*/}" || exit
  for other in $(sed 's/#.*//' "./\${1##*/}" | grep -oE '[[:alnum:]_./~$}@+-]+[.]ya?ml:?|(oci://|[.]git$)' | grep -v ':$' | sort -u); do
    case $2$other in xxxx*|*[$}~]*|*oci://|*.git) date '+edited %s'; continue ;; esac
    [ ! -f "$other" ] || [ "$other" -ef "\${1##*/}" ] || edited "$(realpath "$other")" "x$2"
  done
)`

/**
 * `$1`: the words of the project. `$2`: `SERVICE=ID` for each container. `$3`: a program of sed that
 * undoes a change of tags, so that the hash proves that nothing else has changed. Then its files.
 * A named service switches on only its own profile; all profiles together may exclude each other.
 * A provider or a model is another program, which knows no dry run.
 */
export const PROJECT = guestScript(
  'images-project',
  `${[PRELUDE, COMPOSE, OUTLINE, HASHES, COMPARE, EDITED].join('\n')}
words=$1 members=$2 doubted=$2 formerly=$3 end=$(($(date +%s) + 40)); shift 3; exec 2>/dev/null </dev/null
ask() { left=$((end - $(date +%s))); [ $left -gt 0 ] && limit="within $left" && compose "$words" "$@"; }
finish() { if [ "$(date +%s)" -lt $end ]; then echo "end $1"; else echo 'end slow'; fi; exit; }
for file; do [ -f "$file" ] || finish missing; done
echo "home $(awk -F: -v uid="$(stat -Lc %u "$1")" '$3 == uid { print $6; exit }' /etc/passwd)"
version=$(ask version --short) || finish no-plugin; echo "version $version"
services=$(ask config --services) || finish invalid
for service in $(printf '%s\\n' $members | cut -d= -f1 | sort -u); do
  printf '%s\\n' $services | grep -qxF "$service" || { ask config -q "$service" && services="$services $service"; } || continue
  present="$present --scale $service=$(printf '%s\\n' $members | grep -c "^$service=") $service"
done
config=$(ask config --format json $services) || finish invalid
echo sum $(printf '%s\\n' "$config" | sum "$words") $services
printf '%s\\n' "$config" | outline
for file; do edited "$file"; done
if ! printf '%s\\n' "$config" | grep -qE '^ {6}"(provider|models)":'; then
  plan=$(ask --dry-run up --no-start --no-build --pull never $present 2>&1) && echo 'plan complete' &&
    case $plan in *Recreate*) ;; *Running*) doubted= ;; esac
  echo "$plan" | tr -d '"' | grep -oE '(Container|Network|Volume) +[^ ]+ +[A-Za-z]+' | tr -s ' ' | sed 's/^/plan /'
fi
printf '%s\\n' "$config" | hashes
[ -z "$formerly" ] || printf '%s\\n' "$config" | sed "$formerly" | hashes
for one in $doubted; do compare "\${one%=*}" "\${one#*=}"; done
finish read`,
)

const LIST_FILED = `${PRELUDE}\n${COMPOSE}
limit='within 20'
while [ $# -gt 0 ]; do
  compose "$1" config --format json $2 2>/dev/null </dev/null | awk -v n=$((n + 1)) '${PLACE}
    at[1] == "services" && depth == 3 && key == "image" { gsub(/[",]/, "", value); print "filed", n, at[2], value }'
  n=$((n + 1)); shift 2
done`

/** For each project its words and its services. Prints `filed N SERVICE IMAGE`, where N counts them from 1. */
export const FILED = guestScript('images-filed', LIST_FILED)

/** Like `FILED`, after a first argument `NAME=VALUE`. For Compose, the environment wins over `.env`. */
export const FILED_WITH = guestScript('images-filed-with', `export "$1"; shift\n${LIST_FILED}`)
