/** Deletes the snapshots of updates. As a job, it leaves no lock behind if Jarvis dies meanwhile. */
import { count } from '../../base/format.ts'
import { textIn } from '../../base/sites.ts'
import { guestKey, holdsIn } from '../../job-steps/holds.ts'
import { repeatable } from '../../job-steps/step.ts'
import type { InSite } from '../../job-steps/types.ts'
import { defineJob, type JobKind } from '../../jobs/types.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import type { UpdateServices } from '../services.ts'
import { deleteSnapshots } from '../way-back.ts'

/** `runs`: the probations that end with it. */
export type AcceptInput = InSite & {
  label: string
  ref: GuestRef
  snapshots: string[]
  runs: string[]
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
    steps: ({ site, ref, snapshots, runs }) => [
      repeatable('Delete the snapshots', async (step) => {
        const staying = await deleteSnapshots(siteOf(site), step, ref, snapshots)
        if (staying.length > 0) return staying.join(' ')
        for (const { run, snapshot = '' } of probations.of(site, ref.vmid))
          if (snapshots.includes(snapshot)) probations.change(run, { snapshot: undefined })
        for (const run of runs) probations.remove(run)
        return `Jarvis has deleted ${count(snapshots.length, 'snapshot')}.`
      }),
    ],
  })
