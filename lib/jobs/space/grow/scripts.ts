/** The fixed scripts that enlarge a file system in a VM. Neither needs room on that file system. */
import { guestScript } from '../../../cluster/machine.ts'
import { END } from '../../../cluster/probes/command.ts'

/** The exit code for a disk whose new size has not reached the kernel of the VM. */
export const SIZE_NOT_SEEN = 75

/**
 * A lock on a folder of the kernel needs no file. LVM would refuse any change while it cannot write its
 * archive to /etc.
 */
const PRELUDE = `set -f
export LVM_SUPPRESS_FD_WARNINGS=1
exec 9</sys/block
lvm_run() { tool=$1; shift; "$tool" --config 'backup { archive = 0 backup = 0 }' "$@"; }
lvm_read() { lvm_run "$1" --noheadings --units b --nosuffix -o "$2" "$3"; }
mounted() { findmnt -nvr -o "$1" -M "$mount" | tail -n 1; }
mount=$1`

/** Takes the mount point, and changes nothing. The layers lead from the file system down to its disks. */
export const LAYOUT = guestScript(
  'disk-layout',
  `${PRELUDE}
flock -sn 9
[ $? != 1 ] || { echo busy; exit; }
grep -qsE '^ID="?haos' /etc/os-release && echo haos
for program in findmnt lsblk flock sfdisk partx resize2fs xfs_growfs; do
  command -v $program >/dev/null || echo "lacks $program"
done
type=$(mounted FSTYPE) device=$(mounted SOURCE)
if [ -b "$device" ]; then
  echo "mounted $type $(mounted OPTIONS)"
  stat -f -c 'use %S %b %f %a' "$mount"
  case $type in
    ext[34]) dumpe2fs -h "$device" | awk '/^Block count:/ { n = $3 } /^Block size:/ { print "blocks", $3, n }' ;;
    xfs) xfs_growfs -n "$mount" | sed -n 's/^data.*bsize=\\([0-9]*\\) *blocks=\\([0-9]*\\).*/blocks \\1 \\2/p' ;;
    btrfs) stat -f -c 'blocks %S %b' "$mount" ;;
  esac
  layers=$(lsblk -snrbp -o TYPE,NAME,SIZE "$device")
  echo "$layers" | sed 's/^/layer /'
  lsblk -dnrbp -o NAME,SIZE,SERIAL | sed 's/^/disk /'
  set -- $layers
  if [ "$1" = lvm ]; then
    echo volume $(lvm_read lvs lv_attr "$2") $(lvm_read pvs pv_size,pv_free "$5")
  fi
  disk=$(echo "$layers" | tail -n 1 | cut -d ' ' -f 2)
  echo "sector $(blockdev --getss "$disk")"
  sfdisk -d "$disk" | sed 's/^/table /'
  for part in $(lsblk -nrp -o NAME "$disk"); do
    echo "swap $part $(blkid -p -n swap -o value -s UUID "$part")"
  done
fi 2>/dev/null
echo '${END.trim()}'`,
)

/**
 * Each step leaves a valid state and does nothing the second time, so a new run finishes an old one. A
 * restart of the agent sends TERM to all its children, which must not end sfdisk between two writes.
 * With `, +`, sfdisk keeps the start of a partition and takes only the free sectors behind it.
 */
export const GROW = guestScript(
  'disk-grow',
  `${PRELUDE}
device=$2 disk=$3 least=$4 numbers=$5 physical=$6 wanted=$7
trap '' HUP INT TERM PIPE
fail() { echo "$1" >&2; exit "\${2:-1}"; }
flock 9 || exit
[ "$(mounted SOURCE)" = "$device" ] || fail 'Another device is mounted there now'
rescan=/sys/block/\${disk##*/}/device/rescan
for try in 1 2 3 4 5 6; do
  [ "$(blockdev --getsize64 "$disk")" -lt "$least" ] || break
  [ $try -lt 6 ] || exit ${SIZE_NOT_SEEN}
  [ ! -e "$rescan" ] || echo 1 >"$rescan"
  sleep 1
done
write_table() { sfdisk -q --no-reread --no-tell-kernel --wipe never --wipe-partitions never "$@" "$disk"; }
without_sizes() { sed '/^last-lba/d; s/size= *[0-9]*//'; }
for number in $numbers; do
  before=$(sfdisk -d "$disk" 2>/dev/null) || fail 'The partition table cannot be read'
  echo ', +' | write_table -N "$number" || exit
  if [ "$(sfdisk -d "$disk" | without_sizes)" != "$(echo "$before" | without_sizes)" ]; then
    echo "$before" | write_table || exit
    fail 'sfdisk changed more than a size, so the old table was written back'
  fi
done
[ -z "$numbers" ] || partx -u --nr "$number" "$disk" || exit
if [ -n "$physical" ]; then
  lvm_run pvresize "$physical" || exit
  size=$(lvm_read lvs lv_size "$device") && free=$(lvm_read pvs pv_free "$physical") || exit
  wanted=$((wanted < size + free ? wanted : size + free))
  [ $((wanted > size)) = 0 ] || lvm_run lvextend -L "$wanted"b "$device" "$physical" || exit
fi
case $(mounted FSTYPE) in
  ext4) resize2fs "$device" ;;
  xfs) xfs_growfs -d "$mount" ;;
  *) false ;;
esac || exit
[ -z "$physical" ] || vgcfgbackup $(lvm_read lvs vg_name "$device")
exit 0`,
)
