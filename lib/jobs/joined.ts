/** Joins the kind of a repair and the kind of the work that it has taken in, so that both run as one job. */

import { toAppError } from '../base/errors.ts'
import { asOuter, asWork, type Job, leavesNoTask, type OuterJob } from '../base/job.ts'
import type { JobKind, JobStep, StepContext } from './types.ts'

type Kind = JobKind<unknown>

type Options = {
  /** Reads the present state of a job. */
  find(id: number): Job | undefined
  endWork(id: number, text: string, code?: 'nothing-to-mend'): void
}

const withContext = (
  step: JobStep<unknown>,
  own: Partial<StepContext<unknown>>,
): JobStep<unknown> => ({
  ...step,
  run: (context) => step.run({ ...context, ...own }),
  isDone: step.isDone && ((context) => step.isDone!({ ...context, ...own })),
})

export const joinKinds = (
  outerKind: Kind,
  work: Kind,
  outer: OuterJob,
  { find, endWork }: Options,
): Kind => {
  const isWorkOver = (job: number): boolean => find(job)?.workEnd !== undefined

  /** Work that finds nothing to mend is no failure of the repair, which goes on to see the problem end. */
  const unlessNeedless = (step: JobStep<unknown>): JobStep<unknown> => ({
    ...step,
    async run(context) {
      if (isWorkOver(context.job)) return 'not needed'
      return step.run(context).catch((thrown) => {
        const { code, message } = toAppError(thrown)
        if (code !== 'nothing-to-mend') throw thrown
        endWork(context.job, message, code)
        return message
      })
    },
  })

  return {
    ...work,
    steps(input) {
      const steps = work.steps(input).map((one) => withContext(one, { by: outer.workBy }))
      return outerKind.steps(outer.input).flatMap((step) => {
        const own = withContext(step, { input: outer.input })
        return step.name === outer.step ? [own, ...steps.map(unlessNeedless)] : own
      })
    },
    canGiveWay: (job) => !job.workEnd && work.canGiveWay?.(asWork(job)) === true,
    async windUp(context) {
      const { job } = context
      const left = job.workEnd ? undefined : await work.windUp?.({ ...context, job: asWork(job) })
      const rest = await outerKind.windUp?.({ ...context, job: asOuter(job), input: outer.input })
      if (!left || !rest) return left ?? rest
      return { ...left, text: `${left.text} ${rest.text}`, isAsBefore: false }
    },
    followUp: (job) => (job.workEnd ? undefined : work.followUp?.(asWork(job))),
    reportsItself(job, code) {
      const isWorkSettled =
        job.workEnd !== undefined || leavesNoTask(job) || work.reportsItself?.(asWork(job), code)
      return Boolean(isWorkSettled && outerKind.reportsItself?.(asOuter(job), code))
    },
    whyNotContinued: () => 'Its approval was for one attempt. Start it again from its incident.',
    onEnd(job, code) {
      try {
        if (!job.workEnd) work.onEnd?.(asWork(job), code)
      } finally {
        outerKind.onEnd?.(asOuter(job), code)
      }
    },
  }
}
