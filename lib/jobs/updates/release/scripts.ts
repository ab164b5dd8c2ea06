/** The scripts that take a container from Debian 12 to 13, by chapter 4 of Debian's release notes. */
import { guestScript } from '../../../cluster/machine.ts'
import { detachedScript, UNCHANGED } from '../../steps/detached.ts'

/** By package: products whose makers prescribe a procedure of their own for the next release. */
export const APPLIANCES: ReadonlyMap<string, string> = new Map([
  ['proxmox-backup-server', 'Follow "Upgrade from 3 to 4" in the wiki of Proxmox Backup Server.'],
  ['pmg-api', 'Follow "Upgrade from 8 to 9" in the wiki of Proxmox Mail Gateway.'],
  ['pve-manager', 'Follow "Upgrade from 8 to 9" in the wiki of Proxmox VE.'],
  ['proxmox-datacenter-manager', 'Follow the upgrade guide of Proxmox Datacenter Manager.'],
  ['openmediavault', 'Run omv-release-upgrade in the guest.'],
])

/** It runs on the node. */
export const CONTAINER_TOOL = guestScript(
  'release-container-tool',
  `dpkg-query -W -f '\${Version}' pve-container`,
)

/** It changes nothing. Sizes are in KiB. A pin of Jarvis only keeps out one version, whatever its name is. */
export const SURVEY = guestScript(
  'release-survey',
  `echo "system $(. /etc/os-release && echo "$ID $VERSION_ID")"
if command -v apt-get >/dev/null; then
  apt-mark showhold | sed 's/^/held /'
  dpkg-query -W -f '\${db:Status-Abbrev} \${Package} \${Installed-Size}\\n' | awk '
    /^.[HUF]/ { print "unfinished", $2 }
    /^.i/ { used += $3 }
    /^.i/ && $2 ~ /^(postgresql-[0-9.]+|(mariadb|mysql|mysql-community|mongodb|mongodb-org|rabbitmq)-server(-[0-9.]+)?)$/ { print "database", $2 }
    /^.[^nc]/ && $2 ~ /^(${[...APPLIANCES.keys()].join('|')})$/ { print "appliance", $2 }
    END { print "used", used }'
  grep -lsE '^Pin:.*(bookworm|oldstable)' /etc/apt/preferences /etc/apt/preferences.d/* | grep -v '/jarvis-[^/]*[.]pref$' | sed 's/^/pin /'
  grep -lsiE '^[^#/]*Default-Release' /etc/apt/apt.conf /etc/apt/apt.conf.d/* | sed 's/^/pin /'
  apt-get indextargets --no-release-info --format 'source $(SITE) $(RELEASE)' 'Created-By: Packages' | sed 's,://[^/ ]*@,://,' | sort -u
  df -Pk / /var/cache/apt | awk 'NR > 1 { print "free", $4 }'
  find /opt /srv /root /home /var/lib /var/www /usr/local/lib /usr/local/share -xdev -maxdepth 7 \\
    \\( -path /var/lib/docker -o -path /var/lib/containerd -o -path /var/lib/containers -o -name node_modules -o -name .cache \\) -prune \\
    -o -name pyvenv.cfg -exec grep -lsxE 'home = (/usr)?/bin' {} + | head -n 5 | sed 's,/pyvenv.cfg$,,; s/^/venv /'
  find /usr/local/lib/python3.11 /root/.local/lib/python3.11 /home/*/.local/lib/python3.11 -maxdepth 2 \\
    \\( -name '*.dist-info' -o -name '*.egg*' \\) | sed 's,.*/,,; s/-.*//' | grep -vxE 'pip|setuptools|wheel' | sort -u | sed 's/^/module /'
fi
echo end`,
)

/** The download ends with this code of sysexits.h if the upgrade would remove a package that is in use. */
export const WOULD_REMOVE = 78

