/** What the steps of a guest's update store for each other. Stored jobs go by these names. */
import { count } from '../../base/format.ts'
import type { FoundData } from '../../cluster/changes/data/inspect.ts'
import type { RestorePlan } from '../backups/plan.ts'
import type { Health } from '../judge/health.ts'
import type { ScheduleWindow } from '../schedules/window.ts'
import { HAD_NEWER, type REFUSALS } from '../steps/destroy.ts'
import type { DetachedFailure } from '../steps/detached.ts'
import type { Room } from '../steps/guard.ts'
import type { ApprovedGuest, GuestMark } from '../steps/guest-mark.ts'
import { defineRecord } from '../steps/record.ts'
import type { InSite, Step } from '../steps/types.ts'
import type { WayBack } from '../steps/way-back.ts'
import type { UpdateKind } from './looks.ts'
import { downloadedBy, type LeftByDownload, leftBy } from './manager.ts'
import type { Package } from './packages.ts'

/** Where a guest is saved before its rollback, or a sentence that says why not. With `staysOn`, its shutdown could cut Jarvis off. */
export type StateBackup = { storage: string; room: Room[]; staysOn: boolean } | { whyNot: string }

export type GuestUpdate = ApprovedGuest & {
  /** Names its snapshot and its installation. */
  run: string
  /** The storage for its backup, if it can take no snapshot. */
  saveTo?: string | undefined
  /** For its backup, or else for what it writes after its snapshot. */
  room?: Room[] | undefined
  /** Jobs of earlier releases lack it. */
  stateBackup?: StateBackup | undefined
  /** The files that a rollback from its backup loses, as the card names them. */
  leftOut?: string[] | undefined
  /** Sentences about data that a rollback does not reach. */
  outside?: string[] | undefined
  /** What its rehearsal installed, or its card or schedule has chosen. */
  wanted?: Package[] | undefined
  /** `wanted` names only upgrades, and the package manager may add what they need. */
  isSubset?: boolean | undefined
  /** The URL of the script that updates its application. */
  updater?: string | undefined
  /** Its card has shown the advisories with these IDs. */
  advisories?: string[] | undefined
  /** Jarvis runs in it, so it goes back to its old images in place of a rollback. */
  hasJarvis?: boolean | undefined
  /** Its card has said that a rollback costs all services of the guest their writes. */
  coversOthers?: boolean | undefined
  /** Its card has said that a good update deletes the backups of earlier updates. */
  coversBackups?: boolean | undefined
  /** Only in the jobs of earlier releases, which restarted no services after apk. */
  isApk?: boolean | undefined
}
export type GuestsInput = InSite & {
  label: string
  guests: GuestUpdate[]
  keepSnapshot: boolean
  /** Jobs of earlier releases have no probation. */
  probationHours?: number | undefined
  /** It updates Docker images instead of packages. */
  images?: boolean | undefined
  /** It runs the updater of the application instead. */
  application?: boolean | undefined
  /** Its packages go to the next release of Debian, and the guest reboots. */
  release?: boolean | undefined
  /** That of the schedule which has started it. */
  window?: ScheduleWindow | undefined
  mayReboot?: boolean | undefined
}

type Flags = Pick<GuestsInput, 'images' | 'application'>

export const kindIn = ({ images, application }: Flags): UpdateKind => {
  if (application) return 'application'
  return images ? 'images' : 'packages'
}

/** The arguments of the tools that ask for it. */
export const flagsOf = (kind: UpdateKind): Flags => (kind === 'packages' ? {} : { [kind]: true })

export const labelFor = (kind: UpdateKind, guests: string): string =>
  kind === 'packages' ? guests : `the ${kind} of ${guests}`

const NOUNS = { packages: 'package', images: 'image', application: 'application' }

export const countUpdates = (input: Flags, updates: readonly Package[]): string =>
  count(updates.length, NOUNS[kindIn(input)])

export const DOWNLOAD = 'Download'
export const BEFORE = 'Check before'
export const INSTALL = 'Install'
export const RESTART = 'Restart services'
export const REBOOT = 'Reboot'
export const AFTER = 'Check after'
export const OLD_IMAGES = 'Go back to the old images'
/** Stored jobs know the step by the name above, and pages show this title. */
export const REVERT_TITLE = 'Revert to the old images'
export const BACK = 'Roll back'
export const saveStage = ({ saveTo }: GuestUpdate): string => (saveTo ? 'Back up' : 'Snapshot')

export const stepName = (stage: string, { ref }: GuestUpdate): string => `${stage} ${ref.vmid}`

export type Notes = {
  packages: Package[]
  left: LeftByDownload
  health: Health | undefined
  way: WayBack | undefined
  failure: DetachedFailure | undefined
  /** What the installation or the checks after it have found. */
  fault: string | undefined
  needsUndo: boolean
  /** Its old images have helped, so the guest is not rolled back. */
  isOnOldImages: boolean
  stillBroken: string | undefined
  /** The backup that has what its rollback has discarded. */
  savedState: string | undefined
  /** Its rollback has deleted newer ZFS snapshots, so a replication may now build on that of the update. */
  hadNewer: boolean
  hasRebooted: boolean
  /** A clause that says why. */
  needsReboot: string | undefined
}

/** Each step stores some of these. */
type Fields = {
  health: Health
  'is proven': boolean
  way: WayBack
  failure: DetachedFailure
  /** Clauses. It decides the rollback. */
  broken: string
  /** Something fails, and the update may be innocent. */
  isInDoubt: boolean
  needsReboot: string
  /** Of the reboot. */
  'is done': boolean
  /** Of the return to the old images. */
  'has helped': boolean
  /** Of the backup before the rollback: the tasks that the guest had before its shutdown, and the volume. */
  'earlier tasks': GuestMark['tasks']
  'saved state': string
  /** When the owner was told of that backup, and its time began to count. */
  'saves since': number
  /** Of the old images: the data that they have found. */
  'found data': FoundData
  /** Of the rollback: the guest was shut down, is in its state from before, and was started. */
  off: boolean
  back: boolean
  'is started': boolean
  [HAD_NEWER]: boolean
  [REFUSALS]: number
  stillBroken: string
  /** Of its way back: no earlier attempt has left a snapshot; the plans for its backup. */
  'is free': boolean
  proven: RestorePlan
  over: RestorePlan
  trial: RestorePlan
}

export const record = defineRecord<Fields>()

export const notesOf = (step: Pick<Step, 'savedBy'>, guest: GuestUpdate): Notes => {
  const kept = (stage: string) => record.of(step, stepName(stage, guest))
  const { failure } = kept(INSTALL)
  const fault = failure?.text ?? kept(RESTART).broken ?? kept(REBOOT).broken ?? kept(AFTER).broken
  const hasRebooted = kept(REBOOT)['is done'] === true
  return {
    packages: downloadedBy(step, stepName(DOWNLOAD, guest)),
    left: leftBy(step, stepName(DOWNLOAD, guest)),
    health: kept(BEFORE).health,
    way: kept(saveStage(guest)).way,
    failure,
    fault,
    needsUndo: fault !== undefined && !failure?.isUnchanged,
    isOnOldImages: kept(OLD_IMAGES)['has helped'] === true,
    stillBroken: kept(BACK).stillBroken,
    savedState: kept(BACK)['saved state'],
    hadNewer: kept(BACK)[HAD_NEWER] === true,
    hasRebooted,
    needsReboot: hasRebooted ? undefined : kept(RESTART).needsReboot,
  }
}
