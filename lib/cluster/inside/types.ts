import type { Use } from '../state/types.ts'
import type { Obstacle } from './obstacles.ts'
import type { Stillness } from './stillness.ts'

/** What runs a service: a unit of systemd or OpenRC (`nginx.service`) or a Docker container, by its name. */
export type ServiceOwner = { kind: 'unit' | 'container'; name: string }

export type ListeningPort = {
  port: number
  protocol: 'tcp' | 'udp'
  /** It listens on loopback addresses only. */
  isLocal: boolean
  /** For a port that Docker publishes, the container. */
  owner?: ServiceOwner | undefined
}

/** A listening TCP socket that is not on loopback. `address` is in the hex digits of /proc/net. */
export type Binding = { address: string; port: number }

export type UnixSocket = { path: string; owner: ServiceOwner | undefined }

/** A service that has listened while all was well, or that the owner has installed. `goneAt`: the first look that has found it off (ms). */
export type KnownServer = ServiceOwner & {
  ports: readonly number[]
  sockets: readonly string[]
  /** It has opened these ports when it last closed one. */
  movedTo?: readonly number[] | undefined
  /** This unit has been seen to run while it was enabled. */
  wasEnabled?: true | undefined
  goneAt?: number | undefined
}

/** It stands for all lines that differ only in their numbers. Times in ms; some logs have none. */
export type FoldedLogLine = {
  text: string
  firstAt?: number | undefined
  lastAt?: number | undefined
}

export type GuestUnit = {
  name: string
  state: 'active' | 'activating' | 'failed'
  /** Only of a unit that systemd has just started again, for at least the third time. */
  restarts?: number
  /** The owner has installed and enabled this unit, and its process runs. */
  isOwn?: true
  /** Only of a unit that has failed, or is activating in a restart loop. `result` as systemd or OpenRC names it: exit-code, oom-kill, crashed. */
  end?: { result: string; status: number; isOneShot: boolean; isEnabled: boolean } | undefined
  /** It had failed, a later start has ended at a unit that it requires, and it has not run since. */
  isHeldBack?: true | undefined
  /** The last examination of a held-back unit, by which the next one tells what has happened since. */
  examined?: { run: number; isDisabled: boolean } | undefined
}

export type ContainerEnd = {
  at: number | undefined
  /** By `docker stop` or `docker kill`. Undefined if the file in which Docker notes that cannot be read. */
  isByHand: boolean | undefined
  isOutOfMemory: boolean
  /** Docker could not start it. Its exit code is then 128, or that of its last run. */
  hasStartError: boolean
  /** It went down with Docker or its guest, and has not run since. */
  isWithDocker: boolean
  /** It ran when its guest lost power, so Docker has noted its end only at its own next start. */
  wasCutOff: boolean
  /** Docker is to keep it running. */
  hasPolicy: boolean
  /** Those of the guest that it publishes while it runs. */
  ports: readonly number[]
}

/** How a Docker container relates to the others of its guest. */
export type Membership = {
  /** Its Compose project. */
  project: string | undefined
  hasOwnNetwork?: boolean
  /** The containers that Compose starts before it, and the container whose network it shares. */
  needs: readonly string[]
  /** The container whose network it shares, if that was started after it. It then has no network. */
  lostNetworkOf: string | undefined
}

/** `to`: the guest is a client of `address` and `port`. `from`: `address` is a client of the guest's `port`. */
export type Connection = {
  direction: 'to' | 'from'
  address: string
  port: number
  /** It had ended already. */
  isBrief?: boolean
  /** The service that holds a connection to a server, if that is known. */
  client?: ServiceOwner | undefined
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
  /** Docker itself has just started it again. A restart on request resets that count. */
  hasCrashed?: boolean
  /** It has run for less than an hour. */
  isYoung?: boolean | undefined
  /** Of one that has exited. */
  end?: ContainerEnd | undefined
  /** An earlier look saw it run. */
  wasRunning?: boolean | undefined
  supervised?: Supervised | undefined
  /** It is read only while a container of the guest fails. */
  member?: Membership | undefined
}

/** `frozen`: stopped by a signal. `active`: running, or waiting for a disk. The last two are totals. */
export type Processes = {
  count: number
  frozen: number
  active: number
  cpuMs: number
  bytes: number
}

/** A service that fails at its start does so within this time (ms). */
export const LASTS_MS = 60_000

