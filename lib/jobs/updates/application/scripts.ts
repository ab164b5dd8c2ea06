/** The scripts for a container of the community scripts, whose `/usr/bin/update` fetches and runs its updater. */
import { READ_VERSION } from '../../../cluster/changes/programs/version-reader.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { detachedScript, FOLDER, UNCHANGED } from '../../steps/detached.ts'

/** An exit code of sysexits.h. */
export const NO_UPDATER = 69

const OFFICIAL =
  'https://(raw[.]githubusercontent[.]com|github[.]com|git[.]community-scripts[.]org)/(community-scripts|tteck)/[A-Za-z/]+'

const HELPERS = `export HOME=/root
setting() { sed -n "s/^export $1=[\\"']\\\\{0,1\\\\}\\\\([^\\"']*\\\\).*/\\\\1/p" /usr/bin/update 2>/dev/null | head -n 1; }
use_proxy() { set -a; [ ! -f /etc/profile.d/90-http-proxy.sh ] || . /etc/profile.d/90-http-proxy.sh; }
get() (
  use_proxy
  if command -v curl >/dev/null; then curl -fsSL -m 8 "$1"; else timeout 8 wget -qO - "$1"; fi
)`

/**
 * The old file has the address of its updater. The new one builds it from exported settings, and runs a
 * helper of the engine first (docs/updates.md of community-scripts/core). Other sources are not understood.
 */
const PRELUDE = `${HELPERS}
script=$(setting UPDATE_SCRIPT_NAME); helper=$(setting COMMUNITY_SCRIPTS_CORE_URL)
url=$(if [ -n "$script" ]; then echo "$(setting COMMUNITY_SCRIPTS_URL)/ct/$script.sh"; else cat /usr/bin/update 2>/dev/null; fi |
  grep -aoE '${OFFICIAL}/ct/[A-Za-z0-9._-]+[.]sh' | head -n 1)
[ -z "$helper" ] || echo "$helper" | grep -qxE '${OFFICIAL}' || url=`

/** Prints what the guest has, then the URL of the updater, and with `$1` its text. It runs nothing of that. */
export const UPDATER = guestScript(
  'application-updater',
  `${PRELUDE}
echo "system $(. /etc/os-release && echo "$ID $VERSION_ID")"
[ -f /usr/bin/update ] || exit ${NO_UPDATER}
[ -n "$url" ] || { echo "strange $( (grep -a '://' /usr/bin/update || cat /usr/bin/update) | grep -av '^#' | grep -aom 1 '^[ -~]\\{1,200\\}' | sed 's,//[^/ ]*@,//,g; s/[?].*//')"; exit 0; }
echo "accepted $(head -n 1 /usr/local/community-scripts/ignore-os-mismatch 2>/dev/null)"
echo "helper \${helper:+$helper/misc/update.sh}"
echo "$url"
[ -z "$1" ] || get "$url" | head -c 200000`,
)

/**
 * `$1`: the name of its version file, or of its package of apt, npm or pip. `$2`: the address that names
 * its newest release, or `npm`. `$3`: a run.
 */
export const VERSIONS = guestScript(
  'application-versions',
  `${HELPERS}
${READ_VERSION}
read_version "$1" | sed 's/^/version /'
dpkg-query -W -f '\${db:Status-Status} \${Version}\\n' "$1" 2>/dev/null | sed -n 's/^installed /version /p' | grep . &&
  apt-cache policy "$1" | sed -n 's/^  Candidate: /candidate /p' | head -n 1
case $2 in
  npm) (use_proxy; timeout 15 npm view --no-update-notifier "$1" version) | sed 's/^/latest /' ;;
  ?*) get "$2" | grep -oE '"tag_name": *"[^"]*' | sed 's/.*"/latest /' ;;
esac
[ -z "$3" ] || sed 's/^/error /' "${FOLDER}/$3/error"
[ ! -e "${FOLDER}/$3/failed" ] || echo failed yes
echo end`,
)

