/**
 * Types of the project registry. Sizes are bytes, times are ms since 1970. Names, paths, branches,
 * remotes, descriptions and READMEs are untrusted text, without control characters.
 */

/** A machine that is scanned. The kind `host` is an entry of `ssh.hosts`. */
export type ProjectHost = {
  /** `node/pve`, `guest/302` or `host/docker`. */
  id: string
  kind: 'node' | 'container' | 'environment' | 'host'
  name: string
  /** The node itself, or the node of the guest. */
  node?: string | undefined
  vmid?: number | undefined
}

export type GitState = {
  branch?: string | undefined
  commit?: string | undefined
  committedAt?: number | undefined
  /** `url` holds no password, token or query. */
  remote?: { url: string; host: string } | undefined
  /** Changed and untracked files; undefined = unknown. */
  uncommitted?: number | undefined
  /** Commits that no remote branch contains, as of the last fetch; undefined = unknown. */
  unpushed?: number | undefined
  /** Entries of `git stash`, which count as uncommitted work; undefined = unknown. */
  stashes?: number | undefined
}

/** What a scan knows about a project. */
export type ProjectFacts = {
  host: ProjectHost
  /** The name of the folder. */
  name: string
  path: string
  /** The source of the network storage that holds it, such as `nas:/export`. */
  share?: string | undefined
  /** Keys of `MARKERS` in markers.ts. */
  markers: string[]
  /** Names from the tables in markers.ts, the main language first. */
  languages: string[]
  description: string
  /** Size and number of its files, without `.git` and excluded folders. */
  bytes: number
  files: number
  /** When its newest source file was changed. */
  modifiedAt: number
  git?: GitState | undefined
  /** With `outdated`, the project has changed since the newest backup of its guest. */
  backup: 'yes' | 'outdated' | 'no' | 'unknown'
}

/** `identity` is the same from every host that sees the project. */
export type FoundProject = ProjectFacts & { identity: string; readme: string }

export type ProjectRisk = 'uncommitted' | 'unpushed' | 'no-backup'

export type Project = ProjectFacts & {
  id: number
  risks: ProjectRisk[]
  firstSeen: number
  lastSeen: number
  goneAt?: number | undefined
}

/** A risk is a change when it begins in a project that was known before. */
export type ChangeKind = 'new' | 'changed' | 'gone' | ProjectRisk

/** `project` has the facts of the last scan. */
export type ProjectChange = { id: number; at: number; kind: ChangeKind; project: Project }

/** The last scan of a host. Only after a `complete` one can projects be gone. */
export type HostScan = {
  host: ProjectHost
  at: number
  outcome: 'complete' | 'partial' | 'failed' | 'skipped'
  /** Why it is not complete. */
  reason?: string | undefined
  files: number
  tookMs: number
}

/** The network storages that were mounted during a scan, and the folders that it could not read. */
export type Coverage = { shares: string[]; unread: string[] }
