/** The scripts that ask a node whether Proxmox works on it. They need neither its API nor pmxcfs. */
import { guestScript } from '../../machine.ts'

/** These need no login. pvedaemon listens only on loopback (pve-manager, PVE/Service/pvedaemon.pm). */
export const API_URLS: Record<string, string> = {
  pveproxy: 'https://127.0.0.1:8006/api2/json/access/domains',
  pvedaemon: 'http://127.0.0.1:85/api2/json/access/domains',
}

/** Each of these daemons may need those before it. */
export const DAEMONS = [
  'pvedaemon',
  'pveproxy',
  'pvestatd',
  'pvescheduler',
  'pve-firewall',
  'qmeventd',
  'spiceproxy',
]

/** This unit starts the guests at boot, and shuts them down with the node only if it is active. */
export const GUEST_UNIT = 'pve-guests'

/** These units concern only their own node, unlike pve-cluster and corosync. */
export const NODE_UNITS = [...DAEMONS, GUEST_UNIT]

/** Without one of these programs, the web interface is blank. The values are their packages. */
export const WEB_FILES: Record<string, string> = {
  '/usr/share/javascript/proxmox-widget-toolkit/proxmoxlib.js': 'proxmox-widget-toolkit',
  '/usr/share/pve-manager/js/pvemanagerlib.js': 'pve-manager',
  '/usr/share/javascript/extjs/ext-all.js': 'libjs-extjs',
}

/**
 * pmxcfs copies the configuration of a cluster to /etc/corosync at each start (pve-cluster, pmxcfs.c).
 * Proxmox itself takes the link `local` for the sign that pmxcfs is mounted (check_cfs_is_mounted).
 * A reader of a frozen pmxcfs may be unable to end, so it must not hold the output of the script.
 * After one failed write to its database, as on a full disk, pmxcfs refuses every change with EIO until its restart
 * (memdb.c). A real write could cause that state. The folder of the nodes is never empty, so its removal changes nothing.
 */
const PMXCFS = `[ -e /etc/corosync/corosync.conf ] || { pgrep -x corosync >/dev/null; [ $? != 1 ]; } || echo standalone
timeout -k 1 5 readlink /etc/pve/local >/dev/null 2>&1 </dev/null
case $? in 0) pmxcfs=works ;; 124 | 137) pmxcfs=frozen ;; *) pmxcfs=dead ;; esac
if [ $pmxcfs = works ]; then
  { LC_ALL=C timeout -k 1 5 rmdir /etc/pve/nodes 2>&1 </dev/null & } | timeout 6 grep -q 'Input/output error' && pmxcfs=unwritable
fi
echo "pmxcfs $pmxcfs"`

/**
 * Prints `damaged PATH PACKAGE` for each path that the errors of a unit name, if its package has it or its folder and
 * it is missing or differs. Many owners patch modules without harm, so those that have only loaded the faulty one do not count.
 * A unit that hangs has loaded its modules, so for such a unit only missing paths count.
 */
const LIST_DAMAGED = String.raw`list_damaged() {
  read_log "$@" -n 60 | grep -vE 'Compilation failed|BEGIN failed|uninitialized value| redefined at ' | sed "s|Can't locate |&/usr/share/perl5/|" |
    grep -oE '/(usr|var)/[A-Za-z0-9/_.-]*[A-Za-z0-9]' | sort -u | head -n 12 | while read -r path; do
      [ -e "$(dirname "$path")" ] || path=$(dirname "$path")
      list=$(grep -lsxF "$path" /var/lib/dpkg/info/*.list | head -n 1)
      [ -n "$list" ] && [ ! -d "$path" ] || continue
      package=$(basename "$list" .list)
      [ -e "$path" ] && { [ -n "$only_missing" ] || [ -L "$path" ] || grep -qsxF "$(cd / && md5sum ".$path" | sed 's| \./| |')" "/var/lib/dpkg/info/$package.md5sums"; } ||
        echo "damaged $path $package"
    done
}`

export const ASK_PMXCFS = guestScript('ask-pmxcfs', `${PMXCFS}\necho end`)

/**
 * `$1` is `routine` while the API answers, `silent` while it does not, and `failing` while it answers with
 * an error. Only the last one loads Proxmox' Perl, which takes a second of processor time.
 * pveproxy fails too slowly for the start limit of systemd, so a loop of starts counts as failed.
 */
