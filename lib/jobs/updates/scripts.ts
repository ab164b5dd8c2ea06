/** The shell scripts that drive apt and apk, the same in a guest and on a node. */

import { guestScript } from '../../cluster/machine.ts'
import { LIST_UPGRADABLE } from '../../cluster/upgradable.ts'
import { detachedScript, UNCHANGED } from '../steps/detached.ts'
import { APT_BACK } from '../versions/packages/apt-scripts.ts'

/** Exit codes of sysexits.h. */
export const NOT_REFRESHED = 68
export const NO_MANAGER = 69

export const REFRESH_SECONDS = 180
const DETACHED_REFRESH_SECONDS = 900

const APK_DB = '/lib/apk/db/installed'

/** Once a package is marked as broken (`f:`), every run of apk fails, and says only "1 error". */
const APK_PLAN = `apk_plan() {
  apk upgrade --simulate "$@" && return
  awk '/^P:/ { name = substr($0, 3) }
    /^f:.*[fs]/ { print "ERROR: An earlier installation of " name " has failed. Run: apk fix" }' ${APK_DB} >&2
  return 1
}`

/**
 * Turns the output of `apt-get update` into a line `broken ADDRESS SUITE ERROR` for each repository that
 * has failed. Succeeds if there is one, and another that works. A changed label or a wrong date has no
 * line `Err:`.
 */
const FIND_BROKEN = `awk -F '[ ]' '
  function key(address, suite) { sub("/.*", "", suite); return address " " suite }
  failed { error[failed] = error[failed] $0; failed = "" }
  /^(Hit|Get):/ && /Release/ { seen[key($2, $3)] }
  /^Err:/ { failed = key($2, $3) }
  /^E: Repository .* changed its / { error[key(substr($3, 2), $4)] = $0 }
  /^E: Release file for / { sub("/(In)?Release$", "", $5); split($5, part, "/dists/"); error[key(part[1], part[2])] = $0 }
  END {
    for (one in seen) if (!(one in error)) works = 1
    for (one in error) { print "broken", one, error[one]; found = 1 }
    exit !(found && works)
  }'`

/** Prints `NAME INSTALLED` for each package of `apt-cache policy` whose candidate only `$broken` offer. */
const FIND_BEHIND = `broken=$broken awk -F '[ ]' '
  /^[^ ]/ { name = $1; sub(":$", "", name) }
  /^  Installed: / { installed[name] = $4 }
  /^  Candidate: / { candidate = $4 }
  /^ (   |[*][*][*]) [^ ]/ { is_candidate = index($0, " " candidate " ") == 5 }
  is_candidate && / Packages$/ {
    sub("^ +", ""); sub("/.*", "", $3)
    if (!index(ENVIRON["broken"], "broken " $2 " " $3 " ")) offered[name]
  }
  END { for (name in installed) if (!(name in offered)) print name, installed[name] }'`

/**
 * With apt's own limits, a repository that never answers would use up `REFRESH_SECONDS`. apt 2.6 can hang
 * for good if it delays the retries of several repositories.
 */
const IMPATIENT =
  '-o Acquire::Retries=1 -o Acquire::Retries::Delay=false -o Acquire::http::Timeout=20'

/** Each package that is kept back needs a simulation of its own. After this time, the rest gets none. */
const EXPLAINS_SECONDS = 10

/**
 * apt keeps the old lists of a broken repository, and one download that fails would block all others.
 * So `apt_upgrade` pins its packages to what is installed, for that one call.
 * `apt_refresh SECONDS` logs the errors of such a repository as warnings, so that they do not pass for the
 * cause of a later failure. It removes passwords, which apt prints when a Release file has a wrong date.
 * `apt_survey` prints what is upgradable, and `kept NAME REASON` for all that `$plan` lacks.
 */
