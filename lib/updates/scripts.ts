/** The shell scripts that drive apt and apk, the same in a guest and on a node. */
import { guestScript } from '../cluster/inside/run.ts'
import { detachedScript, UNCHANGED } from './detached.ts'

/** Exit codes of sysexits.h. */
export const NOT_REFRESHED = 68
export const NO_MANAGER = 69

export const REFRESH_SECONDS = 180

const APK_DB = '/lib/apk/db/installed'

/** Once a package is marked as broken (`f:`), every run of apk fails, and says only "1 error". */
const APK_PLAN = `apk_plan() {
  apk upgrade --simulate "$@" && return
  awk '/^P:/ { name = substr($0, 3) }
    /^f:.*[fs]/ { print "ERROR: An earlier installation of " name " has failed. Run: apk fix" }' ${APK_DB} >&2
  return 1
}`

/**
 * `$1`: `guest`, where apt removes nothing, or `node`. Reads the present lists, and takes no lock,
 * unless `$2` is `refresh`.
 * Since 2.14, apk needs an option to go on without lists, as after `apk add --no-cache`.
 */
export const WAITING = guestScript(
  'updates-waiting',
  `${APK_PLAN}
refresh() {
  timeout ${REFRESH_SECONDS} "$@" >&2 </dev/null && return
  case $? in 124|143) echo 'E: The repositories have not answered in time.' >&2; esac
  exit ${NOT_REFRESHED}
}
if command -v apt-get >/dev/null; then
  [ -z "$2" ] || refresh apt-get -qq -o APT::Update::Error-Mode=any update
  echo 'manager apt'
  if [ "$1" = node ]; then apt-get -s dist-upgrade; else apt-get -s --with-new-pkgs upgrade; fi
elif command -v apk >/dev/null; then
  [ -z "$2" ] || refresh apk --wait 60 -U update
  echo 'manager apk'; apk upgrade --simulate 2>/dev/null || apk_plan --force-missing-repositories
else exit ${NO_MANAGER}; fi`,
)

/**
 * Without `-U`, apk 2.14.10 keeps lists that are under 4 hours old. That version also says OK when it
 * has replaced files and finds no room for its database, so only the log tells that nothing began.
 * apk would keep a version in /etc/apk/world, so it gets only names, and its plan is compared with the
 * pins. The lists must not change in between, as they would by themselves after 4 hours.
 */
const APK_WORK = `${APK_PLAN}
apk_download() { apk --wait 60 -U update && apk_plan >"$dir/plan"; }
same_lists='--cache-max-age 525600'
installed() { for pin; do case $pin in *=*) grep -qxF "P:\${pin%%=*}" ${APK_DB} && echo "\${pin%%=*}"; esac; done; }
apk_subset() {
  names=$(installed "$@")
  if [ -n "$names" ]; then apk_plan $same_lists $names; fi >"$dir/plan"
}
is_planned() {
  apk_plan $same_lists $names >"$dir/now" || return
  [ "$(sed -nE 's/^[(][ 0-9/]+[)] Purging ([^ @]+).*/\\1-/p; s/^[(][ 0-9/]+[)] [A-Za-z]+ ([^ @]+).*[ (]([^ ()]+)[)]$/\\1=\\2/p' "$dir/now" |
    sort -u)" = "$(printf '%s\\n' "$@" | sort -u)" ]
}
apk_install() {
  names=
  [ $# = 0 ] || is_planned "$@" || { names=$(installed "$@"); is_planned "$@"; } ||
    { echo 'ERROR: apk now plans other changes than before.'; return ${UNCHANGED}; }
  before=$(md5sum <${APK_DB})
  apk --wait 60 upgrade $same_lists $names; code=$?
  [ "$(md5sum <${APK_DB})" = "$before" ] || return $((code != 0))
  if [ ! -s "$dir/log" ] || grep -q '^([ 0-9/]*) ' "$dir/log"; then
    [ $code != 0 ] || echo 'ERROR: apk has not written its database. Is the disk full?'; return 1
  fi
  [ $code = 0 ] || return ${UNCHANGED}
}`

/** needrestart could restart the unit that runs dpkg. A node keeps apt's cache, for a downgrade by hand. */
const WORK = guestScript(
  'updates-work',
  `dir=$1 verb=$2; shift 2
mkdir "$dir" || exit; echo $$ >"$dir/pid"
export DEBIAN_FRONTEND=noninteractive UCF_FORCE_CONFFOLD=1 NEEDRESTART_SUSPEND=1
export APT_LISTCHANGES_FRONTEND=none APT_LISTBUGS_FRONTEND=none
get() { apt-get -qy -o DPkg::Lock::Timeout=60 -o Dpkg::Use-Pty=0 "$@"; }
apt_download() {
  if [ $# = 0 ]; then get -o APT::Update::Error-Mode=any update || return; set -- --with-new-pkgs upgrade
  else set -- install "$@"; fi
  get --download-only "$@" || return
  if dpkg-query -W -f '\${db:Status-Abbrev}\\n' | grep -q '^.[HUF]'; then
    echo 'E: An earlier installation is unfinished. Run: dpkg --configure -a'; return 1
  fi
  get -s "$@" >"$dir/plan"
}
apt_subset() { apt_download --only-upgrade "$@"; }
apt_install() {
  manual=$(apt-mark showmanual)
  get -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold \\
    -o "DPkg::Pre-Invoke::=touch $dir/began" install "$@" || { [ -e "$dir/began" ] && return 1; return ${UNCHANGED}; }
  apt-mark showmanual | grep -vxF "$manual" | xargs -r apt-mark auto
  [ -d /etc/pve ] || apt-get clean; return 0
}
${APK_WORK}
if command -v apt-get >/dev/null; then manager=apt; else manager=apk; fi
"\${manager}_$verb" "$@" >"$dir/log" 2>&1 </dev/null
echo $? >"$dir/exit"`,
)

/** Its arguments are `download`, `subset` or `install`, and then the packages. */
export const RUN = detachedScript('updates-run', WORK)
