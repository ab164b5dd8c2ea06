/** The fixed scripts for a file system, whose mount point is `$1`. None needs room on it. */
import { guestScript } from '../../cluster/machine.ts'
import { END } from '../../cluster/probes/command.ts'
import { CLEAN_PACKAGES, JOURNAL_KEPT_MIB } from './commands.ts'

export const DONE = `echo '${END.trim()}'`
const JOURNAL_KEPT_KIB = JOURNAL_KEPT_MIB * 1024
/** A page must be ready within 30 s. */
export const COUNTS_S = 18
/** The search for pins follows the offer, within the same 30 s. */
export const SEARCHES_S = 5

export const USE = guestScript(
  'space-use',
  `timeout -s KILL 5 stat -f -c '%S %b %f %a' "$1" && ${DONE}`,
)

const COUNTING = `cd "$1" || exit
ulimit -v 524288
idle="timeout -s KILL ${COUNTS_S} nice -n 19"
if ionice -c 3 true 2>/dev/null; then idle="$idle ionice -c 3"; fi
alone() { unshare -m --propagation private sh -c 'mount -n --bind . /dev && cd /dev && exec "$@"' sh "$@"; }
alone true 2>/dev/null || alone() { "$@"; }`

/**
 * Lists what has at least `$2` KiB, each folder after its content. du touches every mount point that it
 * meets, so a share that hangs would stop it. A private bind mount has none, and also shows the files
 * that a mount hides. The du of BusyBox has neither a threshold nor times.
 */
export const PARTS = guestScript(
  'space-parts',
  `${COUNTING}
least=$2
if du -0 -t 1 /dev/null >/dev/null 2>&1; then
  alone $idle du -0xak -t "$least"K --time --time-style=+%s . | tr '\\n\\000' '?\\n'
else
  alone $idle du -xk -d 5 . | awk -v least="$least" '$1 + 0 >= least + 0'
fi 2>/dev/null | tail -n 1000 | cut -c -500
${DONE}`,
)

/**
 * Prints the number of files in the folder that has most, and its path. A cache spreads its files over
 * folders with short or hexadecimal names, which count for the folder above them.
 */
export const MOST_FILES = guestScript(
  'space-files',
  `${COUNTING}
alone $idle find . -xdev -print0 2>/dev/null | tr '\\n\\000' '?\\n' |
  awk '{ sub("/[^/]*$", ""); sub("(/[0-9a-fA-F-]+|/.)+$", ""); if (++files[$0] > most) { most = files[$0]; folder = $0 } }
    END { print most, folder }' | cut -c -500
${DONE}`,
)

/** `here` tells whether a path lies on the file system, and `share` is 2 % of its size in KiB. */
export const FILE_SYSTEM = `device=$(timeout -s KILL 5 stat -L -c %d "$1") || exit
share=$(($(stat -f -c '%b / 50 * %S / 1024' "$1")))
here() { [ "$(timeout -s KILL 2 stat -L -c %d "$1" 2>/dev/null)" = "$device" ]; }`

/**
 * The offer and the deletion find their files in the same way. Of the archived journals, the newest stay
 * up to 2 % of the disk or 500 MiB. A log is oversized from 2 % or 100 MiB. Both limits are in KiB.
 * The restart of a `shared` container would cut off those that use its network.
 */
const FILES = `${FILE_SYSTEM}
packages() { here /var/cache/apt/archives && find /var/cache/apt/archives/ -maxdepth 2 -type f -name '*.deb' -exec stat -c %b {} +; }
journals() {
  here /var/log/journal && cd /var/log/journal || return 0
  find . -xdev -maxdepth 2 -type f -name '*@*.journal*' ! -path '*[!a-z0-9@~./-]*' -exec stat -c '%Y %b %n' {} + |
    grep -E ' [.]/[0-9a-f]{32}/(system|user-[0-9]+)@[0-9a-f-]+[.]journal~?$' | sort -k1,1nr -k3r |
    awk -v kept=$((share < ${JOURNAL_KEPT_KIB} ? share : ${JOURNAL_KEPT_KIB})) '(sum += $2 / 2) > kept { print $2, "/var/log/journal/" $3 }'
}
docker_root() { pidof dockerd >/dev/null && timeout -s KILL 4 docker info -f '{{.DockerRootDir}}' 2>/dev/null | grep ^/ || echo /var/lib/docker; }
name_of() { grep -so '"Name":"/[^"]*' "$root/containers/$1/config.v2.json" | tail -n 1 | cut -d / -f 2; }
kind_of() {
  if grep -qs '"Running":false' "$root/containers/$1/config.v2.json"; then echo logs
  elif grep -qsE "\\"container:($(echo $1 | cut -c -12)|$(name_of $1)\\")" "$root"/containers/*/hostconfig.json; then echo shared
  else echo open-logs; fi
}
oversized() {
  log=$root/containers/$1/$1-json.log
  [ -f "$log" ] && [ ! -L "$log" ] && [ "$(stat -c %h "$log")" = 1 ] &&
    [ $(($(stat -c %b "$log") / 2)) -ge $((share < 102400 ? share : 102400)) ]
}`

/**
 * Sizes in blocks of 512 bytes. `docker system df` would measure every volume, so the engine is asked
 * directly. It drops a request whose input ends, and answers in another shape from API 1.52 on.
 * The containerd store of Docker 29 lies outside Docker's own folder, unless dockerd runs its own containerd.
 */
