/** `before` or `after` is missing if the key was not set, and both are if `isHidden`. */
export type SettingChange = {
  key: string
  before?: string | undefined
  after?: string | undefined
  /** The value may hold a secret, so it is not stored. */
  isHidden?: boolean | undefined
}

/** Versions. `before` is missing if the package was installed, `after` if it was removed. */
export type PackageChange = {
  name: string
  before?: string | undefined
  after?: string | undefined
  /** When dpkg logged it (ms). */
  at?: number | undefined
}

/** `id` names the content of a small file or the target of a link, also in the copies. Other files have `size` alone. */
export type FileVersion = {
  type: 'file' | 'folder' | 'link'
  uid: number
  gid: number
  /** In octal digits. */
  mode: string
  id?: string | undefined
  size?: number | undefined
}

/** `unproved`: when Jarvis first saw the file, it was newer than the running service, so `before` is unknown. */
export type FileChange = {
  path: string
  how: 'edited' | 'added' | 'deleted' | 'permissions' | 'unproved'
  before?: FileVersion | undefined
  after?: FileVersion | undefined
}

/** `version` is the id of the content with which a service fails, and `line` is where the error points to. */
export type FaultyFile = { path: string; version: string; line?: number | undefined }

/** A card shows how a revert changes a file, with the faulty line first. */
export type RevertDiff = FileChange & { faulty?: FaultyFile | undefined }

/** These arguments of `change_revert` take back less than all that has changed since a file worked. */
export type SmallestRevert = { changes: readonly number[]; path: string; lines?: readonly number[] }

/** `name` is the container, and the versions are for people. `from` and `to` are the ids of its images. */
export type ImageChange = PackageChange & {
  from: string
  to: string
  formerTag: string
  tag: string
  /** These two are the `source` and the `volumes` of the former `ImageState`. */
  formerSource?: string | undefined
  formerVolumes?: Record<string, string> | undefined
}

/** Only the first item of a change has `from`, the id of the former program, and its `places`. The others are its libraries. */
export type ProgramChange = PackageChange & {
  from?: string
  places?: string[]
  /** More has changed than an edit by hand would change. */
  isRelease?: boolean
}

/** It happened between these times (ms). */
export type TimeSpan = { earliest: number; latest: number }

/**
 * `reverted` has the ids of changes and the paths of differences that went back whole at this time (ms).
 * `nextError` has the lines of another error, with which the service has failed until that revert was undone.
 */
export type VainRevert = {
  at: number
  reverted: readonly (number | string)[]
  /** The units and containers that it has started. */
  started: readonly string[]
  nextError?: readonly string[] | undefined
}

/** `at` in ms. */
export type PastSnapshot = { name: string; at: number }

export type PackageRun = TimeSpan & { items: PackageChange[] }

/** `version`: of an application or its libraries, which no package manager of the system has installed. */
export type ChangeItems =
  | { kind: 'configuration'; items: SettingChange[] }
  | { kind: 'packages'; items: PackageChange[] }
  | { kind: 'version'; items: ProgramChange[] }
  | { kind: 'files'; items: FileChange[] }
  | { kind: 'image'; items: ImageChange[] }

/** `services`: the units and containers that it belongs to, by name. None: it concerns the whole guest. */
export type NewChange = TimeSpan & ChangeItems & { services?: readonly string[] | undefined }

export type Change = NewChange & { id: number; object: string }

/** The keys of a configuration change that may be set back, and the others. */
export type Revert = { settings: SettingChange[]; left: string[] }

/** A trial keeps what it replaces in this folder of a guest, which no service reads. */
export const KEPT_IN = '/var/backups/jarvis-kept'