const APT = `upgrade='--with-new-pkgs upgrade' broken= behind=
in_time() {
  "$@" && return
  case $? in 124|143) echo 'E: The repositories have not answered in time.'; esac
  return 1
}
planned() { awk '$1 == "Inst" { print $2 }'; }
has() { printf '%s\\n' "$1" | cut -d ' ' -f 1 | grep -qxF -- "$2"; }
apt_refresh() {
  said=$(timeout "$1" apt-get -q -o APT::Update::Error-Mode=any ${IMPATIENT} update 2>&1); code=$?
  said=$(printf '%s\\n' "$said" | sed 's,://[^/ ]*@,://,g')
  [ $code = 100 ] && broken=$(printf '%s\\n' "$said" | ${FIND_BROKEN}) ||
    { printf '%s\\n' "$said" "$broken"; return $code; }
  printf '%s\\n' "$said" | sed 's/^E: /W: /'
  behind=$(apt-get -s $upgrade | planned | xargs -r apt-cache policy | ${FIND_BEHIND})
}
apt_upgrade() {
  [ -n "$behind" ] || { "$@" $upgrade; return; }
  pins=$(mktemp) || return
  eval "$(apt-config shell own Dir::Etc::Preferences/f)"
  printf '%s\\n' "$behind" | while read -r name version; do
    if [ "$version" = '(none)' ]; then version='*' priority=-1; else priority=9999; fi
    printf 'Package: %s\\nPin: version %s\\nPin-Priority: %s\\n\\n' "$name" "$version" $priority
  done | cat - "$own" >"$pins" 2>/dev/null
  "$@" -o "Dir::Etc::Preferences=$pins" $upgrade; code=$?
  rm "$pins"; return $code
}
why_kept() {
  if has "$holds" "$1"; then echo held
  elif has "$behind" "$1"; then echo repository
  elif [ "$(date +%s)" -gt $deadline ]; then echo kept-back
  elif apt-cache --no-all-versions show "$1" | grep -q '^Phased-Update-Percentage:'; then echo phased
  elif alone=$(apt-get -s install "$1" 2>&1); then
    printf '%s\\n' "$alone" | awk '/^(Remv|Purg) / { gone = gone " " $2 } END { print gone ? "removal" gone : "kept-back" }'
  else echo dependencies; fi
}
apt_survey() {
  newer=$(${LIST_UPGRADABLE} -o APT::Cmd::Disable-Script-Warning=1) && native=$(dpkg --print-architecture) || return
  printf '%s\\n' "architecture $native" "$newer" "$broken"
  kept=$(printf '%s\\n' "$plan" "$newer" | awk -v native="$native" '
    /^(Inst|Remv|Purg) / { planned[$2] }
    /upgradable from: / {
      name = $1; sub("/.*", "", name)
      if ($(NF - 3) != native && $(NF - 3) != "all") name = name ":" $(NF - 3)
      if (!(name in planned)) print name
    }')
  [ -n "$kept" ] || return 0
  holds=$(apt-mark showhold) deadline=$(($(date +%s) + ${EXPLAINS_SECONDS}))
  for name in $kept; do echo "kept $name $(why_kept "$name")"; done
}`

/**
 * `$1`: `guest`, where apt removes nothing, or `node`. Reads the present lists, and takes no lock,
 * unless `$2` is `refresh`.
 * Since 2.14, apk needs an option to go on without lists, as after `apk add --no-cache`.
 */
export const WAITING = guestScript(
  'updates-waiting',
  `${APK_PLAN}
${APT}
refresh() { in_time "$@" >&2 </dev/null || exit ${NOT_REFRESHED}; }
if command -v apt-get >/dev/null; then
  [ -z "$2" ] || refresh apt_refresh ${REFRESH_SECONDS}
  echo 'manager apt'
  [ "$1" != node ] || upgrade=dist-upgrade
  plan=$(apt_upgrade apt-get -s) || exit
  printf '%s\\n' "$plan" | grep -v '^Conf '
  apt_survey
elif command -v apk >/dev/null; then
  [ -z "$2" ] || refresh timeout ${REFRESH_SECONDS} apk --wait 60 -U update
  echo 'manager apk'; apk upgrade --simulate 2>/dev/null || apk_plan --force-missing-repositories
else grep -sx 'ID=haos' /etc/os-release; exit ${NO_MANAGER}; fi`,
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
const WORK = `dir=$1 verb=$2; shift 2
export DEBIAN_FRONTEND=noninteractive UCF_FORCE_CONFFOLD=1 NEEDRESTART_SUSPEND=1
export APT_LISTCHANGES_FRONTEND=none APT_LISTBUGS_FRONTEND=none
get() { apt-get -qy -o DPkg::Lock::Timeout=60 -o Dpkg::Use-Pty=0 "$@"; }
${APT}
apt_download() {
  if [ $# = 0 ]; then in_time apt_refresh ${DETACHED_REFRESH_SECONDS} && apt_upgrade get --download-only
  else get --download-only install "$@"; fi || return
  if dpkg-query -W -f '\${db:Status-Abbrev}\\n' | grep -q '^.[HUF]'; then
    echo 'E: An earlier installation is unfinished. Run: dpkg --configure -a'; return 1
  fi
  plan=$(apt_upgrade get -s) || return
  if [ $# = 0 ]; then printf '%s\\n' "$plan"; else get -s install "$@"; fi >"$dir/plan" && apt_survey >>"$dir/plan"
}
apt_subset() { apt_download --only-upgrade "$@"; }
apt_install() {
  manual=$(apt-mark showmanual)
  get -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold \\
    -o "DPkg::Pre-Invoke::=touch $dir/began" install "$@" || { [ -e "$dir/began" ] && return 1; return ${UNCHANGED}; }
  apt-mark showmanual | grep -vxF "$manual" | xargs -r apt-mark auto
  [ -d /etc/pve ] || [ -n "$keeps_cache" ] || apt-get clean; return 0
}
${APT_BACK}
${APK_WORK}
if command -v apt-get >/dev/null; then manager=apt; else manager=apk; fi
"\${manager}_$verb" "$@" >"$dir/log" 2>&1 </dev/null
echo $? >"$dir/exit"`

/** Its arguments are `download`, `subset` or `install`, and then the packages. `APT_BACK` adds four verbs. */
export const RUN = detachedScript('updates-run', WORK)
