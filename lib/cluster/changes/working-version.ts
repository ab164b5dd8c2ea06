/** A version of a program, package, image or add-on of Home Assistant that Jarvis has seen in a machine. */

export type SoftwareVersion = {
  kind: 'program' | 'package' | 'image' | 'add-on'
  /** What it is a version of: the main path of a program, or the name of a package, container or add-on. */
  subject: string
  /** The id is unique in a machine, and has only letters, digits and `._+~%-`, because it names a folder. */
  id: string
  /** The version for people, such as `2.6.3`. */
  label: string | undefined
  /** The units and containers that run it. */
  services: readonly string[]
}

export type InstalledVersion = SoftwareVersion & {
  /** The arguments of `measure` and `keep`. */
  args: readonly string[]
  /** When it was installed (ms), if its services may still be running the version before. */
  installedAt?: number | undefined
}

/** A version that Jarvis has seen working. Times in ms. */
export type WorkingVersion = InstalledVersion & {
  /** Only `kept` has a copy. The others say why there is none. */
  state: 'kept' | 'waiting' | 'no-room' | 'would-stop' | 'failed' | 'freed'
  bytes: number
  /** What `measure` has found. */
  installedBytes?: number | undefined
  /** It was installed at least from `seenAt` to `replacedAt`, so a backup from that time has it. */
  seenAt: number
  replacedAt?: number | undefined
  /** The first survey that has not found it. */
  missedAt?: number | undefined
}
