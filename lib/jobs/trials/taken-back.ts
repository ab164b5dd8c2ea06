/** Knows a change again that was taken back before, so that Jarvis never fights a person over it. */

import { createHash } from 'node:crypto'
import { days } from '../../base/clock.ts'
import type { Job } from '../../base/job.ts'
import { keyIn } from '../../base/sites.ts'
import { machineKey } from '../../cluster/machine.ts'
import type { Jobs } from '../jobs.ts'
import type { InGuest, TrialInput } from './types.ts'

/** A person who has pressed Undo has chosen the present state of the machine, whatever he has undone. */
const UNDO_MS = days(1)

const isUndo = ({ input }: Job): boolean => (input as TrialInput).parts?.[0]?.kind === 'undo'

/** The names quote lines of files, which a stored job must not reveal. */
export const identifyChanges = ({ site }: Pick<InGuest, 'site'>, names: string[]): string[] =>
  names.map((name) => site.changes.copies.identify(createHash('sha256').update(name).digest('hex')))

/** Whether a revert has been tried for one of these changes, or a person has lately pressed Undo in the machine. */
export const isContested = (
  jobs: Pick<Jobs, 'list'>,
  { site, guest }: Pick<InGuest, 'site' | 'guest'>,
  ids: readonly string[],
): boolean =>
  jobs
    .list({ kind: 'change-revert', target: keyIn(site.id, machineKey(guest.ref)), limit: 1000 })
    .some((job) => {
      if (isUndo(job)) return site.clock.now() - job.startedAt < UNDO_MS
      const { takesBack = [] } = job.input as TrialInput
      return job.code !== 'nothing-to-mend' && takesBack.some((id) => ids.includes(id))
    })

/** Returns the Undo that a person has pressed in the machine with this key, unless another trial has followed it. */
export const findLastUndo = (jobs: Pick<Jobs, 'list'>, target: string): Job | undefined =>
  jobs.list({ kind: 'change-revert', target, limit: 1 }).find(isUndo)

/** Returns when the last Undo in this machine ended (ms), if the application did not work after it. */
export const findFailedAfterUndo = (
  jobs: Pick<Jobs, 'latestOn'>,
  target: string,
  now: number,
): number | undefined => {
  const [last] = jobs.latestOn('change-revert', target)
  if (!last || !isUndo(last) || now - last.startedAt > UNDO_MS) return undefined
  return last.steps.some(({ hasFailed }) => hasFailed) ? last.endedAt : undefined
}
