/**
 * What rules look at, and what they find. Times in ms since 1970.
 * Texts contain names from the cluster, reduced to harmless characters; they are still untrusted.
 */

import type { SoughtStorage } from '../../base/failures/journal.ts'
import type { FailureReason } from '../../base/failures/reasons.ts'
import type { Evidence, ProblemWords } from '../../base/sentences/problem.ts'
import type { SiteId } from '../../base/sites.ts'
import type { MovedFolder } from '../../cluster/changes/data/types.ts'
import type { Remade } from '../../cluster/changes/services/surveyor.ts'
import type { Rejection } from '../../cluster/changes/services/types.ts'
import type { Insides } from '../../cluster/inside/types.ts'
import type { BackupServerState } from '../../cluster/pbs/types.ts'
import type { ProxmoxFault } from '../../cluster/probes/checkup/parse.ts'
import type { OwnProbe } from '../../cluster/probes/command.ts'
import type { FolderKeeper } from '../../cluster/probes/commands/bare-folders.ts'
import type { ProbeResults } from '../../cluster/probes/results.ts'
import type { ClusterFacts, NodeFacts } from '../../cluster/probes/topics.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { Upid, Vmid } from '../../cluster/proxmox/types.ts'
import type { NodeBoot, RestoreTest, TaskReport } from '../../cluster/state/past.ts'
import type { BrokenReport } from '../broken-reports.ts'
import type { Outage } from '../diagnosis/record.ts'
import type { OutageScene } from '../diagnosis/scene.ts'
import type { Problem } from './problems.ts'
import type { ThresholdValues } from './thresholds.ts'

/** `info`: worth knowing, nobody is alerted. `crit`: something that should work does not. */
export type ProblemSeverity = 'info' | 'warn' | 'crit'

export type { Evidence }

/** What a rule found on one object. `name` and `says` make a sentence without its full stop. */
export type Finding = {
  /** Key of the object: `guest/303`, `node/pve`, `storage/nas`, `cluster`, `jarvis`. */
  object: string
  /** The object as people call it: `303 homeassistant`. */
  name: string
  /** What is wrong with it: `stopped on an I/O error`. No time of day and no age. */
  says: string
  severity: ProblemSeverity
  /** When it began (ms), if the cluster tells; otherwise since Jarvis has seen it. */
  since?: number | undefined
  evidence: Evidence[]
  words?: ProblemWords | undefined
  /** What a person can do, as a sentence. */
  nextStep?: string | undefined
  /** Tells two findings of one rule on one object apart: the unit, the disk, the task. */
  detail?: string | undefined
  /** For runbooks, which never decide by a text: `oom-kill`, `unauthorized`. */
  cause?: string | undefined
  /** Of one finding for several nodes: their names. */
  nodes?: readonly string[] | undefined
  /** What does not work of Proxmox itself, the deepest fault first. */
  proxmoxFaults?: readonly ProxmoxFault[] | undefined
  /** The check-up that has found them has also shown that the node belongs to no cluster. */
  isStandalone?: boolean | undefined
  /** One of these files of its node is at fault. */
  files?: readonly string[] | undefined
  /** The line at fault in the first of them, from 1. */
  faultyLine?: number | undefined
  /** The guests that it cuts off or deprives. */
  guests?: readonly Vmid[] | undefined
  /** Those of them that should run, and cannot start because of it. */
  waitingGuests?: readonly Vmid[] | undefined
  /** These applications of its node see the bare folder of a mount until they are restarted. */
  keepers?: readonly FolderKeeper[] | undefined
  /** Its node does not answer over SSH either, so no command can reach it. */
  isOutOfReach?: boolean | undefined
  /** False: its runbook runs only when a person starts it. */
  mayRepair?: boolean | undefined
  /** A check watches the service, and has not failed. */
  isLeftToCheck?: boolean | undefined
  /** systemd does not call its unit failed, so an owner's runbook for `service.failed` is not meant for it. */
  hasNotFailed?: boolean | undefined
  /** It is confirmed, so it counts at once, without the wait of its kind. */
  isCertain?: boolean | undefined
  /** A command line that shows the failure of a check. */
  command?: string | undefined
  /** It does not count yet, however long it has lasted: its cause is about to be known. */
  isWaiting?: boolean | undefined
  /** A failed service has one, and so has a guest or node that has failed after a change. */
  outage?: Outage | undefined
  /** The change of a file that its service has rejected. */
  rejection?: Rejection | undefined
  remade?: Remade | undefined
  /** The data that its service lacks lies in these folders. */
  moves?: readonly MovedFolder[] | undefined
  /** The other checks that it explains, by name. */
  affected?: readonly string[] | undefined
  /** The services that are down, by name. Each new one is worth a message. */
  victims?: readonly string[] | undefined
  /**
   * The parts that have failed, such as the disks of a pool. Each must be a key of `evidence`, which is
   * how the incident remembers it. A new one makes the problem worse, and so does one whose `count`
   * has doubled.
   */
  faults?: readonly string[] | undefined
  /** The last start of its guest failed, and its reason still holds. */
  failedStart?:
    | ({ at: number; isWanted?: boolean } & Pick<FailureReason, 'code' | 'subject'>)
    | undefined
  /** This log fills its disk. `item` is the id for `space_free`, and `unit` writes the log. */
  floodingLog?: { item: string; unit: string; file: string } | undefined
  /** Its file system lies on a volume that can be enlarged. */
  canGrow?: boolean | undefined
  /** Its object is being worked on, so what was said of it before is closer to the cause. */
  keepsWords?: boolean | undefined
  /** Its one button. It takes the place of the usual one, the runbook and the commands of its kind. */
  button?: FindingButton | undefined
}

