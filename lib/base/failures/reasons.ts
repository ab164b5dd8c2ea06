/**
 * Adds fixed words and a remedy to the decisive line of a failure. Guests and strangers can write into a
 * log, so of that line only a checked name gets into these words.
 */
import { nameOf } from '../sanitize.ts'
import { explain, quoteLine } from './decisive-lines.ts'

export type FailureReason = {
  code: ReasonCode | 'unknown'
  /** Continues a sentence: `storage nas is offline`. */
  says: string
  nextStep: string
  /** The storage, pool, bridge or device that the log names. */
  subject?: string | undefined
  /** The decisive line, masked and harmless. It taints its reader, so it is shown only as evidence. */
  line?: string | undefined
  /** False: `line` only says that it failed. */
  hasCause?: boolean | undefined
  /** A line of the journal from that time, as untrusted as `line`. It decides nothing. */
  hint?: string | undefined
}

/** The first that matches counts. `NAME` stands for the first group of the pattern. */
const reasons = {
  interrupted: [
    /(?:interrupted by signal|received interrupt)$/,
    'it was cancelled',
    'Run it again.',
  ],
  fingerprint: [
    /error fetching datastores - fingerprint '[^']*' not verified/,
    'the backup server shows a certificate that Proxmox does not trust',
    'Compare the fingerprint with the one on the dashboard of the backup server. If they match, enter it under Datacenter, Storage.',
  ],
  'login-refused': [
    /error fetching datastores - 40[13]\b|NT_STATUS_LOGON_FAILURE|access denied by server/,
    'the storage server refuses access',
    'Check the credentials of the storage, and its permissions on the server.',
  ],
  'thin-metadata': [
    /Check of pool ([\w./+-]+) failed/,
    'the metadata of thin pool NAME failed its check',
    'Check the disk first. With the pool inactive, run lvconvert --repair on it. Keep the copy of the old metadata that this leaves (_meta0) until you have checked every guest.',
  ],
  'no-acl': [
    /^rsync: .*set_acl: .*Operation not supported/,
    'the folder that it copies to does not support ACLs',
    'For a backup, set tmpdir in /etc/vzdump.conf to a folder that does. On ZFS, set acltype=posixacl.',
  ],
  'file-denied': [
    /^tar: FILE: Cannot \w+: Permission denied/,
    'a file inside the container is not accessible',
    'Give the file an owner within the ID range of the container, or exclude its path from the backup.',
  ],
  'unknown-system': [
    /unsupported [\w ]+ (?:version|release) '/i,
    'the node does not support this version of its distribution',
    'Update the package pve-container on the node.',
  ],
  'no-device': [
    /(\/dev\/[\w./-]+) is not a device|Device (\/dev\/[\w./-]+) does not exist/,
    'device NAME is missing on the node',
    'Connect the device or load its driver, or remove it from the resources of the guest.',
  ],
  'no-folder': [
    /\bdirectory '(\/[\w./-]+)' does not exist$/,
    'the folder NAME is missing on the node',
    'Mount its disk or create the folder, or remove that mount point from the resources of the guest.',
  ],
  'read-only': [
    /Read-only file system/i,
    'the disk is read-only and may be failing',
    'Look for disk errors in the kernel log, and check the file system before you write to it again. If it is a share, check its server.',
  ],
  'storage-offline': [
    /storage '([\w.-]+)' is not online|activate storage '([\w.-]+)'(?: - directory|.*no such pool)|\b([\w.-]+): error fetching datastores - 500 Can't connect/,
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
    /(?:CT|VM) is locked \(|can't (?:lock file|acquire lock) .*got timeout/,
    'another task held its lock',
    'Wait for that task, or unlock the guest if the task is dead.',
  ],
  'bridge-missing': [
    /bridge '([\w.-]+)' does not exist/,
    'bridge NAME does not exist',
    'Create the bridge on the node, or give the guest another.',
  ],
  'volume-missing': [
    /volume '(?![^']*:(?:vztmpl|backup)\/)[^']*' does not exist|no such logical volume|Failed to find logical volume|dataset does not exist/,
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
    /no PCI device found|(?:PCI|USB) (?:device mapping|Mapping) (?:invalid|not found)|annot prepare PCI pass-through|vfio .*: (?:failed|error)|PCI device '[^']*' already in use/i,
    'a device that is passed through to it is missing or cannot be used',
    'Check the device, or remove it from the hardware of the guest.',
  ],
  hookscript: [
    /hookscript error|hook script .* failed|script '[^']*' (?:does not exist|is not executable)/,
    'its hook script failed',
    'Run the script by hand to see its error, or remove it.',
  ],
  'io-error': [
    /Input\/output error|Structure needs cleaning|can't read superblock/,
    'a disk or file system is damaged or does not respond',
    'Check the disks of the node; for a container, run pct fsck.',
  ],
  'no-init': [
    /Failed to exec "/,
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
    /No common base (?:snapshot|to restore)/,
    'the copy on the target has no snapshot in common with the guest',
    'Remove the replication job with its copy, and create it again.',
  ],
  'host-key': [
    /Host key verification failed|REMOTE HOST IDENTIFICATION HAS CHANGED|Permission denied \(publickey/,
    'the nodes do not accept the SSH keys of each other',
    'Run on both nodes: pvecm updatecerts',
  ],
  subscription: [
    /enterprise\.proxmox\.com.*\b401\b|Failed to fetch .*\b401 +Unauthorized/,
    'a repository refuses access, as the enterprise repository does without a subscription',
    'Add a subscription, or switch to the no-subscription repository under Updates, Repositories.',
  ],
  'no-dns': [
    /Temporary failure (?:resolving|in name resolution)|Could not resolve/,
    'the node cannot resolve names',
    'Check its DNS server under System, DNS.',
  ],
  unreachable: [
    /No route to host|Network is unreachable|Connection (?:refused|timed out)|(?:Could not|Unable to) connect to|Can't connect to (?!destination)/,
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
    /NO_PUBKEY|EXPKEYSIG|Missing key/,
    'the signing key of a repository is missing or has expired',
    'Install the current key, or disable the repository.',
  ],
  'repository-gone': [
    /(?:does not have|no longer has) a Release file|Malformed (?:entry|line)|list of sources could not be read/,
    'a repository is misspelt or no longer exists',
    'Correct or disable it under Updates, Repositories.',
  ],
  'tmpdir-denied': [
    /^tar: \/\S+\.tmp\/?: Cannot open: Permission denied/,
    'the container has no access to the temporary folder of the backup',
    'Set tmpdir in /etc/vzdump.conf to a local folder.',
  ],
  permission: [
    /Permission denied|permission check failed|authentication failed/i,
    'it was not allowed to read or write',
    'Check the permissions of what the log names.',
  ],
  killed: [
    /unexpected status|unable to (?:read tail|get last line from task log)/,
    'its process was killed, or the node restarted',
    'Run it again.',
  ],
  'storage-inactive': [
    /(?:unable to|could not) activate storage '([\w.-]+)'/,
    'storage NAME could not be activated',
    'Check its disk or server, and its settings.',
  ],
  'pre-start': [
    /^Failed to run lxc\.hook\.pre-start/,
    'its pre-start hook failed',
    'To see why, start it from its incident. Like pct start --debug, that logs the output of the hook.',
  ],
} as const satisfies Record<string, readonly [RegExp, string, string]>