/** `$1` is the name by which the engine asks if `/usr/bin/update` sets none. The script notes nothing as seen. */
export const ADVISORIES = guestScript(
  'application-advisories',
  `${HELPERS}
slug=$(setting SCRIPT_SLUG)
slug=$(printf %s "\${slug:-$1}" | tr '[:upper:] ' '[:lower:]-' | tr -cd 'a-z0-9._+-')
printf 'answer %s\\n' "$(get "https://community-scripts.org/api/breaking-changes?slug=$slug" | head -c 100000 | tr -d '\\r\\n')"
sed 's/^/seen /' /usr/local/community-scripts/breaking-changes.seen 2>/dev/null`,
)

/** Updaters install here. An application that writes here too only makes its guest count as changed. */
const PROGRAMS =
  '/opt /srv /var/www /usr/local/bin /usr/local/lib /usr/lib/node_modules /var/lib/dpkg/status /lib/apk/db/installed "$HOME/.local"'

const MOST_LOG_BYTES = 5_000_000

/**
 * `$2`: the URL on the card. PHS_SILENT is the updaters' switch for a run without questions, and one that
 * asks all the same has neither input nor a terminal. They end with 75, 113 and 114 before they change
 * anything (tools/pve/update-apps.sh), and often with 0 after an error, which they mark with a cross:
 * U+2716 in the engine, and U+2718 in misc/update.sh, which reports a withdrawn script.
 * A changed process, program or setting proves a change, but their absence proves nothing: a database may have changed.
 * So a refusal needs one of those codes and no such sign, and a rollback needs another code and a sign.
 * Any other failure leaves the file `failed`: the snapshot stays, and the checks decide on the rollback.
 * The engine writes the address of the guest into /etc/motd at each run.
 */
const WORK = `dir=$1
exec >>"$dir/log" 2>&1 </dev/null
${PRELUDE}
finish() { [ $1 = 0 ] || printf '\\nE: %s\\n' "$2"; echo $1 >"$dir/exit"; exit; }
[ "$url" = "$2" ] || finish ${UNCHANGED} 'The updater has been changed since the approval.'
! pgrep -xf 'bash /usr/bin/update' >/dev/null || finish ${UNCHANGED} 'The updater is running already.'
get "$url" >/dev/null || finish ${UNCHANGED} 'The guest cannot download its updater.'
running() {
  systemctl list-units --type=service --state=running --plain --no-legend | cut -d ' ' -f 1 | xargs -r systemctl show --property=Id,MainPID
  rc-status --servicelist | grep started | cut -d '[' -f 1; docker ps --quiet
} 2>/dev/null
before=$(running)
cd; LC_ALL=C.UTF-8 PHS_SILENT=1 DIAGNOSTICS=no DEBIAN_FRONTEND=noninteractive TERM=xterm setsid bash /usr/bin/update &
while kill -0 $! 2>/dev/null; do
  [ "$(stat -c %s "$dir/log")" -lt ${MOST_LOG_BYTES} ] || { kill -KILL -$!; finish 1 'The updater keeps printing, perhaps a question.'; }
  sleep 1
done
wait $!; code=$?
tr '\\r' '\\n' <"$dir/log" | grep -am 1 -e "$(printf '\\342\\234\\226')" -e "$(printf '\\342\\234\\230')" | sed "s/$(printf '\\033')[[][0-9;?]*[A-Za-z]//g; s/^[^A-Za-z0-9]*//" | cut -c -300 >"$dir/error"
said=$(grep -a . "$dir/error" || echo "The updater has ended with code $code.")
changed() { find ${PROGRAMS} -xdev -newer "$dir/pid"; find /etc -xdev ! -type d ! -name motd -newer "$dir/pid"; } 2>/dev/null
[ $code != 0 ] || finish 0
has_changed() { [ "$(running)" != "$before" ] || [ -n "$(changed | head -n 1)" ]; }
case $code in 75|113|114) has_changed || finish ${UNCHANGED} "$said" ;; *) ! has_changed || finish 1 "$said"; esac
printf '%s\\n' "$said" >"$dir/error" && touch "$dir/failed" || finish 1 "$said"
finish 0`

export const RUN = detachedScript('application-run', WORK)
