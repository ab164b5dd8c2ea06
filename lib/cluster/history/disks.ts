/** The series of disks that are not storages: root disks, file systems, pools and datastores. */
import type { Use } from '../state/types.ts'

/** `subject` names its series, which has the metric `used`. */
export type DiskUse = { subject: string; use: Use }

/** `guest/303#/data`. A colon in a key would mark its site. Without a part, the root disk. */
export const diskSubject = (object: string, part = ''): string =>
  `${object}#${part.replaceAll(':', '%3A').replaceAll('#', '%23')}`

export const isDiskSubject = (subject: string): boolean => subject.includes('#')

/** The node or guest whose root disk this is. Proxmox has RRD data of no other disk. */
export const ownerOfRootDisk = (subject: string): string | undefined =>
  subject.endsWith('#') ? subject.slice(0, -1) : undefined

/** Each series costs writes, and a disk with this much room is far from an incident. */
export const isWorthRecording = ({ subject, use }: DiskUse): boolean =>
  isDiskSubject(subject) && use.used > use.total / 2
