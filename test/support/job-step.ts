import type { Step } from '../../lib/jobs/steps/types.ts'

/** The first attempt of a step, without a job around it. */
export const loneStep = (): Step =>
  ({ signal: new AbortController().signal, save() {}, log() {}, report() {} }) as unknown as Step
