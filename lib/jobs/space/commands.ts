/** The commands that free space on a node. The job that frees a disk and the single tools both run them. */
import type { GuestRef } from '../../cluster/proxmox/guests.ts'

export const CLEAN_PACKAGES = ['apt-get', 'clean']

/** Unlike apt, dpkg never removes more than it is given. */
export const purgeKernel = (name: string): string[] => ['dpkg', '--purge', name]

export const trimGuest = ({ kind, vmid }: Pick<GuestRef, 'kind' | 'vmid'>): string[] =>
  kind === 'lxc' ? ['pct', 'fstrim', `${vmid}`] : ['qm', 'guest', 'cmd', `${vmid}`, 'fstrim']

/** This much of the journal stays, which is enough for weeks of a calm node. */
export const JOURNAL_KEPT_MIB = 500

/** journald deletes only archived files, so the open ones are archived first. */
export const VACUUM_JOURNAL = [
  ['journalctl', '--rotate'],
  ['journalctl', `--vacuum-size=${JOURNAL_KEPT_MIB}M`],
]
