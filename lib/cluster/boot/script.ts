/** The script of the boot checks. It changes nothing, and touches no disk or share but those of the system. */
import { kernel } from '../probes/commands/kernel.ts'
import type { BootPart } from './types.ts'

/**
 * Pending triggers (W, t) count, because one of them writes the initrd. DKMS keeps `build/make.log` only
 * after a failure, and names the kernel in its first line.
 */
const packages = `note_lock() {
  for inode in $(stat -c %i /var/lib/dpkg/lock /var/lib/dpkg/lock-frontend); do
    ! grep -q ":$inode " /proc/locks || echo installing now
  done
}
note_lock
all=$(dpkg-query -W -f '\${db:Status-Abbrev} \${Package}\\n') || exit
note_lock
printf '%s\\n' "$all" | awk '/^.([HUFWt]|.R)/ { print "unconfigured", $2 }'
for log in /var/lib/dkms/*/*/build/make.log; do
  [ -L "\${log%/build/make.log}" ] || sed -n "1s,.* for kernel \\([^ ]*\\).*,unbuilt \\1 $log,p" "$log"
done`

/** Unpacking takes seconds, so it is left to kernels that may boot next, unless the node has booted that very initrd. */
const initrd = `for file in /boot/vmlinuz-*; do
  name=\${file##*/vmlinuz-}; image=/boot/initrd.img-$name
  case $name in '*'|*.old|*.sig|*.dpkg-*) continue; esac
  [ -s "$image" ] || { echo "no-initrd $name"; continue; }
  echo "$kernels" | grep -qxF "$name" || continue
  if [ "$name" = "$(uname -r)" ] && [ -z "$(list_edited "$image")" ] || error=$(timeout 20 lsinitramfs "$image" 2>&1 >/dev/null)
  then echo "whole-initrd $name"
  elif [ $? = 124 ]; then exit 1
  elif echo "$error" | grep -qiE 'no space|not found'; then :
  elif echo "$error" | grep -qiE 'premature|truncated|corrupt|unexpected end|malformed|checksum'; then echo "cut-initrd $name"
  fi
done`

/** Other settings of an interface, and its hooks, may hold passwords. */
const SHOWN =
  '^(auto|allow-.*|iface|vlan|address|netmask|gateway|slaves|link-(type|down)|vxlan-id|(bridge|bond|vlan|ovs)-.*)$'

/**
 * Proxmox moves interfaces.new into place at boot (pvenetcommit.service). ifquery passes most mistakes, so it only
 * tells whether ifupdown2 gives up altogether.
 */
const network = `show() {
  [ -f "$1" ] && [ "$2" -lt 4 ] || return 0
  echo "file $1"
  awk '{ sub(/\\r$/, ""); line = FNR; while (sub(/\\\\$/, " ") && (getline more) > 0) $0 = $0 more; gsub(/_/, "-", $1) }
    $1 ~ /${SHOWN}/ { print "setting", FILENAME, line, $0 }
    $1 ~ /^(pre-|post-)?up$/ && /ip .*(link add| master | name |a[dres]* (add|replace))|brctl|ifconfig|dhclient|ovs-vsctl|ifup/ { print "setting", FILENAME, line, "hook" }
    /^[ \\t]*<?%/ { print "foreign template" }' "$1"
  patterns=$(tr -d '\\r' < "$1" | awk '$1 == "source" { print $2 } $1 == "source-directory" { print $2 "/*" }')
  for file in $(cd "\${1%/*}" && realpath -s $patterns); do
    show "$file" $(($2 + 1))
  done
}
main=/etc/network/interfaces; [ ! -f $main.new ] || main=$main.new
shown=$(show $main 0); printf '%s\\n' "$shown"
files=$(echo "$shown" | sed -n 's/^file //p')
[ -n "$(list_edited /etc/network $files)" ] || echo booted network
links=$(limit ip -j -d address) || exit
echo "links $links"
ip route show default | sed 's/^/route /'
echo "connection $SSH_CONNECTION"
for unit in systemd-networkd NetworkManager; do ! limit systemctl -q is-active $unit || echo "foreign $unit"; done
error=$(timeout 10 ifquery -a -l -i $main 2>&1 >/dev/null)
case $?:$error in 1:*'main exception'*) echo ifquery rejects ;; 1:*Traceback*|12[67]:*) echo ifquery broken; esac
for file in /etc/systemd/network/*.link /usr/local/lib/systemd/network/*.link; do
  awk -F ' *= *' '/^\\[/ { part = $1 } part == "[Match]" && /^(Permanent)?MACAddress/ { mac = tolower($2) }
    $1 == "Name" { name = $2; line = FNR } END { if (name) print "rename", FILENAME, line, name, mac }' "$file"
done
edited=$(list_edited /etc/modprobe.d/*.conf)
find_option() { grep -HniE "$1" /dev/null $edited | cut -d: -f1,2 | tr : ' ' | grep -m 1 .; }
for device in /sys/class/net/*/device; do
  card=$(basename "\${device%/*}")
  alias=$(cat "$device/modalias") && modules=$(modprobe -R "$alias") || continue
  for name in $kernels; do modprobe -S "$name" -R "$alias" >/dev/null || echo "no-driver $card $name"; done
  at=; for module in $modules; do
    at=$(find_option "^blacklist +$module *$") && ! grep -qx "$module" /etc/modules /etc/modules-load.d/* || { at=; break; }
  done
  id=$(sed -n 's/^PCI_ID=//p' "$device/uevent")
  [ -n "$at" ] || at=$(find_option "^options +vfio.pci .*ids=[^ ]*\${id:-none}") || continue
  echo "blocked $card $at"
done
grep -q net.ifnames=0 /proc/cmdline || ! grep -q '^[[:space:]]*linux.*net.ifnames=0' /boot/grub/grub.cfg || echo naming old`

