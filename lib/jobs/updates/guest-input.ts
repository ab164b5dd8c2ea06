/** What an approval says about the update of guests. It is stored as the input of their job. */
import { count } from '../../base/format.ts'
import type { ScheduleWindow } from '../schedules/window.ts'
import type { Room } from '../steps/guard.ts'
import type { ApprovedGuest } from '../steps/guest-mark.ts'
import type { InSite } from '../steps/types.ts'
import type { UpdateKind } from './looks.ts'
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
  stateBackup: StateBackup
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
}
export type GuestsInput = InSite & {
  label: string
  guests: GuestUpdate[]
  keepSnapshot: boolean
  probationHours: number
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