export const OFFER = guestScript(
  'space-offer',
  `${FILES}
total() { awk -v kind=$1 '{ sum += $1 } END { printf "%s %.0f\\n", kind, sum }'; }
packages | total packages
journals | total journals
journals | head -n 1 | while read -r _ file; do echo "newest-journal $(($(date +%s) - $(stat -c %Y "$file")))"; done
root=$(docker_root)
api=$(pidof dockerd >/dev/null && timeout -s KILL 3 docker version -f '{{.Server.APIVersion}}')
case $api in 1.[5-9]?) api=1.50 ;; esac
images=$root/containers
[ -n "$api" ] && store=$(timeout -s KILL 3 docker info -f '{{.DriverStatus}}') && case $store in
  *io.containerd*) [ -d "$root/containerd/daemon" ] || images=/var/lib/containerd ;;
  *) echo 'classic store' ;;
esac
if ! here "$root/containers" && ! here "$images"; then :
elif grep -qs '"Name":"/hassio_supervisor"' "$root"/containers/*/config.v2.json; then echo 'home assistant'
else
  here "$root/containers" && for id in $(ls "$root/containers" | grep -xE '[0-9a-f]{64}'); do
    oversized $id && echo "$(kind_of $id) $(stat -c %b "$log") $id $(name_of $id)"
  done
  here "$images" || { ${DONE}; exit; }
  printf 'docker '
  [ -z "$api" ] || (printf 'GET /v%s/system/df?type=image&type=build-cache HTTP/1.0\\r\\n\\r\\n' $api; sleep 10 &) 2>/dev/null |
    timeout -s KILL 10 docker system dial-stdio | tail -n 1
  echo
fi
${DONE}`,
)

/**
 * Prints the digests and image ids that Compose files, units and scripts name on the local file systems.
 * Nothing else of those files leaves the guest. The exit code 1 of find means only that a file had none.
 */
export const PINS = guestScript(
  'space-pins',
  `set -f; IFS='
'
roots=$(awk '$2 != "/" && $3 ~ /^(ext[234]|xfs|btrfs|zfs|f2fs)$/ { print $2 }' /proc/mounts | sed 's/\\\\040/ /g' | sort -u)
timeout -s KILL ${SEARCHES_S} find / $roots -xdev -maxdepth 9 \\
  \\( -path /usr/lib -o -path /usr/share -o -name overlay2 -o -name node_modules -o -name .git \\) -prune -o -type f \\
  \\( -name '*.yml' -o -name '*.yaml' -o -name '*.env' -o -name '*.service' -o -name '*.sh' -o -name 'Dockerfile*' \\) \\
  -size -512k -exec grep -ohE 'sha256:[0-9a-f]{64}' {} + 2>/dev/null
[ $? -le 1 ] && ${DONE}`,
)

/**
 * `$2`: the kind; then its ids. Without --force, Docker refuses an image that a container has come to use.
 * Docker remembers the size of an open log. If that is emptied without a restart, `docker logs --tail` hangs
 * and the daemon takes a whole core (seen with 26.1), so STOP must not end it between the two.
 */
export const FREE = guestScript(
  'space-free',
  `${FILES}
kind=$2; shift 2
case $kind in
  packages) here /var/cache/apt/archives && ${CLEAN_PACKAGES.join(' ')} ;;
  journals) journals | while read -r _ file; do rm -f "$file" || exit; done ;;
  logs|open-logs) root=$(docker_root)
    if ! oversized "$1"; then :
    elif [ "$(kind_of "$1")" = logs ]; then : >"$log"
    elif [ "$(kind_of "$1")" = "$kind" ]; then setsid sh -c ': >"$1" && { docker restart "$2" >/dev/null || { echo "Its log is emptied, but Docker could not restart it" >&2; false; }; }' sh "$log" "$1"
    else echo 'The container has been started or shared meanwhile' >&2; false; fi ;;
  images) for id; do docker image rm "$id" >/dev/null || failed=1; done; [ -z "$failed" ] ;;
  build-cache) docker builder prune --all --force >/dev/null ;;
  *) false ;;
esac && ${DONE}`,
)

/** On a suspended pool, `zfs` hangs and cannot be killed (lib/jobs/steps/zfs.ts). After the pool: snapshots. */
export const POOL = guestScript(
  'space-pool',
  `pool=$1; shift
case $pool in
  */*) timeout -s KILL 15 lvs --noheadings --units b --nosuffix --separator '|' -o lv_name,pool_lv,lv_size,data_percent "\${pool%/*}" ;;
  *) state=/proc/spl/kstat/zfs/$pool/state
    grep -qsxE 'ONLINE|DEGRADED' "$state" || { echo 'the pool is not online' >&2; exit 1; }
    exec 9<"$state"
    flock -w 10 9 || exit
    if [ $# -gt 0 ]; then zfs list -Hp -o used "$@"
    else zfs list -Hp -r -t filesystem,volume -o name,used,avail,usedds,usedsnap,usedrefreserv,reservation "$pool"; fi ;;
esac && ${DONE}`,
)

/** `$1`: a path of the API. */
export const CONTENT = guestScript(
  'space-content',
  `timeout -s KILL 15 pvesh get "$1" --output-format json && ${DONE}`,
)