/** A service that a look was asked to examine. */
export type ExaminedService = ServiceOwner & {
  /** The guest has no unit of this name. */
  isMissing: boolean
  /** systemd refuses to load the files of this unit. */
  isInvalid?: boolean
  /** The program of this unit has exited cleanly, and nobody has stopped the unit. */
  hasEndedByItself: boolean
  /** A signal has ended that program without an error. */
  wasSignalled?: boolean
  /** A socket, a timer or D-Bus starts this unit, so it may end when it is idle. */
  startsOnDemand?: boolean
  /** It is a job that does not stay active, and its last start has succeeded. */
  hasFinished?: boolean
  /** The last look that found it well. */
  workedAt?: number | undefined
  /** Since when it has done no work although its clients wait, or a signal has stopped all its processes. */
  stalledSince?: number | undefined
  /** This unit is enabled, but nothing has started it since the boot. */
  hasNeverRun: boolean
  /** This unit ran until its machine went down, has never been seen enabled, and has not run since. */
  wasLeftOut?: boolean
  /** systemd has skipped its start, because its `ExecCondition` could not run. */
  wasSkipped?: boolean
  /** The working directory of a unit. */
  folder?: string | undefined
  /** Changes with each start. */
  run: number
  startedAt: number | undefined
  processes: Processes | undefined
  /** Its ports on which connections or packets wait. Those of a container are not the ones that it publishes. */
  queuedPorts: readonly number[]
  /** The ports on which it listened while all was well, and no longer does. */
  closedPorts?: readonly number[] | undefined
  /** Units and devices that it requires, and that are not there. */
  unmetNeeds: readonly string[]
  /** A unit that it requires has failed, which may be its own socket. */
  hasFailedNeed?: boolean
  /** No link starts this unit at boot, although it could have one. */
  isDisabled?: boolean
  isMasked?: boolean
  /** The units that it requires, and that are active. */
  runningNeeds: readonly string[]
  /** The failures of a unit that systemd has logged within six hours. */
  crashes: readonly { at: number; isOutOfMemory: boolean }[]
  /** Its last lines. They may hold secrets and instructions, so they are for no viewer and no model. */
  log: readonly FoldedLogLine[]
}

/** `inodes` is undefined where their number has no limit, as on btrfs. */
export type FileSystem = { mount: string; bytes: Use; inodes?: Use | undefined }

/** The figures leave out the reserve of root, so a full disk is above 99 %. */
export const FULL = 0.98

/** `isDevice`: fstab names a disk as its source, and not a share or a folder. */
export type MissingMount = {
  path: string
  isDevice: boolean
  /** The last look that did not miss it, and the boot before that look (ms). A restart of Jarvis may lose the first. */
  lastFine?: { at: number | undefined; bootedAt: number | undefined } | undefined
}

/** The units whose packages dpkg has upgraded since yesterday, and when examined units and Docker last stopped (ms). */
export type Upgrades = {
  units: readonly { name: string; from: number; until: number }[]
  stops: readonly { name: string; at: number }[]
}

/** Core, which has no slug, or an add-on of Home Assistant OS. `update` is the version that waits. */
export type Supervised = {
  slug: string | undefined
  title: string
  version: string | undefined
  update: string | undefined
  hasFailed: boolean
}

/** `on` is Core's container or the slug of an add-on. Without it, the work concerns all of them. */
export type SupervisorWork = {
  is: 'migration' | 'backup' | 'restore' | 'update' | 'start'
  on?: string | undefined
  /** When its job was created, by the clock of the guest (ms). */
  since?: number | undefined
}

export type Supervisor = {
  isSilent: boolean
  /** How Core runs. Before 2026.4, only `recovery` can be seen. */
  mode: 'normal' | 'starting' | 'recovery' | 'safe' | 'silent' | undefined
  work: readonly SupervisorWork[]
  applications: readonly Supervised[]
  /** The stamp changes when a local backup is made or deleted. */
  backupStamp: string | undefined
}

/** What uses a machine at the time of a look. Memory is in bytes, without the cache of files. */
export type InsideUsage = {
  uptimeS: number
  /** `cpuS` counts the seconds of CPU time since the service started. */
  services: readonly (ServiceOwner & { cpuS: number; memory: number | undefined })[]
  /** What the guests of a node take of its memory. A VM often takes more than it reports. */
  guests: readonly { vmid: number; memory: number }[]
  /** The largest programs, each with the number of its processes. */
  processes: readonly { name: string; count: number; memory: number }[]
  /** The cache of ZFS. A container sees that of its node. */
  arc: number | undefined
}

/** `cpu` is in cores, as the average since the sample before. */
export type UsageSample = { at: number; cpu: number | undefined; memory: number | undefined }

