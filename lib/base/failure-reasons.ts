/**
 * Names the reason of a failed start, backup, replication or package refresh in fixed words. Of the log,
 * which guests and strangers can write into, only the checked name of a storage or bridge is passed on.
 */
import { nameOf } from './sanitize.ts'

export type Reason = {
  code: ReasonCode | 'unknown'
  /** Continues a sentence: `storage nas is offline`. */
  says: string
  nextStep: string
  /** The storage or bridge that the log names. */
  subject?: string | undefined
}

/** The first that matches counts. `NAME` stands for the first group of the pattern. */
const reasons = {
  interrupted: [/interrupted by signal|received interrupt/, 'it was cancelled', 'Run it again.'],
  'storage-offline': [
    /storage '([\w.-]+)' is not online|(?:unable to|could not) activate storage '([\w.-]+)'|\b([\w.-]+): error fetching datastores/,
    'storage NAME is offline',
    'Bring its disk or server back.',
  ],
  'storage-missing': [
    /storage '([\w.-]+)' (?:does not exist|is disabled|is not available on node)/,
    'storage NAME is disabled or does not exist on this node',
    'Enable the storage, or choose another.',
  ],
  'storage-full': [
    /No space left on device|Wrote only \d+ of \d+ bytes|Disk quota exceeded|out of space|free space in thin pool|Insufficient free space/i,
    'there is no space left',
    'Free space on the storage that it writes to, or keep fewer backups.',
  ],
  'no-quorum': [/no quorum/, 'the cluster had no quorum', 'Bring more nodes back.'],
  locked: [
    /(?:CT|VM) is locked \(|can't lock file|can't acquire lock/,
    'another task held its lock',
    'Wait for that task, or unlock the guest if the task is dead.',
  ],
  'bridge-missing': [
    /bridge '([\w.-]+)' does not exist/,
    'bridge NAME does not exist',
    'Create the bridge on the node, or give the guest another.',
  ],
  'volume-missing': [
    /volume '[^']*' does not exist|no such logical volume|Failed to find logical volume|dataset does not exist/,
    'one of its disks or CD images is missing',
    'Remove it from the hardware of the guest, or restore it.',
  ],
  'no-memory': [
    /Cannot allocate memory|hugepage allocation failed/,
    'the node has too little free memory',
    'Stop or migrate another guest, or give this one less memory.',
  ],
  'no-kvm': [
    /KVM virtualisation configured, but not available|Could not access KVM kernel module|failed to initialize kvm/,
    'hardware virtualisation is not available',
    'Enable VT-x or AMD-V in the firmware of the node.',
  ],
  'cpu-too-small': [
    /MAX \d+ vcpus allowed per VM|[Hh]ost doesn't support requested feature/,
    'the node lacks the CPUs or CPU features that it asks for',
    'Give the guest fewer cores, or another CPU type.',
  ],
  'device-missing': [
    /no PCI device found|(?:PCI|USB) (?:device mapping|Mapping) (?:invalid|not found)|annot prepare PCI pass-through|vfio .*: (?:failed|error)|PCI device '[^']*' already in use|Device \S+ does not exist/i,
    'a device that is passed through to it is missing or in use',
    'Connect the device, or remove it from the hardware of the guest.',
  ],
  hookscript: [
    /hookscript error|hook script .* failed|script '[^']*' (?:does not exist|is not executable)/,
    'its hook script failed',
    'Run the script by hand to see its error, or remove it.',
  ],
  'io-error': [
    /Input\/output error|Structure needs cleaning|can't read superblock|wrong fs type/,
    'a disk or file system is damaged or does not respond',
    'Check the disks of the node; for a container, run pct fsck.',
  ],
  'pre-start': [
    /Failed to run lxc\.hook\.pre-start/,
    'its file systems could not be prepared',
    'Check that its root disk is not full or damaged, and that the folders of its mount points exist.',
  ],
  'no-init': [
    /Failed to exec "|Failed to spawn container/,
    'its init system could not be started',
    'Start it with pct start --debug to see why, or restore it from a backup.',
  ],
  'guest-agent': [
    /guest-fsfreeze-\w+' failed/,
    'its guest agent did not freeze the file systems',
    'Restart the guest agent, or switch off freezing in the options of the agent.',
  ],
  'qemu-timeout': [
    /qmp command '[\w-]+' failed - (?:got timeout|unable to connect)|start failed: command .* failed: got timeout/,
    'QEMU did not respond in time',
    'Try again. If it repeats, check the load and the storage of the node.',
  ],
  'no-snapshot': [
    /snapshot feature is not available|missing replicate feature/,
    'one of its disks is on a storage that cannot take snapshots',
    'Move the disk, or exclude it.',
  ],
  'no-base': [
    /No common base (?:snapshot|to restore)|volume '[^']*' already exists/,
    'the copy on the target has no snapshot in common with the guest',
    'Remove the replication job with its copy, and create it again.',
  ],
  'host-key': [
    /Host key verification failed|REMOTE HOST IDENTIFICATION HAS CHANGED|Permission denied \(publickey/,
    'the nodes do not accept the SSH keys of each other',
    'Run on both nodes: pvecm updatecerts',
  ],
  subscription: [
    /enterprise\.proxmox\.com.*\b401\b|\b401 +Unauthorized/,
    'a repository refuses access, as the enterprise repository does without a subscription',
    'Add a subscription, or switch to the no-subscription repository under Updates, Repositories.',
  ],
  'no-dns': [
    /Temporary failure (?:resolving|in name resolution)|Could not resolve/,
    'the node cannot resolve names',
    'Check its DNS server under System, DNS.',
  ],
  unreachable: [
    /No route to host|Network is unreachable|Connection (?:refused|timed out)|(?:Could not|Unable to) connect to|Can't connect to|command '[^']*\bssh .*exit code 255/,
    'the other side cannot be reached',
    'Check that it is online, and the network to it.',
  ],
  'apt-locked': [
    /Could not get lock/,
    'another program was using apt',
    'Wait for it to end, then refresh the package lists.',
  ],
  'clock-behind': [
    /is not valid yet|Not live until/,
    'the clock of the node is behind',
    'Set its clock, then refresh the package lists.',
  ],
  'repository-key': [
    /NO_PUBKEY|EXPKEYSIG|Missing key|is not signed/,
    'the signing key of a repository is missing or has expired',
    'Install the current key, or disable the repository.',
  ],
  'repository-gone': [
    /(?:does not have|no longer has) a Release file|Malformed (?:entry|line)|list of sources could not be read/,
    'a repository is misspelt or no longer exists',
    'Correct or disable it under Updates, Repositories.',
  ],
  permission: [
    /Permission denied|Read-only file system|permission check failed|authentication failed/i,
    'it was not allowed to read or write',
    'Check the permissions of the storage. For an unprivileged container on NFS, set tmpdir in /etc/vzdump.conf.',
  ],
  killed: [
    /unexpected status|got unexpected control message|unable to read tail|broken pipe/i,
    'its process was killed, or the node restarted',
    'Run it again.',
  ],
} as const satisfies Record<string, readonly [RegExp, string, string]>

export type ReasonCode = keyof typeof reasons

export const UNKNOWN_REASON: Reason = {
  code: 'unknown',
  says: 'the reason is unknown',
  nextStep: 'Read the log of the task.',
}

/** Patterns with `.*` take quadratic time on very long lines; commands in errors have about 800 characters. */
const LONGEST_LINE = 2000

export const reasonIn = (lines: readonly string[]): Reason => {
  const short = lines.map((line) => line.slice(0, LONGEST_LINE))
  for (const [code, [pattern, says, nextStep]] of Object.entries(reasons)) {
    const match = pattern.exec(short.findLast((line) => pattern.test(line)) ?? '')
    if (!match) continue
    const name = match.slice(1).find(Boolean)
    const subject = name && nameOf(name)
    return {
      code: code as ReasonCode,
      says: says.replace('NAME', subject ?? ''),
      nextStep,
      subject,
    }
  }
  return UNKNOWN_REASON
}

/** Each guest in the log of a backup, with the reason if it failed (pve-manager, PVE/VZDump.pm). */
export const backupResultsIn = (lines: readonly string[]): Map<number, Reason | undefined> => {
  const sections = new Map<number, string[]>()
  const saved = new Set<number>()
  let section: string[] | undefined
  for (const line of lines) {
    const [, what, id] =
      /^(?:INFO|ERROR): (Starting |Finished |)Backup of VM (\d+)\b/.exec(line) ?? []
    if (id) {
      section = sections.get(Number(id)) ?? []
      sections.set(Number(id), section)
    }
    if (what === 'Finished ') saved.add(Number(id))
    section?.push(line)
  }
  return new Map(
    [...sections].map(([vmid, own]) => [vmid, saved.has(vmid) ? undefined : backupReason(own)]),
  )
}

/** The error itself first: earlier lines hold warnings that did no harm. */
const backupReason = (lines: readonly string[]): Reason => {
  const reason = reasonIn(lines.filter((line) => line.startsWith('ERROR: Backup of VM')))
  return reason.code === 'unknown' || reason.code === 'killed' ? reasonIn(lines) : reason
}
