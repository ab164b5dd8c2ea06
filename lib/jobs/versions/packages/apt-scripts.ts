/** The shell scripts that find, install and hold former packages. */
import { KEPT_IN } from '../../../cluster/changes/types.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { FOLDER, UNCHANGED } from '../../steps/detached.ts'

/**
 * Takes `NAME=FORMER`. Prints what is installed, and the word under which apt gets the former version. The cache and the
 * kept files come first, because old lists may name a file that is gone. dpkg and ucf keep the owner's configuration
 * when he accepts that of a package, and the package's list of files dates its installation.
 */
export const FIND_FORMER = guestScript(
  'former-packages',
  `command -v apt-get >/dev/null || { echo no-apt; exit; }
exec 2>/dev/null
names=$(printf '%s\\n' "$@" | cut -d= -f1) native=$(dpkg --print-architecture) cache=
dpkg-query -W -f '\${db:Status-Status} \${Package} \${Version} \${source:Package}\\n' $names |
  awk '$1 != "not-installed" && $1 != "config-files" { print "installed", $2, $3, $4 }'
eval "$(apt-config shell cache Dir::Cache::archives/d)"
for pin; do
  name=\${pin%%=*} version=\${pin#*=}
  case $version in *:*) version=\${version%%:*}%3a\${version#*:}; esac
  for file in "$cache\${name}_\${version}_$native.deb" "$cache\${name}_\${version}_all.deb" "${KEPT_IN}/versions/\${name}_$version/package.deb"; do
    [ ! -f "$file" ] || echo "offered $pin $file"
  done
done
apt-get -sq check >/dev/null || echo 'dependencies unmet'
apt-cache madison $names | awk '/ Packages$/ { print "offered", $1 "=" $3, $1 "=" $3 }'
find /etc -xdev -type f '(' -name '*.dpkg-old' -o -name '*.ucf-old' ')' | while read -r old; do
  name=$({ dpkg-query -S "\${old%.*}" || awk -v file="\${old%.*}" '$2 == file { print $1 }' /var/lib/ucf/registry; } | sed 's/[:,].*//; q')
  find "$old" -cnewer "/var/lib/dpkg/info/$name.list" -printf "replaced $name %p\\n"
done
echo end`,
)

/** A dpkg that is set to refuse downgrades skips them, and apt then reports success. */
const PLAN_BACK = `backwards='--allow-downgrades --no-install-recommends -o Dpkg::Options::=--force-downgrade'
plan_back() { apt-get -sy $backwards install "$@" 2>&1; }
sum_plan() { awk '/^(Inst|Remv) / { print $1, $2, $3 }' | sort | md5sum | cut -c1-32; }`

/** Takes the words for `apt-get install`, and changes nothing. A plan that works ends with its checksum. */
export const SIMULATE = guestScript(
  'former-plan',
  `${PLAN_BACK}
plan=$(plan_back "$@"); code=$?
printf '%s\\n' "$plan"
[ $code != 0 ] || echo "sum $(printf '%s\\n' "$plan" | sum_plan)"`,
)

/** Unlike `apt-mark hold`, a pin of one version lets the next fix in. apt ignores a file with other characters in its name. */
const PINS = `pin_file() { echo "/etc/apt/preferences.d/jarvis-$(printf %s "$1" | tr -c 'A-Za-z0-9.-' _).pref"; }
hold() {
  for pin; do
    printf 'Explanation: Jarvis has reverted this version. Release it on the page Updates, or delete this file.\\nPackage: %s\\nPin: version %s\\nPin-Priority: -1\\n' \\
      "\${pin%%=*}" "\${pin#*=}" >"$(pin_file "$pin")" || return
  done
}
release() { for pin; do rm -f "$(pin_file "$pin")" || return; done; }`

/** Takes `NAME=VERSION`. */
export const RELEASE = guestScript('former-release', `${PINS}\nrelease "$@"`)

/**
 * Four more verbs for the run of apt. `back` takes the checksum of the plan, then three lists: the versions to hold,
 * the packages that were removed, and the configuration to put back. The words for apt follow.
 * `undo` takes the name of that run, the versions that it holds, the checksum of its own plan, and its words.
 * `finish` completes an installation that was interrupted.
 */
export const APT_BACK = `${PLAN_BACK}
${PINS}
apt_fetch() { get $backwards --download-only install "$@"; }
apt_back() {
  sum=$1 held=$2 removed=$3 replaced=$4 keeps_cache=1; shift 4
  [ "$(plan_back "$@" | sum_plan)" = "$sum" ] ||
    { echo 'E: apt now plans other changes than those that were approved.'; return ${UNCHANGED}; }
  for old in $replaced; do
    file=\${old%.*}; [ -f "$file" ] || continue
    (umask 077; mkdir -p "$dir/found\${file%/*}") && cp -p "$file" "$dir/found$file" || return ${UNCHANGED}
  done
  hold $held || { release $held; echo 'E: /etc/apt/preferences.d cannot be written.'; return ${UNCHANGED}; }
  apt_install $backwards "$@" || { code=$?; [ $code != ${UNCHANGED} ] || release $held; return $code; }
  [ -z "$removed" ] || apt-mark manual $removed
  for old in $replaced; do cp -pv --remove-destination "$old" "\${old%.*}" || return 1; done
}
apt_finish() {
  keeps_cache=1
  dpkg --force-confdef --force-confold --configure -a
  halves=$(dpkg-query -W -f '\${db:Status-Abbrev} \${Package}\\n' | awk '/^i(H|.R)/ { print $2 }')
  apt_install --fix-broken --no-remove --reinstall $halves
}
apt_undo() {
  found=${FOLDER}/$1/found pinned=$2 sum=$3; shift 3
  apt_back "$sum" '' '' '' "$@" && release $pinned || return
  find "$found" -type f -printf '/%P\\n' 2>/dev/null |
    while read -r file; do cp -pv --remove-destination "$found$file" "$file" || exit; done
}`
