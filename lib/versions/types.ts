/** An updater deletes the former version, so Jarvis keeps each version in its machine while it works. */
import type { Survey } from '../changes/services/types.ts'
import { KEPT_IN } from '../changes/types.ts'

export type Version = {
  kind: 'program' | 'package' | 'image'
  /** What it is a version of: the main path of a program, or the name of a package or container. */
  subject: string
  /** The id is unique in a machine, and has only letters, digits and `._+~%-`, because it names a folder. */
  id: string
  /** The version for people, such as `2.6.3`. */
  label: string | undefined
  /** The units and containers that run it. */
  services: readonly string[]
}

export type InstalledVersion = Version & {
  /** The arguments of `measure` and `keep`. */
  args: readonly string[]
  /** When it was installed (ms), if its services may still be running the version before. */
  installedAt?: number | undefined
}

/** A version that Jarvis has seen working. Times in ms. */
export type WorkingVersion = InstalledVersion & {
  /** Only `kept` has a copy. The others say why there is none. */
  state: 'kept' | 'waiting' | 'no-room' | 'failed' | 'freed'
  bytes: number
  /** What `measure` has found. */
  installedBytes?: number | undefined
  /** It was installed at least from `seenAt` to `replacedAt`, so a backup from that time has it. */
  seenAt: number
  replacedAt?: number | undefined
  /** The first survey that has not found it. */
  missedAt?: number | undefined
}

export type Keeper = {
  /** Pure. */
  list(survey: Survey): InstalledVersion[]
  /**
   * Shell functions, which run with `set -f` in an empty folder that only root can read. `measure ARGS` prints the
   * KiB that the installed version takes. `keep ARGS` writes its copy into the present folder, and fails if another
   * version is installed by its end. The optional `verify` runs in the folder of a whole copy at each inspection, and renews
   * its notes on the data. Notes lie in files `.jarvis-*`, which the checksums leave out. The optional `is_outdated` runs
   * there while the version works. If it succeeds, a new copy takes the place of this one once it is whole.
   */
  functions: string
}

export const VERSIONS_IN = `${KEPT_IN}/versions`

export const locateVersion = (id: string): string => `${VERSIONS_IN}/${id}`