/**
 * `path` is a page, or takes a POST. That POST starts a `runbook` or makes a `call`, which `incident_repair`
 * then does too, or only a person may send it.
 */
export type FindingButton = {
  text: string
  path: string
  /** Its page is the repair itself, and so it looks like any main button. */
  isRepair?: true
} & OneOf<{
  isPage: true
  runbook: string
  call: { tool: string; args: Record<string, unknown> }
  needsPerson: true
}>

type OneOf<Fields> = {
  [Name in keyof Fields]: Pick<Fields, Name> & { [Other in Exclude<keyof Fields, Name>]?: never }
}[keyof Fields]

/** A job that ended badly, and that nobody has dealt with yet. */
export type FailedJob = Pick<Finding, 'says' | 'nextStep' | 'button'> & {
  id: number
  title: string
  endedAt: number | undefined
  /** What it has done to its objects, if its kind tells. */
  result?: string | undefined
  reason: string | undefined
  /** The state that it left, in sentences. */
  left: string | undefined
  /** It has left no guest or node off or broken. */
  isHarmless: boolean
}

/** What a rule says of an object that it has already named; `warn` unless it says otherwise. */
export type Assessment = Omit<Finding, 'object' | 'name' | 'severity'> &
  Partial<Pick<Finding, 'severity'>>

/** Asks for the largest growing log, the folder with most files, or the largest part of a pool or storage. */
export type ConsumerQuery =
  | { of: 'logs' | 'files'; guest: GuestRef; mount: string }
  | { of: 'node-logs'; node: string }
  | { of: 'parts'; node: string; storage?: string | undefined; pool?: string | undefined }

/** `amount` is in bytes, or a number of files. */
export type Consumer = { name: string; amount: number; log?: { item: string; unit: string } }

