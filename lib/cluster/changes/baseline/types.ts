/** What differs between a machine and its baseline. The baseline itself never leaves the machine. Times in ms. */
import { KEPT_IN } from '../types.ts'

export const BASELINES_IN = `${KEPT_IN}/baselines`
/** This archive of a baseline holds what needs the consent to copies: private keys, and files from the folders of services. */
export const KEYS_FILE = 'keys.tar.gz'
/** This file in the folder of a job lists the private keys that the job has taken from that archive. */
export const KEYS_OF_JOB = 'copied-keys'

/** Of these files, only the lines of the system's lost accounts go back. */
export const ACCOUNT_FILES = ['/etc/passwd', '/etc/group']

export const HOST_NAME_FILE = '/etc/hostname'

/**
 * Files that have changed together, named by the topmost `path`. `closed`: it has another owner, or has lost a permission.
 * `changed`: it has another content, or a link has another target.
 */
export type FileDifference = {
  how: 'deleted' | 'moved' | 'closed' | 'changed'
  /** `splitPath` tells whether it lies in a container. */
  path: string
  /** Where a moved folder is now. */
  movedTo?: string | undefined
  /** It is a link with another target. */
  isLink?: boolean
  /** Of a deletion, only the last change of the folder above it is known, which may be later. */
  at: number
  /** The number of its files, links and folders, and of those for which nothing has the former content. */
  count: number
  lacking: number
  /** A backup may have all that is lacking: it was last written at `writtenAt`, and the baseline has seen it at `seenAt`. */
  former?: { writtenAt: number; seenAt: number } | undefined
  hasShrunk: boolean
  /** Its program makes it again from unchanged code, so it is only set aside. */
  isCache?: boolean
  /** Only its size tells that it is damaged, until the job compares what is left with the former content. */
  mustBeCut?: boolean
  /** Its copy was taken from a folder of a service, where it may be a setting or data. */
  isBeside?: boolean
  /** Beside its content, its owner or mode has changed. */
  isClosed?: boolean
  /** It is closed only to others: each entry has its former owner, who may do all that he could. */
  sparesOwner?: boolean
  package?: string | undefined
  /** These units ran code from it when the baseline was taken. */
  loadedBy: string[]
}

export const STATE_KINDS = [
  'address',
  'link-down',
  'loose-link',
  'route',
  'rule',
  'firewall',
  'name-server',
  'host-name',
  'mount',
  'read-only',
  'user',
  'unit',
  'joined',
] as const

/** A line of the running state that only the machine has, or only its baseline. */
export type StateDifference = {
  kind: (typeof STATE_KINDS)[number]
  isNew: boolean
  text: string
  /** This mount shows no file of its own: it is an empty disk over files of the baseline, or a read-only view of its own folder. */
  isCover?: true
  /** A file of a package is among those that this empty disk hides. */
  hidesPackage?: true
}

export type Comparison = {
  /** It has asked for the first baseline since this time, which is in seconds by the clock of the machine. */
  since: number
  /** The name of that baseline. Many a `since` leads to the same one. */
  baseline: string
  files: FileDifference[]
  state: StateDifference[]
  /** The addresses that the machine had, each with the length of its prefix. */
  networks: string[]
}