/** systemd boots without these, or waits for them only after the network (fstype_is_network in its mountpoint-util.c). */
const OPTIONAL_TYPES =
  '^(fuse[.])?(swap|ignore|nfs4?|cifs|smb3|smbfs|sshfs|ceph|glusterfs|davfs|afs|ncp(fs)?|gfs2?|ocfs2|lustre|pvfs2|orangefs)$'
const OPTIONAL_OPTIONS =
  ',(nofail|noauto|_netdev|(x-|comment=)systemd.(automount|wanted-by|required-by))[,=]'
/** These options would make mount or the kernel open or change something. */
const UNTRIED =
  '^([xX]-|verity|(loop|offset|sizelimit|device|journal_path|logdev|rtdev|remount|move|helper|uhelper)(=|$)|(defaults|noatime|errors=remount-ro|)$)'

/**
 * The kernel judges the options before it looks for the device, so a mount of a device that does not exist tests
 * them without a disk. Devices and their types come from udev's records, because blkid would wake the disks.
 * systemd creates the missing source of a bind mount.
 */
const mounts = `knows_type() {
  case $1 in auto|''|*,*) return ;; fuse.*) command -v "\${1#fuse.}" || command -v "mount.$1"; return; esac
  grep -q "[[:space:]]$1$" /proc/filesystems || command -v "mount.$1" || modprobe -R "fs-$1"
} >/dev/null
judge_options() {
  case $type in ext[234]|xfs|btrfs|vfat|exfat|ntfs3|f2fs|tmpfs) ;; *) return; esac
  tried=$(printf %s "$options" | tr , '\\n' | grep -vE '${UNTRIED}' | paste -sd,)
  [ -n "$tried" ] || return
  grep -qw "$type" /proc/filesystems || { echo untested; return; }
  case $(limit unshare -m mount -n -i -t "$type" -o "$tried" /dev/jarvis-boot-check /sys 2>&1) in
    *'Unknown parameter'*|*'Bad value'*|*'Unexpected value'*|*'bad option'*) echo bad-option ;;
    ''|*'does not exist'*|*'lookup blockdev'*) ;;
    *) echo untested
  esac
}
judge_source() {
  mounted=$(target=$target awk '$2 == ENVIRON["target"] { type = $3 } END { print type }' /proc/self/mounts)
  case $type:$source in
    tmpfs:*|ramfs:*|hugetlbfs:*) return ;;
    fuse*|mergerfs:*|overlay:*|*[\\\\#*]*|*LABEL=*[!A-Za-z0-9_.-]*) path= ;;
    *:UUID=*|*:LABEL=*|*:PARTUUID=*|*:PARTLABEL=*) path=/dev/disk/by-$(echo "\${source%%=*}" | tr A-Z a-z)/\${source#*=} ;;
    *:/dev/*) path=$source ;;
    *:/*) path=$(awk -v path="$source" 'index(path, $2 "/") == 1 { path = "" } END { print path }' /proc/self/mounts) ;;
    *:ID=*) path=/dev/disk/by-id/\${source#*=} ;;
    ext[234]:*|xfs:*|btrfs:*|*fat:*|ntfs*) echo no-source; return ;;
    *) path=
  esac
  [ -n "$path" ] || { [ -n "$mounted" ] || echo untested; return; }
  limit test -e "$path"
  case $?:$path in
    0:*) ;;
    1:/dev/disk/*) if [ -d /dev/disk ] || [ -z "$mounted" ]; then echo no-source; else echo untested; fi ;;
    1:*) echo no-source ;;
    *) echo untested; return
  esac
  found=$(limit udevadm info -q property -n "$path" | sed -n 's/^ID_FS_TYPE=//p')
  case $type:\${found:-$mounted} in
    *:) echo untested ;;
    "$type:$type"|auto:*|:*|*,*|ext4:ext?|ext2:ext3|*ntfs*:ntfs*|exfat*:exfat|msdos:vfat|iso9660:udf|*:fuseblk|*:autofs) ;;
    *) echo wrong-type
  esac
}
judge() {
  case $target:,$options, in *,bind,*|*,rbind,*) return ;; /:*,ro,*) echo read-only; esac
  [ "$target" = / ] || { knows_type "$type" || echo unknown-type; judge_source; }
  judge_options
}
[ -e /etc/fstab ] || exit 0
awk '{ sub(/\\r$/, ""); gsub(/["\\047]/, "", $1); if ($2 != "/") sub("/+$", "", $2) }
  $1 ~ /^#/ || $2 !~ "^/" || $2 ~ "^/(proc|sys|run|dev|dev/pts|dev/shm|sys/fs/cgroup.*)$" || seen[$2]++ { next }
  $3 !~ /${OPTIONAL_TYPES}/ && ("," $4 ",") !~ /${OPTIONAL_OPTIONS}/ { print NR, $1, $2, $3, $4 }' /etc/fstab |
while read -r line source target type options; do
  for verdict in $(judge </dev/null); do printf 'mount %s %s %s\\n' "$line" "$target" "$verdict"; done
done`