/** Everything that the rules look at. `Own`: the thresholds of the subject that a rule reads. */
export type Scene<Own extends string = never> = OutageScene & {
  site?: SiteId
  /** Slow facts about nodes and cluster. */
  probes: ProbeResults
  /** The thresholds of an object; a person may have changed them. */
  thresholds(object: string): ThresholdValues<Own>
  /** How often guests have stopped by themselves within the last hour. */
  crashes: ReadonlyMap<Vmid, number>
  boots?: ReadonlyMap<string, NodeBoot> | undefined
  /** Whether a service on the node or in one of its guests has not been seen with its data since the boot. */
  awaitsDataAfterBoot?(node: string): boolean
  /** What the log of an ended task says; undefined while it is being read. */
  reportOf?: ((upid: Upid, status?: string) => TaskReport | undefined) | undefined
  /** Why the node cannot use a storage, if its journal has been read and tells. */
  storageReasonOf?:
    | ((node: string, storage: SoughtStorage) => FailureReason | undefined)
    | undefined
  /** Tells what takes most of a full disk, once that has been counted. */
  consumerOf?: ((query: ConsumerQuery) => Consumer | 'counting' | undefined) | undefined
  /** Of the open incident of the problem with this id. */
  severityOf?: ((problem: string) => ProblemSeverity | undefined) | undefined
  /** The problems whose repair has steps left, as their rules last found them. They stay until it has ended. */
  unfinished?: readonly (Finding & { id: string; kind: string })[] | undefined
  brokenReports?: readonly BrokenReport[] | undefined
  /** The problems of the last look, also those that do not count yet, and those that clear. */
  listKnown?(): Problem[]
  /** The repairs that the incident of the problem with this id has had, whichever part they were for. A running one has no end. */
  repairsOf?(problem: string): { problem: string; endedAt?: number }[]
  /** Whether the object has had an incident of this kind that was still open at this time (ms), or later. */
  hadIncident?(kind: string, object: string, since: number): boolean
  /** Whether a hold covers the problem. */
  isMuted?(problem: { kind: string; object: string }): boolean
  /** Whether the owner has written a runbook for the problem. It must then keep an incident of its own. */
  hasOwnRunbook?(problem: Finding & { id: string; kind: string }): boolean
  stillnessOf?: Insides['stillnessOf'] | undefined
  /** Whether Jarvis was asked to stop a Docker container of the guest at this time (ms). */
  wasAskedToStop?: ((machine: string, at: number) => boolean) | undefined
  /** The names of the checks of all sites, in small letters. */
  checkNames?: (() => ReadonlySet<string>) | undefined
  /** Only the first site has them. */
  backupServers?: readonly BackupServerState[] | undefined
  /** Those of all sites; only the first site has them. */
  failedJobs?: readonly FailedJob[] | undefined
  /** The environments whose ports let in more than their services allow. Only the first site has them. */
  openEnvironments?: readonly OpenEnvironment[] | undefined
  /** The storages that hold the disks of a guest. */
  storagesOf?: ((vmid: Vmid) => readonly string[] | undefined) | undefined
  /** The names of the ZFS pools that a node has or had. */
  poolsOf?: ((node: string) => readonly string[]) | undefined
  /** Whether a directory storage, by its id, was seen on another disk than the root disk. */
  hadOwnDisk?: ((storage: string) => boolean) | undefined
  /** The result that counts for each guest. */
  restoreTests?: ReadonlyMap<Vmid, RestoreTest> | undefined
  /** A copy that a job tries is expected to fail. */
  isCopy?: ((vmid: Vmid) => boolean) | undefined
  /** Of times in texts; UTC by default. */
  timeZone?: string | undefined
  /** Why Jarvis itself does not work as it should. */
  own: readonly OwnFailure[]
}

export type OwnFailure = {
  part:
    | 'disk'
    | 'configuration'
    | 'audit'
    | 'memory'
    | 'mail'
    | 'model'
    | 'rule'
    | 'backup'
    | 'heartbeat'
    | 'copy'
    | 'updates'
    | 'breaker'
    | 'update-schedule'
    | 'test-schedule'
  text: string
}

/** A fact about each node: a shared one by its name, or a probe of the subject. */
export type NodeTopic = keyof NodeFacts | OwnProbe<unknown>

/** `poll`, or a part of the snapshot that is read less often. */
export type SnapshotPart =
  | 'poll'
  | 'storageStates'
  | 'rates'
  | 'backupLists'
  | 'temperatures'
  | 'inside'

/**
 * Finds one kind of problem. Pure: no clock, no reads. A rule that throws is skipped until the next
 * poll, and its problems stay as they were.
 */
export type ProblemRule<Own extends string = never> = {
  /** Where its reading comes from. A probe of the subject runs because a rule names it here. */
  reads: NodeTopic | keyof ClusterFacts | SnapshotPart | 'checks' | 'backupServers'
  find: (scene: Scene<Own>) => Finding[]
  /**
   * Whether a missing finding proves that the object is well. False while its data is stale or its
   * node is lost: silence is not health.
   */
  sees(scene: Scene, object: string): boolean
  /**
   * For a rule about parts that can vanish, such as disks: whether the reading still has the part with
   * this `detail`, and could judge it.
   */
  seesPart?: ((scene: Scene, object: string, detail: string) => boolean) | undefined
}

export type DiagnosisReaders = Pick<
  Scene,
  | 'addressOf'
  | 'applicationsOf'
  | 'changes'
  | 'connectionsOf'
  | 'lacksAddress'
  | 'lastAddressOf'
  | 'examinationOf'
  | 'hasFallenSilent'
  | 'obstacleOf'
  | 'stillnessOf'
  | 'virtualHostsOf'
  | 'wasAskedToStop'
  | 'whyUnseen'
>

export type OpenEnvironment = {
  name: string
  vmid: Vmid
  ports: readonly string[]
  /** How Jarvis' newest try to close them has ended. */
  failure?: { text: string } | undefined
  /** Why Jarvis cannot read its rules, so that the ports may also be closed. */
  whyUnread?: string | undefined
}