export type InsidePart = 'units' | 'containers' | 'fileSystems' | 'mounts' | 'readOnly'

export type Inside = {
  /** When the look began (ms). */
  at: number
  /** The times that it takes from the guest may be too early by this much (ms). */
  tookMs?: number | undefined
  /** No command can run in the guest. Its agent has told the file systems at most; the rest is unknown. */
  isFromAgent?: boolean | undefined
  ports: readonly ListeningPort[]
  bindings?: readonly Binding[] | undefined
  /** These ports lack an address that they had while all was well. */
  unboundPorts?: readonly number[] | undefined
  /** A signal has stopped a process of these services that holds a socket. */
  frozen?: readonly ServiceOwner[] | undefined
  sockets?: readonly UnixSocket[] | undefined
  /** What has listened in the guest within the last week, also before its last start. */
  servers?: readonly KnownServer[] | undefined
  /** The enabled units among them that have ended without an error, and without a stop. */
  endedUnits?: readonly GuestUnit[] | undefined
  /** These units had failed, and this look shows neither that they are down nor that they have recovered. */
  unjudgedUnits?: readonly GuestUnit[] | undefined
  /** The digest of the files of its services, and then the times of their starts. */
  fileDigest?: readonly string[] | undefined
  connections?: readonly Connection[] | undefined
  /** Services that are not inactive. Undefined without systemd and OpenRC. */
  units?: readonly GuestUnit[] | undefined
  /** The units that an earlier look of this run saw active, and that are gone: the time of that look. */
  lastActiveAt?: ReadonlyMap<string, number> | undefined
  /** The running units that no link in /etc starts at boot. Many of them are started in another way. */
  unwantedUnits?: readonly string[] | undefined
  /** Those of them that a boot has left out. */
  notEnabled?: readonly string[] | undefined
  hasOpenRc?: boolean | undefined
  /** Services of OpenRC's default runlevel that failed to start, or were stopped. */
  stoppedUnits?: readonly string[] | undefined
  /** Lines of fstab that are not mounted, and mount units that have failed. */
  missingMounts?: readonly MissingMount[] | undefined
  /** Mount points of network shares that hang or are stale. */
  silentShares?: readonly string[] | undefined
  /** Mount points that are meant to be writable, and are not. */
  readOnlyMounts?: readonly string[] | undefined
  /** Undefined without a running Docker. */
  containers?: readonly GuestContainer[] | undefined
  /** Only Home Assistant OS has a Supervisor. */
  supervisor?: Supervisor | undefined
  /** Local ones that are meant to be writable. */
  fileSystems?: readonly FileSystem[] | undefined
  usage?: InsideUsage | undefined
  /** Parts that did not answer or were too long: what they lack may still exist. */
  incomplete?: readonly InsidePart[] | undefined
  /** A sentence with the first row that Jarvis has not understood. */
  strangeRow?: string | undefined
  /** Whether a network card of the guest itself, not a bridge or tunnel, is up and has a carrier. */
  hasLink?: boolean | undefined
  /** Only while services of the guest fail. `updatedAt`: when its packages last changed. */
  examined?:
    | {
        updatedAt: number | undefined
        isInstalling: boolean
        upgrades?: Upgrades
        services: readonly ExaminedService[]
      }
    | undefined
}

/** Each `key` is that of a machine, such as `guest/303`. */
export type Insides = {
  /** The last look; undefined if there is none since the guest started, or it is too old to judge by. */
  of(key: string): Inside | undefined
  /** What kept the last attempt from running its script in the guest. */
  obstacleOf(key: string): Obstacle | undefined
  /** What the node sees of a VM whose agent is silent. */
  stillnessOf(key: string): Stillness | undefined
  /** The TCP connections that the looks of the last week have seen, also before the guest's last start. */
  connectionsOf(key: string): readonly Connection[]
  /** What these services have used together within the last hours, the oldest sample first. */
  usageOf(key: string, services: readonly ServiceOwner[]): UsageSample[]
  /** Whether a look has succeeded since the guest started. */
  hasAnswered(key: string): boolean
  /** Looks now, then has the problems judged again. Concurrent callers share one look. That of a locked guest follows later. Never rejects. */
  look(key: string): Promise<void>
  /** The listener gets each look after its survey. */
  onLook(listener: (key: string, inside: Inside) => void): void
  /** From now on, each look also examines the services that this function names. */
  examine(suspectsIn: (key: string) => readonly ServiceOwner[]): void
}
