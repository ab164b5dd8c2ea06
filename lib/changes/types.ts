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
}

/** It happened between these times (ms). */
export type Span = { earliest: number; latest: number }

export type PackageRun = Span & { items: PackageChange[] }

export type Change = Span & { id: number; object: string } & (
    | { kind: 'configuration'; items: SettingChange[] }
    | { kind: 'packages'; items: PackageChange[] }
  )

/** The keys of a configuration change that may be set back, and the others. */
export type Revert = { settings: SettingChange[]; left: string[] }