export type ReasonCode = keyof typeof reasons

/** Another try fails in the same way until a person has changed something. */
const LASTING: readonly FailureReason['code'][] = [
  'fingerprint',
  'login-refused',
  'thin-metadata',
  'no-acl',
  'file-denied',
  'tmpdir-denied',
  'read-only',
]

export const isLasting = ({ code }: FailureReason): boolean => LASTING.includes(code)

const UNKNOWN_REASON: FailureReason = {
  code: 'unknown',
  says: 'the reason is unknown',
  nextStep: 'Read the log of the task.',
}

/** A guest chooses the names of its files, so they must not choose the reason. */
const withoutFileNames = (line: string): string =>
  line
    .replace(/^tar: \.\/.*(?=: Cannot |: Read error|: File |: file |: Wrote )/, 'tar: FILE')
    .replace(/^(rsync: [^("]*)[("].*[)"](?=:| failed)/, '$1FILE')
    .replace(/(?<=error at |failed to \w+ \w+ )".*"/, 'FILE')

const knownReasonOf = (line: string): FailureReason | undefined => {
  const text = withoutFileNames(line)
  for (const [code, [pattern, says, nextStep]] of Object.entries(reasons)) {
    const match = pattern.exec(text)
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
  return undefined
}

const FAILED_HOOK = /Failed to run lxc\.hook\.[\w-]+/

/** Only the decisive line and the verdict name the reason: other lines hold warnings that did no harm. */
export const reasonIn = (lines: readonly string[]): FailureReason => {
  const { causes, verdict } = explain(lines)
  const line = causes[0] ?? FAILED_HOOK.exec(lines.join('\n'))?.[0] ?? verdict
  const known = knownReasonOf(verdict) ?? knownReasonOf(line) ?? UNKNOWN_REASON
  return { ...known, line: quoteLine(line), hasCause: causes.length > 0 }
}

/** Each guest in the log of a backup, with the reason if it failed (pve-manager, PVE/VZDump.pm). */
export const backupResultsIn = (
  lines: readonly string[],
): Map<number, FailureReason | undefined> => {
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
    [...sections].map(([vmid, own]) => [vmid, saved.has(vmid) ? undefined : reasonIn(own)]),
  )
}
