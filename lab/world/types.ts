/** Types of the simulated cluster: nodes, guests, storages, volumes. Times are in ms. */

export const MiB = 1024 ** 2
export const GiB = 1024 ** 3
export const TiB = 1024 ** 4

export type Kind = 'qemu' | 'lxc'

/** A period in which a node was on. `to`: when it was lost; `gone`: the whole machine is off. */
export type Run = { from: number; to?: number; gone?: boolean }
/** A period in which pvestatd ran. */
export type Reporting = { from: number; to?: number }

export type Service = {
  name: string
  desc: string
  enabled: boolean
  running: boolean
  isMasked?: boolean
  /** While it does not run, systemd lists it as failed. */
  hasCrashed?: boolean
  /** pvedaemon runs, but answers no call until it is restarted. */
  isHanging?: boolean
  /** pve-cluster refuses every change until it is restarted. */
  isUnwritable?: boolean
}
export type LogLine = { at: number; tag: string; text: string }

export type Node = {
  name: string
  nodeid: number
  ip: string
  mac: string
  aliases: string[]
  cpus: number
  model: string
  memory: number
  root: { total: number; used: number }
  /** Typical load: CPU and memory as fractions, traffic in bytes per second, temperature in °C. */
  load: { cpu: number; mem: number; in: number; out: number; celsius: number; ioWait?: number }
  options: { wakeonlan?: string; acmedomain0?: string; description?: string }
  runs: Run[]
  reports: Reporting[]
  /** How far its clock is ahead (ms): in its time, its history and its tasks. */
  clockOff?: number
  /** A share in its fstab. Without `mountedAt` (ms) its mount has failed. */
  share?: {
    mountedAt?: number
    isUnmounted?: boolean
    isServerOff?: boolean
    /** These see its bare folder, such as `unit pages.service`. */
    keepers?: string[]
  }
  /** Whether the card of its second bridge has got another name. Undefined: it has no such bridge. */
  isCardRenamed?: boolean
  /** Only pveproxy is stopped: connections are refused, but the guests go on. */
  mute: boolean
  services: Service[]
  syslog: LogLine[]
  /** `exclude-path` of its vzdump.conf. */
  excludePaths?: string[]
  /** `installed`: the newest. */
  kernel?: {
    running: string
    installed: string
    pinned?: string
    former?: string
    once?: string | undefined
  }
  /** While it runs this kernel, its containers fail in their pre-start hook. */
  badKernel?: string
  /** Returns the lines with which LXC refuses to start this container. Without any, it starts. */
  listStartErrors?: (vmid: number) => Promise<string[]>
  /** A DKMS module that does not build for a new kernel, which then stays unconfigured. */
  brokenModule?: string
  isDpkgInterrupted?: boolean
  /** `startall-onboot-delay`, in ms. */
  startDelayMs?: number
  /** HA keeps its guests away from it. */
  isInMaintenance?: boolean
  /** What `apt-get dist-upgrade` would change. */
  waiting?: { name: string; from?: string; to?: string; whyKept?: string }[]
}

/** Why QEMU holds a virtual machine although its process runs. */
/** `suspended`: its system has gone to sleep. `frozen`: QEMU still calls it running, as after most kernel panics. */
export type Halt =
  | 'paused'
  | 'io-error'
  | 'guest-panicked'
  | 'internal-error'
  | 'prelaunch'
  | 'suspended'
  | 'frozen'

export type GuestState = {
  at: number
  status: 'running' | 'stopped'
  halt?: Halt
  /** The container was killed: for some seconds it is listed as running, but without a process. */
  dead?: boolean
  /** Start of the current run or standstill. */
  since: number
}

/** A piece of data. `path` matters only for `exclude-path`. */
export type LabRecord = { id: number; path?: string }
/** By volid. The lists are replaced, never changed. */
export type Records = Record<string, LabRecord[]>

export type Snapshot = {
  name: string
  description: string
  at: number
  parent?: string
  vmstate: boolean
  records?: Records
  /** What a rollback sets again. */
  settings?: Pick<Guest, 'cores' | 'memory'> & { own: Guest['own'] }
  data?: GuestData | undefined
}

