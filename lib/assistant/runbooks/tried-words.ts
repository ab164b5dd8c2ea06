/** Says what has been tried for a problem, and what could not be. Pure. */

import { capitalised, list } from '../../base/format.ts'
import type { Job } from '../../base/job.ts'
import { harmless } from '../../base/sanitize.ts'
import { isReported, listDiagnoses } from '../../incidents/diagnosis/record.ts'
import { findFault, isOfOtherService } from '../../incidents/diagnosis/same-fault.ts'
import type { Problem } from '../../incidents/problems/problems.ts'
import type { Course } from '../../incidents/repairs/course.ts'
import { type AttemptResult, inputOf, isRefusedAnnouncement } from '../../incidents/repairs/plan.ts'
import { type Occasion, sayJob, sayStep, sentences } from './step-words.ts'

/** A step for a service that works again says nothing about the one that is still down. */
const isForOtherService = (job: Job, problem: Problem): boolean => {
  const diagnoses = listDiagnoses(problem)
  return diagnoses.length > 0 && diagnoses.every((one) => isOfOtherService(inputOf(job).fault, one))
}

/** Names the mildest way back that its dry run has ruled out, unless another form of it is on offer. */
export const describeRefusal = (
  { plans }: Course,
  { refusals = [] }: Occasion,
): string | undefined => {
  const first = refusals.find(
    ({ plan, code }) =>
      code !== 'nothing-to-mend' && !plans.some((one) => sayStep(one) === sayStep(plan)),
  )
  return first && `Jarvis cannot ${sayStep(first.plan)}. ${first.why}`
}

/** The service has not worked since that Undo, so no repair has failed. */
const describeUndo = ({ undo, problem, now }: Occasion): string | undefined =>
  undo && !isReported(problem) && (undo.endedAt ?? now) >= (problem.outage?.passedAt ?? now)
    ? `The problem is back since ${harmless(undo.by.name)} pressed Undo.`
    : undefined

export const describeAttempts = (course: Course, occasion: Occasion): string => {
  const { problem } = occasion
  const { didNotHold, relapsed } = course
  const attempts = course.attempts.filter(({ job }) => !isForOtherService(job, problem))
  const describe = (wanted: AttemptResult, ending: string): string | undefined => {
    const jobs = attempts.filter(
      ({ result, job }) => result === wanted && !inputOf(job).isPreparation,
    )
    const names = new Set(jobs.map(({ job }) => sayJob(job, 'progressive')))
    return names.size > 0 ? `${capitalised(list([...names].reverse()))} ${ending}.` : undefined
  }
  const [last] = attempts
  const isRefusal =
    last?.result === 'refused' &&
    last.job.state === 'failed' &&
    (last.job.by.kind === 'person' || isRefusedAnnouncement(last))
  const isBack =
    didNotHold &&
    !relapsed &&
    attempts.length === 0 &&
    !inputOf(didNotHold).isPreparation &&
    inputOf(didNotHold).fault?.cause === findFault(problem)?.cause
  return sentences(
    describeUndo(occasion) ??
      (isBack ? `The problem is back after ${sayJob(didNotHold, 'progressive')}.` : undefined),
    relapsed && 'Restarts do not last: it has failed again after each of them.',
    describe('failed', 'failed'),
    describe('persists', 'did not help'),
    describe('unsure', 'has not been enough so far, and Jarvis has not undone it'),
    problem.kind === 'storage.full' ? describe('done', 'has not made enough room') : undefined,
    isRefusal
      ? `Jarvis could not ${sayJob(last.job, 'plain')}: ${last.job.text}`
      : describeRefusal(course, occasion),
  )
}