/** This program of `sed -E` changes the suites in both formats of apt's sources. */
export const TO_TRIXIE =
  '/^[[:space:]]*(deb(-src)?[[:space:]]|Suites:)/s/([[:space:]:])bookworm\\b/\\1trixie/g'

const COPY = '/var/cache/apt/jarvis-release'

/**
 * `download` works on a copy of the sources, so nothing in the guest changes before its snapshot exists.
 * `install` repeats it, because the plan may have changed, and then brings Debian 12 up to date.
 * Debian 13 no longer reads /etc/sysctl.conf (section 5.1). It renames many libraries (libssl3 to libssl3t64),
 * which debootstrap has marked as installed by hand, so that mark does not count for a library.
 */
const WORK = `dir=$1 verb=$2
export DEBIAN_FRONTEND=noninteractive UCF_FORCE_CONFFOLD=1 NEEDRESTART_SUSPEND=1
export APT_LISTCHANGES_FRONTEND=none APT_LISTBUGS_FRONTEND=none
get() {
  apt-get -qy -o DPkg::Lock::Timeout=60 -o Dpkg::Use-Pty=0 -o APT::Update::Error-Mode=any \\
    -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"
}
switch() {
  for file in "$1"/sources.list "$1"/sources.list.d/*.list "$1"/sources.list.d/*.sources; do
    [ ! -f "$file" ] || sed -i --follow-symlinks -E '${TO_TRIXIE}' "$file" || return
  done
}
on_copy() {
  get -o Dir::Etc::SourceList=${COPY}/sources.list -o Dir::Etc::SourceParts=${COPY}/sources.list.d \\
    -o Dir::State::Lists=${COPY}/lists -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= "$@"
}
is_in_use() {
  for unit in $(dpkg-query -L "$1" | sed -n 's,.*/systemd/system/\\([^/]*[.]service\\)$,\\1,p'); do
    systemctl list-units --state=active,activating --plain --no-legend "$(echo "$unit" | sed 's/@/@*/')" | grep -q . && return
  done
  case $(dpkg-query -W -f '\${Section}' "$1") in *libs) return 1; esac
  [ -z "$(apt-mark showauto "$1")" ]
}
list_losses() {
  awk '/^(Remv|Purg) / { print $2 }' "$dir/changes" | while read -r name; do ! is_in_use "$name" || printf '%s, ' "$name"; done
}
fetch() {
  mkdir -p ${COPY}/lists/partial ${COPY}/sources.list.d && : >${COPY}/sources.list || return
  for name in sources.list sources.list.d; do [ ! -e /etc/apt/$name ] || cp -rL /etc/apt/$name ${COPY}/ || return; done
  switch ${COPY} && on_copy update || return
  on_copy -s full-upgrade >"$dir/changes" || { cat "$dir/changes"; return 1; }
  grep -q '^Inst base-files [^(]*(13' "$dir/changes" || { echo 'E: The repositories of the guest do not offer Debian 13.'; return 1; }
  lost=$(list_losses)
  [ -z "$lost" ] || { echo "E: Debian 13 would remove \${lost%, }."; return ${WOULD_REMOVE}; }
  on_copy --download-only full-upgrade
}
download() { rm -rf ${COPY}; fetch; code=$?; rm -rf ${COPY}; [ $code = 0 ] || apt-get clean; return $code; }
install() {
  download && get update || return ${UNCHANGED}
  get --with-new-pkgs upgrade || return 1
  if grep -qsE '^[[:space:]]*[a-z-]' /etc/sysctl.conf; then cp /etc/sysctl.conf /etc/sysctl.d/98-from-sysctl.conf || return 1; fi
  switch /etc/apt && get update && get upgrade && get full-upgrade || return 1
  grep -q '^VERSION_ID="13"' /etc/os-release || { echo 'E: The guest does not have Debian 13.'; return 1; }
  apt-get clean; return 0
}
"$verb" >"$dir/log" 2>&1 </dev/null
echo $? >"$dir/exit"`

/** Its argument is `download` or `install`. */
export const RUN = detachedScript('release-run', WORK)