export const CHECKUP = guestScript(
  'checkup',
  String.raw`state=$(systemctl is-system-running); read -r up _ </proc/uptime
echo "system $state $up"
read_log() { of=$1; shift; journalctl -b -q --no-pager -o cat "$@" "_SYSTEMD_UNIT=$of.service"; }
log() { read_log "$@" -n 12 | cut -c 1-300 | sed "s/^/log $1 /"; }
${LIST_DAMAGED}
systemctl show -p Id,LoadState,ActiveState,UnitFileState,MainPID,Job,NRestarts,ExecMainExitTimestampMonotonic,ActiveExitTimestampMonotonic pve-cluster corosync ${NODE_UNITS.join(' ')} |
  awk -F= 'function put(  state, ended, by_itself) {
      state = v["Job"] ? "changing" : v["ActiveState"]
      if (v["ActiveState"] == "activating" && v["NRestarts"] > 1) state = "failed"
      ended = v["ExecMainExitTimestampMonotonic"] + 0
      by_itself = v["Id"] == "pvescheduler" && ended && ended <= v["ActiveExitTimestampMonotonic"] + 0
      if (v["LoadState"] == "loaded") print v["Id"], state, by_itself, v["MainPID"], v["UnitFileState"]
      split("", v)
    }
    NF { sub(/\.service$/, ""); v[$1] = $2; next } { put() } END { put() }' |
  while read -r unit active by_itself pid enabled; do
    process=- switches=-
    [ ! -e "/proc/$pid/status" ] || while read -r field value _; do
      case $field in State:) process=$value ;; voluntary_ctxt_switches:) switches=$value ;; esac
    done <"/proc/$pid/status"
    echo "unit $unit $active $process $pid:$switches $enabled"
    [ "$by_itself" = 0 ] || echo "ended $unit"
    [ "$active" = active ] || { [ "$unit" = corosync ] && [ ! -e /etc/corosync/corosync.conf ]; } || log "$unit"
    [ "$active" != failed ] || list_damaged "$unit"
  done
${PMXCFS}
[ -e /usr/bin/pveproxy ] || [ ! -e /var/lib/pve-cluster/config.db ] || echo removed
stat -f -c 'free %a %S %d %c' /var/lib
stat -L -c 'web %n %s:%Z' ${Object.keys(WEB_FILES).join(' ')} 2>/dev/null
if [ $pmxcfs = dead ]; then
  name=$(uname -n | cut -d . -f 1)
  timeout 5 getent ahosts "$name" | grep -qvE '^(127\.|::1 )' || echo "unresolved $name"
fi
ask() {
  curl -sk --noproxy '*' -m 8 -o /dev/null "$2"
  case $? in
    0) echo "answers $1" ;;
    28) echo "hangs $1"; log "$1" --since=-1min; only_missing=1 list_damaged "$1" --since=-1min; return 1 ;;
  esac
}
if [ $pmxcfs = works ] && [ "$1" != routine ]; then
  pair=pve-ssl broken=
  [ ! -e /etc/pve/local/pveproxy-ssl.pem ] || [ ! -e /etc/pve/local/pveproxy-ssl.key ] || pair=pveproxy-ssl
  key=$(openssl pkey -pubout -passin pass: -in /etc/pve/local/$pair.key 2>/dev/null)
  case $? in
    0) [ "$key" = "$(openssl x509 -noout -pubkey -in /etc/pve/local/$pair.pem 2>/dev/null)" ] || broken=$pair.pem ;;
    1) broken=$pair.key ;;
  esac
  if [ -n "$broken" ] && [ -e /etc/pve/local/pve-ssl.pem ]; then echo "key $broken"; log pveproxy
  else ask pvedaemon ${API_URLS.pvedaemon} && ask pveproxy ${API_URLS.pveproxy}; fi
  [ "$1" != failing ] || timeout 15 pvesh get /cluster/resources 2>&1 >/dev/null | sed -n 's|^file /etc/pve/|config &|p' | head -n 40
  for kind in lxc qemu-server; do
    awk 'FNR == 1 { own = 1 } /^\[/ { own = 0 } own && /^lock:/ { print "locked", FILENAME }' /etc/pve/local/"$kind"/*.conf 2>/dev/null
  done
fi
if [ "$1" != routine ]; then
  { timeout 5 lxc-ls -1 --running || ls /sys/fs/cgroup/lxc; } 2>/dev/null | sed 's/^/running /'
  for file in /run/qemu-server/*.pid; do
    [ -s "$file" ] && [ -e "/proc/$(cat "$file")" ] && echo "running $(basename "$file" .pid)"
  done
fi
echo end`,
)

/** Takes a file and its package, and prints the file unless it is as its package has installed it. */
export const READ_WEB_FILE = guestScript(
  'read-web-file',
  `sums=/var/lib/dpkg/info/$2.md5sums
if [ ! -e "$sums" ] || { [ -s "$1" ] && grep -q "^$(md5sum <"$1" | cut -c 1-32) " "$sums"; }; then echo packaged
else echo changed; [ ! -e "$1" ] || cat "$1"; fi`,
)
