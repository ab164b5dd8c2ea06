/** Deletes the snapshots and old images of updates. As a job, it leaves no lock if Jarvis dies. */
import { count } from '../../../base/format.ts'
import { textIn } from '../../../base/sites.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { guestKey, holdsIn } from '../../steps/holds.ts'
import { repeatable } from '../../steps/step.ts'
import type { InSite } from '../../steps/types.ts'
import { deleteSnapshots } from '../../steps/way-back.ts'
import { defineJob, type JobKind } from '../../types.ts'
import { removeImages } from '../images/images.ts'
import type { UpdateServices } from '../services.ts'

/** `runs`: the probations that end with it. `imagesOf`: those whose old images go. */
export type AcceptInput = InSite & {
  label: string
  ref: GuestRef
  snapshots: string[]
  runs: string[]
  imagesOf?: string[]
}

export const acceptJob = ({ siteOf, probations }: UpdateServices): JobKind<AcceptInput> =>
  defineJob<AcceptInput>({
    kind: 'update-accept',
    target: ({ site, ref }) => guestKey(site, ref.vmid),
    title: ({ site, label }) => textIn(site, `Clean-up after the update of ${label}`),
    holds: ({ site, ref }) => holdsIn(site, { guests: [ref] }),
    isPatient: true,
    whyNotContinued: () =>
      'The guest may have failed since. End its probation on the page Updates.',
    steps: ({ site, ref, snapshots, runs, imagesOf = [] }) => [
      repeatable('Delete the snapshots', async (step) => {
        const staying = await deleteSnapshots(siteOf(site), step, ref, snapshots)
        if (staying.length > 0) return staying.join(' ')
        for (const { run, snapshot = '' } of probations.of(site, ref.vmid))
          if (snapshots.includes(snapshot)) probations.change(run, { snapshot: undefined })
        for (const { run, packages, isOnOldImages } of probations.of(site, ref.vmid)) {
          if (imagesOf.includes(run)) {
            await removeImages(siteOf(site), ref, packages, 'old')
            probations.change(run, { oldImages: undefined })
          }
          if (!runs.includes(run)) continue
          // The version from which it has gone back stays held, as after a rollback.
          if (isOnOldImages) probations.change(run, { isRolledBack: true })
          else probations.remove(run)
        }
        const images = imagesOf.length > 0 ? ', and no longer keeps the old images' : ''
        return `Jarvis has deleted ${count(snapshots.length, 'snapshot')}${images}.`
      }),
    ],
  })
