/** The scripts for a container of the community scripts, whose `/usr/bin/update` fetches and runs its updater. */
import { guestScript } from '../../cluster/inside/run.ts'
import { detachedScript, FOLDER, UNCHANGED } from '../detached.ts'

/** An exit code of sysexits.h. */
export const NO_UPDATER = 69

const PRELUDE = `export HOME=/root
url=$(grep -soE 'https://(raw[.]githubusercontent[.]com|github[.]com|git[.]community-scripts[.]org)/(community-scripts|tteck)/[A-Za-z/]+/ct/[A-Za-z0-9._-]+[.]sh' /usr/bin/update | head -n 1)
get() (
  set -a; [ ! -f /etc/profile.d/90-http-proxy.sh ] || . /etc/profile.d/90-http-proxy.sh
  if command -v curl >/dev/null; then curl -fsSL -m 8 "$1"; else timeout 8 wget -qO - "$1"; fi
)`

/** Prints the URL of the updater, and with `$1` its text. It runs nothing of that. */
export const UPDATER = guestScript(
  'application-updater',
  `${PRELUDE}
[ -n "$url" ] || exit ${NO_UPDATER}
echo "$url"
[ -z "$1" ] || get "$url" | head -c 200000`,
)

/** `$1`: the name of its version file or package. `$2`: its repository on GitHub, to ask. `$3`: a run. */
export const VERSIONS = guestScript(
  'application-versions',
  `${PRELUDE}
for file in "$HOME/.$1" $(find /opt -maxdepth 1 -iname "$1_version.txt"); do
  [ ! -f "$file" ] || echo "version $(head -n 1 "$file" | grep -xE '[A-Za-z_@-]{0,20}[0-9]+[.-][0-9][0-9A-Za-z.+_-]{0,30}|v?[0-9]{1,8}')"
done
dpkg-query -W -f '\${db:Status-Status} \${Version}\\n' "$1" 2>/dev/null | sed -n 's/^installed /version /p'
[ -z "$2" ] || get "https://api.github.com/repos/$2/releases/latest" | grep -o '"tag_name": *"[^"]*' | sed 's/.*"/latest /'
[ -z "$3" ] || sed 's/^/error /' "${FOLDER}/$3/error"
echo end`,
)

const MOST_LOG_BYTES = 5_000_000

/**
 * `$2`: the URL on the card. PHS_SILENT is the updaters' switch for a run without questions, and one that
 * asks all the same has neither input nor a terminal. They end with 75, 113 and 114 before they change
 * anything (tools/pve/update-apps.sh), and often with 0 after an error, which they mark with a cross.
 */
const WORK = guestScript(
  'application-work',
  `dir=$1; mkdir "$dir" || exit; echo $$ >"$dir/pid"
exec >>"$dir/log" 2>&1 </dev/null
${PRELUDE}
finish() { [ $1 = 0 ] || printf '\\nE: %s\\n' "$2"; echo $1 >"$dir/exit"; exit; }
[ "$url" = "$2" ] || finish ${UNCHANGED} 'The updater has been changed since the approval.'
! pgrep -xf 'bash /usr/bin/update' >/dev/null || finish ${UNCHANGED} 'The updater is running already.'
get "$url" >/dev/null || finish ${UNCHANGED} 'The guest cannot download its updater.'
cd; LC_ALL=C.UTF-8 PHS_SILENT=1 DIAGNOSTICS=no DEBIAN_FRONTEND=noninteractive TERM=xterm setsid bash /usr/bin/update &
while kill -0 $! 2>/dev/null; do
  [ "$(stat -c %s "$dir/log")" -lt ${MOST_LOG_BYTES} ] || { kill -KILL -$!; finish 1 'The updater keeps printing, perhaps a question.'; }
  sleep 1
done
wait $!; code=$?
tr '\\r' '\\n' <"$dir/log" | grep -am 1 "$(printf '\\342\\234\\226')" | sed "s/$(printf '\\033')[[][0-9;?]*[A-Za-z]//g; s/^[^A-Za-z]*//" | cut -c -300 >"$dir/error"
said=$(grep -a . "$dir/error" || echo "The updater has ended with code $code.")
case $code in 0) finish 0 ;; 75|113|114) finish ${UNCHANGED} "$said" ;; *) finish 1 "$said" ;; esac`,
)

export const RUN = detachedScript('application-run', WORK)
