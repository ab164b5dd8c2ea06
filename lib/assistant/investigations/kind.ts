/** Tells the job of a model from other jobs. */
import type { Job } from '../../base/job.ts'

export const INVESTIGATION = 'investigation'

/** `guest` is the key of the one guest in which the model may run scripts. Other repairs of that guest wait. */
export const mandateOf = ({ input }: Job): { guest: string } | undefined =>
  (input as { mandate?: { guest: string } }).mandate
