/** Deletes the backups on a card one by one: the prune call of Proxmox would decide afresh. */
import { AppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { refIn } from '../../base/sites.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { Retention } from '../../cluster/proxmox/storage.ts'
import type { StorageContent } from '../../cluster/proxmox/types.ts'
import { deleteBackup } from '../steps/destroy.ts'
import { listBackups } from '../steps/guard.ts'
import { backupsKey, holdsIn } from '../steps/holds.ts'
import { followUpIn } from '../steps/power.ts'
import { defineRecord } from '../steps/record.ts'
import { repeatable } from '../steps/step.ts'
import type { InSite, JobSite, Step } from '../steps/types.ts'
import { defineJob, type JobKind } from '../types.ts'
import type { JobServices } from './services.ts'

type Going = Pick<StorageContent, 'volid' | 'size'>

export type PruneInput = InSite & {
  label: string
  /** With the node of the storage. */
  ref: GuestRef
  storage: string
  /** As it was requested. Empty: the retention of the storage. */
  keep: Retention
  going: Going[]
  /** The backups that the card says are kept. */
  staying: string[]
}

export const PRUNE_JOB = 'backup-prune'

const record = defineRecord<{ isRequested: boolean }>()

/** What the storage lists now, of the backups on the card and in all. */
export const readPruned = async (
  site: JobSite,
  { label, ref, storage, going }: PruneInput,
): Promise<{ isComplete: boolean; text: string }> => {
  const left = await listBackups(site, ref, storage)
  const gone = going.filter(({ volid }) => !left.some((one) => one.volid === volid))
  return {
    isComplete: gone.length === going.length,
    text: `${count(gone.length, 'backup')} of ${label} deleted, ${left.length} left on ${storage}.`,
  }
}

/** One backup for each step. Can be repeated. */
export const deleteListed = async (
  site: JobSite,
  step: Step,
  { ref, storage, staying }: PruneInput,
  { volid, size }: Going,
): Promise<string> => {
  const find = async (): Promise<StorageContent | undefined> =>
    (await listBackups(site, ref, storage)).find((one) => one.volid === volid)
  const wasRequested = record.get(step, 'isRequested')
  const present = await find()
  const name = harmless(volid, 200)
  if (!present) return `${name} was ${wasRequested ? 'deleted' : 'gone already'}.`
  if (present.protected || present.size !== size)
    throw new AppError('conflict', `${name} was protected or replaced after the approval.`)
  record.set(step, 'isRequested', true)
  try {
    await deleteBackup(site, step, ref, { volid, staying })
  } catch (thrown) {
    // The task of an earlier attempt may have come first.
    if (!wasRequested || (await find())) throw thrown
  }
  return `${name} was deleted.`
}

export const pruneJob = ({ siteOf }: JobServices): JobKind<PruneInput> =>
  defineJob<PruneInput>({
    kind: PRUNE_JOB,
    target: ({ site, ref }) => backupsKey(site, ref.vmid),
    title: ({ site, label }) => `Pruning of the backups of ${refIn(site, label)}`,
    holds: ({ site, ref }) => holdsIn(site, { backupsOf: [ref.vmid], onNodes: [ref.node] }),
    isPatient: true,
    whyNotContinued: () => 'Other backups may have to stay by now. Request a new prune.',
    windUp: async ({ input }) => ({ text: (await readPruned(siteOf(input.site), input)).text }),
    followUp({ input }) {
      const { site, ref, storage, keep } = input as PruneInput
      const args = { vmid: ref.vmid, node: ref.node, storage, keep }
      return followUpIn(site, 'Prune again', 'backup_prune', args)
    },
    steps: (input) => [
      ...input.going.map((one, i) =>
        repeatable<PruneInput>(
          `Delete backup ${i + 1}`,
          (step) => deleteListed(siteOf(input.site), step, input, one),
          { title: 'Delete a backup' },
        ),
      ),
      repeatable('List what is left', async () => {
        const { isComplete, text } = await readPruned(siteOf(input.site), input)
        if (isComplete) return text
        throw new AppError(
          'failed',
          `${input.storage} still lists a backup that Proxmox has reported as deleted.`,
        )
      }),
    ],
  })
