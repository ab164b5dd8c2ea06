/** The part of a trial that updates one guest: the names of its steps, and what they store. */
import { hours } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import type { FoundData } from '../../../cluster/changes/data/inspect.ts'
import type { HAD_NEWER, REFUSALS } from '../../steps/destroy.ts'
import type { GuestMark } from '../../steps/guest-mark.ts'
import { defineRecord } from '../../steps/record.ts'
import type { Step } from '../../steps/types.ts'
import type { GoingBack, WayBack } from '../../steps/way-back.ts'
import type { GuestsInput, GuestUpdate } from '../../updates/guest-input.ts'
import { downloadedBy } from '../../updates/manager.ts'
import type { Package } from '../../updates/packages.ts'
import { resultStep } from '../../updates/results.ts'
import { readProgress, type TrialProgress } from '../progress.ts'
import {
  CHANGE,
  CHECK,
  FETCH,
  KEEP,
  RESULT,
  RETURN,
  ROLL_BACK,
  START,
  type TrialSteps,
} from '../types.ts'

/** `rest` has those of the `guests` that follow this one. */
export type UpdatePart = GuestsInput & GuestUpdate & { rest: GuestUpdate[] }

/** Its services raise no alarm meanwhile. After that the job fails, and the installation goes on. */
const INSTALLS_MS = hours(2)

export const planSteps = (update: UpdatePart): TrialSteps => {
  const { label: phase, ref, saveTo, images, mayReboot, hasJarvis } = update
  const show = (name: string, title = name) => ({ name: `${name} ${ref.vmid}`, title, phase })
  const start = show('Restart services', mayReboot ? 'Restart services, or reboot' : undefined)
  return {
    [FETCH]: show('Download'),
    [KEEP]: show(saveTo ? 'Back up' : 'Snapshot'),
    [CHANGE]: { ...show('Install'), timeoutMs: INSTALLS_MS },
    [START]: images ? undefined : start,
    [CHECK]: show('Check after'),
    [RETURN]: images ? show('Go back to the old images', 'Revert to the old images') : undefined,
    [ROLL_BACK]: hasJarvis ? undefined : show('Roll back'),
    [RESULT]: { ...show('Result'), name: resultStep(ref.vmid) },
  }
}

type Fields = GoingBack & {
  way: WayBack
  restarted: string
  /** A clause that says why. */
  needsReboot: string
  'has rebooted': boolean
  /** Something fails, and the update may be innocent. */
  isInDoubt: boolean
  /** Of the old images: the data that they have found, and a clause if they do not run. */
  'found data': FoundData
  'not back': string
  /** Of the backup before the rollback: the tasks that the guest had before its shutdown, and the volume. */
  'earlier tasks': GuestMark['tasks']
  'saved state': string
  /** When the owner was told of that backup, and its time began to count. */
  'saves since': number
  /** The rollback has deleted newer ZFS snapshots, so a replication may now build on that of the update. */
  [HAD_NEWER]: boolean
  [REFUSALS]: number
}

export const record = defineRecord<Fields>()

type UpdateProgress = TrialProgress & { packages: Package[]; way: WayBack | undefined }

export const readUpdate = (saved: Pick<Step, 'savedBy'>): UpdateProgress => ({
  ...readProgress(saved),
  packages: downloadedBy(saved, FETCH),
  way: record.of(saved, KEEP).way,
})

/** Without a check, only its owner can tell whether the guest works. */
export const keepsSnapshot = (saved: Pick<Step, 'savedBy'>, update: UpdatePart): boolean =>
  update.keepSnapshot || readProgress(saved).before?.checks.length === 0

export const failUpdate = ({ rest }: UpdatePart, text: string): AppError => {
  const next = `Not updated: ${rest.map(({ label }) => label).join(', ')}.`
  return new AppError('failed', text, rest.length > 0 ? { next } : {})
}