/** What is on the disk of a guest, and so goes into its snapshots and backups. Plain data. */
export type GuestData = {
  /** In place of those that its name suggests. The main service comes first. */
  services?: { name: string; tcp: number[] }[]
  /** Its main service fails at each start. */
  isServiceBroken?: boolean
  /** The KiB of each copy that Jarvis keeps, by the id of its version. */
  keptVersions?: Record<string, number>
  /** The lines that list the data of its services. */
  dataListing?: string[]
  /** The files that differ from its baseline, with the time of their change (ms) and a program that reads them. */
  differences?: Record<string, { at: number; readBy?: string }>
  /** A folder of data that was moved, with the `dataListing` that its return brings. */
  movedData?: { path: string; to: string; at: number; listing: string[] } | undefined
  /** Its configuration by path, with the time of the last write (ms). Jarvis surveys only a guest that has files. */
  files?: Record<string, { text: string; at: number }>
  /** Its main service needs a folder in /tmp. */
  tempFolder?: 'there' | 'lost' | 'remade'
  /** Its main service logs this about its files, and fails at each start. */
  configError?: string | undefined
  /** The two texts that a revert has stored, by the folder of its job and the path. */
  keptFiles?: Record<string, { found: string; wanted: string }>
  /** It finds no apt when it is asked for former packages, like Alpine. */
  lacksApt?: boolean
  hasStaleLists?: boolean
  /** Rows such as `to 0500580A 0CEA`, with the address and port of a server as the kernel prints them. */
  connections?: string[]
  /** What dpkg has logged. `at` in ms. */
  upgrades?: { name: string; from: string; to: string; at: number }[]
  /** The versions that apt does not install, as `NAME=VERSION`. */
  held?: string[]
  /** Packages have been installed; tests read and reset it. */
  isUpdated?: boolean
  /** Versions by the name of the package. */
  installed?: Record<string, string>
  /** By image, the version that an update has installed. */
  images?: Record<string, { digest: string; isBad: boolean }>
  /** A bad image has migrated the data, so that no image works with it any more. */
  isDataDamaged?: boolean
  /** The digests of the images that have been removed. */
  removedImages?: string[]
  /** The guest has one service, whose Compose file Jarvis may edit. These are the images of the file and the container. */
  compose?: { filed: string; running: string }
  /** A Compose file has been edited since the last update of images. */
  isComposeEdited?: boolean
  /** It is from the community scripts. `error`: its updater prints that, changes nothing and ends with 0. */
  application?: {
    name: string
    version: string
    latest: string
    isBad?: boolean
    error?: string
    /** Its updater notes the new version, and then fails with `error`. */
    failsAtItsEnd?: boolean
    /** The website answers this text when it is asked for breaking changes. */
    advisories?: string
  }
  /** Default: `debian 13`. */
  release?: string
  breaksOnNextRelease?: boolean
  /** The packages of its database servers. */
  databases?: string[]
  /** The release of Debian that the updater of its application demands. */
  updaterRelease?: number
  /** Another program holds the lock of dpkg. */
  isAptLocked?: boolean
  /** The error of apt for the repository of a vendor. */
  repositoryError?: string
  /** Names apk as its package manager; its plan keeps the form of apt. */
  hasApk?: boolean
  /** How long after the start of a virtual machine its guest agent begins to answer. */
  agentAfterMs?: number
  /** A virtual machine whose agent cannot run Jarvis' scripts. */
  system?: 'windows' | 'rocky' | 'freebsd'
}

/** The newest version of a package in the repositories of a guest. */
export type Published = {
  name: string
  version: string
  isSecurity?: boolean
  /** apt keeps it back: `held`, or `removal NAME`, as `apt_survey` prints it. */
  whyKept?: string
  /** Its installation breaks the main service. */
  isBad?: boolean
  /** The main service runs on, and fails at its next start. */
  failsAtRestart?: boolean
  needsReboot?: boolean
}

