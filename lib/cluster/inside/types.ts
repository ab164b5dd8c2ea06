/** What a look into a running guest finds. Names are reduced to harmless characters, and still untrusted. */
import type { Vmid } from '../../proxmox/types.ts'
import type { Use } from '../state/types.ts'
import type { Obstacle } from './obstacles.ts'

/** What runs a service: a unit of systemd or OpenRC (`nginx.service`) or a Docker container, by its name. */
export type Owner = { kind: 'unit' | 'container'; name: string }

export type ListeningPort = {
  port: number
  protocol: 'tcp' | 'udp'
  /** It listens on loopback addresses only. */
  isLocal: boolean
  /** For a port that Docker publishes, the container. */
  owner?: Owner | undefined
}

export type GuestUnit = {
  name: string
  state: 'active' | 'activating' | 'failed'
  /** Only of a unit that has failed, or is activating in a restart loop. `result` as systemd or OpenRC names it: exit-code, oom-kill, crashed. */
  end?: { result: string; status: number; isOneShot: boolean; isEnabled: boolean } | undefined
}

export type GuestContainer = {
  /** 64 hex digits. */
  id?: string | undefined
  name: string
  /** As Docker names it: running, restarting, exited. */
  state: string
  exitCode?: number | undefined
  health?: 'healthy' | 'unhealthy' | 'starting' | undefined
  /** Docker waits to restart it, or has just done so for at least the third time. */
  isLooping?: boolean | undefined
}

/** `inodes` is undefined where their number has no limit, as on btrfs. */
export type FileSystem = { mount: string; bytes: Use; inodes?: Use | undefined }

/** The figures leave out the reserve of root, so a full disk is above 99 %. */
export const FULL = 0.98

/** `isDevice`: fstab names a disk as its source, and not a share or a folder. */
export type MissingMount = { path: string; isDevice: boolean }

export type InsidePart = 'units' | 'containers' | 'fileSystems' | 'mounts'

export type Inside = {
  /** When the look began (ms). */
  at: number
  /** No command can run in the guest. Its agent has told the file systems at most; the rest is unknown. */
  isFromAgent?: boolean | undefined
  ports: readonly ListeningPort[]
  /** Services that are not inactive. Undefined without systemd and OpenRC. */
  units?: readonly GuestUnit[] | undefined
  hasOpenRc?: boolean | undefined
  /** Services of OpenRC's default runlevel that failed to start, or were stopped. */
  stoppedUnits?: readonly string[] | undefined
  /** Lines of fstab that are not mounted, and mount units that have failed. */
  missingMounts?: readonly MissingMount[] | undefined
  /** Mount points of network shares that hang or are stale. */
  silentShares?: readonly string[] | undefined
  /** Undefined without a running Docker. */
  containers?: readonly GuestContainer[] | undefined
  /** Local and writable ones. */
  fileSystems?: readonly FileSystem[] | undefined
  /** Parts that did not answer or were too long: what they lack may still exist. */
  incomplete?: readonly InsidePart[] | undefined
  /** Whether a network card of the guest itself, not a bridge or tunnel, is up and has a carrier. */
  hasLink?: boolean | undefined
}

export type Insides = {
  /** The last look; undefined if there is none since the guest started, or it is too old to judge by. */
  of(vmid: Vmid): Inside | undefined
  /** What kept the last attempt from running its script in the guest. */
  obstacleOf(vmid: Vmid): Obstacle | undefined
  /** Looks now, then has the problems judged again. Concurrent callers share one look. Never rejects. */
  look(vmid: Vmid): Promise<void>
}
