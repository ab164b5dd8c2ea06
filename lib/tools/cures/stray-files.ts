/** Stray files were written into a mount point while its disk was missing. Both scripts take that folder. */
import { guestScript } from '../../cluster/machine.ts'

/**
 * Prints `busy`, `stray` or `empty`. Proxmox makes empty folders there, which do not count. A container that
 * writes there is rebooted afterwards, so only the processes of the node make the folder busy. A container whose
 * own disk image lies there holds it through a loop device, and could not start again after the move.
 */
export const FIND_STRAY = guestScript(
  'find-stray',
  `if BELOW=$1/ awk '{ gsub(/[\\\\]040/, " ", $5) } index($5, ENVIRON["BELOW"]) == 1' /proc/self/mountinfo | grep -q .; then echo busy; exit; fi
if cat /sys/block/loop*/loop/backing_file 2>/dev/null | BELOW=$1/ awk 'index($0, ENVIRON["BELOW"]) == 1' | grep -q .; then echo busy; exit; fi
[ -n "$(find "$1" -xdev -mindepth 1 ! -type d -print -quit 2>/dev/null)" ] || { echo empty; exit; }
own=$(readlink /proc/self/ns/pid)
if find /proc/[0-9]*/fd -maxdepth 1 -perm -200 -lname "$1/*" -printf '%h/../ns/pid\\n' 2>/dev/null |
  xargs -r readlink | grep -qxF "$own"; then echo busy; else echo stray; fi`,
)

/**
 * It runs after the mount, so that a mount that fails changes nothing. A bind mount in a namespace of its own
 * shows what the disk hides. The files stay on their file system, so they are only renamed.
 */
export const MOVE_STRAY = guestScript(
  'move-stray',
  `mountpoint -q "$1" || { echo 'The disk is not mounted' >&2; exit 1; }
view=$(mktemp -d /run/jarvis-stray.XXXXXX) || exit 1
unshare -m sh -es "$(dirname "$1")" "./$(basename "$1")" "$view" <<'MOVE'
mount --bind "$1" "$3"
cd "$3"
[ ! -L "$2" ]
aside=$(mktemp -d "$2.stray-$(date +%F)-XXXX")
find "$2" -mindepth 1 -maxdepth 1 -exec mv -n -t "$aside" {} +
MOVE
code=$?
rmdir "$view"
exit $code`,
)