export type Guest = {
  vmid: number
  kind: Kind
  name: string
  node: string
  cores: number
  memory: number
  onboot: boolean
  tags: string[]
  description?: string
  protection?: boolean
  /** A VM whose restore has failed: Proxmox leaves it with one setting, and in no pool. */
  isEmpty?: boolean
  /** A restore has taken its VMID, and has not begun. Its configuration holds only the lock. */
  isReserved?: boolean
  /** The default guests get one with the first write of their configuration, as after an upgrade to 9.3. */
  identity?: { uid: string; rtime: number }
  /** The uid of the backup whose restore has not ended well. */
  pendingUid?: string
  pool?: string
  /** The QEMU guest agent is configured and answers while the guest runs. */
  agent: boolean
  /** A small system without unshare, setpriv and perl, such as Alpine. */
  busybox?: boolean
  /** Ignores shutdown requests, so that they time out. */
  ignoresShutdown: boolean
  disk: {
    storage: string
    volid: string
    size: number
    used: number
    destroyed: boolean
    /** Its first writes were lost on a full storage, so that nothing starts from it. */
    damaged?: boolean
  }
  /** See packages.ts. The list is replaced, never changed. */
  published?: Published[] | undefined
  /** It cannot start, and its clones are linked. */
  isTemplate?: boolean
  /** Of a container that was created in the lab and has booted. */
  readHostKey?: () => string
  /** `formerIp`: the address of an earlier lease, at which nothing answers any more. */
  net: { hwaddr: string; ip: string; formerIp?: string }
  /** Public keys of root from its creation; undefined for the default guests. */
  keys?: string
  /** A played container resolves no names, so its scripts that use apt fail. */
  lacksDns?: boolean
  /** Its node cannot close its ports. */
  nodeLacksNft?: boolean
  /** No rule is loaded in a played container, until its node closes its ports. */
  hasLostRules?: boolean
  /** Over its own SSH, a played container tells neither its rules nor who uses it. */
  failsLooks?: boolean
  /** The nft of a played container cannot list the rules, over SSH or through its node. */
  hasBrokenNft?: boolean
  /** Its status when its node last closed its ports. */
  closedFromNode?: string | undefined
  /** Open ports of a played container → ports on 127.0.0.1. Undefined: all show a demo page. */
  ports?: Record<number, number>
  /** Configuration from its creation; undefined for the default guests. */
  own?: Record<string, string | number>
  load: { cpu: number; mem: number; in: number; out: number }
  data?: GuestData | undefined
  records?: Records
  snapshots: Snapshot[]
  parent?: string
  /** The `lock` in the configuration file: backup, snapshot, rollback … */
  lock?: string
  /** The container is stopping: the next list of its node fails once. */
  leaving: boolean
  /** An action holds the file lock. */
  held: boolean
  /** When its creation ended; undefined for guests that existed before. */
  completedAt?: number
  /** Oldest first; the last one is current. */
  states: GuestState[]
}

export type Volume = {
  volid: string
  content: 'backup' | 'iso' | 'vztmpl'
  format: string
  size: number
  at: number
  vmid?: number
  subtype?: Kind
  notes?: string
  protected?: boolean
  /** Of a backup: its guest at that time. */
  saved?: Omit<Guest, 'readHostKey'> | undefined
  /** Its configuration is readable, and its end is missing. */
  isTruncated?: boolean
  /** On a backup server. */
  verification?: { state: 'ok' | 'failed'; upid: string } | undefined
  /** The node of the volume on a local storage; undefined: all nodes. */
  node?: string
}

export type Storage = {
  name: string
  type: 'dir' | 'btrfs' | 'lvm' | 'lvmthin' | 'zfspool' | 'nfs' | 'pbs'
  content: string[]
  shared: boolean
  /** Undefined: on every node. */
  nodes?: string[]
  options: Record<string, string | number>
  /** Undefined for a directory on the root disk. */
  total?: number
  used?: number
  /** Bytes per day. */
  growth: number
  full: boolean
  /** When the disk of a directory was unplugged. */
  unpluggedAt?: number
  volumes: Volume[]
}

export type Sdn = {
  zones: { zone: string; type: string; ipam?: string; dhcp?: string }[]
  vnets: { vnet: string; zone: string }[]
}

export type Pool = { poolid: string; comment: string }

/** The state of a guest at a time, also in the past. */
export const stateAt = (guest: Guest, at: number): GuestState =>
  guest.states.findLast((s) => s.at <= at) ?? guest.states[0]!

export const isRunning = (guest: Guest): boolean => guest.states.at(-1)!.status === 'running'
/** Why QEMU holds the guest; undefined if it does not. */
/** The state of a guest as Proxmox names it. */
export const wordOf = ({ halt, status }: GuestState): string =>
  halt && halt !== 'frozen' ? halt : status

export const haltOf = (guest: Guest): Halt | undefined => guest.states.at(-1)!.halt

/** The period in which the node was on at this time. */
export const runAt = (node: Node, at: number): Run | undefined =>
  node.runs.findLast((r) => r.from <= at && (r.to === undefined || at < r.to))

export const isUp = (node: Node): boolean => node.runs.at(-1)!.to === undefined

/** The path of the configuration file, as named in error messages. */
export const configPath = (kind: Kind, node: string, vmid: number | string): string =>
  `nodes/${node}/${kind === 'qemu' ? 'qemu-server' : 'lxc'}/${vmid}.conf`

export const inBrief = (kind: Kind): 'VM' | 'CT' => (kind === 'qemu' ? 'VM' : 'CT')
