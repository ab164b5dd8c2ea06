/** A script that an admin has approved, or that a model runs within the bounds of its mandate. */
import type { ServiceOwner } from '../../../cluster/inside/types.ts'
import type { WayBack } from '../../steps/way-back.ts'
import type { WayOfReturn } from '../types.ts'

/** The arguments of `guest_script` that do not name its guest. */
export type TrialScript = {
  purpose: string
  script: string
  keep?: string[] | undefined
  service?: string | undefined
  minutes?: number | undefined
  onlyLooks?: boolean | undefined
  mayLoseData?: boolean | undefined
}

/** `mandate` is the job of the model that runs it. */
export type RequestedScript = TrialScript & { mandate?: number | undefined }

export type ScriptPart = RequestedScript & {
  /** These are the paths of `keep` without their links. */
  paths: string[]
  /** The services of its application that run or have failed. */
  services: ServiceOwner[]
  way: WayOfReturn
  /** The scripts of one mandate share the snapshot or backup of the first. */
  sharedWay?: Secured | undefined
}

/** `name` is the run of its probation. */
export type Secured = { name: string; way: WayBack }

/** `path` is a folder if `count` is above 1. */
export type Files = { path: string; count: number; bytes: number }

/** What has happened to the files of the guest since the script began. Each list has its largest entries. */
export type FileComparison = {
  changed: Files[]
  deleted: Files[]
  shrunk: Files[]
  totals: Record<'changed' | 'deleted' | 'shrunk' | 'outside', number>
  /** These folders have lost most of their data. `isKept`: putting the kept folders back makes that good. */
  lost: { path: string; isKept: boolean }[]
  /** The guest has more files than Jarvis lists. */
  isPartial: boolean
  /** The script has deleted or changed the list of files, or the copies. */
  isTampered: boolean
}
