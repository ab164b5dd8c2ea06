/** The command that follows the journal of a node, and what its lines hint at. */
import type { Vmid } from '../proxmox/types.ts'

/**
 * The journal has an index for these fields, so other lines are never read. The ids are those of
 * "Deactivated successfully" and "Failed with result" (systemd, sd-messages.h). journalctl ends as soon
 * as its output is closed (since systemd 240). No `--grep`: with `--follow` it is faulty in systemd 252.
 */
export const FOLLOW_JOURNAL: readonly string[] = [
  'journalctl',
  '--follow',
  '--lines=0',
  '--quiet',
  '--output=cat',
  '_PID=1',
  'MESSAGE_ID=7ad2d189f7e94e70a38c781354912448',
  'MESSAGE_ID=d9b373ed55a64feb8242e02dbe79a49c',
  '+',
  'SYSLOG_IDENTIFIER=lxc',
  'SYSLOG_IDENTIFIER=lxc-start',
  'SYSLOG_IDENTIFIER=qmeventd',
]

/** `ending`: its processes are gone, and the node cleans up. `ended`: that is done. */
export type Hint = { is: 'ending' | 'ended'; vmid: Vmid } | { is: 'failed-unit' }

const UNIT_END = '(?:Deactivated successfully|Succeeded|Failed with result)'
const GUEST_LINES: ['ending' | 'ended', RegExp][] = [
  // Only with crash evidence. Signal 1 is a reboot from inside.
  ['ending', /^(\d{3,9}): error - \S+ - Child <\d+> ended on (?!signal \w*\(1\))/],
  ['ended', new RegExp(`^pve-container(?:-debug)?@(\\d{3,9})\\.service: ${UNIT_END}`)],
  ['ending', new RegExp(`^(\\d{3,9})\\.scope: ${UNIT_END}`)],
  ['ended', /^Finished cleanup for (\d{3,9})$/],
]

export const hintIn = (line: string): Hint | undefined => {
  for (const [is, pattern] of GUEST_LINES) {
    const vmid = pattern.exec(line)?.[1]
    if (vmid) return { is, vmid: Number(vmid) }
  }
  return /^\S+: Failed with result /.test(line) ? { is: 'failed-unit' } : undefined
}