/** pmxcfs cuts the name at its first dot. getent exits with 2 for a name that it does not find. */
const name = `next=$(awk '/^[^#]/ { sub(/[.\\r].*/, ""); print $1; exit }' /etc/hostname) && [ -n "$next" ] || exit
now=$(uname -n | cut -d. -f1)
found=$(limit getent ahosts -- "$next"); case $? in 0|2) ;; *) exit 1; esac
echo "$found" | awk '$2 == "STREAM" { print "resolves", $1 }'
echo "hostname $next $now $(awk -v name="$next" '{ sub(/#.*/, ""); for (i = 2; i <= NF; i++) if ($i == name) { print NR; exit } }' /etc/hosts)"
[ "$next" = "$now" ] || ! limit test -d "/etc/pve/nodes/$now" -a ! -d "/etc/pve/nodes/$next" || echo stranded guests`

/** The folder of sshd is missing while its service is stopped. Its warnings name lines too. */
const login = `error=$(limit sshd -t 2>&1)
case $?:$error in
  0:*) ;;
  12[4-7]:*|137:*|*'privilege separation directory'*) exit 1 ;;
  *) echo "sshd-rejects at $(echo "$error" | grep -vE 'Deprecated|Unsupported option' | sed -nE 's,^(/[^ :]+):? line ([0-9]+).*,\\1 \\2,p' | head -n 1)"; exit 0
esac
set -- \${SSH_CONNECTION:-127.0.0.1 0 127.0.0.1 22}
all=$(limit sshd -T -C "user=root,host=$1,addr=$1,laddr=$3,lport=$4") || exit
keys='listenaddress|port|permitrootlogin|pubkeyauthentication|allowusers|denyusers'
echo "$all" | sed -nE "s/^($keys) /sshd &/p"
grep -HnioE "^[[:space:]]*($keys)\\>" /etc/ssh/sshd_config.d/*.conf /etc/ssh/sshd_config | awk -F: '{ print "sshd-line", tolower($3), $1, $2 }'`

/** A bind mount of /etc, which only this check sees, shows the bare folder below pmxcfs without asking pmxcfs. */
const units = `target=$(limit systemctl get-default) || exit
echo "target $target"
for unit in networking ssh ssh.socket pve-cluster pvedaemon pveproxy; do echo "unit $unit $(limit systemctl is-enabled $unit)"; done
[ ! -e /etc/default/grub ] || sh -n /etc/default/grub || echo grub-syntax wrong
hidden=$(limit unshare -m sh -c 'mount -n --bind /etc /sys && { [ ! -d /sys/pve ] || ls -A /sys/pve; }') || echo below-pve untested
[ -z "$hidden" ] || echo below-pve files`

const PARTS: Record<BootPart, string> = { packages, initrd, network, mounts, name, login, units }

/** `$1` may name the kernel that a person has chosen. A part that cannot tell exits, and the others still run. */
export const buildScript = (parts: readonly BootPart[]): string => `# jarvis boot-checks
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
exec 2>/dev/null
exec 3>&1
limit() { timeout -s KILL 5 "$@" 3>&-; ended=$?; [ $ended != 137 ] || echo "late $part" >&3; return $ended; }
list_edited() { find "$@" -newerct "@$(sed -n 's/^btime //p' /proc/stat)"; }
about=$(${kernel.script})
echo "$about" | sed 's/^/kernel /'
kernels=\${1:-$(echo "$about" | sed -n 's/^pinned //p'; echo "$about" | sed -n 's/^installed //p' | sort -V | tail -n 1)}
${parts.map((part) => `part=${part}; (\n${PARTS[part]}\ntrue) || echo unread ${part}`).join('\n')}`
