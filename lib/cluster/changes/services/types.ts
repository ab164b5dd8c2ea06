/** What Jarvis knows of the services of one machine. Times in ms since 1970. */

import type { ServiceOwner } from '../../inside/types.ts'
import type { UsedPackage } from '../programs/packages.ts'
import type { Program } from '../programs/program.ts'
import type { FaultyFile, FileVersion, SmallestRevert } from '../types.ts'
import type { ImageState } from './image.ts'
import type { Traits } from './traits.ts'

/**
 * `whole`: every file below it is configuration. `top`: only files with the usual names in its top two levels are.
 * `mode`: only its own owner and mode count. `isOfCompose`: Compose reads it when it creates the container.
 */
export type Root = { scope: 'whole' | 'top' | 'mode'; path: string; isOfCompose?: true }

/** A running service has reported a new error in this file. `changes` has the ids of the changes at fault. */
export type Rejection = {
  foundAt: number
  path: string
  changes: readonly number[]
  canRevert: boolean
  faulty?: FaultyFile | undefined
  smallest?: SmallestRevert | undefined
}

/** `slug` names the backup, and `version` is that of the add-on in it. */
export type AddOnBackup = {
  slug: string
  name: string | undefined
  at: number
  version: string
  isEncrypted: boolean
}

/** Core has custom integrations, and an add-on has backups. A `stamp` changes with the files of its integration. */
export type SupervisedState = {
  integrations: { name: string; version: string; stamp: string; changedAt: number }[]
  backups?: AddOnBackup[] | undefined
}

export type ServiceState = ServiceOwner & {
  roots: Root[]
  /** The number of the user with which a unit runs. */
  uid?: number | undefined
  /** The folders and files of its machine that a container mounts. */
  volumes?: string[] | undefined
  /** The mount points of the network shares of its machine. */
  shares?: string[] | undefined
  /** Jarvis has made these folders again, and the next boot would lose them once more. */
  remade?: string[] | undefined
  /** Docker writes this file at each start of the container. */
  startFile?: string | undefined
  /** The packages that come from its own source, and those that it depends on. */
  packages: string[]
  libraries: string[]
  /** The packages of the program that a unit of the owner starts. An older survey lacks them. */
  runs?: string[] | undefined
  /** Its processes have loaded files of these packages. */
  mapped?: string[] | undefined
  usedPackages?: UsedPackage[] | undefined
  program?: Program | undefined
  /** By the name of the application or its library. */
  versions: Record<string, string>
  image?: ImageState | undefined
  packageVersion?: string | undefined
  traits?: Traits | undefined
  /** Only Core and the add-ons of Home Assistant OS have this state. */
  supervised?: SupervisedState | undefined
  /** systemd no longer has a file for this unit. */
  isUninstalled?: boolean | undefined
  /** Its last start, or its last reload that has checked the configuration. */
  loadedAt?: number | undefined
  /** It has loaded its files at this time, and has then worked. That clears all earlier changes. */
  provedAt?: number | undefined
  /** It stays until a later start has been judged. */
  rejection?: Rejection | undefined
  /** These entries have left a folder of data, and the service has not proved itself without them. */
  lostData?: { folder: string; entries: string[] } | undefined
  /** It has more files than Jarvis follows. */
  isCut?: boolean | undefined
}

/** `stamp` holds its size and times, and is missing where only owner and mode count. */
export type KnownFile = FileVersion & { stamp?: string | undefined }

export type Survey = {
  at: number
  /** The digest of the files, and the runs of the services, as the look shows them. */
  digest: string
  runs: string
  /** The clock of the machine is behind that of Jarvis by this much (ms). */
  lagMs?: number | undefined
  /** Only the survey of a node has its kernel. */
  kernel?: string | undefined
  bootedAt?: number | undefined
  own: OwnPaths
  services: ServiceState[]
  files: Record<string, KnownFile>
}

/** What the owner has added for a guest, and left out. */
export type OwnPaths = { added: readonly string[]; excluded: readonly string[] }
