import * as z from 'zod'
import { harmless } from '../../base/sanitize.ts'
import { guestScript } from '../../cluster/machine.ts'
import { unreadable } from '../../cluster/probes/command.ts'
import { fstabMounts } from '../../cluster/probes/commands/fstab-mounts.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { type CureReading, nodeCure } from './node-cure.ts'
import { readMatch, readProbe } from './reading.ts'

/** systemctl takes a path for its mount unit, but one below /dev or /sys for a device (man systemctl). */
const MOUNT_POINT = /^(?!\/(?:dev|sys)(?:\/|$))(?:\/(?!\.\.?(?:\/|$))[^/*?[\n\r]+)+$/

/**
 * Stray files were written into a mount point while its disk was missing. Both scripts take that folder.
 * Prints `busy`, `stray` or `empty`. Proxmox makes empty folders there, which do not count. A container that
 * writes there is rebooted afterwards, so only the processes of the node make the folder busy. A container whose
 * own disk image lies there holds it through a loop device, and could not start again after the move.
 */
const FIND_STRAY = guestScript(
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
const MOVE_STRAY = guestScript(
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

export const mountStart = nodeCure<
  { node: string; path: string },
  CureReading & { hasStray?: true }
>({
  name: 'mount_start',
  title: 'Mount a file system that is missing',
  description:
    'Mounts a file system of a node that has failed to mount, or that it mounts at boot. Files in the bare folder are moved aside.',
  proof: 'systemd reports the mount as active',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if it moves stray files',
      reason: 'it can be unmounted again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: { action: 'Mount {label}', button: 'Mount', noun: 'Mount', doing: 'being mounted' },
  input: () =>
    z.strictObject({
      node: nodeInput,
      path: z
        .string()
        .max(255)
        .regex(MOUNT_POINT, 'expected the path of a mount point')
        .meta({ description: 'Its mount point, such as /mnt/nas.' }),
    }),
  part: ({ path }) => harmless(path),
  expected: 'The file system is mounted.',
  undo: 'unmount it with umount',
  stays: 'All files; those in the bare folder move to a new folder beside it',
  async look(read, { node, path }, _hasRun, before) {
    const words = ['systemctl', 'show', '--property=ActiveState', path]
    const [, state] = await readMatch(read, words, /^ActiveState=([a-z-]+)$/m)
    const place = `${harmless(path)} on ${node}`
    const aside = `${harmless(path)}.stray-*`
    if (state === 'active') {
      const hint = before?.hasStray ? ` Look for its stray files in ${aside}.` : ''
      return { isWell: true, interruptsNothing: true, says: `${place} is mounted.${hint}` }
    }
    const missing = { isWell: false, interruptsNothing: true, says: `${place} is not mounted.` }
    const listed = (await readProbe(read, fstabMounts)).find((one) => one.path === path)
    if (listed?.state === 'absent')
      return { ...missing, whyNot: `The disk of ${place} is not connected.` }
    if (state !== 'failed' && !(state === 'inactive' && listed?.state === 'unmounted'))
      return { ...missing, whyNot: `${place} is ${state}, and has not failed.` }
    const folder = (await read(['sh', '-c', FIND_STRAY, 'sh', path])).stdout.trim()
    if (folder === 'empty') return missing
    if (folder === 'stray')
      return {
        ...missing,
        hasStray: true,
        whyRed: `the files in the bare folder move to ${aside}, and a program may still use them`,
        says: `${missing.says} Its stray files move to ${aside}.`,
      }
    if (folder !== 'busy') throw unreadable('find')
    return {
      ...missing,
      whyNot: `A program writes into ${place}, or something is mounted below it.`,
    }
  },
  commands({ path }, { hasStray }) {
    const mount = { words: ['systemctl', 'start', path] }
    const move = {
      words: ['sh', '-c', MOVE_STRAY, 'sh', path],
      shown: 'move the stray files aside',
      // A full root disk may lack room for their folder, which must not keep the guests off.
      mayFail: true,
    }
    return hasStray ? [mount, move] : [mount]
  },
})
