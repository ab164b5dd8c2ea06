/** The record of an outage, which is stored with its incident. It holds facts, and no sentences. Times in ms since 1970. */

import { isKeyOf } from '../../base/keys.ts'
import type { FileDifference } from '../../cluster/changes/baseline/types.ts'
import type {
  Change,
  FaultyFile,
  FileChange,
  SettingChange,
  SmallestRevert,
  TimeSpan,
} from '../../cluster/changes/types.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import type { RecentUpdate } from '../../cluster/state/past.ts'
import type { Cause } from './causes.ts'
import type { Flaw } from './errors/flaws.ts'
import type { InsideAnswer } from './evidence/types.ts'
import type { OutageReason } from './reasons.ts'
import { meaningOf } from './reasons.ts'

/** What the examination has shown of a service that runs and fails. */
export type FailureSigns = {
  /** The first failure of its check. */
  since: number
  /** The setting of its check. */
  restartAfterMinutes: number | 'never' | undefined
  /** These three are 0 if they were not seen. A neighbour is a service that it may wait for. */
  startedAt: number
  progressAt: number
  neighbourProgressAt: number
  isMakingProgress: boolean
  firstSampleAt: number | undefined
  /** The newest sample still describes the service. */
  isWatched: boolean
  /** It has failed twice when it was asked from inside its guest. */
  failsInside: boolean
  /** What it has last answered there. */
  answer?: InsideAnswer | undefined
  /** Another check of the same unit or container passes. */
  servesOthers: boolean
}

/** A service that another one needs, in any guest. `machine` is a key without its site. `name` includes the guest if that is another one. */
export type NeededService = { machine: string; service: ServiceOwner; name: string }

export type Diagnosis = {
  reason: OutageReason
  cause: Cause
  /** What the words of its reason need, such as a name, a code or a path. */
  detail?: string | undefined
  /** The unit or container to repair. */
  service: ServiceOwner | undefined
  /** The services of the same application that went down together with it. They start first, unless it has its own place among them. */
  stoppedWith?: readonly ServiceOwner[] | undefined
  /** The name of a check or guest that has failed in the same minutes, and that the service may need. */
  suspectedNeed?: string | undefined
  /** When something that the service needs, or may need, last came back. */
  needBackAt?: number | undefined
  /** What the decisive line of its log proves, and whose log that is, if not its own. */
  flaw?: Flaw | undefined
  errorIn?: NeededService | undefined
  /** It is seen to be down or to hang, and so gets the incident and the repair. */
  failedNeed?: NeededService | undefined
  /** It runs, and may still be at fault, so its restart is offered. */
  doubtfulNeed?: NeededService | undefined
  /** Only a service with a check is examined. */
  signs?: FailureSigns | undefined
}

/** A fact that leaves every step to a person, whatever the reason of the outage is. */
export type Restraint =
  | 'policy-no' // The guest has the restart policy `no`.
  | 'never-passed' // The address of the check may be a typing error.
  | 'environment' // The check belongs to an environment.
  | 'guest-busy' // The guest is off or boots, or a task or job works on it.
  | 'flapping' // The check goes up and down by itself.
  | 'answers' // The service answers, only not as its check expects.
  | 'may-be-waiting' // It looks deadlocked, but another service of the outage is at work.
  | 'shared' // Other applications that need the service still work.
  | 'restart-off' // A check sets `restartAfterMinutes: never`.
  | 'may-be-job' // Nothing shows that the unit or container is meant to keep running.
  | 'disabled' // Somebody has taken away the restart policy of the container.
  | 'lacks-mount' // A start could write to the folder below a missing mount.
  | 'may-be-meant' // The service runs cleanly after a change, and only its check fails.
  | 'lacks-nesting' // The unit cannot set up its sandbox.

/** `hangs`: it runs, and does not answer. `stuck`: it answers, but its start or stop of the service does not end. */
export type SupervisorFault = 'ended' | 'hangs' | 'stuck'

/**
 * A change that may have caused an outage. `named`: the error names it. `first-start`: the service has failed when it
 * first loaded the change. `relapse`: it is the last one before the service began to fail again and again.
 * `needed`: it belongs to something that the service needs. `nearby`: it only came shortly before.
 */
export type Suspect = {
  /** The key of the guest or node that was changed, without its site. */
  machine: string
  /** The id of the change, and of the changes that must go back with it. */
  changes: readonly number[]
  /** Of a run of the package manager, the packages that are meant. */
  packages?: readonly string[] | undefined
  evidence: 'named' | 'first-start' | 'relapse' | 'needed' | 'nearby'
  /** Of `first-start`: the start or reload with which the service has failed. */
  failedLoadAt?: number | undefined
  /**
   * Of a change of the service itself. `fails`: the service fails by its own evidence. `runs-cleanly`: only a check
   * fails, so the owner may have meant the change.
   */
  effect?: 'fails' | 'runs-cleanly' | undefined
  /** Since this change, the service listens on this port in place of that of its check. */
  newPort?: number | undefined
  /** The change consists of several files, of which some may be right. */
  hasSeveralFiles?: true | undefined
  /** The application may have saved this file itself. */
  mayBeData?: true | undefined
  /** The error reads like damaged data, but may as well be about this damaged code. So it is offered, and not called the cause. */
  rivalsData?: true | undefined
  /** No other change has as much against it. */
  isCause?: boolean | undefined
  kind: Change['kind'] | 'update' | 'difference'
  /** The ids and paths of a revert that has led to another error, and was undone. This change may be the second fault. */
  liesBehind?: readonly (number | string)[] | undefined
  /** Only the baseline has shown these `paths`. They go back together, and with the `changes` that were made with them. */
  difference?:
    | (Pick<FileDifference, 'how' | 'movedTo'> & {
        paths: string[]
        container?: string | undefined
      })
    | undefined
  /** An update that Jarvis has made, and that is still on probation. */
  update?: RecentUpdate | undefined
  at: number
  /** It is set if the change has no time of its own. `at` is then only when it was seen. */
  notBefore?: number | undefined
  /** Of a change of a guest's configuration: the settings that are meant, and the last reading without them. */
  settings?: readonly SettingChange[] | undefined
  unchangedAt?: number | undefined
  /** The file, package or container, with what has happened to it. */
  subject: string
  faulty?: FaultyFile | undefined
  /** These arguments of `change_revert` take back a change of the node itself, or the raw lines of a container. */
  onNode?:
    | {
        node: string
        changes?: number[]
        differences?: string[]
        path?: string
        lines?: number[]
        packages?: string[]
      }
    | undefined
  smallest?: SmallestRevert | undefined
  /** The data has left this folder, so the file cannot go back whole. */
  movedData?: string | undefined
  /** The subject is a folder in /tmp or /run that is gone. */
  isLostFolder?: true | undefined
  /** Of a release: the packages that its update has replaced too, its former version, and the changes of its settings since that update began. */
  runtime?: { changes: readonly number[]; packages: readonly string[] } | undefined
  formerVersion?: string | undefined
  migrated?: readonly number[] | undefined
  /** A new file to which the changed file now refers. */
  included?: string | undefined
  how?: FileChange['how'] | undefined
  before?: string | undefined
  after?: string | undefined
  /** The change belongs to an application, and not to the node on which that application runs. */
  isOfService?: true | undefined
  /** Of a fault that explains the failure of a service: that service, which a revert has to bring back. */
  failedService?: string | undefined
  /** Jarvis has what it takes to put the former state back. */
  canRevert: boolean
}

/** More than its time speaks against the change. */
export const isStrong = ({ evidence }: Pick<Suspect, 'evidence'>): boolean =>
  evidence === 'named' || evidence === 'first-start'

/** The change is one of the files, packages or images in a guest, or of an application on a node. */
export const isInside = ({ machine, kind, isOfService }: Suspect): boolean =>
  (isKeyOf('guest', machine) || isOfService === true) &&
  kind !== 'configuration' &&
  kind !== 'update'

/** The outage of a whole guest or node has only suspects. */
export type Outage = {
  /** The likeliest comes first. */
  suspects?: readonly Suspect[] | undefined
  /** The names of its failed checks. A service without a check has none. */
  checks: readonly string[]
  /** What messages call a service without a check: its application, with the part if that has several. */
  serviceName?: string | undefined
  /** This container has been deleted, and Jarvis has kept its image. */
  deleted?: string | undefined
  /** The ids of its applications, if all of them have been uninstalled or deleted. */
  removed?: readonly string[] | undefined
  /** The first diagnosis decides the next step. There is none for a push check, or while the guest is busy. */
  diagnoses: readonly Diagnosis[]
  restraint?: Restraint | undefined
  /** One of its checks is defined in a file, so Jarvis can only pause that check. */
  hasFixedCheck?: boolean | undefined
  /** When the check of the first diagnosis failed, and when it last passed. */
  since?: number | undefined
  passedAt?: number | undefined
  /** The names of the checks of its guest that pass. */
  stillWorking?: readonly string[] | undefined
  /** All its checks have the setting `mayReboot`. */
  mayReboot?: boolean | undefined
  /** The last look into the guest is merely old, as after a pause of Jarvis, and is about to be repeated. */
  awaitsLook?: boolean | undefined
  /** The guest runs and reacts to its checks, but the last look has timed out. */
  isTooSlowForLook?: boolean | undefined
  /** A file system of its guest is full, read-only or missing. */
  hasDiskFault?: boolean | undefined
  /** The running state of its machine has left the baseline since the last boot, so a reboot may bring it back. */
  hasDrifted?: boolean | undefined
  /** Docker has made what differs, and makes it again when it starts. */
  isOfDocker?: boolean | undefined
  /** Home Assistant's Supervisor would take no order for the service. */
  supervisorFault?: SupervisorFault | undefined
  /** These new lines of that state block the traffic of the service. */
  blockedBy?: readonly string[] | undefined
  /** It answers too late while its node is short of disk speed, CPU or memory. */
  isStarved?: boolean | undefined
  /** Its container has no restart policy, so it may be a job that must not run again and again. */
  lacksPolicy?: boolean | undefined
  /** Of a service that flaps: when the first of its short outages began, and when the last did. */
  flapsSince?: number | undefined
  flappedAt?: number | undefined
  /** Of an application that is reported as broken: the id of the last repair that is said not to have helped. */
  stillBrokenAfter?: number | undefined
}

/** A problem or an incident. */
export type WithOutage = { outage?: Outage | undefined }

export const listDiagnoses = ({ outage }: WithOutage): readonly Diagnosis[] =>
  outage?.diagnoses ?? []

/** Only the word of a person speaks for this outage, so only a person can tell whether a step has helped. */
export const isReported = (problem: WithOutage): boolean =>
  listDiagnoses(problem)[0]?.reason === 'reported-broken'

export const listSuspects = ({ outage }: WithOutage): readonly Suspect[] => outage?.suspects ?? []

export const listUpdates = (suspects: readonly Suspect[] = []): RecentUpdate[] =>
  suspects.flatMap(({ update }) => update ?? [])

/** Returns the change after which only checks fail. Only the owner knows whether he has meant it. */
export const findQuestioned = ({ outage }: WithOutage): Suspect | undefined =>
  outage?.restraint === 'may-be-meant' ? outage.suspects?.[0] : undefined

export const hasCauseInside = (problem: WithOutage): boolean =>
  listSuspects(problem).some((one) => one.isCause && isInside(one))

/** A service is seen to fail inside, and none is at work that would be interrupted. */
export const isBrokenInside = ({ diagnoses }: Outage): boolean =>
  diagnoses.some(({ reason }) => meaningOf(reason).isBroken) &&
  !diagnoses.some(({ cause }) => cause === 'starting' || cause === 'busy')

export const findNotBefore = ({ earliest, latest }: TimeSpan): Pick<Suspect, 'notBefore'> =>
  earliest < latest ? { notBefore: earliest } : {}
